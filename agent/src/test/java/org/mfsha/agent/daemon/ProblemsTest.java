package org.mfsha.agent.daemon;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.mfsha.agent.config.Addresses;
import org.mfsha.agent.config.ArchiveConfig;
import org.mfsha.agent.config.ClusterConfig;
import org.mfsha.agent.config.Config;
import org.mfsha.agent.config.ElectionMode;
import org.mfsha.agent.config.HooksConfig;
import org.mfsha.agent.config.HttpConfig;
import org.mfsha.agent.config.LocalConfig;
import org.mfsha.agent.config.MasterConfig;
import org.mfsha.agent.config.Node;
import org.mfsha.agent.config.NodeKind;
import org.mfsha.agent.config.Problem;
import org.mfsha.agent.config.TimingConfig;
import org.mfsha.agent.security.ClusterKey;
import org.mfsha.agent.security.DatagramSecurity;
import org.mfsha.agent.security.Rejection;
import org.mfsha.agent.status.Degradation;
import org.mfsha.agent.status.NodeStatus;
import org.mfsha.agent.status.TakeoverRecord;
import org.mfsha.agent.transport.DatagramTransport;
import org.mfsha.agent.transport.Stranger;
import org.mfsha.core.replica.SynchronousStandbys;
import org.mfsha.moosefs.config.MasterPorts;

final class ProblemsTest {
    private static final Path NOWHERE = Path.of("/nonexistent");
    private static final Problem WARNING = new Problem(Path.of("mfsha.cfg"), 3, "odd value", "use another");

    @TempDir
    private Path directory;

    private Path masterCfg;
    private DatagramTransport transport;
    private Problems problems;

