package org.mfsha.lab.shortpause;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.mfsha.lab.fixture.BackdatedMaster;
import org.mfsha.lab.fixture.Cluster;
import org.mfsha.lab.fixture.SharedClusterTests;
import org.mfsha.lab.system.Await;
import org.mfsha.lab.system.Commands;

/**
 * Tests a client that reconnects several seconds after a takeover by a standby that is more than two minutes old. Such
 * a master checks for sessions to delete every ten seconds, starting immediately after the takeover (sessions.c,
 * sessions_check, 3.0.117).
 */
@Tag("long")
class SessionsLabTest extends SharedClusterTests {
    private static final int AGE_SECONDS = 1_000;
    private static final long CHECK_INTERVAL_MILLIS = 10_000;

    @Override
    protected Cluster startCluster() throws Exception {
        return Cluster.start(Cluster.spec()
                .withHosts(2, 1, 1, 2)
                .withMasterProgram(BackdatedMaster.mfsmaster(directory, AGE_SECONDS)));
    }

    /** Regression test for the {@code SESDISCONNECTED} entry that {@code TakeoverEntries} appends for every session. */
    @Test
    void clientThatReconnectsLateKeepsUnlinkedOpenFileAndLocks() throws Exception {
        Path ownerMount = cluster.lab().mount("client1");
        Path otherMount = cluster.lab().mount("client2");
        Files.writeString(ownerMount.resolve("flocked"), "");
        Files.writeString(ownerMount.resolve("locked"), "");
        Path unlinked = ownerMount.resolve("unlinked");
        Files.writeString(unlinked, "written before");
        try (FileChannel file = FileChannel.open(unlinked, StandardOpenOption.READ, StandardOpenOption.WRITE)) {
            Files.delete(unlinked);
            long flockPid = startLockHolder(ownerMount.resolve("flocked"), FLOCK);
            long recordLockPid = startLockHolder(ownerMount.resolve("locked"), RECORD_LOCK);
            Await.until(
                    "both locks to be acquired",
                    Cluster.TIMEOUT,
                    () -> !isFree(otherMount, "flocked", FLOCK) && !isFree(otherMount, "locked", RECORD_LOCK));

            cluster.lab().cut("client1");
            cluster.lab().powerOff(leader);
            cluster.awaitLeaderAbove(epoch);
            sleepPastSessionCheck();
            assertThat(isFree(otherMount, "flocked", FLOCK))
                    .as("the flock of the disconnected client is free")
                    .isFalse();
            assertThat(isFree(otherMount, "locked", RECORD_LOCK))
                    .as("the record lock of the disconnected client is free")
                    .isFalse();
            cluster.lab().heal("client1");

            file.write(ByteBuffer.wrap("and after".getBytes(StandardCharsets.US_ASCII)), "written ".length());
            file.force(true);
            ByteBuffer all = ByteBuffer.allocate(100);
            file.read(all, 0);
            assertThat(new String(all.array(), 0, all.position(), StandardCharsets.US_ASCII))
                    .isEqualTo("written and after");
            assertThat(isFree(otherMount, "flocked", FLOCK))
                    .as("the flock is free after reconnecting")
                    .isFalse();
            assertThat(isFree(otherMount, "locked", RECORD_LOCK))
                    .as("the record lock is free after reconnecting")
                    .isFalse();
            Commands.run("kill", Long.toString(flockPid), Long.toString(recordLockPid));
            Await.until(
                    "both locks to be released",
                    Cluster.TIMEOUT,
                    () -> isFree(otherMount, "flocked", FLOCK) && isFree(otherMount, "locked", RECORD_LOCK));
        }
    }

    /**
     * Sleeps until after the master's next session check, which runs when the wall clock reaches a multiple of ten
     * seconds. A check that deletes nothing has no observable effect to wait for.
     */
    private static void sleepPastSessionCheck() throws InterruptedException {
        long since = System.currentTimeMillis() % CHECK_INTERVAL_MILLIS;
        TimeUnit.MILLISECONDS.sleep(CHECK_INTERVAL_MILLIS - since + 2_000);
    }

    private static final String FLOCK =
            "use Fcntl ':flock'; open my $f, '+<', $ARGV[0] or die $!;" + " flock($f, LOCK_EX | LOCK_NB) or exit 9;";

    /** Takes an fcntl(2) lock on the whole file, using the {@code struct flock} layout of x86-64 and arm64. */
    private static final String RECORD_LOCK = "use Fcntl; open my $f, '+<', $ARGV[0] or die $!;"
            + " my $l = pack('s s x4 q q l x4', F_WRLCK, 0, 0, 0, 0); fcntl($f, F_SETLK, $l) or exit 9;";

    private long startLockHolder(Path file, String lock) throws IOException {
        return Commands.start(
                List.of("perl", "-e", lock + " sleep 600", file.toString()),
                directory.resolve(file.getFileName() + ".log"));
    }

    private static boolean isFree(Path mount, String file, String lock) throws IOException, InterruptedException {
        Commands.Result result =
                Commands.tryRun(List.of("perl", "-e", lock, mount.resolve(file).toString()));
        assertThat(result.exit()).as(result.output()).isIn(0, 9);
        return result.exit() == 0;
    }
}
