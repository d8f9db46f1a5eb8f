package org.mfsha.moosefs.wire;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.zip.CRC32;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Checks that a failed checkpoint download reports the cause and leaves no files behind. */
class CheckpointDownloadTest {
    private static final Duration LONG_TIMEOUT = Duration.ofSeconds(10);

    @TempDir
    Path directory;

    @AfterEach
    void assertNoFilesRemain() {
        assertThat(directory).isEmptyDirectory();
    }

    @Test
    void rejectsDataWithWrongChecksum() throws Exception {
        try (FakeMaster master = new FakeMaster((in, out) -> {
            offer(in, out, 100);
            FakeMaster.readPacket(in);
            FakeMaster.writePacket(out, Packet.DOWNLOAD_DATA, data(0, new byte[100], 1));
            Thread.sleep(LONG_TIMEOUT);
        })) {
            assertThatThrownBy(() -> CheckpointDownload.into(directory, master.address(), LONG_TIMEOUT))
                    .isInstanceOf(ProtocolException.class)
                    .hasMessageContaining("checksum");
        }
    }

    @Test
    void rejectsDataAtWrongOffset() throws Exception {
        try (FakeMaster master = new FakeMaster((in, out) -> {
            offer(in, out, 100);
            FakeMaster.readPacket(in);
            FakeMaster.writePacket(out, Packet.DOWNLOAD_DATA, data(7, new byte[100], 0));
            Thread.sleep(LONG_TIMEOUT);
        })) {
            assertThatThrownBy(() -> CheckpointDownload.into(directory, master.address(), LONG_TIMEOUT))
                    .isInstanceOf(ProtocolException.class)
                    .hasMessageContaining("requested 100 bytes");
        }
    }

    @Test
    void rejectsFileSizeAboveLimit() throws Exception {
        try (FakeMaster master = new FakeMaster((in, out) -> {
            offer(in, out, Long.MAX_VALUE);
            Thread.sleep(LONG_TIMEOUT);
        })) {
            assertThatThrownBy(() -> CheckpointDownload.into(directory, master.address(), LONG_TIMEOUT))
                    .isInstanceOf(ProtocolException.class)
                    .hasMessageContaining("exceeds the limit of");
        }
    }

    @Test
    void failsWhenMasterClosesConnectionDuringDownload() throws Exception {
        try (FakeMaster master = new FakeMaster((in, out) -> {
            offer(in, out, 2_000_000);
            FakeMaster.readPacket(in);
            FakeMaster.writePacket(out, Packet.DOWNLOAD_DATA, data(0, new byte[1_000_000], 0));
            FakeMaster.readPacket(in);
        })) {
            assertThatThrownBy(() -> CheckpointDownload.into(directory, master.address(), LONG_TIMEOUT))
                    .isInstanceOf(EOFException.class);
        }
    }

    @Test
    void timesOutWhenMasterStopsResponding() throws Exception {
        try (FakeMaster master = new FakeMaster((in, out) -> {
            offer(in, out, 100);
            Thread.sleep(LONG_TIMEOUT);
        })) {
            assertThatThrownBy(() -> CheckpointDownload.into(directory, master.address(), Duration.ofMillis(100)))
                    .isInstanceOf(SocketTimeoutException.class);
        }
    }

    @Test
    void returnsRefusedWhenMasterRefusesDownload() throws Exception {
        try (FakeMaster master = new FakeMaster((in, out) -> {
            FakeMaster.readPacket(in);
            FakeMaster.writePacket(out, Packet.DOWNLOAD_INFO, new byte[] {(byte) 0xff});
            Thread.sleep(LONG_TIMEOUT);
        })) {
            assertThat(CheckpointDownload.into(directory, master.address(), LONG_TIMEOUT))
                    .isEqualTo(new CheckpointDownload.Result.Refused());
        }
    }

    @Test
    void probeRejectsFileThatIsNotMetadata() throws Exception {
        try (FakeMaster master = new FakeMaster((in, out) -> {
            offer(in, out, 100);
            FakeMaster.readPacket(in);
            FakeMaster.writePacket(out, Packet.DOWNLOAD_DATA, data(0, new byte[24], 0));
            Thread.sleep(LONG_TIMEOUT);
        })) {
            assertThatThrownBy(() -> CheckpointDownload.probe(Route.to(master.address()), LONG_TIMEOUT))
                    .isInstanceOf(ProtocolException.class)
                    .hasMessageContaining("is not a MooseFS metadata file");
        }
    }

    @Test
    void checkpointOnlyDownloadFailsWhenMasterHasNoMetadataFile() throws Exception {
        try (FakeMaster master = new FakeMaster((in, out) -> {
            FakeMaster.readPacket(in);
            FakeMaster.writePacket(out, Packet.DOWNLOAD_INFO, new byte[] {(byte) 0xff});
            Thread.sleep(LONG_TIMEOUT);
        })) {
            assertThatThrownBy(() -> CheckpointDownload.checkpointInto(
                            directory, Route.to(master.address()), LONG_TIMEOUT, DownloadLimit.none()))
                    .hasMessageContaining("has no metadata file to download");
        }
    }

    private static void offer(DataInputStream in, DataOutputStream out, long size) throws IOException {
        FakeMaster.readPacket(in);
        FakeMaster.writePacket(
                out, Packet.DOWNLOAD_INFO, ByteBuffer.allocate(8).putLong(size).array());
    }

    private static byte[] data(long offset, byte[] bytes, int checksumError) {
        CRC32 crc = new CRC32();
        crc.update(bytes);
        return ByteBuffer.allocate(16 + bytes.length)
                .putLong(offset)
                .putInt(bytes.length)
                .putInt((int) crc.getValue() + checksumError)
                .put(bytes)
                .array();
    }
}
