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
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.mfsha.agent.cluster.CoreClient;
import org.mfsha.agent.cluster.ElectionPeers;
import org.mfsha.agent.cluster.EventQueue;
import org.mfsha.agent.cluster.Members;
import org.mfsha.agent.cluster.PeerBoard;
import org.mfsha.agent.cluster.PeerStatuses;
import org.mfsha.agent.cluster.Role;
import org.mfsha.agent.cluster.ViewBoard;
import org.mfsha.agent.cluster.Views;
import org.mfsha.agent.config.Addresses;
import org.mfsha.agent.config.Config;
import org.mfsha.agent.config.ConfigReader;
import org.mfsha.agent.config.Node;
import org.mfsha.agent.config.NodeKind;
import org.mfsha.agent.control.VerbException;
import org.mfsha.agent.security.KeyFile;
import org.mfsha.agent.store.ElectionSettings;
import org.mfsha.agent.transport.Await;
import org.mfsha.core.NodeId;
import org.mfsha.core.Roster;
import org.mfsha.core.Roster.Member;
import org.mfsha.core.election.Coordinator;
import org.mfsha.core.election.Coordinator.LeaderStage;
import org.mfsha.core.history.Lineage;
import org.mfsha.core.history.Position;
import org.mfsha.core.protocol.Message;
import org.mfsha.core.protocol.Message.Accept;
import org.mfsha.core.protocol.Report;

/** What is refused before the core is asked, the list of nodes as the agent keeps it, and who is heeded meanwhile. */
final class MemberVerbTest {
    private static final NodeId NEW = new NodeId("m3");
    private static final Position START = new Position(1, 2);

    @TempDir
    private Path directory;

    private final PeerBoard peers = new PeerBoard();
    private final PeerBoard strangers = new PeerBoard();
    private Path file;
    private Config config;
    private Members members;
    private ElectionPeers rules;

    @BeforeEach
    void begin() throws Exception {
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
        members = new Members(config, Roster.CONFIGURED);
        rules = rulesOf(members, "m1", "m2", "self");
    }

    private ElectionPeers rulesOf(Members list, String... voters) {
        return new ElectionPeers(
                config, new ElectionSettings(List.of(voters), config.timing().leaseMillis()), list);
    }

    private MemberVerb verb(Coordinator.View seen) {
        return new MemberVerb(members, rules, peers, strangers, new CoreClient(new EventQueue(), new ViewBoard(seen)));
    }

