package org.mfsha.lab.onemaster;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Test;
import org.mfsha.lab.control.AgentStatus;
import org.mfsha.lab.fixture.Cluster;
import org.mfsha.lab.fixture.SharedClusterTests;
import org.mfsha.lab.system.Commands;

/**
 * Tests that a busy mfsmaster is not mistaken for a hung one. mfsmaster is single-threaded, so it does not reply to any
 * request while it takes a snapshot of very many files. Killing it would not help, because the client would repeat the
 * request on the next master.
 */
class BusyMasterLabTest extends SharedClusterTests {
    private static final int FILES = 1_000;

    /**
     * Doubles a directory tree nine times. The last snapshots cover half a million files and take half a second each;
     * four million files take 4.5 s.
     */
    private static final String DOUBLE_NINE_TIMES = """
            set -e
            cd "$1"
            for i in 1 2 3 4 5 6 7 8 9; do
                mkdir tree$i
                mfsmakesnapshot tree$((i-1)) tree$i/a
                mfsmakesnapshot tree$((i-1)) tree$i/b
            done
            """;

    @Override
    protected Cluster startCluster() throws Exception {
        return Cluster.start(Cluster.spec(), prepared -> prepared.setOnCandidates("MASTER_HANG_MILLIS", "150"));
    }

    /** Regression test for {@code HealthCheck} and {@code HangDetector}. */
    @Test
    void masterBusyWithLongRequestRemainsLeader() throws Exception {
        Path mount = cluster.lab().mount("client1");
        Path tree = Files.createDirectory(mount.resolve("tree0"));
        for (int i = 0; i < FILES; i++) {
            Files.createFile(tree.resolve("file" + i));
        }
        Path script = Files.writeString(directory.resolve("double"), DOUBLE_NINE_TIMES);

        runOnClient("sh", script.toString(), mount.toString());

        // A probe is sent only twice a second, so even a long request may go unnoticed. The leader reports this
        // problem only when a reply is overdue, which without the CPU time would have counted as a hang.
        var reported = new FutureTask<>(() -> {
            cluster.awaitProblem(leader, "master-busy");
            return true;
        });
        Thread.ofPlatform().daemon().name("status").start(reported);
        do {
            runOnClient("sh", "-c", "cd \"$0\" && mfsmakesnapshot tree9 copy && mfsrmsnapshot copy", mount.toString());
        } while (!reported.isDone());
        reported.get();

        assertThat(cluster.leader()).returns(epoch, AgentStatus::epoch);
    }

    private void runOnClient(String... command) throws Exception {
        Commands.Result result = cluster.on("client1", command);
        assertThat(result.exit()).as(result.output()).isZero();
    }
}
