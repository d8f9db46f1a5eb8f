package org.mfsha.moosefs.wire;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.OptionalInt;

/** Fuzzes the parsers of mfsmaster's messages to mfsha. The first byte selects one. They may throw only IOException. */
public final class WireFuzzer {
    private static final String PEER = "master";

    private WireFuzzer() {}

    public static void fuzzerTestOneInput(byte[] input) {
        if (input.length == 0) {
            return;
        }
        byte[] bytes = Arrays.copyOfRange(input, 1, input.length);
        var packet = new Packet(1, bytes);
        try {
            switch (input[0]) {
                case 0 -> MasterInfo.parse(packet, PEER);
                case 1 -> ChunkserverList.parse(packet, new MooseVersion(3, 0, 117), PEER);
                case 2 -> ChunkserverList.parse(packet, new MooseVersion(4, 59, 2), PEER);
                case 3 -> ClientList.parse(packet, PEER);
                case 4 -> ChunkProgress.parse(packet, PEER);
                case 5 ->
                    MooseVersion.parse(new String(bytes, StandardCharsets.ISO_8859_1))
                            .ifPresent(MooseVersion::toWire);
                case 6 -> download(connection(new ByteArrayInputStream(bytes), bytes.length));
                default -> replicate(connection(new ByteArrayInputStream(bytes), Math.abs(input[0])));
            }
        } catch (IOException _) {
            // Invalid input, or the end of the stream.
        }
    }

    private static PacketChannel.Connection connection(ByteArrayInputStream stream, int bytesPerRead) {
        return new PacketChannel.Connection() {
            @Override
            public OptionalInt read(byte[] into, int offset, int length, int timeoutMillis) {
                return OptionalInt.of(Math.max(0, stream.read(into, offset, Math.min(length, bytesPerRead))));
            }

            @Override
            public void write(byte[] bytes) {}

            @Override
            public boolean hasInput() {
                return stream.available() > 0;
            }

            @Override
            public void close() {}

            @Override
            public String toString() {
                return PEER;
            }
        };
    }

    private static void download(PacketChannel.Connection connection) throws IOException {
        Path directory = Path.of(System.getProperty("java.io.tmpdir"));
        var channel = new PacketChannel(connection, MetaloggerClient.MAX_PAYLOAD_BYTES);
        new CheckpointDownload(channel, directory, Duration.ofSeconds(1), DownloadLimit.none()).run(_ -> {});
    }

    private static void replicate(PacketChannel.Connection connection) throws IOException {
        try (MetaloggerClient client = MetaloggerClient.over(connection)) {
            client.registerResume(1);
            while (client.next(Duration.ofSeconds(1)).isPresent()) {
                // The end of the stream causes an exception.
            }
        }
    }
}
