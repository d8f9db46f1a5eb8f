package org.mfsha.moosefs.recovery;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.PrimitiveIterator;
import java.util.Set;
import java.util.stream.Collectors;
import org.mfsha.moosefs.recovery.PreviousMaster.Evidence;
import org.mfsha.moosefs.recovery.clients.Client;
import org.mfsha.moosefs.recovery.protocol.ClientSession;
import org.mfsha.moosefs.recovery.registration.Registration;
import org.mfsha.moosefs.takeover.clients.InheritedState;
import org.mfsha.moosefs.takeover.clients.InheritedState.OpenWrite;
import org.mfsha.moosefs.takeover.clients.PreviousMounts;
import org.mfsha.moosefs.takeover.clients.UnansweredChanges;
import org.mfsha.moosefs.takeover.commands.ChunkResolution;
import org.mfsha.moosefs.wire.AppendReservations.Reserved;
import org.mfsha.moosefs.wire.MooseVersion;
import org.mfsha.moosefs.wire.Packet;
import org.mfsha.moosefs.wire.ProtocolException;

/** Drives a {@link RecoveryPolicy} on virtual time. The test acts as both the clients and the master. */
public final class Scenario {
    public static final Registration.Progress NO_CHUNKSERVER = Registration.Progress.NONE;
    public static final Registration.Progress CONNECTED = progress(false, false);
    public static final Registration.Progress REGISTERING = progress(true, false);
    public static final Registration.Progress FINISHED = progress(true, true);

    /** Registration has finished without a chunkserver that was lost with the previous leader's host. */
    public static final Registration.Progress CHUNKSERVER_ABSENT =
            new Registration.Progress(1, 1, true, 1, 2, Optional.empty(), true, true, true, true);

    private final InheritedState inherited;
    private final Duration outage;
    private final Set<Evidence> evidence = EnumSet.noneOf(Evidence.class);
    private Set<Long> carriedOver = Set.of();
    private List<Reserved> restored = List.of();
    private Map<Long, Duration> disconnectedFor = Map.of();
    private Set<Long> unmounted = Set.of();
    private ChunkResolution chunks = ChunkResolution.NONE;
    private AbsentMounts absent = AbsentMounts.NONE;

    public RecoveryPolicy policy;
    public Registration.Progress registration = REGISTERING;

    /** Virtual time in nanoseconds. Starts close to the overflow of a long, which a monotonic clock may reach. */
    public long now = Long.MAX_VALUE - Duration.ofHours(1).toNanos();

    /** Starts a recovery after a crash, with the sessions that have each inode open. */
    public Scenario(Map<Long, Set<Long>> openers, OpenWrite... writes) {
        this(inherited(openers, writes), true, Duration.ofMillis(600));
    }

    public Scenario(InheritedState inherited, boolean changelogComplete, Duration outage) {
        this.inherited = inherited;
        this.outage = outage;
        if (changelogComplete) {
            evidence.add(Evidence.CHANGELOG_COMPLETE);
        }
        restart();
    }

    private void restart() {
        var mounts = new PreviousMounts(Map.of(), Set.of(), disconnectedFor, unmounted);
        policy = new RecoveryPolicy(
                new PreviousMaster(inherited, mounts, chunks, carriedOver, restored, evidence, outage, absent), now);
        advance(0);
    }

    public void restartWithReservationsOf(Set<Long> sessions) {
        carriedOver = sessions;
        restart();
    }

    public void restartWithRestored(List<Reserved> files) {
        restored = files;
        restart();
    }

    public void restartWithDeparted(Map<Long, Duration> sessions) {
        disconnectedFor = sessions;
        restart();
    }

    public void restartWithUnmounted(Set<Long> sessions) {
        unmounted = sessions;
        restart();
    }

    public void restartWithUndone(List<ChunkResolution.Undone> undone) {
        chunks = new ChunkResolution(List.of(), undone, Set.of(), List.of());
        restart();
    }

    public void restartWithAbsent(AbsentMounts mounts) {
        absent = mounts;
        restart();
    }

    public void restartWithRepliesDelivered() {
        evidence.add(Evidence.REPLIES_DELIVERED);
        restart();
    }