    private String text() {
        try {
            return Files.readString(file);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private void refuses(Map<String, Object> wish, String why) {
        assertThatThrownBy(() -> verb(Views.leading(LeaderStage.SERVING)).run(wish))
                .isInstanceOf(VerbException.class)
                .hasMessageContaining(why);
    }

    private static Map<String, Object> add(String name, String address) {
        return Map.of("change", "add", "node", name, "address", address);
    }

    private static Map<String, Object> remove(String name) {
        return Map.of("change", "remove", "node", name);
    }

    @Test
    void whatCannotBeIsRefusedWithWhatToDo() {
        refuses(remove("m9"), "there is no node m9; nodes are m1, m2, self");
        refuses(remove("self"), "`mfsha switchover` first");
        peers.accept(new NodeId("m2"), 1, PeerStatuses.of(Role.STANDBY, START), true);
        refuses(remove("m2"), "none of 2 nodes may fail: add another one first");
        refuses(add("m3", "127.0.0.3"), "m2@127.0.0.3 has that address");
        refuses(add("m2", "127.0.0.3+127.0.0.2"), "m1@127.0.0.2 has that address");
        refuses(add("m3", "fd00::3"), "needs an IPv4 address");
        refuses(Map.of("change", "add", "node", "w2", "address", "fd00::3", "witness", true), "could not reach m1");
        refuses(add("m2", "127.0.0.9"), "already, as the candidate m2@127.0.0.3");
        refuses(add("self", "127.0.0.1+127.0.0.9"), "say --witness");
        refuses(add("m3", "127.0.0.9"), "mfsha invite --for m3@127.0.0.9 | ssh root@127.0.0.9 mfsha join");
        assertThatThrownBy(() -> verb(Views.idle(Views.HOT)).place(remove("m2")))
                .hasMessageContaining("no leader");
    }

    @Test
    void aNodeThatIsThereAlreadyIsFineSoTheCommandCanBeRepeated() throws VerbException {
        assertThat(verb(Views.leading(LeaderStage.SERVING)).run(add("m2", "127.0.0.3")))
                .isEqualTo("m2 is a node of the cluster already: m1, m2, self");
    }

    @Test
    void aNewNodeMustBeConfiguredLikeTheOthersAndForWhatItShallBe() {
        strangers.accept(NEW, 1, PeerStatuses.of(Role.REBUILDING, START), false);
        rules.heeds(NEW, new ElectionSettings(List.of("m1", "m3"), 500).fingerprint());
        refuses(add("m3", "127.0.0.9"), "configured differently");

        rules.heeds(NEW, new ElectionSettings(List.of("m1", "m2", "m3", "self"), 500).fingerprint());
        refuses(
                Map.of("change", "add", "node", "m3", "address", "127.0.0.9", "witness", true),
                "configured differently");
    }

    @Test
    void theOnlyAddressAtWhichANodeIsReachedByAnotherStays() {
        members = new Members(
                config,
                Members.roster(ConfigReader.nodes(Map.of(
                        "CANDIDATES", "m1@127.0.0.2+fd00::1, m2@127.0.0.3+fd00::2", "WITNESSES", "self@fd00::3"))));

        refuses(add("m1", "127.0.0.2+fd00::9"), "at its first IPv6 address only");
    }

    // The list that a leader brought

    private Roster four() {
        return Members.roster(Stream.concat(
                        members.cluster().candidates().stream(),
                        Stream.concat(
                                Stream.of(new Node("m3", Addresses.parse("127.0.0.9"), NodeKind.CANDIDATE)),
                                members.cluster().witnesses().stream()))
                .toList());
    }

    @Test
    void anAcceptedListIsInTheFileAndARestartFindsIt() throws Exception {
        String before = Files.readString(file);
        members.follow(four());
        String after = before.replace("m2@127.0.0.3", "m2@127.0.0.3, m3@127.0.0.9");
        Await.until("the file says so", () -> text().equals(after));

        assertThat(new ConfigReader().readAgain(members.config()).cluster()).isEqualTo(members.cluster());
    }

    @Test
    void aRestartMendsAFileThatMissedTheChange() throws Exception {
        var restarted = new Members(config, four());

        assertThat(new ConfigReader().read(file).cluster()).isEqualTo(restarted.cluster());
        assertThat(restarted.problems()).isEmpty();
    }

    @Test
    void aNodeThatWasRemovedKeepsItsFileAndSaysSo() throws IOException {
        String before = Files.readString(file);
        var list = new Roster(four().members().stream()
                .filter(member -> !member.id().equals(Views.SELF))
                .toList());
        var removed = new Members(config, list);

        assertThat(removed.problems()).singleElement().asString().contains("was removed from the cluster");
        assertThat(file).hasContent(before);
    }

    @Test
    void aListGivesThisNodeFurtherAddressesButDoesNotMoveIt() {
        assertThat(selfIn("self@127.0.0.1+fd00::3")).hasToString("self@127.0.0.1+fd00::3");
        assertThat(selfIn("self@127.0.0.8")).hasToString("self@127.0.0.1");
    }

    private Node selfIn(String witnesses) {
        return new Members(
                        config,
                        Members.roster(ConfigReader.nodes(
                                Map.of("CANDIDATES", "m1@127.0.0.2, m2@127.0.0.3", "WITNESSES", witnesses))))
                .cluster()
                .self();
    }

    // Who is heeded

    @Test
    void whoMissedAChangeIsHeededWhenItAnswersSomebodyWhoKnowsIt() {
        var knowing = new Members(config, four());
        ElectionPeers theirs = rulesOf(knowing, "m1", "m2", "self");
        long news = theirs.towards(Views.SELF);
        assertThat(theirs.heeds(Views.SELF, rules.towards(NEW))).isFalse();

        assertThat(rules.heeds(NEW, news)).isTrue();
        assertThat(theirs.heeds(Views.SELF, rules.towards(NEW))).isTrue();
    }

    @Test
    void theFirstMessageWithANewListIsHeededByWhoHasAnother() {
        var accept =
                new Accept(2, 1, Lineage.EMPTY, Report.EMPTY, new Roster(List.of(new Member(NEW, true, "127.0.0.9"))));
        ElectionPeers other = rulesOf(members, "m1", "m2", "m3", "self");
        assertThat(other.heeds(Views.SELF, rules.towards(NEW, accept))).isTrue();
        assertThat(other.heeds(Views.SELF, rules.towards(NEW, new Message.Refusal(1, 2))))
                .isFalse();
    }

    @Test
    void anotherLeaseIsNeverHeeded() {
        var knowing = new Members(config, four());
        var longer = new ElectionPeers(config, new ElectionSettings(List.of("m1", "m2", "self"), 9_000), knowing);
        assertThat(rules.heeds(NEW, longer.towards(Views.SELF))).isFalse();
    }
}
