package org.mfsha.lab.nolostchange;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.mfsha.lab.control.AgentStatus;
import org.mfsha.lab.fixture.Cluster;
import org.mfsha.lab.fixture.SharedClusterTests;
import org.mfsha.lab.system.Await;

/**
 * Tests that no standby takes over without the changes that a leader has confirmed alone. The system property
 * {@code mfsha.rounds} sets how often each fault is repeated.
 */
@Tag("long")
@Timeout(400)
class LoneLeaderLabTest extends SharedClusterTests {
    private static final Duration PAUSE = Duration.ofSeconds(8);
    private static final int PROGRESS = 20;
    private static final Pattern UNPROTECTED = Pattern.compile("\"unprotectedMillis\" *: *(\\d+)");

    @Override
    protected Cluster startCluster() throws Exception {
        return Cluster.start(Cluster.spec().withHosts(3, 0, 1, 1));
    }

    static IntStream rounds() {
        return IntStream.rangeClosed(1, Integer.getInteger("mfsha.rounds", 1));
    }

    /** The durations of the interruptions are part of the fault. */
    @ParameterizedTest
    @MethodSource("rounds")
    void hostLossAfterTwoShortInterruptionsOfReplicationLosesNothing(int round) throws Exception {
        try (var writer = new Writer("short-" + round)) {
            stopReplication();
            TimeUnit.MILLISECONDS.sleep(1_200);
            cluster.on(leader, "nft", "delete table ip fault");
            TimeUnit.MILLISECONDS.sleep(1_000);
            stopReplication();
            TimeUnit.MILLISECONDS.sleep(2_000);
            cluster.lab().powerOff(leader);

            awaitTakeoverOrRefusal();
            cluster.restoreSteadyState();
            writer.assertNothingLost();
        }
    }

    @ParameterizedTest
    @MethodSource("rounds")
    void standbysWaitForLeaderThatHasContinuedAlone(int round) throws Exception {
        try (var writer = new Writer("alone-" + round)) {
            stopReplication();
            cluster.awaitProblem(leader, "not-synchronous");
            writer.awaitProgress();
            String alone = cluster.mfsha(leader, "status").output();
            cluster.lab().powerOff(leader);

            String waiting = awaitTakeoverOrRefusal();
            cluster.restoreSteadyState();
            writer.assertNothingLost();
            assertThat(alone).containsPattern("Redundant: +NO");
            assertThat(waiting).contains("bring back " + leader, "`mfsha failover`");
        }
    }

    @ParameterizedTest
    @MethodSource("rounds")
    void standbysWaitForLeaderThatWasCutOffDuringPause(int round) throws Exception {
        try (var writer = new Writer("pause-" + round)) {
            cluster.lab().agent(leader).pause(PAUSE, "a new switch");
            for (String node : others()) {
                String address = cluster.lab().host(node).address();
                cluster.filterFirst(leader, "input", "ip saddr " + address + " drop");
                cluster.filterFirst(leader, "output", "ip daddr " + address + " drop");
            }
            writer.awaitProgress();

            String waiting = awaitTakeoverOrRefusal();
            cluster.restoreSteadyState();
            writer.assertNothingLost();
            assertThat(waiting).contains("bring back " + leader, "`mfsha failover`");
        }
    }

    @ParameterizedTest
    @MethodSource("rounds")
    void successorConfirmsNothingWithoutTheRemainingStandby(int round) throws Exception {
        try (var writer = new Writer("takeover-" + round)) {
            List<String> before = millisWithoutSecondCopy();
            cluster.lab().powerOff(leader);
            cluster.awaitLeaderAbove(epoch);
            writer.awaitProgress();
            cluster.lab().awaitSynchronous(Cluster.TIMEOUT);

            assertThat(millisWithoutSecondCopy()).isEqualTo(before);
            writer.assertNothingLost();
        }
    }

    private List<String> millisWithoutSecondCopy() throws Exception {
        List<String> values = new ArrayList<>();
        for (String node : others()) {
            Matcher value =
                    UNPROTECTED.matcher(cluster.mfsha(node, "status", "--json").output());
            assertThat(value.find()).isTrue();
            values.add(value.group(1));
        }
        return values;
    }

    private List<String> others() {
        return cluster.candidates().stream()
                .filter(node -> !node.equals(leader))
                .toList();
    }

    private void stopReplication() throws Exception {
        int port = cluster.lab().spec().ports().metaloggers();
        cluster.filterFirst(leader, "output", "oifname != \"lo\" tcp sport " + port + " drop");
    }

    /** Returns the status of a standby when a campaign has either succeeded or asked for the operator. */
    private String awaitTakeoverOrRefusal() throws Exception {
        Await.until("a takeover, or its refusal", Cluster.TIMEOUT, () -> {
            for (String node : others()) {
                AgentStatus status = cluster.lab().agent(node).status();
                if (status.isLeader()) {
                    return true;
                }
            }
            return cluster.mfsha(standby, "status").output().contains("`mfsha failover`");
        });
        return cluster.mfsha(standby, "status").output();
    }

    /** Creates directories in the background, and records each one whose system call has returned. */
    private final class Writer implements AutoCloseable {
        private final String name;
        private final List<String> confirmed = new CopyOnWriteArrayList<>();
        private final CompletableFuture<Void> running;
        private volatile boolean stopped;

        Writer(String name) throws Exception {
            this.name = name;
            Path directory =
                    Files.createDirectory(cluster.lab().mount("client1").resolve(name));
            running = CompletableFuture.runAsync(
                    () -> write(directory), task -> Thread.ofPlatform().daemon().start(task));
            awaitProgress();
        }

        private void write(Path directory) {
            try {
                while (!stopped) {
                    String next = "d" + confirmed.size();
                    Files.createDirectory(directory.resolve(next));
                    confirmed.add(next);
                    LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(10)); // Throughput is not under test.
                }
            } catch (FileAlreadyExistsException _) {
                // A request that is resent after a power failure can fail although it has succeeded.
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }

        void awaitProgress() throws Exception {
            int target = confirmed.size() + PROGRESS;
            Await.until("further directories", Cluster.TIMEOUT, () -> confirmed.size() >= target);
        }

        /** Lists the directory through a new mount, which has cached nothing. */
        void assertNothingLost() throws Exception {
            close();
            running.get(Cluster.TIMEOUT.toSeconds(), TimeUnit.SECONDS);
            List<String> lost = new ArrayList<>(confirmed);
            try (var mount = cluster.lab().mountTemporarily("client1");
                    Stream<Path> found = Files.list(mount.path().resolve(name))) {
                lost.removeAll(found.map(path -> path.getFileName().toString()).toList());
            }
            assertThat(lost.size())
                    .as(Cluster.SAFETY_VIOLATION + ": lost directories, of %d that were confirmed", confirmed.size())
                    .isZero();
        }

        @Override
        public void close() {
            stopped = true;
        }
    }
}
