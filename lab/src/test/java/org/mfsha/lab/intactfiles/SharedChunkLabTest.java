package org.mfsha.lab.intactfiles;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;
import org.assertj.core.api.SoftAssertions;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.mfsha.lab.ProcessSelector;
import org.mfsha.lab.RecoveryWait;
import org.mfsha.lab.fixture.ChunkCopies;
import org.mfsha.lab.fixture.Cluster;
import org.mfsha.lab.fixture.TwoMountsTests;
import org.mfsha.lab.system.Await;
import org.mfsha.lab.system.Commands;

/**
 * Tests a takeover while two mounts write to the same chunk. All fsynced data must survive, and all copies of each
 * chunk must be identical.
 */
@Tag("long")
@Tag("moosefs")
class SharedChunkLabTest extends TwoMountsTests {
    enum Fault {
        SWITCHOVER {
            @Override
            void inject(Cluster cluster, String leader) throws IOException, InterruptedException {
                cluster.lab().switchover(Optional.empty());
            }
        },
        MASTER_KILLED {
            @Override
            void inject(Cluster cluster, String leader) throws IOException, InterruptedException {
                cluster.lab().kill(leader, ProcessSelector.MFSMASTER);
            }
        },
        HOST_LOST {
            @Override
            void inject(Cluster cluster, String leader) throws IOException, InterruptedException {
                cluster.lab().powerOff(leader);
            }
        };

        abstract void inject(Cluster cluster, String leader) throws IOException, InterruptedException;
    }

    /**
     * Waits for the chunkservers to register. In a new file system they do so after the first recovery has ended, so no
     * recovery proxy covers that period.
     */
    @BeforeAll
    void awaitChunkservers() throws Exception {
        RecoveryWait.awaitSteadyState(cluster.lab(), Cluster.TIMEOUT);
        // MooseFS 4 does not wake requests that wait for a chunk until the next whole second.
        TimeUnit.MILLISECONDS.sleep(1_100);
    }

    private void injectAndAwaitTakeover(Fault fault) throws Exception {
        fault.inject(cluster, leader);
        cluster.awaitLeaderAbove(epoch);
    }

    @ParameterizedTest
    @EnumSource
    void concurrentWritesToOneChunkSurviveTakeoverWithIdenticalCopies(Fault fault) throws Exception {
        String name = "shared-" + fault;
        try (var writers = SharedWriters.start(List.of(first.resolve(name), second.resolve(name)))) {
            writers.awaitProgress();

            injectAndAwaitTakeover(fault);

            writers.awaitProgress();
            writers.finish();
            assertThat(writers.errors()).isEmpty();
            assertFileMatchesHistory(name, writers.history());
        }
    }

    private void assertFileMatchesHistory(String name, WriteHistory history) throws Exception {
        var chunkCopies = new ChunkCopies(cluster.lab());
        Await.until(
                "two copies of each chunk",
                Cluster.TIMEOUT,
                () -> chunkCopies.countOrVersionMismatches(2).isEmpty());
        SoftAssertions.assertSoftly(softly -> {
            softly.assertThat(history.violations(read(first.resolve(name))))
                    .as("violations in the file as read by client1")
                    .isEmpty();
            softly.assertThat(history.violations(read(second.resolve(name))))
                    .as("violations in the file as read by client2")
                    .isEmpty();
            softly.assertThat(differences(chunkCopies))
                    .as("chunks whose copies differ")
                    .isEmpty();
        });
    }

    private static byte[] read(Path file) {
        try {
            return Files.readAllBytes(file);
        } catch (IOException e) {
            throw new java.io.UncheckedIOException(e);
        }
    }

    private static List<String> differences(ChunkCopies chunkCopies) {
        try {
            return chunkCopies.contentMismatches();
        } catch (IOException e) {
            throw new java.io.UncheckedIOException(e);
        }
    }

    /**
     * Regression test for {@code TakeoverEntries}: a locked chunk stays locked if a snapshot has referenced it since it
     * was locked.
     */
    @Test
    @Timeout(300)
    void snapshotsAroundSwitchoverContainAllEarlierAcknowledgedWrites(@TempDir Path directory) throws Exception {
        String name = "original";
        Path log = directory.resolve("snapshots");
        try (var writers = SharedWriters.start(List.of(first.resolve(name), second.resolve(name)))) {
            writers.awaitProgress();
            long snapshotLoopPid = Commands.start(
                    cluster.lab().host("client2").namespace().inside(List.of("sh", "-c", snapshotLoopScript(name))),
                    log);
            try {
                Await.until(
                        "the first two snapshots",
                        Cluster.TIMEOUT,
                        () -> snapshotTimes(log).size() >= 2);

                injectAndAwaitTakeover(Fault.SWITCHOVER);

                int countBefore = snapshotTimes(log).size();
                Await.until(
                        "a snapshot taken by the new master",
                        Cluster.TIMEOUT,
                        () -> snapshotTimes(log).size() > countBefore);
            } finally {
                Commands.run("kill", Long.toString(snapshotLoopPid));
            }
            writers.awaitProgress();
            writers.finish();
            assertThat(writers.errors()).isEmpty();
            assertFileMatchesHistory(name, writers.history());
            List<Long> times = snapshotTimes(log);
            for (int i = 0; i < times.size(); i++) {
                byte[] content = read(first.resolve(name + "." + (i + 1)));
                assertThat(writers.history().violations(content, OptionalLong.of(times.get(i))))
                        .as("snapshot %d of %d", i + 1, times.size())
                        .isEmpty();
            }
        }
    }

    /**
     * Returns a script that takes snapshots in a loop. After each successful snapshot, it prints the system uptime at
     * which the snapshot was requested.
     */
    private String snapshotLoopScript(String name) {
        return "cd '" + second + "'; i=1; while :; do begun=$(cut -d' ' -f1 /proc/uptime); if mfsmakesnapshot " + name
                + " " + name + ".$i; then echo taken $begun; i=$((i+1)); fi; sleep 0.2; done";
    }

    private static List<Long> snapshotTimes(Path log) throws IOException {
        List<Long> times = new ArrayList<>();
        if (Files.exists(log)) {
            for (String line : Files.readAllLines(log)) {
                if (line.startsWith("taken ")) {
                    times.add((long) (Double.parseDouble(line.substring("taken ".length())) * 1e9));
                }
            }
        }
        return times;
    }

    @ParameterizedTest
    @EnumSource
    void concurrentTruncateAndWriteSurviveTakeoverWithIdenticalCopies(Fault fault) throws Exception {
        String name = "cut-" + fault;
        try (var workload = TruncateWorkload.start(first.resolve(name), second.resolve(name))) {
            workload.awaitProgress();

            injectAndAwaitTakeover(fault);

            workload.awaitProgress();
            workload.finish();
            assertThat(workload.errors()).isEmpty();
            var chunkCopies = new ChunkCopies(cluster.lab());
            Await.until(
                    "two copies of each chunk",
                    Cluster.TIMEOUT,
                    () -> chunkCopies.countOrVersionMismatches(2).isEmpty());
            assertThat(chunkCopies.contentMismatches()).isEmpty();
            assertThat(workload.violations(read(first.resolve(name)))).isEmpty();
            assertThat(workload.violations(read(second.resolve(name)))).isEmpty();
        }
    }
}
