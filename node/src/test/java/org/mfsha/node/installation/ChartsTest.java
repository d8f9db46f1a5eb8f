package org.mfsha.node.installation;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.nio.file.attribute.PosixFileAttributes;
import java.time.Instant;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.mfsha.node.storage.Ownership;

/** Tests the path of {@link Charts} from a serving mfsmaster's directory to that of another node's standby. */
final class ChartsTest {
    @TempDir
    private Path serving;

    @TempDir
    private Path data;

    @Test
    void reachesAStandbyOnceAndOnlyAfterMfsmasterHasWrittenIt(@TempDir Path otherData, @TempDir Path replica)
            throws IOException {
        var leader = new Charts(data);
        var standby = new Charts(otherData);
        Path saved = Files.writeString(serving.resolve("stats.mfs"), "charts");
        Files.setLastModifiedTime(saved, FileTime.from(Instant.now().plusMillis(1_900)));
        leader.collectFrom(serving);
        assertThat(leader.version()).isZero();

        Files.setLastModifiedTime(saved, FileTime.fromMillis(7_000));
        leader.collectFrom(serving);
        var wire = new ByteArrayOutputStream();
        leader.copyTo(wire);
        standby.replace(leader.version(), new ByteArrayInputStream(wire.toByteArray()));
        assertThat(standby.version()).isEqualTo(7_000);
        PosixFileAttributes owner = Files.readAttributes(replica, PosixFileAttributes.class);
        standby.installInto(replica, new Ownership(owner.owner(), owner.group(), owner.owner()));
        assertThat(replica.resolve("stats.mfs")).hasContent("charts");
    }

    @Test
    void doesNotFollowALinkThatMfsmastersUserHasCreated() throws IOException {
        Files.createSymbolicLink(serving.resolve("stats.mfs"), Path.of("/etc/passwd"));
        new Charts(data).collectFrom(serving);
        assertThat(data).isEmptyDirectory();
    }
}