    @BeforeEach
    void open() throws IOException {
        masterCfg = Files.createFile(directory.resolve("mfsmaster.cfg"));
        Files.createFile(Files.createDirectory(directory.resolve("etc")).resolve("passwd"));
        var security = new DatagramSecurity(new ClusterKey(new byte[32]), "a", 1, new SecureRandom());
        transport = new DatagramTransport(
                List.of(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0)), Map.of(), security, _ -> {});
        Config config = config(List.of());
        problems = new Problems(() -> config, transport::health, directory);
    }

    @AfterEach
    void close() {
        transport.close();
    }

    @Test
    void aHealthyClusterHasNoProblems() {
        assertThat(problems.list(List.of(leader("a"), standby("b"), witness("c")), List.of(), Optional.empty()))
                .isEmpty();
    }

    @Test
    void aNodeOutOfReachIsNamed() {
        assertThat(problems.list(List.of(leader("a"), standby("b"), gone("c")), List.of(), Optional.empty()))
                .singleElement()
                .asString()
                .contains("c is not reachable");
    }

    @Test
    void withoutAnyHotStandbyTheNextFaultWouldHurt() {
        assertThat(problems.list(List.of(leader("a"), gone("b"), witness("c")), List.of(), Optional.empty()))
                .anyMatch(problem -> problem.startsWith("no standby is hot"));
    }

    @Test
    void aStandbyThatIsNotHotSaysWhy() {
        NodeStatus cold = node("b", "rebuilding", true, false, Optional.of("loading metadata"), 5, 0, 0);

        assertThat(problems.list(List.of(leader("a"), cold), List.of(), Optional.empty()))
                .contains("b is not hot: loading metadata");
    }

    @Test
    void aNodeWithAnOldCopyOfItsDiskIsToldApartFromOneWithAnotherKey() throws IOException {
        ClusterConfig cluster = cluster();
        InetAddress source = cluster.self().masterAddress();
        assertThat(Stream.of(Rejection.OLD_SESSION, Rejection.UNDECRYPTABLE)
                        .map(why -> new Stranger(source, why, 1, System.nanoTime()))
                        .flatMap(stranger -> Problems.strangers(List.of(stranger), cluster).stream()))
                .satisfiesExactly(
                        old -> assertThat(old).contains("an old copy of its DATA_PATH"),
                        other -> assertThat(other).contains("copy the cluster's key file"));
    }

    @Test
    void nobodyIsToldToGiveAStrangerTheKey() throws IOException {
        var stranger = new Stranger(InetAddress.getByName("192.0.2.1"), Rejection.UNDECRYPTABLE, 1, System.nanoTime());

        assertThat(Problems.strangers(List.of(stranger), cluster()))
                .singleElement()
                .asString()
                .contains("is no node", "let only nodes reach AGENT_PORT")
                .doesNotContain("copy");
    }

    @Test
    void aNodeWithOtherRulesOfTheElectionIsNamedWithTheSettingsToCompare() {
        assertThat(problems.list(List.of(leader("a"), standby("b")), List.of("b"), Optional.empty()))
                .singleElement()
                .asString()
                .startsWith("b ")
                .contains("CANDIDATES", "WITNESSES", "LEASE_MILLIS");
    }

    @Test
    void listsEachDegradationOfANode() {
        var slow = new Degradation("w", Degradation.Cause.SLOW_DISK, "its disk is slow");
        var witness = new NodeStatus(
                "w",
                "witness",
                "witness",
                true,
                false,
                Optional.empty(),
                1,
                Optional.empty(),
                Optional.empty(),
                Optional.empty(),
                Optional.empty(),
                Optional.empty(),
                List.of(slow));

        assertThat(problems.list(List.of(witness), List.of(), Optional.empty()))
                .containsExactly("w is degraded: its disk is slow");
    }

    @Test
    void aStandbyFarBehindIsNamedWithItsLag() {
        NodeStatus slow = node("b", "standby", true, true, Optional.empty(), 5, 10_001, 0);

        assertThat(problems.list(List.of(leader("a"), slow), List.of(), Optional.empty()))
                .containsExactly("b is 10001 changes behind the leader");
    }

    private static TakeoverRecord lossy(Duration age) {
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
                Optional.empty());
    }

    @Test
    void lostChangesArePointedOutWhileTheirDataCanBeSaved() {
        List<NodeStatus> nodes = List.of(leader("a"), standby("b"));

        assertThat(problems.list(nodes, List.of(), Optional.of(lossy(Duration.ofDays(6)))))
                .singleElement()
                .asString()
                .contains("2 changes were lost with epoch 9: `mfsha history --lost 9` names them");
        assertThat(problems.list(nodes, List.of(), Optional.of(lossy(Duration.ofDays(8)))))
                .isEmpty();
    }

    @Test
    void portsThatWereChangedBehindTheAgentsBackArePointedOut() throws IOException {
        Files.writeString(masterCfg, "MATOCL_LISTEN_PORT = 9521\n");

        assertThat(problems.list(List.of(leader("a"), standby("b")), List.of(), Optional.empty()))
                .singleElement()
                .asString()
                .contains("the ports in " + masterCfg + " were changed", "it goes on with", "take the change back");
    }

    @Test
    void warningsOfTheConfigurationAreRepeated() throws UnknownHostException {
        Config config = config(List.of(WARNING));
        var warned = new Problems(() -> config, transport::health, directory);

        assertThat(warned.list(List.of(leader("a"), standby("b")), List.of(), Optional.empty()))
                .containsExactly(WARNING.toString());
    }

    @Test
    void withTooFewNodesNobodyCanLead() throws UnknownHostException {
        assertThat(Problems.whyNoLeader(cluster(), List.of(standby("a"), gone("b"), gone("c")), Optional.empty()))
                .contains("only 1 of 3")
                .contains("2 are needed")
                .contains("missing: b, c");
    }

    @Test
    void theFirstStartNeedsEveryNode() throws UnknownHostException {
        NodeStatus fresh = node("a", "standby", true, true, Optional.empty(), 0, 0, 0);
        NodeStatus freshToo = node("b", "witness", true, false, Optional.empty(), 0, 0, 0);
        NodeStatus unheard = node("c", "unreachable", false, false, Optional.empty(), 0, 0, 0);

        assertThat(Problems.whyNoLeader(cluster(), List.of(fresh, freshToo, unheard), Optional.empty()))
                .contains("first start")
                .contains("missing: c");
    }

    @Test
    void withoutAReadyNodeNobodyLeads() throws UnknownHostException {
        assertThat(Problems.whyNoLeader(cluster(), List.of(witness("a"), witness("b"), gone("c")), Optional.empty()))
                .isEqualTo("no node is ready to lead");
    }

    @Test
    void otherwiseAnElectionIsGoingOn() throws UnknownHostException {
        assertThat(Problems.whyNoLeader(cluster(), List.of(standby("a"), witness("b"), gone("c")), Optional.empty()))
                .isEqualTo("an election is going on");
    }

    @Test
    void whereAnotherProgramElectsNobodySpeaksOfAMajority() throws UnknownHostException {
        ClusterConfig inside = cluster();
        var outside = new ClusterConfig(inside.self(), inside.nodes(), 9500, ElectionMode.EXTERNAL, 1_200);

        assertThat(Problems.whyNoLeader(outside, List.of(standby("a"), gone("b"), gone("c")), Optional.empty()))
                .startsWith("the external elector has promoted no node");
    }

    private static NodeStatus leader(String name) {
        return node(name, "leader", true, false, Optional.empty(), 5, 0, 0);
    }

    private static NodeStatus standby(String name) {
        return withSkew(name, 0);
    }

    private static NodeStatus withSkew(String name, long skewMillis) {
        return node(name, "standby", true, true, Optional.empty(), 5, 0, skewMillis);
    }

    private static NodeStatus witness(String name) {
        return node(name, "witness", true, false, Optional.empty(), 5, 0, 0);
    }

    private static NodeStatus gone(String name) {
        return node(name, "unreachable", false, false, Optional.of("not heard for 9 s"), 5, 0, 900_000);
    }

    private static NodeStatus node(
            String name,
            String role,
            boolean reachable,
            boolean hot,
            Optional<String> why,
            long epoch,
            long lag,
            long skewMillis) {
        return new NodeStatus(
                name,
                "candidate",
                role,
                reachable,
                hot,
                why,
                epoch,
                Optional.empty(),
                Optional.of(lag),
                Optional.empty(),
                Optional.of(1L),
                Optional.of(skewMillis),
                List.of());
    }

    private static ClusterConfig cluster() throws UnknownHostException {
        Inet4Address address = (Inet4Address) InetAddress.getByAddress(new byte[] {127, 0, 0, 1});
        List<Node> nodes = Stream.of("a", "b", "c")
                .map(name -> new Node(name, new Addresses(List.of(address)), NodeKind.CANDIDATE))
                .toList();
        return new ClusterConfig(nodes.getFirst(), nodes, 9500, ElectionMode.MAJORITY, 1_200);
    }

    private Config config(List<Problem> warnings) throws UnknownHostException {
        return new Config(
                cluster(),
                Optional.empty(),
                new TimingConfig(500, 100, 500, 50),
                new MasterConfig(
                        NOWHERE,
                        masterCfg,
                        MasterPorts.USUAL,
                        NOWHERE,
                        1,
                        1,
                        1,
                        1,
                        1,
                        1,
                        30,
                        SynchronousStandbys.Mode.OFF),
                new LocalConfig(NOWHERE, directory, NOWHERE, NOWHERE, System.Logger.Level.INFO),
                new HttpConfig(Inet4Address.ofLiteral("127.0.0.1"), 0),
                new ArchiveConfig(1, 1, 1, 1),
                new HooksConfig(NOWHERE, 1),
                warnings);
    }
}
