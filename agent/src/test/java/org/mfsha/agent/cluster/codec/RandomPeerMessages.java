package org.mfsha.agent.cluster.codec;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.mfsha.agent.cluster.codec.PeerMessage.Flag;
import org.mfsha.agent.cluster.codec.PeerMessage.HealthReport;
import org.mfsha.agent.cluster.status.AppendOutcome;
import org.mfsha.agent.cluster.status.Problem;
import org.mfsha.agent.cluster.status.ProblemId;
import org.mfsha.agent.cluster.status.Role;
import org.mfsha.agent.cluster.status.StatusExamples;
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
import org.mfsha.core.protocol.Message.LastGrant;
import org.mfsha.core.protocol.Pause;
import org.mfsha.core.protocol.ReplicaStatus;
import org.mfsha.core.protocol.Resignation;
import org.mfsha.moosefs.config.MasterPorts;
import org.mfsha.moosefs.recovery.Deletion;

/** Generates peer messages of every type with random content. The same seed yields the same messages. */
final class RandomPeerMessages {
    private static final String NAME_CHARS = "abcxyzABCXYZ019.-_";

    private final Random random;

    RandomPeerMessages(long seed) {
        this.random = new Random(seed);
    }

    /** Returns at least one message of every type. */
    List<PeerMessage> oneOfEach() {
        List<PeerMessage> all = new ArrayList<>();
        electionMessages().forEach(message -> all.add(new PeerMessage.ElectionMessage(anyLong(), message)));
        all.add(new PeerMessage.ElectionMessage(
                anyLong(), 1 << 24, electionMessages().getFirst()));
        List<Problem> problems =
                Collections.nCopies(3, ProblemId.CONFIG_WARNING.problem("n".repeat(32), "m".repeat(225), ""));
        var health = new HealthReport(
                anyLong(),
                anyLong(),
                anyLong(),
                anyLong(),
                Collections.nCopies(HealthReport.MAX_ADDRESSES, "02:00:00:00:00:fe"),
                Flag.of(problems),
                Optional.empty(),
                0);
        all.add(new PeerMessage.LegacyHealth(health, problems, "t".repeat(225)));
        all.add(new PeerMessage.LegacyHeartbeat(heartbeat(), text(70), "{" + text(200)));
        all.add(heartbeat());
        all.add(new PeerMessage.NewestKey("53022ff9"));
        all.add(new PeerMessage.LegacySettings(Map.of("SYNCHRONOUS", "on", "LEASE_MILLIS", "500")));
        all.add(new PeerMessage.VoterReport(true, false, 0));
        for (var kind : PeerMessage.Deletions.Kind.values()) {
            var deletion = new Deletion(anyLong() >>> Short.SIZE, anyLong());
            all.add(new PeerMessage.Deletions(
                    kind,
                    anyLong(),
                    Collections.nCopies(PeerMessage.Deletions.MAX_ENTRIES - 1, deletion),
                    List.of(new Deletion(0xffff_ffff_ffffL, -1))));
        }
        all.add(connections());
        all.add(pauseUpdate());
        all.add(new PeerMessage.LegacyRecovery(anyLong(), StatusExamples.registering(anyLong())));
        all.add(new PeerMessage.LegacyRecovery(
                anyLong(),
                StatusExamples.recovered(
                        maybe(() -> "no nft_ct"),
                        maybe(() -> new AppendOutcome(false, 2, List.of("inode 5 (/log)"), List.of(7L))))));
        return all;
    }

    List<Message> electionMessages() {
        return List.of(
                new Message.Renew(anyLong(), anyLong(), random.nextBoolean(), replicaStatus(), pause(), inSync()),
                new Message.Grant(anyLong(), anyLong(), anyLong(), replicaStatus(), anyLong()),
                new Message.LeaseDenied(anyLong(), anyLong()),
                new Message.Propose(anyLong(), random.nextBoolean(), replicaStatus()),
                new Message.Promise(
                        anyLong(),
                        random.nextBoolean(),
                        new LastGrant(anyLong(), anyLong()),
                        lineage(),
                        maybe(this::resignation),
                        replicaStatus(),
                        inSync(),
                        memberSet()),
                new Message.VoteDenied(anyLong(), anyLong(), random.nextBoolean(), anyLong()),
                new Message.Paused(anyLong(), anyLong(), anyLong(), replicaStatus()),
                new Message.PauseEnded(anyLong(), anyLong()),
                new Message.Superseded(anyLong()),
                new Message.Accept(anyLong(), anyLong(), lineage(), replicaStatus(), memberSet()),
                new Message.Resign(resignation()));
    }

    private InSyncSet inSync() {
        List<NodeId> nodes =
                Stream.generate(this::node).limit(random.nextInt(5)).toList();
        return new InSyncSet(nonNegativeLong(), nonNegativeLong(), position(), nodes);
    }

