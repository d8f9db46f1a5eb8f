package org.mfsha.agent.network.messages;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.Inet4Address;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.mfsha.agent.network.messages.PeerMessage.Connections;
import org.mfsha.agent.network.messages.PeerMessage.Deletions;
import org.mfsha.agent.network.messages.PeerMessage.ElectionMessage;
import org.mfsha.agent.network.messages.PeerMessage.Flag;
import org.mfsha.agent.network.messages.PeerMessage.HealthReport;
import org.mfsha.agent.network.transport.DatagramTransport;
import org.mfsha.core.MemberSet;
import org.mfsha.core.MemberSet.Member;
import org.mfsha.core.NodeId;
import org.mfsha.core.NodeKind;
import org.mfsha.core.election.PauseView;
import org.mfsha.core.history.EpochRecord;
import org.mfsha.core.history.Lineage;
import org.mfsha.core.history.Position;
import org.mfsha.core.protocol.InSyncSet;
import org.mfsha.core.protocol.Message;
import org.mfsha.core.protocol.Pause;
import org.mfsha.core.protocol.ReplicaStatus;
import org.mfsha.core.protocol.Resignation;
import org.mfsha.moosefs.recovery.deletions.Deletion;
import org.mfsha.node.status.ProblemId;

/** Checks that the longest message of each type fits into a datagram. Random content keeps it from compressing well. */
final class DatagramSizeTest {
    private static final int LONGEST_NAME = 32;

    private final Random random = new Random(1);

    private static void assertFits(PeerMessage message) throws IOException {
        byte[] payload = PeerCodec.encode(message);

        assertThat(payload).hasSizeLessThanOrEqualTo(DatagramTransport.MAX_PAYLOAD_BYTES);
        assertThat(PeerCodec.decode(payload)).isEqualTo(message);
    }

    @ParameterizedTest
    @CsvSource({"32, 1, 5", "32, 3, 2", "12, 1, 8", "6, 1, 10", "6, 3, 3"})
    void promiseWithLargestMembershipAndLongestLineage(int nameLength, int addresses, int leastMembers)
            throws IOException {
        for (int round = 0; round < 100; round++) {
            assertElectionFits(nameLength, addresses, leastMembers);
        }
    }

    /** A site can replace its hosts at each upgrade, and give each a new name. */
    @ParameterizedTest
    @CsvSource({"4, 25", "8, 15", "17, 9", "32, 4"})
    void promiseAfterAsManyReplacedLeadersAsArePermitted(int nameLength, int leastReplaced) throws IOException {
        for (int round = 0; round < 20; round++) {
            var members =
                    new MemberSet(largestMembership(nameLength, 1).members().subList(0, 3));
            List<NodeId> removed = new ArrayList<>();
            Lineage lineage = Lineage.EMPTY;
            while (removed.size() < 48 && PeerCodec.fitsIntoDatagram(members, lineage)) {
                assertElectionFits(members, removed);
                removed.add(node(nameLength));
                lineage = lineage.followedBy(
                        new EpochRecord(removed.size(), removed.getLast(), 1, EpochRecord.Reason.SWITCHOVER));
            }
            assertThat(removed).hasSizeGreaterThan(leastReplaced);
        }
    }

    private void assertElectionFits(int nameLength, int addresses, int leastMembers) throws IOException {
        MemberSet members = largestMembership(nameLength, addresses);
        assertThat(members.members()).hasSizeGreaterThanOrEqualTo(leastMembers);
        assertElectionFits(members, List.of(node(LONGEST_NAME), node(LONGEST_NAME)));
    }

    private void assertElectionFits(MemberSet members, List<NodeId> formerLeaders) throws IOException {
        List<NodeId> nodes = members.members().stream().map(Member::id).toList();
        Lineage lineage = longestLineage(
                Stream.concat(nodes.stream().limit(5), formerLeaders.stream()).toList());
        long epoch = lineage.epoch();
        var end = new Position(epoch, lineage.records().getLast().firstVersion() + random.nextInt(Integer.MAX_VALUE));
        var status = new ReplicaStatus(end, random.nextLong(), true);
        var promise = new Message.Promise(
                epoch + 1,
                true,
                new Message.LastGrant(epoch, random.nextLong()),
                lineage,
                Optional.of(new Resignation(epoch, nodes.getFirst(), end, Optional.of(nodes.getLast()), true)),
                status,
                new InSyncSet(epoch, random.nextInt(Integer.MAX_VALUE), end, nodes),
                members);

        assertFits(election(promise));
        assertFits(election(new Message.Accept(epoch, random.nextLong(), lineage, status, members)));
    }

    private MemberSet largestMembership(int nameLength, int addresses) {
        List<Member> members = new ArrayList<>();
        do {
            String all = address() + (addresses > 1 ? "+" + address() + "+" + ipv6Address() : "");
            members.add(new Member(node(nameLength), NodeKind.CANDIDATE, all, random.nextInt(1_000)));
        } while (PeerCodec.fitsIntoDatagram(new MemberSet(members)));
        members.removeLast();
        return new MemberSet(members);
    }

