package org.mfsha.moosefs.wire;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.time.Duration;
import org.junit.jupiter.api.Test;

final class SessionListTest {
    private static SessionList parseFull(int sessions, int openFiles, int expiry, String info) throws IOException {
        var bytes = new ByteArrayOutputStream();
        var out = new DataOutputStream(bytes);
        out.writeShort(16);
        for (int id = 1; id <= sessions; id++) {
            out.writeInt(id);
            out.writeLong(0); // address, version
            out.writeInt(openFiles);
            out.writeByte(0);
            out.writeInt(expiry);
            out.writeInt(info.length());
            out.writeBytes(info);
            out.write(new byte[4 + 27 + 16 * 8]);
        }
        return SessionList.parse(
                new Packet(Packet.SESSION_LIST_REPLY, bytes.toByteArray()), new MooseVersion(3, 0, 117), "master");
    }

    @Test
    void pauseGrowsWithTheSessionsAndWithTheOpenFilesThatTheMasterCounts() throws IOException {
        assertThat(parseFull(10, 100, -1, "/mnt").pause()).isLessThan(Duration.ofSeconds(1));
        assertThat(parseFull(10_000, 0, -1, "/mnt").pause()).isGreaterThan(Duration.ofSeconds(15));
        assertThat(parseFull(10_000, 100, -1, "/mnt").pause()).isGreaterThan(Duration.ofSeconds(100));
    }

    @Test
    void omitsUnmountedSessions() throws IOException {
        assertThat(parseFull(1, 0, 0, "/mnt").sessions()).isEmpty();
    }

    @Test
    void escapesAndBoundsTheMountPoint() throws IOException {
        SessionList list = parseFull(1, 0, 60, "\n`rm`" + "x".repeat(1_000));

        assertThat(list.sessions().getFirst().mountPoint()).startsWith("??rm?x").hasSize(80);
    }

    @Test
    void keepsTheExactMountPointBesideThePrintableOne() throws IOException {
        String path = "/mnt/`\t" + "a".repeat(100);

        assertThat(parseFull(1, 0, -1, path + "\0").sessions().getFirst().exactMountPoint())
                .isEqualTo(path);
    }
}
