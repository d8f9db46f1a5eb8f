package org.mfsha.agent.operations;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.mfsha.agent.cluster.CoreClient;
import org.mfsha.agent.cluster.CurrentView;
import org.mfsha.agent.cluster.EventQueue;
import org.mfsha.agent.cluster.Members;
import org.mfsha.agent.cluster.PeerFilter;
import org.mfsha.agent.cluster.PeerStatuses;
import org.mfsha.agent.cluster.PeerTable;
import org.mfsha.agent.cluster.Views;
import org.mfsha.agent.cluster.VoterTable;
import org.mfsha.core.MemberSet;
import org.mfsha.core.NodeId;
import org.mfsha.core.NodeKind;
import org.mfsha.core.election.Coordinator;
import org.mfsha.core.election.Coordinator.LeaderStage;
import org.mfsha.core.history.Position;
import org.mfsha.node.config.Addresses;
import org.mfsha.node.config.Config;
import org.mfsha.node.config.ConfigReader;
import org.mfsha.node.config.Key;
import org.mfsha.node.config.Node;
import org.mfsha.node.control.Api;
import org.mfsha.node.control.Caller;
import org.mfsha.node.control.OperationException;
import org.mfsha.node.key.KeyFile;
import org.mfsha.node.status.RiskExamples;
import org.mfsha.node.status.Role;
import org.mfsha.node.storage.ElectionSettings;
import org.mfsha.node.storage.PeerIncarnations;
import org.mfsha.node.testing.Await;

/**
 * Tests the validation of membership changes before they reach the core, the persistence of the membership, and the
 * filtering of election messages during a change.
 */
final class MemberOperationTest {
    private static final NodeId NEW = new NodeId("m3");
    private static final Position START = new Position(1, 2);

    @TempDir
    private Path directory;

    private final PeerTable nonMembers = new PeerTable();
    private Path file;
    private Config config;
    private Members members;
    private PeerFilter filter;

    @BeforeEach
    void setUp() throws Exception {
        KeyFile.create(directory.resolve("key"), new SecureRandom());
        file = Files.writeString(directory.resolve("mfsha.cfg"), """
                # mine
                NODE_NAME = self
                CANDIDATES = m1@127.0.0.2, m2@127.0.0.3
                WITNESSES = self@127.0.0.1
                DATA_PATH = /nowhere
                KEY_FILE = %s
                """.formatted(directory.resolve("key")));
        config = new ConfigReader().read(file);
        members = new Members(config, MemberSet.CONFIGURED);
        filter = filterFor(members, "m1", "m2", "self");
    }

    private PeerFilter filterFor(Members membership, String... voters) {
        return new PeerFilter(
                config, new ElectionSettings(List.of(voters), config.value(Key.LEASE_MILLIS)), membership);
    }

    private MemberOperation operation(Coordinator.View view) {
        return new MemberOperation(
                members,
                filter,
                () -> RiskExamples.rule("self leader, m1 standby hot, m2 standby hot"),
                nonMembers,
                new CoreClient(new EventQueue(), new CurrentView(view)),
                new VoterTable(),
                new PeerIncarnations(directory),
                (_, _) -> {});
    }

