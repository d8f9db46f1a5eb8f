package org.mfsha.agent.peer;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.mfsha.agent.status.Degradation;
import org.mfsha.agent.status.StatusExamples;
import org.mfsha.core.NodeId;
import org.mfsha.core.Roster;
import org.mfsha.core.Roster.Member;
import org.mfsha.core.election.PauseView;
import org.mfsha.core.history.EpochRecord;
import org.mfsha.core.history.Lineage;
import org.mfsha.core.history.Position;
import org.mfsha.core.protocol.Handback;
import org.mfsha.core.protocol.InSync;
import org.mfsha.core.protocol.Message;
import org.mfsha.core.protocol.Message.LastGrant;
import org.mfsha.core.protocol.Pause;
import org.mfsha.core.protocol.Report;
import org.mfsha.moosefs.config.MasterPorts;

/** Messages of every kind with random content; the same seed gives the same messages. */
final class RandomPeerMessages {
    private static final String NAME_CHARS = "abcxyzABCXYZ019.-_";

    private final Random random;

    RandomPeerMessages(long seed) {
        this.random = new Random(seed);
    }

    /** One message of every kind. */
    List<PeerMessage> oneOfEach() {
        List<PeerMessage> all = new ArrayList<>();
        decisions().forEach(message -> all.add(new PeerMessage.Decision(anyLong(), message)));
        all.add(new PeerMessage.Decision(anyLong(), 1 << 24, decisions().getFirst()));
        all.add(new PeerMessage.HealthReport(
                anyLong(),
                anyLong(),
                anyLong(),
                anyLong(),
                Collections.nCopies(PeerMessage.HealthReport.MAX_ADDRESSES, "02:00:00:00:00:fe"),
                Collections.nCopies(
                        PeerMessage.HealthReport.MAX_DEGRADATIONS,
                        new Degradation("n".repeat(32), Degradation.Cause.CONFIG_WARNING, "m".repeat(225))),
                "t".repeat(225)));
        all.add(heartbeat());
        all.add(connections());
        all.add(pauseNews());
        all.add(new PeerMessage.RecoveryReport(anyLong(), StatusExamples.registering(anyLong())));
        all.add(new PeerMessage.RecoveryReport(anyLong(), StatusExamples.recovered(maybe(() -> "no nft_tproxy"))));
        return all;
    }

    List<Message> decisions() {
        return List.of(
                new Message.Renew(anyLong(), anyLong(), random.nextBoolean(), report(), pause(), inSync()),
                new Message.Grant(anyLong(), anyLong(), anyLong(), report(), anyLong()),
                new Message.Refusal(anyLong(), anyLong()),
                new Message.Propose(anyLong(), random.nextBoolean(), report()),
                new Message.Promise(
                        anyLong(),
                        random.nextBoolean(),
                        new LastGrant(anyLong(), anyLong()),
                        lineage(),
                        maybe(this::handback),
                        report(),
                        inSync(),
                        roster()),
                new Message.Rejection(anyLong(), anyLong(), random.nextBoolean(), anyLong()),
                new Message.Paused(anyLong(), anyLong(), anyLong(), report()),
                new Message.PauseEnded(anyLong(), anyLong()),
                new Message.Accept(anyLong(), anyLong(), lineage(), report(), roster()),
                new Message.Release(handback()));
    }

    private InSync inSync() {
        List<NodeId> nodes =
                Stream.generate(this::node).limit(random.nextInt(5)).toList();
        return new InSync(natural(), natural(), position(), nodes);
    }

    private Roster roster() {
        return random.nextBoolean()
                ? Roster.CONFIGURED
                : new Roster(List.of(
                        new Member(new NodeId("m1"), true, "10.0.0." + random.nextInt(256)),
                        new Member(
                                new NodeId("w1"),
                                random.nextBoolean(),
                                List.of("10.0.1.1", "fd00::1", "10.0.1.1+10.0.2.1+2001:db8::")
                                        .get(random.nextInt(3)))));
    }

    Lineage lineage() {
        List<EpochRecord> records = new ArrayList<>();
        long epoch = 0;
        for (int i = random.nextInt(17); i > 0; i--) {
            epoch += 1 + random.nextInt(1000);
            EpochRecord.Reason[] reasons = EpochRecord.Reason.values();
            long first = random.nextInt(4) == 0 ? EpochRecord.SAME_LOG : natural();
            records.add(new EpochRecord(epoch, node(), first, reasons[random.nextInt(reasons.length)]));
        }
        return new Lineage(records);
    }

    private PeerMessage heartbeat() {
        return new PeerMessage.Heartbeat(
                anyLong(),
                new PeerStatus(
                        text(10),
                        anyLong(),
                        position(),
                        anyLong(),
                        random.nextBoolean(),
                        random.nextBoolean(),
                        text(70),
                        random.nextBoolean(),
                        text(17),
                        text(20),
                        random.nextBoolean() ? MasterPorts.USUAL : new MasterPorts(1, 2, 1 + random.nextInt(65_535)),
                        anyLong(),
                        anyLong(),
                        maybe(() -> "{" + text(200))));
    }

    private PeerMessage pauseNews() {
        PauseView.Phase[] phases = PauseView.Phase.values();
        return new PeerMessage.PauseNews(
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
        return new Pause(natural(), natural() % Pause.LONGEST_NANOS, note());
    }

    /** A line that may be a note. */
    private String note() {
        return text(Pause.NOTE_LIMIT)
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

    private Handback handback() {
        return new Handback(anyLong(), node(), position(), maybe(this::node), random.nextBoolean());
    }

    private Report report() {
        boolean hot = random.nextBoolean();
        return new Report(position(), anyLong(), hot, hot || random.nextBoolean());
    }

    private Position position() {
        return new Position(natural(), natural());
    }

    private NodeId node() {
        StringBuilder name = new StringBuilder();
        for (int i = random.nextInt(32); i >= 0; i--) {
            name.append(NAME_CHARS.charAt(random.nextInt(NAME_CHARS.length())));
        }
        return new NodeId(name.toString());
    }

    /** Any characters, those of two and three bytes and the zero included. */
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

    private long natural() {
        return random.nextLong() & Long.MAX_VALUE;
    }

    private long anyLong() {
        return random.nextLong();
    }
}
