package org.mfsha.lab.experiment;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class OrphanedLocksTest {
    @Test
    void findsOnlyLocksThatExpiredWithoutRelease(@TempDir Path directory) throws IOException {
        Files.writeString(directory.resolve("changelog_ml.1.mfs"), """
                1: 999|WRITE(1,0,1,1):11
                2: 1000|WRITE(2,0,1,1):12
                3: 1000|WRITE(3,0,1,1):13
                4: 1000|WRITE(4,0,1,1):14
                5: 1000|WRITE(5,0,1,1):15
                6: 1000|UNLOCK(13)
                7: 1000|ROLLBACK(4,0,0,14)
                """);
        Files.writeString(directory.resolve("changelog_ml.0.mfs"), """
                8: 1100|WRITE(5,0,0,1):15
                9: 1150|WRITE(1,0,0,1):11
                10: 1150|WRITE(2,0,0,1):12
                11: 1150|WRITE(3,0,0,1):13
                12: 1150|WRITE(4,0,0,1):14
                13: 1150|WRITE(5,0,0,1):15
                14: 1150|UNLOCK(12)
                15: 1150|WRI""");

        assertThat(OrphanedLocks.inodes(directory, 1000)).containsExactly(2L);
    }

    @Test
    void lockIsSharedOnlyIfTheSnapshotPrecedesTheTakeoverOrTheEndMayBeLost(@TempDir Path directory) throws IOException {
        String log = "1: 1000|WRITE(2,0,1,1):12\n2: 1001|%s\n3: 1002|%s\n4: %d|UNLOCK(12)\n";
        String snapshot = "SNAPSHOT(58,44,copy,0,72,0,[0],18):7726,0,0,0,0,9";
        Path file = directory.resolve("changelog_ml.0.mfs");

        Files.writeString(file, log.formatted(snapshot, "SESDISCONNECTED(3)", 1083));
        assertThat(OrphanedLocks.hasSharedLock(directory, 1000, false)).isTrue();
        Files.writeString(file, log.formatted("SESDISCONNECTED(3)", snapshot, 1083));
        assertThat(OrphanedLocks.hasSharedLock(directory, 1000, false)).isFalse();
        assertThat(OrphanedLocks.hasSharedLock(directory, 1000, true)).isTrue();
        Files.writeString(file, log.formatted(snapshot, "SESDISCONNECTED(3)", 1005));
        assertThat(OrphanedLocks.hasSharedLock(directory, 1000, false)).isFalse();
    }
}