    private String configText() {
        try {
            return Files.readString(file);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private void assertRefused(Api.MemberChange request, String message) {
        assertThatThrownBy(() -> operation(Views.leading(LeaderStage.SERVING)).run(request, Caller.LOCAL))
                .isInstanceOf(OperationException.class)
                .hasMessageContaining(message);
    }

    private static Api.MemberChange add(String name, String address) {
        return new Api.AddMember(name, address, NodeKind.CANDIDATE, false);
    }

    private static Api.MemberChange remove(String name) {
        return new Api.RemoveMember(name, false);
    }

    @Test
    void refusesInvalidChangesWithRemedy() {
        assertRefused(remove("m9"), "unknown node m9; the cluster nodes are m1, m2, self");
        assertRefused(remove("self"), "`mfsha switchover` first");

        assertRefused(remove("m2"), "(too few nodes could vote): add another node first");
        assertRefused(add("m3", "127.0.0.3"), "m2@127.0.0.3 already uses that address");
        assertRefused(add("m2", "127.0.0.3+127.0.0.2"), "m1@127.0.0.2 already uses that address");
        assertRefused(add("m3", "fd00::3"), "must have an IPv4 address");
        assertRefused(new Api.AddMember("w2", "fd00::3", NodeKind.WITNESS, false), "would not be able to reach m1");
        assertRefused(add("m2", "127.0.0.9"), "already a member of the cluster, as the candidate m2@127.0.0.3");
        assertRefused(add("self", "127.0.0.1+127.0.0.9"), "also specify --witness");
        assertRefused(add("m3", "127.0.0.9"), "mfsha invite --for m3@127.0.0.9 | ssh root@127.0.0.9 mfsha join");
        assertThatThrownBy(
                        () -> operation(Views.leading(LeaderStage.SERVING)).run(add("m3", "127.0.0.9"), Caller.LOCAL))
                .isInstanceOfSatisfying(
                        OperationException.class,
                        e -> assertThat(e.outcome().facts()).containsEntry("awaitsHeartbeat", true));
        assertThatThrownBy(() -> operation(Views.idle(Views.HOT)).targetNode(remove("m2")))
                .hasMessageContaining("no leader");
    }

    @Test
    void addingExistingMemberIsIdempotent() throws OperationException {
        assertThat(operation(Views.leading(LeaderStage.SERVING))
                        .run(add("m2", "127.0.0.3"), Caller.LOCAL)
                        .message())
                .isEqualTo("m2 is already a member of the cluster: m1, m2, self");
    }

    @Test
    void refusesAReplacementThatCountsFromBelowItsPredecessor() {
        var beforeRestart = new PeerIncarnations(directory);
        beforeRestart.raise("m3", 5_000);
        beforeRestart.save();
        nonMembers.accept(NEW, 4_000, PeerStatuses.of(Role.REBUILDING, START), true);

        assertRefused(add("m3", "127.0.0.9"), "could be confused with another disk");
    }

    @Test
    void refusesNewNodeWithMismatchedSettingsOrKind() {
        nonMembers.accept(NEW, 1, PeerStatuses.of(Role.REBUILDING, START), false);
        filter.acceptsFrom(NEW, new ElectionSettings(List.of("m1", "m3"), 500).settingsHash());
        assertRefused(add("m3", "127.0.0.9"), "its configuration does not match");

        filter.acceptsFrom(NEW, new ElectionSettings(List.of("m1", "m2", "m3", "self"), 500).settingsHash());
        assertRefused(
                new Api.AddMember("m3", "127.0.0.9", NodeKind.WITNESS, false), "its configuration does not match");
    }

    @Test
    void refusesToChangeOnlyAddressThatAnotherNodeCanReach() {
        members = new Members(
                config,
                memberSet(ConfigReader.nodes(Map.of(
                        "CANDIDATES",
                        "m1@127.0.0.2, m4@127.0.0.4+fd00::4",
                        "WITNESSES",
                        "self@127.0.0.1, w2@fd00::3"))));

        assertRefused(add("m4", "127.0.0.4+fd00::9"), "only at its first IPv6 address");
    }

    // Membership received from a leader

    private MemberSet fourMembers() {
        return memberSet(Stream.concat(
                        members.cluster().candidates().stream(),
                        Stream.concat(
                                Stream.of(new Node("m3", Addresses.parse("127.0.0.9"), NodeKind.CANDIDATE)),
                                members.cluster().nodes(NodeKind.WITNESS).stream()))
                .toList());
    }

    @Test
    void writesAcceptedMembershipToConfigurationFile() throws Exception {
        String before = Files.readString(file);
        members.onEpochAccepted(fourMembers());
        String after = before.replace("m2@127.0.0.3", "m2@127.0.0.3, m3@127.0.0.9");
        Await.until(
                "the configuration file contains the new membership",
                () -> configText().equals(after));

        assertThat(new ConfigReader().reload(members.config()).cluster()).isEqualTo(members.cluster());
    }

    @Test
    void restartUpdatesOutdatedConfigurationFile() throws Exception {
        var restarted = new Members(config, fourMembers());

        assertThat(new ConfigReader().read(file).cluster()).isEqualTo(restarted.cluster());
        assertThat(restarted.problems()).isEmpty();
    }

    /** Edits the addresses of the other nodes while the agent is stopped, and starts it with a stored membership. */
    private Members renumberAndRestart(MemberSet stored) throws Exception {
        Files.writeString(file, configText().replace("127.0.0.2", "127.0.1.2").replace("127.0.0.3", "127.0.1.3"));
        return new Members(new ConfigReader().read(file), stored);
    }

    private static MemberSet membersOf(String candidates) {
        return memberSet(ConfigReader.nodes(Map.of("CANDIDATES", candidates, "WITNESSES", "self@127.0.0.1")));
    }

    private static String candidatesOf(Members members) {
        return members.cluster().candidates().toString();
    }

    @Test
    void renumberedNodeTakesTheOrderFromItsMembershipAndTheAddressesFromItsFile() throws Exception {
        Members restarted = renumberAndRestart(membersOf("m2@127.0.0.3, m1@127.0.0.2"));

        assertThat(candidatesOf(restarted)).isEqualTo("[m2@127.0.1.3, m1@127.0.1.2]");
        assertThat(configText()).contains("CANDIDATES = m2@127.0.1.3, m1@127.0.1.2");
    }

    @Test
    void membershipFromBeforeARenumberingDoesNotRestoreTheOldAddresses() throws Exception {
        Members missedTheFirstChange = renumberAndRestart(MemberSet.CONFIGURED);

        missedTheFirstChange.onEpochAccepted(membersOf("m2@127.0.0.3, m1@127.0.0.2"));
        assertThat(candidatesOf(missedTheFirstChange)).isEqualTo("[m2@127.0.1.3, m1@127.0.1.2]");
        Await.until("the first write of the file", () -> configText().contains("m2@127.0.1.3, m1@127.0.1.2"));
        missedTheFirstChange.onEpochAccepted(membersOf("m1@127.0.0.2, m2@127.0.0.3"));
        assertThat(candidatesOf(missedTheFirstChange)).isEqualTo("[m1@127.0.1.2, m2@127.0.1.3]");
        Await.until("the last write of the file", () -> configText().contains("m1@127.0.1.2, m2@127.0.1.3"));
    }

    @Test
    void addressesThatACommandHasChangedReplaceTheConfiguredOnes() throws Exception {
        members.onEpochAccepted(membersOf("m1@127.0.0.2+127.0.5.2, m2@127.0.0.3"));
        assertThat(candidatesOf(members)).isEqualTo("[m1@127.0.0.2+127.0.5.2, m2@127.0.0.3]");

        members.onEpochAccepted(membersOf("m1@127.0.0.2+127.0.5.2, m2@127.0.0.7"));
        Await.until("the new address in the file", () -> configText().contains("127.0.5.2, m2@127.0.0.7"));
    }

    @Test
    void removedNodeReportsProblemAndKeepsConfigurationFile() throws IOException {
        String before = Files.readString(file);
        var membership = new MemberSet(fourMembers().members().stream()
                .filter(member -> !member.id().equals(Views.SELF))
                .toList());
        var removed = new Members(config, membership);

        assertThat(removed.problems()).singleElement().asString().contains("was removed from the cluster");
        assertThat(file).hasContent(before);
    }

    @Test
    void membershipCanAddButNotReplaceAddressesOfLocalNode() throws Exception {
        assertThat(selfAfter("self@127.0.0.8")).hasToString("self@127.0.0.1");
        assertThat(selfAfter("self@127.0.0.1+fd00::3")).hasToString("self@127.0.0.1+fd00::3");
        Await.until("the new address in the file", () -> configText().contains("self@127.0.0.1+fd00::3"));
    }

    private Node selfAfter(String witnesses) {
        members.onEpochAccepted(memberSet(
                ConfigReader.nodes(Map.of("CANDIDATES", "m1@127.0.0.2, m2@127.0.0.3", "WITNESSES", witnesses))));
        return members.cluster().self();
    }

    /** The node that the tests add is in its first incarnation. */
    private static MemberSet memberSet(List<Node> nodes) {
        return new MemberSet(nodes.stream()
                .map(node -> new MemberSet.Member(
                        new NodeId(node.name()),
                        node.kind(),
                        node.addresses().toString(),
                        Set.of("m1", "m2", "self").contains(node.name()) ? 0 : 1))
                .toList());
    }
}
