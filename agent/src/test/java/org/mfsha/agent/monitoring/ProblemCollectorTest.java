package org.mfsha.agent.monitoring;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.mfsha.agent.cluster.TakeoverHistory;
import org.mfsha.agent.monitoring.ProblemCollector.NoLeader;
import org.mfsha.agent.network.crypto.DropReason;
import org.mfsha.agent.network.transport.RejectedPeer;
import org.mfsha.core.NodeId;
import org.mfsha.core.NodeKind;
import org.mfsha.core.history.Position;
import org.mfsha.node.config.Addresses;
import org.mfsha.node.config.ClusterConfig;
import org.mfsha.node.config.Config;
import org.mfsha.node.config.ConfigProblem;
import org.mfsha.node.config.ElectionMode;
import org.mfsha.node.config.Node;
import org.mfsha.node.config.TestConfig;
import org.mfsha.node.status.NoLeaderId;
import org.mfsha.node.status.NodeStatus;
import org.mfsha.node.status.Problem;
import org.mfsha.node.status.ProblemId;
import org.mfsha.node.status.RecordJson;
import org.mfsha.node.status.RiskExamples;
import org.mfsha.node.status.Role;
import org.mfsha.node.status.StatusExamples;
import org.mfsha.node.status.TakeoverRecord;

final class ProblemCollectorTest {
    private static final Path NOWHERE = Path.of("/nonexistent");
    private static final ConfigProblem WARNING = new ConfigProblem(Path.of("mfsha.cfg"), 3, "odd value", "use another");

    @TempDir
    private Path directory;

    private Path masterCfg;

    @BeforeEach
    void open() throws IOException {
        masterCfg = Files.createFile(directory.resolve("mfsmaster.cfg"));
        Files.createFile(Files.createDirectory(directory.resolve("etc")).resolve("passwd"));
    }

    @Test
    void healthyClusterHasNoProblems() {
        assertThat(ProblemCollector.ofNodes(List.of(leader("a"), standby("b"), witness("c")), 9430))
                .isEmpty();
    }

    @Test
    void reportsUnreachableNode() {
        assertThat(ProblemCollector.ofNodes(List.of(leader("a"), standby("b"), unreachable("c")), 9430))
                .singleElement()
                .asString()
                .contains("c is not reachable");
    }

    @Test
    void reportsWhyStandbyIsNotReady() {
        NodeStatus cold = node("b", "rebuilding", true, false, Optional.of("loading metadata"), 5, 0, 0);

        assertThat(ProblemCollector.ofNodes(List.of(leader("a"), cold), 9430))
                .filteredOn(problem -> problem.id() == ProblemId.STANDBY_NOT_READY)
                .map(Problem::headline)
                .containsExactly("b is not a hot standby: loading metadata");
    }

    @Test
    void remedyForAStandbyFollowsFromTheIdOfItsReason() {
        assertThat(Stream.of("ports-in-use", "reason-of-a-future-release")
                        .map(id -> node("b", "standby", true, false, Optional.of(id), 5, 0, 0))
                        .flatMap(cold -> ProblemCollector.ofNodes(List.of(leader("a"), cold), 9430).stream())
                        .map(Problem::remedy))
                .containsExactly(
                        "find the other process with `ss -tanp` on b",
                        "if this persists, read `journalctl -u mfsha` on b");
    }

    @Test
    void distinguishesStaleDataPathFromWrongClusterKey() throws IOException {
        ClusterConfig cluster = cluster();
        InetAddress source = cluster.self().masterAddress();
        assertThat(Stream.of(DropReason.OLD_SESSION, DropReason.UNDECRYPTABLE)
                        .map(reason -> new RejectedPeer(source, reason, 1, System.nanoTime()))
                        .flatMap(rejectedPeer ->
                                ProblemCollector.rejectedPeers(List.of(rejectedPeer), cluster).stream()))
                .satisfiesExactly(
                        old -> assertThat(old.message()).contains("an old copy of DATA_PATH"),
                        other -> assertThat(other.message())
                                .contains("compare the key fingerprints", "to the node that differs"));
    }

    @Test
    void doesNotAdviseCopyingKeyToNonMember() throws IOException {
        var rejectedPeer =
                new RejectedPeer(InetAddress.getByName("192.0.2.1"), DropReason.UNDECRYPTABLE, 1, System.nanoTime());

        assertThat(ProblemCollector.rejectedPeers(List.of(rejectedPeer), cluster()))
                .singleElement()
                .asString()
                .contains("is not a cluster node", "restrict access to port 9500 to the cluster nodes")
                .doesNotContain("copy");
    }