    public static InheritedState inherited(Map<Long, Set<Long>> openers, OpenWrite... writes) {
        Set<Long> sessions = openers.values().stream().flatMap(Set::stream).collect(Collectors.toSet());
        return new InheritedState(
                List.of(writes), List.of(), sessions, new Openers(openers), UnansweredChanges.NONE, Map.of());
    }

    public record Openers(Map<Long, Set<Long>> byInode) implements InheritedState.OpenFiles {
        @Override
        public boolean isOpen(long session, long inode) {
            return byInode.getOrDefault(inode, Set.of()).contains(session);
        }

        @Override
        public PrimitiveIterator.OfLong inodesOf(long session) {
            return byInode.keySet().stream()
                    .mapToLong(inode -> inode)
                    .filter(inode -> isOpen(session, inode))
                    .sorted()
                    .iterator();
        }
    }

    public static OpenWrite openWrite(long chunk, long inode, boolean shared) {
        return new OpenWrite(
                chunk, inode, 0, shared, false, 0, Duration.ofSeconds(81), Duration.ofMinutes(2), 0, Optional.empty());
    }

    private static Registration.Progress progress(boolean spaceKnown, boolean finished) {
        return new Registration.Progress(2, 2, false, 1, 2, Optional.empty(), true, spaceKnown, finished, finished);
    }

    /** Advances virtual time, with a tick every 10 ms and one at the end. */
    public void advance(long millis) {
        long remaining = millis;
        do {
            now += Duration.ofMillis(Math.min(10, remaining)).toNanos();
            policy.tick(registration, now);
            remaining -= 10;
        } while (remaining > 0);
    }

    public void registration(Registration.Progress progress) {
        registration = progress;
        advance(0);
    }

    public void startHandover() {
        policy.startHandover(now);
        registration(FINISHED);
    }

    /** Reconnects a session, and asserts that the proxy sends nothing of its own. */
    public Mount reconnect(long session) {
        var mount = new Mount(session);
        mount.assertMasterReceived();
        mount.assertClientReceived();
        return mount;
    }

    /** A proxied client connection that records the packets sent to each side. */
    public final class Mount implements Client.Endpoint {
        public final Client client;
        public final List<Packet> toMaster = new ArrayList<>();
        public final List<Packet> toClient = new ArrayList<>();
        public boolean handedOver;

        public Mount(long session) {
            this(new ClientSession(session, ClientPackets.RECONNECT, new MooseVersion(4, 59, 2), 0));
        }

        public Mount(ClientSession session) {
            client = policy.open(this, session, now);
        }

        @Override
        public void toMaster(Packet packet) {
            toMaster.add(packet);
        }

        @Override
        public void toClient(Packet packet) {
            assertThat(handedOver)
                    .as("message sent to the client after the handover")
                    .isFalse();
            toClient.add(packet);
        }

        @Override
        public void handOver() {
            handedOver = true;
        }

        public void clientSends(Packet request) {
            try {
                policy.onRequest(client, request, now);
            } catch (ProtocolException e) {
                throw new IllegalStateException(e);
            }
        }

        public int retainedBytes() {
            return policy.retainedBytes(client);
        }

        public void masterSends(Packet reply) {
            policy.onReply(client, reply, now);
        }

        /** Sends the request and asserts that it reaches the master immediately and unchanged. */
        public void assertForwarded(Packet request) {
            clientSends(request);
            assertMasterReceived(request);
        }

        public void assertDelayed(Packet request) {
            clientSends(request);
            assertMasterReceived();
        }

        /** Sends the reply from the master and asserts that it reaches the client immediately and unchanged. */
        public void assertDelivered(Packet reply) {
            masterSends(reply);
            assertClientReceived(reply);
        }

        /** Asserts that the master has received exactly these packets since the last call. */
        public void assertMasterReceived(Packet... expected) {
            assertReceived(toMaster, expected);
        }

        public void assertClientReceived(Packet... expected) {
            assertReceived(toClient, expected);
        }

        private static void assertReceived(List<Packet> actual, Packet... expected) {
            assertThat(format(actual)).isEqualTo(format(List.of(expected)));
            actual.clear();
        }

        private static List<String> format(List<Packet> packets) {
            return packets.stream()
                    .map(packet -> packet.type() + ":" + HexFormat.of().formatHex(packet.payload()))
                    .toList();
        }
    }
}