    /** The latest records name each leader once. */
    private Lineage longestLineage(List<NodeId> leaders) {
        List<EpochRecord.Reason> reasons = List.of(EpochRecord.Reason.values());
        Lineage lineage = Lineage.EMPTY;
        long epoch = 1_000_000;
        long version = 1L << 50;
        for (int i = 0; i < 70; i++) {
            epoch += 1 + random.nextInt(100);
            version += random.nextLong(1L << 40);
            lineage = lineage.followedBy(new EpochRecord(
                    epoch,
                    leaders.get(i >= 70 - leaders.size() ? 69 - i : random.nextInt(leaders.size())),
                    version,
                    reasons.get(random.nextInt(reasons.size()))));
        }
        assertThat(lineage.records()).hasSize(48);
        return lineage;
    }

    @Test
    void pauseWithLongestNote() throws IOException {
        String note = text(Pause.MAX_NOTE_LENGTH, 0x800, Character.MIN_SURROGATE);
        var position = new Position(Long.MAX_VALUE, Long.MAX_VALUE);
        List<NodeId> nodes = largestMembership(LONGEST_NAME, 1).members().stream()
                .map(Member::id)
                .toList();
        var notice = new PauseNotice(PauseView.Phase.VOTER_PAUSED, nodes.getFirst(), -1, note, true, "any problem");

        assertFits(election(new Message.Renew(
                Long.MAX_VALUE,
                Long.MAX_VALUE,
                true,
                new ReplicaStatus(position, Long.MIN_VALUE, true),
                new Pause(Long.MAX_VALUE, Pause.MAX_NANOS, note),
                new InSyncSet(Long.MAX_VALUE, Long.MAX_VALUE, position, nodes))));
        assertFits(new PeerMessage.PauseUpdate(-1, notice.withoutDetails()));
    }

    /** A node can flag each problem of its own, and one problem of each other member. */
    @Test
    void heartbeatWithAllFlags() throws IOException {
        String self = node(LONGEST_NAME).name();
        List<Flag> flags = new ArrayList<>(Flag.of(Stream.of(ProblemId.values())
                .map(id -> id.problem(self, "", ""))
                .toList()));
        largestMembership(LONGEST_NAME, 1)
                .members()
                .forEach(member -> flags.add(new Flag(member.id().name(), ProblemId.CLIENT_PATH)));
        List<String> addresses = Stream.generate(
                        () -> HexFormat.ofDelimiter(":").formatHex(bytes(6)))
                .limit(HealthReport.MAX_ADDRESSES)
                .toList();
        var health = new HealthReport(
                random.nextLong(),
                random.nextLong(),
                random.nextLong(),
                random.nextLong(),
                addresses,
                flags,
                Optional.of(new Position(Long.MAX_VALUE, Long.MAX_VALUE)),
                random.nextLong());
        var statuses = new RandomMessages(1);

        for (int round = 0; round < 100; round++) {
            assertFits(new PeerMessage.Heartbeat(
                    random.nextLong(), statuses.of(PeerStatus.class), "53022ff9", Optional.of(health)));
        }
    }

    @Test
    void fullPageOfDeletions() throws IOException {
        List<Deletion> running = Stream.generate(
                        () -> new Deletion(random.nextLong() >>> Short.SIZE, random.nextLong()))
                .limit(Deletions.MAX_ENTRIES)
                .toList();

        assertFits(Deletions.of(Deletions.Kind.CONFIRMATION, random.nextLong(), running));
    }

    @Test
    void fullPartOfConnectionList() throws IOException {
        List<ClientConnection> connections = Stream.generate(() -> new ClientConnection(
                        new InetSocketAddress(address(), random.nextInt(1 << Short.SIZE)),
                        random.nextInt(1 << Short.SIZE)))
                .limit(Connections.MAX_CONNECTIONS)
                .toList();

        assertFits(new Connections(
                random.nextLong(),
                random.nextLong(),
                65_534,
                65_535,
                connections,
                Duration.ofNanos(Long.MAX_VALUE),
                Optional.of(Duration.ofNanos(Long.MAX_VALUE))));
    }

    private ElectionMessage election(Message message) {
        return new ElectionMessage(random.nextLong(), random.nextLong(), message);
    }

    private NodeId node(int length) {
        return new NodeId(text(length, 'a', 'z'));
    }

    private String address() {
        return Inet4Address.ofLiteral(Integer.toUnsignedString(random.nextInt()))
                .getHostAddress();
    }

    private String ipv6Address() {
        return HexFormat.of().formatHex(bytes(16)).replaceAll("(....)(?!$)", "$1:");
    }

    private byte[] bytes(int length) {
        byte[] bytes = new byte[length];
        random.nextBytes(bytes);
        return bytes;
    }

    private String text(int length, int firstChar, int endChar) {
        return random.ints(length, firstChar, endChar)
                .collect(StringBuilder::new, StringBuilder::appendCodePoint, StringBuilder::append)
                .toString();
    }
}