    @Test
    void reportsElectionSettingsMismatchWithKeysToCompare() {
        assertThat(ProblemCollector.mismatchedPeers(List.of(new NodeId("b"))))
                .singleElement()
                .extracting(Problem::message)
                .asString()
                .startsWith("b ")
                .contains("CANDIDATES", "WITNESSES", "ELECTION", "LEASE_MILLIS", "each node whose file");
    }

    @Test
    void listsEachDegradationOfANode() {
        var slow = ProblemId.SLOW_DISK.problem("w", "its disk is slow", "");
        var witness = StatusExamples.node("w", NodeKind.WITNESS, Role.WITNESS, false, true, List.of(slow));

        assertThat(ProblemCollector.ofNodes(List.of(witness), 9430)).containsExactly(slow);
    }

    @ParameterizedTest
    @CsvSource({"LEADER, VIRTUAL_IP_UNREACHABLE", "STANDBY, LEADER_REPLACED"})
    void unreachableVirtualIpIsAnOutageOnlyOnTheLeader(Role role, ProblemId expected) {
        var unreachable = ProblemId.VIRTUAL_IP_UNREACHABLE.problem("a", "", "");
        var node = StatusExamples.node("a", NodeKind.CANDIDATE, role, true, true, List.of(unreachable));

        assertThat(ProblemCollector.ofNodes(List.of(node), 9430))
                .map(Problem::id)
                .containsExactly(expected);
    }

    @Test
    void reportsLagOfStandbyThatIsFarBehind() {
        NodeStatus slow = node("b", "standby", true, true, Optional.empty(), 5, 10_001, 0);

        assertThat(ProblemCollector.ofNodes(List.of(leader("a"), slow), 9430))
                .singleElement()
                .returns(ProblemId.REPLICATION_LAG, Problem::id)
                .returns("b", Problem::subject)
                .returns("b is 10001 changelog entries behind the leader", Problem::summary);
    }

    @Test
    void doesNotDeriveLagFromLastPositionOfUnreachableNode() {
        NodeStatus gone = node("b", "unreachable", false, false, Optional.empty(), 5, 10_001, 0);

        assertThat(ProblemCollector.ofNodes(List.of(leader("a"), gone, witness("c")), 9430))
                .map(Problem::id)
                .containsExactly(ProblemId.NODE_UNREACHABLE);
    }

    @Test
    void noLeaderReasonDoesNotCountNodesWithOtherElectionSettingsForQuorum() throws UnknownHostException {
        List<NodeStatus> nodes = RiskExamples.status("a", "a standby hot, b standby mismatch, c unreachable")
                .nodes();

        assertThat(ProblemCollector.noLeader(cluster(), nodes, Optional.empty()))
                .returns(NoLeaderId.NO_QUORUM, NoLeader::id)
                .extracting(NoLeader::reason)
                .asString()
                .contains("only 1 of 3", "other election settings: b", "unreachable: c");
    }

    @Test
    void noLeaderReasonWithExternalElectionNamesUnreachableCandidate() throws UnknownHostException {
        ClusterConfig internal = cluster();
        var external = new ClusterConfig(internal.self(), internal.nodes(), 9500, ElectionMode.EXTERNAL, 1_200);

        assertThat(ProblemCollector.noLeader(
                                external, List.of(witness("a"), witness("b"), unreachable("c")), Optional.empty())
                        .reason())
                .isEqualTo("no reachable node is ready to become the leader; c is unreachable, and may be serving");
    }

    @Test
    void noLeaderReasonNamesNodeThatFollowsLeaderWhichIsUnreachableFromHere() throws UnknownHostException {
        NodeStatus campaigning = node("a", "preparing", true, true, Optional.empty(), 0, 0, 0);

        assertThat(ProblemCollector.noLeader(
                                cluster(), List.of(campaigning, witness("b"), unreachable("c")), Optional.empty())
                        .reason())
                .isEqualTo("this node cannot reach c, but b follows a leader; run `mfsha status` on b");
    }

    @Test
    void noLeaderReasonIsTheElectionWhileItsWinnerPreparesToServe() throws UnknownHostException {
        NodeStatus elected = node("a", "preparing", true, true, Optional.empty(), 5, 0, 0);

        assertThat(ProblemCollector.noLeader(
                                cluster(), List.of(elected, witness("b"), unreachable("c")), Optional.empty())
                        .reason())
                .isEqualTo("an election is in progress");
    }