    private MemberSet memberSet() {
        return random.nextBoolean()
                ? MemberSet.CONFIGURED
                : new MemberSet(List.of(
                        new Member(new NodeId("m1"), NodeKind.CANDIDATE, "10.0.0." + random.nextInt(256)),
                        new Member(
                                new NodeId("w1"),
                                random.nextBoolean() ? NodeKind.WITNESS : NodeKind.REMOTE,
                                List.of("10.0.1.1", "fd00::1", "10.0.1.1+10.0.2.1+2001:db8::")
                                        .get(random.nextInt(3)))));
    }

    Lineage lineage() {
        List<EpochRecord> records = new ArrayList<>();
        long epoch = 0;
        for (int i = random.nextInt(17); i > 0; i--) {
            epoch += 1 + random.nextInt(1000);
            EpochRecord.Reason[] reasons = EpochRecord.Reason.values();
            long first = random.nextInt(4) == 0 ? EpochRecord.SAME_LOG : nonNegativeLong();
            records.add(new EpochRecord(epoch, node(), first, reasons[random.nextInt(reasons.length)]));
        }
        return new Lineage(records);
    }

    private PeerMessage.Heartbeat heartbeat() {
        return new PeerMessage.Heartbeat(
                anyLong(),
                new PeerStatus(
                        Role.parse(text(10)),
                        anyLong(),
                        position(),
                        anyLong(),
                        random.nextBoolean(),
                        random.nextBoolean(),
                        random.nextBoolean(),
                        text(17),
                        text(20),
                        random.nextBoolean() ? MasterPorts.DEFAULT : new MasterPorts(1, 2, 1 + random.nextInt(65_535)),
                        anyLong(),
                        anyLong(),
                        anyLong(),
                        "awaiting-adoption"));
    }

    private PeerMessage pauseUpdate() {
        PauseView.Phase[] phases = PauseView.Phase.values();
        return new PeerMessage.PauseUpdate(
                anyLong(),
                new PauseNotice(
                        phases[random.nextInt(phases.length)],
                        node(),
                        anyLong(),
                        note(),
                        random.nextBoolean(),
                        text(70)));
    }

    private Pause pause() {
        return new Pause(nonNegativeLong(), nonNegativeLong() % Pause.MAX_NANOS, note());
    }

    /** Returns a valid pause note: a single line without control characters. */
    private String note() {
        return text(Pause.MAX_NOTE_LENGTH)
                .chars()
                .filter(c -> !Character.isISOControl(c))
                .collect(StringBuilder::new, StringBuilder::appendCodePoint, StringBuilder::append)
                .toString();
    }

    private PeerMessage connections() {
        int parts = 1 + random.nextInt(0xffff);
        List<ClientConnection> connections = IntStream.range(0, random.nextInt(101))
                .mapToObj(_ -> connection())
                .toList();
        return new PeerMessage.Connections(
                anyLong(),
                anyLong(),
                random.nextInt(parts),
                parts,
                connections,
                Duration.ofMillis(random.nextInt(Integer.MAX_VALUE)));
    }

    private ClientConnection connection() {
        byte[] address = new byte[4];
        random.nextBytes(address);
        try {
            return new ClientConnection(
                    new InetSocketAddress(InetAddress.getByAddress(address), random.nextInt(0x10000)),
                    random.nextInt(0x10000));
        } catch (UnknownHostException e) {
            throw new IllegalStateException(e);
        }
    }

    private Resignation resignation() {
        return new Resignation(anyLong(), node(), position(), maybe(this::node), random.nextBoolean());
    }

    private ReplicaStatus replicaStatus() {
        boolean hot = random.nextBoolean();
        return new ReplicaStatus(position(), anyLong(), hot, hot || random.nextBoolean());
    }

    private Position position() {
        return new Position(nonNegativeLong(), nonNegativeLong());
    }

    private NodeId node() {
        StringBuilder name = new StringBuilder();
        for (int i = random.nextInt(32); i >= 0; i--) {
            name.append(NAME_CHARS.charAt(random.nextInt(NAME_CHARS.length())));
        }
        return new NodeId(name.toString());
    }

    /** Returns random text that may include NUL and characters whose encoding takes two or three bytes. */
    private String text(int maxChars) {
        StringBuilder text = new StringBuilder();
        for (int i = random.nextInt(maxChars + 1); i > 0; i--) {
            text.append((char) random.nextInt(0xd800));
        }
        return text.toString();
    }

    private <T> Optional<T> maybe(Supplier<T> source) {
        return random.nextBoolean() ? Optional.of(source.get()) : Optional.empty();
    }

    private long nonNegativeLong() {
        return random.nextLong() & Long.MAX_VALUE;
    }

    private long anyLong() {
        return random.nextLong();
    }
}
