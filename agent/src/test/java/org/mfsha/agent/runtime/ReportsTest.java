package org.mfsha.agent.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.mfsha.agent.cluster.KnownConnections;
import org.mfsha.agent.cluster.PauseTracker;
import org.mfsha.agent.cluster.Views;
import org.mfsha.agent.cluster.VoterTable;
import org.mfsha.agent.monitoring.StatusCollector;
import org.mfsha.agent.monitoring.readiness.ReadinessMonitor;
import org.mfsha.agent.network.requests.RequestHandlers;
import org.mfsha.agent.operations.settings.SettingsSync;
import org.mfsha.core.NodeKind;
import org.mfsha.core.election.Coordinator;
import org.mfsha.node.config.Addresses;
import org.mfsha.node.config.ClusterConfig;
import org.mfsha.node.config.Config;
import org.mfsha.node.config.ElectionMode;
import org.mfsha.node.config.Node;
import org.mfsha.node.config.TestConfig;
import org.mfsha.node.status.Problem;
import org.mfsha.node.status.ProblemId;
import org.mfsha.node.status.ProblemSource;
import org.mfsha.node.status.Status;
import org.mfsha.node.status.TakeoverRecord;
import org.mfsha.node.status.TakeoverRecords;
import org.mfsha.node.testing.Await;
import org.mfsha.node.workers.Workers;

/** Tests what a witness learns from a leader, over real datagrams and streams. */
final class ReportsTest {
    private static final Node LEADER = new Node("m1", Addresses.parse("127.0.0.1"), NodeKind.CANDIDATE);
    private static final Node WITNESS = new Node("w1", Addresses.parse("127.0.0.2"), NodeKind.WITNESS);

    @AutoClose
    private Member leader;

    @AutoClose
    private Member witness;

    private Duration voteWriteTime = Duration.ZERO;

    /** The parts of an agent that exchange reports. They need no mfsmaster. */
    private final class Member implements AutoCloseable {
        final Cluster cluster;
        final ReadinessMonitor readiness;
        final RequestService requests;
        final HeartbeatSender sender;
        final StatusCollector status;

        Member(Node self, int port, Path directory) throws IOException {
            Config config = new TestConfig(
                            new ClusterConfig(self, List.of(LEADER, WITNESS), port, ElectionMode.MAJORITY, 1_200))
                    .set("DATA_PATH", directory)
                    .build();
            var pauses = new PauseTracker(Optional::empty);
            cluster = CandidateFixture.cluster(config, new KnownConnections(), directory);
            readiness = new ReadinessMonitor(
                    cluster.state(),
                    cluster.chunkservers(),
                    cluster.problems(),
                    new SettingsSync(cluster.members(), cluster.health(), cluster.network(), _ -> {}),
                    () -> voteWriteTime);
            var node = new Witness(config, cluster.view(), readiness);
            requests = new RequestService(cluster.network(), new RequestHandlers());
            sender = new HeartbeatSender(cluster.state(), cluster.network(), node, pauses, new VoterTable());
            status = new StatusCollector(
                    cluster.state(), cluster.problems(), pauses, node::state, Optional::empty, Optional::empty);
            Workers.startVirtual("share-problems", readiness::shareProblems);
        }

        void listen() {
            requests.start();
        }

        @Override
        public void close() throws IOException {
            readiness.close();
            requests.close();
            cluster.network().close();
        }
    }

    @BeforeEach
    void start(@TempDir Path first, @TempDir Path second) throws IOException {
        int port = CandidateFixture.freeUdpPort();
        leader = new Member(LEADER, port, first);
        witness = new Member(WITNESS, port, second);
        leader.cluster.view().set(Views.leading(Coordinator.LeaderStage.SERVING));
    }

    private void awaitOnWitness(Consumer<Status> assertion) {
        Await.asserted("the status of the witness", () -> {
            leader.sender.send();
            witness.sender.send();
            Status status = witness.status.collect();
            assertThat(status.leader()).contains("m1");
            assertion.accept(status);
        });
    }

    @Test
    void tenLongProblemsOfTheLeaderAppearInFullOnTheWitnessUntilTheyEnd() throws Exception {
        List<Problem> problems = IntStream.rangeClosed(1, 10)
                .mapToObj(i -> (i < 10 ? ProblemId.DISK_SPACE_LOW : ProblemId.CHUNKS_ENDANGERED)
                        .problem("m1", i + " \u20ac".repeat(2_000), "remedy " + i))
                .toList();
        ProblemSource source = () -> problems;
        leader.listen();

        leader.cluster.problems().register(source);
        awaitOnWitness(status -> assertThat(status.problems()).containsAll(problems));

        leader.cluster.problems().unregister(source);
        awaitOnWitness(status -> {
            assertThat(status.problems()).doesNotContainAnyElementsOf(problems);
            assertThat(status.lacksReportOf("m1")).isFalse();
        });
    }

    @Test
    void problemThatTwoNodesReportIsListedOnce() throws Exception {
        Problem common = ProblemId.CHUNKSERVER_ADDRESS_MOVES.problem("m1", "a chunkserver is refused", "restart it");
        Problem onlyOnLeader = ProblemId.DISK_SPACE_LOW.problem("m1", "the disk is almost full", "make room");
        leader.listen();

        leader.cluster.problems().register(() -> List.of(common, onlyOnLeader));
        witness.cluster.problems().register(() -> List.of(common));

        awaitOnWitness(status -> assertThat(status.problems()).containsOnlyOnce(common, onlyOnLeader));
    }

    @Test
    void withoutTheStreamTheLeaderIsUnknownButItsDegradationCounts() throws Exception {
        voteWriteTime = Duration.ofSeconds(9);
        awaitOnWitness(status -> {
            assertThat(status.lacksReportOf("m1")).isTrue();
            assertThat(status.nodes().getFirst().degradations())
                    .map(Problem::id)
                    .contains(ProblemId.SLOW_DISK);
        });

        leader.listen();

        awaitOnWitness(status -> {
            assertThat(status.lacksReportOf("m1")).isFalse();
            assertThat(status.nodes().getFirst().degradations()).asString().contains("9000 ms");
        });
    }

    @Test
    void witnessRecordsTheTakeoverOfTheLeader() throws Exception {
        TakeoverRecord takeover = TakeoverRecords.of(1, "m1", Optional.empty(), "first-start", true);
        leader.cluster.history().add(takeover);
        leader.listen();

        awaitOnWitness(status -> assertThat(status.lastTakeover()).contains(takeover));
    }
}