    private List<Problem> problemsAfterLoss(Duration age) throws IOException {
        var history = TakeoverHistory.open(Files.createTempDirectory(directory, "data"));
        history.add(takeoverWithLostChanges(age));
        return history.problems();
    }

    private static TakeoverRecord takeoverWithLostChanges(Duration age) {
        return new TakeoverRecord(
                9,
                "a",
                Optional.of("b"),
                "lease-lost",
                Instant.now().minus(age),
                Optional.empty(),
                List.of(),
                List.of("one", "two"),
                2,
                false,
                Optional.empty(),
                Optional.empty(),
                Optional.empty(),
                Optional.empty());
    }

    @Test
    void reportsLostChangesHoweverOldTheyAre() throws IOException {

        assertThat(problemsAfterLoss(Duration.ofDays(400)))
                .singleElement()
                .asString()
                .contains(
                        "2 changelog entries were lost in the takeover of epoch " + "9",
                        "run `mfsha history --lost 9` for details");
    }

    @Test
    void reportsMasterPortsChangedSinceAgentStart() throws IOException {
        Files.writeString(masterCfg, "MATOCL_LISTEN_PORT = 9521\n");
        Config config = config(List.of());

        assertThat(new ConfigFileChecks(() -> config, directory).problems())
                .singleElement()
                .asString()
                .contains(
                        "the ports in " + masterCfg + " have changed",
                        "the agent continues to use",
                        "revert the change");
    }

    @Test
    void includesConfigurationWarnings() throws UnknownHostException {
        Config config = config(List.of(WARNING));
        var warned = new ConfigFileChecks(() -> config, directory);

        assertThat(warned.problems())
                .singleElement()
                .returns(ProblemId.CONFIG_ERROR, Problem::id)
                .returns(WARNING.toString(), Problem::message);
    }

    @Test
    void noLeaderReasonReportsMissingQuorum() throws UnknownHostException {
        assertThat(ProblemCollector.noLeader(
                        cluster(), List.of(standby("a"), unreachable("b"), unreachable("c")), Optional.empty()))
                .returns(NoLeaderId.NO_QUORUM, NoLeader::id)
                .extracting(NoLeader::reason)
                .asString()
                .contains("only 1 of 3")
                .contains("a quorum requires 2")
                .contains("unreachable: b, c");
    }

    @Test
    void noLeaderReasonReportsThatFirstElectionRequiresAllNodes() throws UnknownHostException {
        NodeStatus fresh = node("a", "standby", true, true, Optional.empty(), 0, 0, 0);
        NodeStatus freshWitness = node("b", "witness", true, false, Optional.empty(), 0, 0, 0);
        NodeStatus neverSeen = node("c", "unreachable", false, false, Optional.empty(), 0, 0, 0);

        assertThat(ProblemCollector.noLeader(cluster(), List.of(fresh, freshWitness, neverSeen), Optional.empty()))
                .returns(NoLeaderId.FIRST_ELECTION, NoLeader::id)
                .extracting(NoLeader::reason)
                .asString()
                .contains("first election")
                .contains("unreachable: c");
    }

    /** A node reports epoch 0 whenever it follows no leader. */
    @Test
    void noLeaderReasonDoesNotMistakeLaterElectionForFirst() throws UnknownHostException {
        var withMetadata = new NodeStatus(
                "a",
                "candidate",
                Role.STANDBY,
                true,
                true,
                Optional.empty(),
                0,
                Optional.of(new Position(1, 11)),
                Optional.empty(),
                Optional.empty(),
                Optional.empty(),
                Optional.empty(),
                List.of(),
                Optional.empty(),
                Optional.empty(),
                Optional.empty());
        NodeStatus witness = node("b", "witness", true, false, Optional.empty(), 0, 0, 0);
        NodeStatus resigned = node("c", "unreachable", false, false, Optional.empty(), 0, 0, 0);
        List<NodeStatus> nodes = List.of(withMetadata, witness, resigned);

        assertThat(ProblemCollector.noLeader(cluster(), nodes, Optional.empty()))
                .returns(NoLeaderId.ELECTION, NoLeader::id)
                .extracting(NoLeader::reason)
                .asString()
                .isEqualTo("an election is in progress");
    }

    @Test
    void noLeaderReasonReportsThatNoNodeIsReady() throws UnknownHostException {
        assertThat(ProblemCollector.noLeader(
                        cluster(), List.of(witness("a"), leaderless("b"), unreachable("c")), Optional.empty()))
                .returns(NoLeaderId.NO_NODE_READY, NoLeader::id)
                .extracting(NoLeader::reason)
                .asString()
                .isEqualTo("no node is ready to become the leader");
    }

