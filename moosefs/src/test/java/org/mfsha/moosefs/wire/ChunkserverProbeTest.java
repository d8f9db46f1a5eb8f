package org.mfsha.moosefs.wire;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import org.junit.jupiter.api.Test;
import org.mfsha.moosefs.wire.ChunkserverProbe.Presence;

/** Covers the states that a real chunkserver in the lab passes too quickly. */
class ChunkserverProbeTest {
    private static final int DISK_LIST_REPLY = 601;
    private static final int READ_STATUS = 201;
    private static final int NO_CHUNK = 13;
    private static final int WRONG_VERSION = 19;
    private static final int DAMAGED = 2;
    private static final int SCANNING = 4;
    private static final long SIZE = 1L << 40;

    @Test
    void chunkserverIsScanningUntilItsLastDiskIsScanned() throws IOException {
        assertThat(isScanning(disk(0, SIZE), disk(0, SIZE))).isFalse();
        assertThat(isScanning(disk(0, SIZE), disk(SCANNING, 0))).isTrue();
        assertThat(isScanning(disk(SCANNING, 0), disk(0, SIZE))).isTrue();
    }

    @Test
    void diskWithoutSizeAwaitsItsScanUnlessItIsDamaged() throws IOException {
        assertThat(isScanning(disk(0, 0))).isTrue();
        assertThat(isScanning(disk(DAMAGED, 0))).isFalse();
    }

    @Test
    void rejectsTruncatedDiskList() {
        byte[] truncated = Arrays.copyOf(disk(0, SIZE), 20);
        assertThatThrownBy(() -> isScanning(truncated))
                .isInstanceOf(ProtocolException.class)
                .hasMessageContaining("disk list");
    }

    @Test
    void erasureCodedPartShowsAVersionIncreaseOnlyIfItHasTheNewVersion() throws IOException {
        assertThat(findResultAmongParts(3)).isEqualTo(Presence.PRESENT);
        assertThat(findResultAmongParts(1)).isEqualTo(Presence.ABSENT);
    }

    /** Asks a chunkserver that has only parts of the chunk whether the version was increased from 2 to 3. */
    private static Presence findResultAmongParts(int versionOfParts) throws IOException {
        long chunk = 70;
        try (var chunkserver = new FakeMaster((in, out) -> {
                    while (true) {
                        ByteBuffer request = ByteBuffer.wrap(FakeMaster.readPacket(in));
                        long id = request.getLong();
                        int status = id == chunk ? NO_CHUNK : request.getInt() == versionOfParts ? 0 : WRONG_VERSION;
                        ByteBuffer reply = ByteBuffer.allocate(9).putLong(id).put((byte) status);
                        FakeMaster.writePacket(out, READ_STATUS, reply.array());
                    }
                });
                ChunkserverProbe probe = ChunkserverProbe.connect(chunkserver.address())) {
            return probe.findResult(chunk, 2);
        }
    }

    /** Encodes an entry as hdd_diskinfo_data does (hddspacemgr.c, 4.59.2). */
    private static byte[] disk(int flags, long totalBytes) {
        int pathBytes = 5;
        int entryBytes = 226 + pathBytes;
        return ByteBuffer.allocate(Short.BYTES + entryBytes)
                .putShort((short) entryBytes)
                .put((byte) pathBytes)
                .put(new byte[pathBytes])
                .put((byte) flags)
                .put(new byte[12 + Long.BYTES])
                .putLong(totalBytes)
                .array();
    }

    private static boolean isScanning(byte[]... disks) throws IOException {
        var list = new ByteArrayOutputStream();
        for (byte[] disk : disks) {
            list.writeBytes(disk);
        }
        try (var chunkserver = new FakeMaster((in, out) -> {
                    FakeMaster.readPacket(in);
                    FakeMaster.writePacket(out, DISK_LIST_REPLY, list.toByteArray());
                });
                ChunkserverProbe probe = ChunkserverProbe.connect(chunkserver.address())) {
            return probe.disks() == ChunkserverProbe.Disks.SCANNING;
        }
    }
}
