package org.mfsha.lab.shortpause;

import static org.assertj.core.api.Assertions.assertThat;
import static org.mfsha.lab.LockingService.FLOCK;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.mfsha.lab.LockingService;
import org.mfsha.lab.fixture.Cluster;
import org.mfsha.lab.system.Await;
import org.mfsha.lab.system.Commands;

/** Tests that the client package releases the locks of its own host after a reboot, and no others. */
@Tag("long")
@Tag("moosefs")
class RebootedClientLabTest extends StalledWriteTests {
    private static final String PROGRAM = System.getProperty("mfsha.root") + "/packaging/client/mounts";

    /** The lab's hosts share one mount table, so the recorder gets a copy in which only its host's mount is left. */
    private static final String RECORD =
            "findmnt -rno TARGET -t fuse,fuse.mfs | grep -vxF \"$1\" | xargs -r umount -lc;"
                    + " STATE_DIRECTORY=$2 exec \"$0\" record";

    private Path state;

    /** Starts a service on client2, and waits until its mount is recorded. */
    @BeforeEach
    void recordMount() throws Exception {
        state = Files.createTempDirectory(directory, "state");
        startServices("client2", FLOCK);
        String point = cluster.lab().host("client2").mountPoint().toString();
        List<String> command = List.of("unshare", "--mount", "sh", "-c", RECORD, PROGRAM, point, state.toString());
        var recorder = new LockingService.Running(
                Commands.start(
                        cluster.lab().host("client2").namespace().inside(command),
                        Files.createTempFile(directory, "recorder", ".log")),
                Path.of("/dev/null"));
        try {
            String encoded = HexFormat.of().formatHex(point.getBytes(StandardCharsets.UTF_8));
            Await.until(
                    "the record of the mount",
                    Cluster.TIMEOUT,
                    () -> Files.exists(thisBoot())
                            && Files.readString(thisBoot()).contains(encoded));
        } finally {
            recorder.stop();
        }
    }

    private Path thisBoot() throws IOException {
        return state.resolve(
                Files.readString(Path.of("/proc/sys/kernel/random/boot_id")).strip());
    }

    /** The kernel keeps its boot ID in a lab, so the record gets another one. */
    private void changeBootId() throws IOException {
        Files.move(thisBoot(), state.resolve(UUID.randomUUID().toString()));
    }

    private Commands.Result release(String host) throws Exception {
        return cluster.on(host, "env", "STATE_DIRECTORY=" + state, PROGRAM, "release");
    }

    @Test
    void serviceStartsAgainAfterARebootAndAFailedAttempt() throws Exception {
        cluster.lab().powerOff("client2");
        changeBootId();
        assertThat(release("client2").exit()).as("without a network").isOne();
        cluster.lab().powerOn("client2");
        assertLocked(FLOCK);

        assertThat(release("client2").output()).contains("released the locks");

        startServices("client2", FLOCK);
        assertThat(state).isEmptyDirectory();
    }

    @Test
    void rebootUnlocksTheChunkThatTheClientWasWriting() throws Exception {
        stallWrite("client2");
        long version = storedVersion();
        cluster.lab().powerOff("client2");
        changeBootId();
        cluster.on("client2", "nft", "delete", "table", "ip", "fault");
        cluster.lab().powerOn("client2");

        assertThat(release("client2").output()).contains("released the locks");

        assertServiceRuns("client2");
        assertThat(storedVersion()).as("the chunk's version").isGreaterThan(version);
    }

    @Test
    void absentMountKeepsItsLocksWithoutARebootAndAtTheBootOfAClone() throws Exception {
        cluster.lab().powerOff("client2");
        cluster.lab().heal("client2");
        cluster.awaitProblem(leader, "absent-mount-holds-locks");

        assertThat(release("client2")).isEqualTo(new Commands.Result(0, ""));
        changeBootId();
        assertThat(release("client1")).isEqualTo(new Commands.Result(0, ""));

        assertLocked(FLOCK);
        evict(
                address("client2"),
                "--session",
                cluster.leader()
                        .problems("absent-mount-holds-locks")
                        .getFirst()
                        .replaceFirst(".*--session (\\d+).*", "$1"));
    }

    @Test
    void connectedMountKeepsItsLocks() throws Exception {
        changeBootId();

        assertThat(release("client2").output()).contains("because it is in use");

        assertLocked(FLOCK);
    }
}