    @ParameterizedTest
    @CsvSource({"entries-missing, no node is ready", "catching-up, an election is in progress"})
    void noLeaderReasonIgnoresCampaignThatCannotSucceed(String blocker, String expected) throws UnknownHostException {
        NodeStatus campaigning = node("a", "preparing", true, false, Optional.of(blocker), 5, 0, 0);

        assertThat(ProblemCollector.noLeader(
                                cluster(), List.of(campaigning, leaderless("b"), unreachable("c")), Optional.empty())
                        .reason())
                .startsWith(expected);
    }

    @Test
    void noLeaderReasonDefaultsToElectionInProgress() throws UnknownHostException {
        assertThat(ProblemCollector.noLeader(
                        cluster(), List.of(standby("a"), leaderless("b"), unreachable("c")), Optional.empty()))
                .returns(NoLeaderId.ELECTION, NoLeader::id)
                .extracting(NoLeader::reason)
                .asString()
                .isEqualTo("an election is in progress");
    }

    @Test
    void noLeaderReasonRefersToFailoverManagerWithExternalElection() throws UnknownHostException {
        ClusterConfig internal = cluster();
        var external = new ClusterConfig(internal.self(), internal.nodes(), 9500, ElectionMode.EXTERNAL, 1_200);

        assertThat(ProblemCollector.noLeader(
                        external, List.of(standby("a"), unreachable("b"), unreachable("c")), Optional.empty()))
                .returns(NoLeaderId.NOT_PROMOTED, NoLeader::id)
                .extracting(NoLeader::reason)
                .asString()
                .startsWith("the external failover manager has not promoted any reachable node");
    }

    /** Replacing a node leaves two voters for a moment. */
    @Test
    void warningEndsAsSoonAsConfigurationChanges() throws UnknownHostException {
        var config = new AtomicReference<>(config(List.of(WARNING)));
        var warned = new ConfigFileChecks(config::get, directory);
        assertThat(warned.problems()).hasSize(1);

        config.set(config(List.of()));

        assertThat(warned.problems()).isEmpty();
    }

    private static NodeStatus leader(String name) {
        return node(name, "leader", true, false, Optional.empty(), 5, 0, 0);
    }

    private static NodeStatus standby(String name) {
        return withClockOffset(name, 0);
    }

    private static NodeStatus withClockOffset(String name, long clockOffsetMillis) {
        return node(name, "standby", true, true, Optional.empty(), 5, 0, clockOffsetMillis);
    }

    private static NodeStatus witness(String name) {
        return node(name, "witness", true, false, Optional.empty(), 5, 0, 0);
    }

    private static NodeStatus leaderless(String name) {
        return node(name, "witness", true, false, Optional.empty(), 0, 0, 0);
    }

    private static NodeStatus unreachable(String name) {
        return node(name, "unreachable", false, false, Optional.of("no heartbeat received for 9 s"), 5, 0, 900_000);
    }

    private static NodeStatus node(
            String name,
            String role,
            boolean reachable,
            boolean hot,
            Optional<String> reason,
            long epoch,
            long lag,
            long clockOffsetMillis) {
        return new NodeStatus(
                name,
                "candidate",
                RecordJson.read(Role.class, role),
                reachable,
                hot,
                reason,
                epoch,
                Optional.empty(),
                Optional.of(lag),
                Optional.empty(),
                Optional.of(1L),
                Optional.of(clockOffsetMillis),
                List.of(),
                reason,
                Optional.empty(),
                Optional.empty());
    }

    private static ClusterConfig cluster() throws UnknownHostException {
        Inet4Address address = (Inet4Address) InetAddress.getByAddress(new byte[] {127, 0, 0, 1});
        List<Node> nodes = Stream.of("a", "b", "c")
                .map(name -> new Node(name, new Addresses(List.of(address)), NodeKind.CANDIDATE))
                .toList();
        return new ClusterConfig(nodes.getFirst(), nodes, 9500, ElectionMode.MAJORITY, 1_200);
    }

    private Config config(List<ConfigProblem> warnings) throws UnknownHostException {
        return new TestConfig(cluster())
                .set("MASTER_PROGRAM", NOWHERE)
                .set("MASTER_CFG", masterCfg)
                .set("MASTER_DATA_PATH", NOWHERE)
                .set("DATA_PATH", directory)
                .warnings(warnings)
                .build();
    }
}
