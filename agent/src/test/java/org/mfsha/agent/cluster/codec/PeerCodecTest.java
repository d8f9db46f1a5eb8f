package org.mfsha.agent.cluster.codec;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.mfsha.agent.cluster.codec.PeerMessage.Flag;
import org.mfsha.agent.cluster.codec.PeerMessage.HealthReport;
import org.mfsha.agent.cluster.status.AppendOutcome;
import org.mfsha.agent.cluster.status.Problem;
import org.mfsha.agent.cluster.status.ProblemId;
import org.mfsha.agent.cluster.status.ResendOutcome;
import org.mfsha.agent.cluster.status.Role;
import org.mfsha.agent.cluster.status.StatusExamples;
import org.mfsha.agent.cluster.transport.DatagramTransport;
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
import org.mfsha.moosefs.config.MasterPorts;

final class PeerCodecTest {
    private static final int ROUNDS = 300;
    private static final NodeId LONGEST_NODE_ID = new NodeId("x".repeat(32));
    private static final Position MAX_POSITION = new Position(Long.MAX_VALUE, Long.MAX_VALUE);
    private static final InSyncSet LARGE_IN_SYNC_SET =
            new InSyncSet(-1L >>> 1, -1L >>> 1, MAX_POSITION, List.of(LONGEST_NODE_ID, new NodeId("y".repeat(32))));
    private static final ReplicaStatus REPLICA_STATUS = new ReplicaStatus(MAX_POSITION, Long.MIN_VALUE, true);

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3})
    void everyMessageRoundTrips(long seed) throws IOException {
        var messages = new RandomPeerMessages(seed);
        for (int round = 0; round < ROUNDS; round++) {
            for (PeerMessage message : messages.oneOfEach()) {
                assertThat(PeerCodec.decode(PeerCodec.encode(message))).isEqualTo(message);
            }
        }
    }

    /** Release 0.5.0 can report the second cause. */
    @ParameterizedTest
    @ValueSource(strings = {"LATER_NAME", "PROXY_PATH"})
    void healthReportSurvivesAnUnknownProblemId(String cause) throws IOException {
        var unknown = new Flag("m1", ProblemId.COLD_START);
        var known = new Flag("m2", ProblemId.CLOCK_OFFSET);
        byte[] sent =
                PeerCodec.encode(new HealthReport(4, 3, 2, 1, List.of(), List.of(unknown, known), Optional.empty(), 7));
        String other = new String(sent, StandardCharsets.ISO_8859_1).replace("COLD_START", cause);

        assertThat(PeerCodec.decode(other.getBytes(StandardCharsets.ISO_8859_1)))
                .isEqualTo(new HealthReport(4, 3, 2, 1, List.of(), List.of(known), Optional.empty(), 7));
    }

    @Test
    void healthReportAppendsVersionToMessageOfEarlierReleases() throws IOException {
        var report = new HealthReport(4, 3, 2, 1, List.of(), List.of(), Optional.of(new Position(5, 9000)), 7);

        byte[] bytes = PeerCodec.encode(report);

        assertThat(PeerCodec.decode(bytes)).isEqualTo(report);
        assertThat(bytes)
                .startsWith(PeerCodec.encode(new PeerMessage.LegacyHealth(report.announcing(0), List.of(), "")));
    }

    @Test
    void longestHealthReportFitsInDatagram() {
        List<String> addresses = Collections.nCopies(HealthReport.MAX_ADDRESSES, "02:00:00:00:00:fe");
        String text = "x".repeat(1_000);
        List<Problem> all = Stream.of(ProblemId.values())
                .map(id -> id.problem(LONGEST_NODE_ID.name(), text, ""))
                .toList();
        // A node can flag each problem of its own, and one problem of each other member.
        List<Flag> flags = new ArrayList<>(Flag.of(all));
        int members = MemberSetCodec.MAX_BYTES / LONGEST_NODE_ID.name().length();
        flags.addAll(Collections.nCopies(members, new Flag(LONGEST_NODE_ID.name(), ProblemId.CLIENT_PATH)));
        var report = new HealthReport(4, 3, 2, 1, addresses, flags, Optional.of(MAX_POSITION), 7);

        assertThat(PeerCodec.encode(report)).hasSizeLessThanOrEqualTo(DatagramTransport.MAX_PAYLOAD_BYTES);
        for (Problem problem : all) {
            var legacy = new PeerMessage.LegacyHealth(report.announcing(0), Collections.nCopies(3, problem), text);
            assertThat(PeerCodec.encode(legacy)).hasSizeLessThanOrEqualTo(DatagramTransport.MAX_PAYLOAD_BYTES);
        }
    }

    @Test
    void recoveryReportWithLongFailureMessageFitsInDatagram() {
        var appends = new AppendOutcome(
                false,
                99,
                Stream.generate(() -> "inode 4294967295 (session 4294967295)")
                        .limit(99)
                        .toList(),
                LongStream.range(0, 99).boxed().toList());
        var resends = new ResendOutcome(
                99, Stream.generate(() -> "x".repeat(60)).limit(99).toList(), appends.absentSessions());
        var report = new PeerMessage.LegacyRecovery(
                1,
                StatusExamples.recovered(Optional.of("x".repeat(70_000)), Optional.of(appends), Optional.of(resends)));
        int longestWaitingFor = 225;

        assertThat(PeerCodec.encode(report))
                .hasSizeLessThanOrEqualTo(DatagramTransport.MAX_PAYLOAD_BYTES - longestWaitingFor);
    }

    @Test
    void recoveryReportAppendsResentRequestsToMessageOfFirstRelease() throws IOException {
        var resends = new ResendOutcome(5, List.of("exchange in inode 5 by session 3"), List.of(7L));
        var report = new PeerMessage.LegacyRecovery(
                1, StatusExamples.recovered(Optional.empty(), Optional.empty(), Optional.of(resends)));
        byte[] bytes = PeerCodec.encode(report);

        assertThat(PeerCodec.decode(bytes)).isEqualTo(report);
        assertThat(bytes)
                .startsWith(PeerCodec.encode(
                        new PeerMessage.LegacyRecovery(1, StatusExamples.recovered(Optional.empty()))));
    }

    @Test
    void rejectsMessageTruncatedAtAnyOffset() {
        var messages = new RandomPeerMessages(4);
        for (int round = 0; round < 10; round++) {
            for (PeerMessage message : messages.oneOfEach()) {
                byte[] bytes = PeerCodec.encode(message);
                for (int length = 0; length < bytes.length; length++) {
                    byte[] truncated = Arrays.copyOf(bytes, length);
                    assertThatThrownBy(() -> PeerCodec.decode(truncated))
                            .as("%d bytes of %s", length, message)
                            .isInstanceOf(IOException.class);
                }
            }
        }
    }

    @Test
    void ignoresFieldsAppendedByLaterRelease() throws IOException {
        for (PeerMessage message : new RandomPeerMessages(5).oneOfEach()) {
            byte[] bytes = PeerCodec.encode(message);

            assertThat(PeerCodec.decode(Arrays.copyOf(bytes, bytes.length + Long.BYTES)))
                    .isEqualTo(message);
        }
    }

    @Test
    void voterReportOfFirstReleaseDoesNotOfferToRecordDeletions() throws IOException {
        byte[] current = PeerCodec.encode(new PeerMessage.VoterReport(true, false));

        assertThat(PeerCodec.decode(current)).isEqualTo(new PeerMessage.VoterReport(true, false, 2));
        assertThat(PeerCodec.decode(Arrays.copyOf(current, current.length - 1)))
                .isEqualTo(new PeerMessage.VoterReport(true, false, 0));
    }

    @Test
    void rejectsUnsupportedProtocolVersionWithRemedy() {
        byte[] bytes = PeerCodec.encode(new PeerMessage.ElectionMessage(-1, new Message.LeaseDenied(1, 2)));
        bytes[0] = 99;

        assertThatThrownBy(() -> PeerCodec.decode(bytes))
                .isInstanceOf(IOException.class)
                .hasMessageContaining("version 99")
                .hasMessageContaining("run the same version of mfsha on every node");
    }

    @Test
    void rejectsUnknownMessageTypes() {
        byte[] bytes = PeerCodec.encode(new PeerMessage.ElectionMessage(-1, new Message.LeaseDenied(1, 2)));
        for (int type = 0; type < 256; type++) {
            byte[] message = bytes.clone();
            message[1] = (byte) type;
            byte[] electionMessage = bytes.clone();
            electionMessage[2 + 2 * Long.BYTES] = (byte) type;
            if (type == 0 || type > 10) {
                assertThatThrownBy(() -> PeerCodec.decode(message))
                        .isInstanceOf(IOException.class)
                        .hasMessageContaining("unknown message type");
            }
            if (type == 0 || type > 13) {
                assertThatThrownBy(() -> PeerCodec.decode(electionMessage))
                        .isInstanceOf(IOException.class)
                        .hasMessageContaining("unknown election message type");
            }
        }
    }

    @Test
    void rejectsInvalidContentWithIoException() {
        byte[] bytes =
                PeerCodec.encode(new PeerMessage.ElectionMessage(-1, new Message.Propose(1, false, REPLICA_STATUS)));
        int position = 2 + 2 * Long.BYTES + 1 + Long.BYTES + 1;
        bytes[position] = (byte) 0x80; // A negative epoch.

        assertThatThrownBy(() -> PeerCodec.decode(bytes))
                .isInstanceOf(IOException.class)
                .hasMessageContaining("invalid message content");
    }

    @Test
    void decodingRandomBytesThrowsOnlyIoException() {
        var random = new Random(6);
        var messages = new RandomPeerMessages(6);
        for (int round = 0; round < ROUNDS; round++) {
            for (PeerMessage message : messages.oneOfEach()) {
                byte[] bytes = PeerCodec.encode(message);
                for (int i = 0; i < 5; i++) {
                    bytes[random.nextInt(bytes.length)] = (byte) random.nextInt();
                }
                assertDecodedOrRejected(bytes);
            }
            byte[] noise = new byte[random.nextInt(DatagramTransport.MAX_PAYLOAD_BYTES)];
            random.nextBytes(noise);
            assertDecodedOrRejected(noise);
        }
    }

    private static void assertDecodedOrRejected(byte[] bytes) {
        assertThatCode(() -> {
                    try {
                        PeerCodec.decode(bytes);
                    } catch (IOException _) {
                        // Rejecting the input is a valid outcome.
                    }
                })
                .doesNotThrowAnyException();
    }

    @Test
    void promiseWithLongestLineageAndResignationFitsInDatagram() {
        var resignation =
                new Resignation(Long.MAX_VALUE, LONGEST_NODE_ID, MAX_POSITION, Optional.of(LONGEST_NODE_ID), true);
        var promise = new Message.Promise(
                Long.MAX_VALUE,
                true,
                new Message.LastGrant(-1, -1),
                longestLineage(),
                Optional.of(resignation),
                REPLICA_STATUS,
                LARGE_IN_SYNC_SET);

        assertThat(PeerCodec.encode(new PeerMessage.ElectionMessage(-1, promise)))
                .hasSizeLessThanOrEqualTo(DatagramTransport.MAX_PAYLOAD_BYTES);
    }

    @Test
    void promiseWithLargestMembershipAndLongestLineageFitsInDatagram() {
        var resignation =
                new Resignation(Long.MAX_VALUE, LONGEST_NODE_ID, MAX_POSITION, Optional.of(LONGEST_NODE_ID), true);
        List<Member> members = new ArrayList<>();
        while (MemberSetCodec.size(new MemberSet(members)) < MemberSetCodec.MAX_BYTES) {
            members.add(new Member(new NodeId("a-node-with-number-" + members.size()), NodeKind.CANDIDATE, "10.0.0.1"));
        }
        members.removeLast();
        var memberSet = new MemberSet(members);
        var promise = new Message.Promise(
                1,
                true,
                new Message.LastGrant(-1, -1),
                longestLineage(),
                Optional.of(resignation),
                REPLICA_STATUS,
                LARGE_IN_SYNC_SET,
                memberSet);
        byte[] bytes = PeerCodec.encode(new PeerMessage.ElectionMessage(-1, promise));

        assertThat(members).hasSizeGreaterThan(5);
        assertThat(bytes).hasSizeLessThanOrEqualTo(DatagramTransport.MAX_PAYLOAD_BYTES);
    }

    @Test
    void acceptWithLongestLineageFitsInDatagram() {
        var accept = new Message.Accept(-1, -1, longestLineage(), REPLICA_STATUS);

        assertThat(PeerCodec.encode(new PeerMessage.ElectionMessage(-1, accept)))
                .hasSizeLessThanOrEqualTo(DatagramTransport.MAX_PAYLOAD_BYTES);
    }

    @ParameterizedTest
    @ValueSource(strings = {"a", "\u00e4", "\u20ac"})
    void pauseWithLongestNoteFitsInDatagram(String character) {
        String note = character.repeat(Pause.MAX_NOTE_LENGTH);
        var renew = new Message.Renew(-1, -1, true, REPLICA_STATUS, new Pause(1, 1, note));
        var notice = new PauseNotice(PauseView.Phase.PAUSED, LONGEST_NODE_ID, -1, note, true, character.repeat(10_000));

        assertThat(PeerCodec.encode(new PeerMessage.ElectionMessage(-1, renew)))
                .hasSizeLessThanOrEqualTo(DatagramTransport.MAX_PAYLOAD_BYTES);
        assertThat(PeerCodec.encode(new PeerMessage.PauseUpdate(-1, notice)))
                .hasSizeLessThanOrEqualTo(DatagramTransport.MAX_PAYLOAD_BYTES);
    }

    @Test
    void rejectsExcessivePauseDurationWithIoException() {
        var renew = new Message.Renew(1, 1, true, REPLICA_STATUS, new Pause(1, Pause.MAX_NANOS, "x"));
        byte[] bytes = PeerCodec.encode(new PeerMessage.ElectionMessage(-1, renew));
        int inSyncSetBytes = 4 * Long.BYTES + 2 * Byte.BYTES;
        int durationOffset = bytes.length - inSyncSetBytes - "x".length() - Short.BYTES - Long.BYTES;
        bytes[durationOffset] = 0x10; // A duration of decades.

        assertThatThrownBy(() -> PeerCodec.decode(bytes))
                .isInstanceOf(IOException.class)
                .hasMessageContaining("invalid message content");
    }

    private static Lineage longestLineage() {
        Lineage lineage = Lineage.EMPTY;
        var random = new Random(1);
        List<EpochRecord.Reason> reasons = List.of(EpochRecord.Reason.values());
        long epoch = 1_000_000;
        long version = 1L << 50;
        for (int i = 0; i < 70; i++) {
            epoch += 1 + random.nextInt(100);
            version += random.nextLong(1L << 40);
            lineage = lineage.followedBy(new EpochRecord(
                    epoch,
                    new NodeId(random.nextInt(5) + LONGEST_NODE_ID.name().substring(1)),
                    version,
                    reasons.get(random.nextInt(reasons.size()))));
        }
        assertThat(lineage.records()).hasSize(48);
        return lineage;
    }

    @ParameterizedTest
    @ValueSource(strings = {"a", "\u00e4", "\u20ac", "\0"})
    void heartbeatWithVeryLongTextsFitsInDatagram(String character) {
        for (int length : List.of(100, 225, 267, 400, 800, 900, 5_000, 70_000)) {
            String text = character.repeat(length);

            assertThat(PeerCodec.encode(new PeerMessage.LegacyHeartbeat(heartbeat(), text, text)))
                    .hasSizeLessThanOrEqualTo(DatagramTransport.MAX_PAYLOAD_BYTES);
        }
    }

    @Test
    void legacyHeartbeatTruncatesReasonAndOmitsOverlongTakeover() throws IOException {
        var sent = new PeerMessage.LegacyHeartbeat(heartbeat(), "\u00e4".repeat(1_000), "{" + " ".repeat(800));

        assertThat(PeerCodec.decode(PeerCodec.encode(sent)))
                .isEqualTo(new PeerMessage.LegacyHeartbeat(heartbeat(), "\u00e4".repeat(112), ""));
    }

    @Test
    void fullPartOfConnectionListFitsInDatagram() throws IOException {
        var connection = new ClientConnection(new java.net.InetSocketAddress("255.255.255.255", 65_535), 65_535);
        var connections = LongStream.range(0, 100).mapToObj(_ -> connection).toList();

        assertThat(PeerCodec.encode(new PeerMessage.Connections(-1, -1, 65_534, 65_535, connections, Duration.ZERO)))
                .hasSizeLessThanOrEqualTo(DatagramTransport.MAX_PAYLOAD_BYTES);
    }

    private static PeerMessage.Heartbeat heartbeat() {
        var status = new PeerStatus(
                Role.REBUILDING,
                -1,
                MAX_POSITION,
                -1,
                true,
                false,
                true,
                "00:11:22:33:44:55",
                "version: 3.0.117 format: 01234567",
                new MasterPorts(65_535, 65_534, 65_533),
                -1,
                -1,
                -1,
                "awaiting-adoption");
        return new PeerMessage.Heartbeat(-1, status);
    }
}
