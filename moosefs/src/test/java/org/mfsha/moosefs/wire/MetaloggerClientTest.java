package org.mfsha.moosefs.wire;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.mfsha.moosefs.files.ChangelogEntry;

class MetaloggerClientTest {
    private static final Duration LONG_TIMEOUT = Duration.ofSeconds(10);

    @ParameterizedTest
    @ValueSource(strings = {"", "no end", "two\0ends\0", "line\nend\0", "\r\0"})
    void rejectsEntryThatIsNotOneNulTerminatedLine(String text) throws Exception {
        try (FakeMaster master = new FakeMaster((_, out) -> {
                    writeEntry(out, 5, text);
                    Thread.sleep(LONG_TIMEOUT);
                });
                MetaloggerClient client = MetaloggerClient.connect(master.address())) {
            assertThatThrownBy(() -> client.next(LONG_TIMEOUT))
                    .isInstanceOf(ProtocolException.class)
                    .hasMessageContaining("changelog entry from");
        }
    }

    @Test
    void ignoresUnknownPacketsFromNewerMooseFs() throws Exception {
        try (FakeMaster master = new FakeMaster((_, out) -> {
                    FakeMaster.writePacket(out, 999, new byte[3]);
                    FakeMaster.writePacket(out, Packet.METACHANGES_LOG, new byte[] {0x77, 1});
                    writeEntry(out, 5, "1|IDLE()\0");
                    Thread.sleep(LONG_TIMEOUT);
                });
                MetaloggerClient client = MetaloggerClient.connect(master.address())) {
            assertThat(client.next(LONG_TIMEOUT))
                    .contains(new MetaloggerEvent.NewEntry(new ChangelogEntry(5, "1|IDLE()")));
        }
    }

    @ParameterizedTest
    @CsvSource({"4.59.2, 4.59.2", "3.0.118, 3.0.118", "4.60.0, 3.0.117", "unknown, 3.0.117"})
    void announcesVersionOfMasterOnlyIfItsProtocolIsKnown(String version, String expected) throws Exception {
        var registration = new CompletableFuture<byte[]>();
        try (FakeMaster master = new FakeMaster((in, _) -> {
                    registration.complete(FakeMaster.readPacket(in));
                    Thread.sleep(LONG_TIMEOUT);
                });
                MetaloggerClient client = MetaloggerClient.connect(master.address())) {
            client.announcing(MooseVersion.parse(version)).registerResume(1);

            ByteBuffer payload = ByteBuffer.wrap(registration.get(LONG_TIMEOUT.toSeconds(), TimeUnit.SECONDS));
            assertThat(MooseVersion.ofWire(payload.getInt(1))).hasToString(expected);
        }
    }

    @Test
    void barrierAfterResumeWaitsForAllBatchesOfOldEntries() throws Exception {
        try (FakeMaster master = new FakeMaster((in, out) -> {
                    FakeMaster.readPacket(in); // register
                    byte[] probe = FakeMaster.readPacket(in);
                    byte[] barrier = FakeMaster.readPacket(in);
                    DataOutputStream buffered = new DataOutputStream(new java.io.BufferedOutputStream(out, 1 << 16));
                    for (int version = 1; version <= 10_000; version++) {
                        writeEntry(buffered, version, "1|IDLE()\0");
                    }
                    FakeMaster.writePacket(buffered, Packet.VERSION, versionReply(probe));
                    FakeMaster.writePacket(buffered, Packet.VERSION, versionReply(barrier));
                    writeEntry(buffered, 10_001, "1|IDLE()\0");
                    buffered.flush();
                    FakeMaster.writePacket(out, Packet.VERSION, versionReply(FakeMaster.readPacket(in)));
                    FakeMaster.writePacket(out, Packet.VERSION, versionReply(FakeMaster.readPacket(in)));
                    Thread.sleep(LONG_TIMEOUT);
                });
                MetaloggerClient client = MetaloggerClient.connect(master.address())) {
            client.registerResume(1);
            long id = client.barrier();
            long entryCount = 0;
            MetaloggerEvent event = client.next(LONG_TIMEOUT).orElseThrow();
            while (event instanceof MetaloggerEvent.NewEntry) {
                entryCount++;
                event = client.next(LONG_TIMEOUT).orElseThrow();
            }
            assertThat(event).isEqualTo(new MetaloggerEvent.Barrier(id));
            assertThat(entryCount).isEqualTo(10_001);
        }
    }

    private static byte[] versionReply(byte[] probe) {
        return ByteBuffer.allocate(8).put(probe).putInt(0x000300EA).array();
    }

    private static void writeEntry(DataOutputStream out, long version, String text) throws IOException {
        byte[] bytes = text.getBytes(StandardCharsets.ISO_8859_1);
        byte[] payload = ByteBuffer.allocate(9 + bytes.length)
                .put((byte) 0xFF)
                .putLong(version)
                .put(bytes)
                .array();
        FakeMaster.writePacket(out, Packet.METACHANGES_LOG, payload);
    }
}
