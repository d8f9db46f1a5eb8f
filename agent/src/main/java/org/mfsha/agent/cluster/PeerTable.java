package org.mfsha.agent.cluster;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.mfsha.agent.network.messages.PeerStatus;
import org.mfsha.core.NodeId;
import org.mfsha.core.history.Position;
import org.mfsha.core.replica.ClockOffsets;
import org.mfsha.linux.BootClock;
import org.mfsha.node.config.ClusterConfig;
import org.mfsha.node.status.Role;

/** Holds the latest heartbeat of each peer and the time it was received. Thread-safe. */
public final class PeerTable {
    /** A node is considered unreachable after this time without a heartbeat: three missed heartbeats plus a margin. */
    static final long HEARTBEAT_TIMEOUT_NANOS = 2_000_000_000L;

    private final IncompatibleAgents incompatibleAgents = new IncompatibleAgents();

    @GuardedBy("this")
    private final Map<NodeId, LastSeen> lastSeen = new HashMap<>();

    @GuardedBy("this")
    private final Map<NodeId, PeerClock> clocks = new HashMap<>();

    @GuardedBy("this")
    private final Map<NodeId, Long> reachableSinceNanos = new HashMap<>();

    @GuardedBy("this")
    private long leaderClockEpoch;

    @GuardedBy("this")
    private Optional<PeerClock> leaderClock = Optional.empty();

    @GuardedBy("this")
    private Optional<PeerStatus> latestLeader = Optional.empty();

    @GuardedBy("this")
    private Optional<LastSeen> leaderHeartbeat = Optional.empty();

    /**
     * A peer's latest heartbeat.
     *
     * @param incarnation the incarnation number of the peer's agent process
     * @param status the status that the peer reported
     * @param atNanos the time of receipt ({@code CLOCK_BOOTTIME})
     * @param skewMillis how far the peer's wall clock was ahead of this node's
     * @param settingsMatch whether the peer's settings hash matches this node's
     */
    public record LastSeen(long incarnation, PeerStatus status, long atNanos, long skewMillis, boolean settingsMatch) {
        public long ageMillis() {
            return (BootClock.nanos() - atNanos) / 1_000_000;
        }

        public boolean isReachable() {
            return BootClock.nanos() - atNanos < HEARTBEAT_TIMEOUT_NANOS;
        }
    }

    public synchronized void accept(NodeId node, long incarnation, PeerStatus status, boolean settingsMatch) {
        boolean newer =
                latestLeader.filter(known -> known.epoch() > status.epoch()).isEmpty();
        if (newer && status.role() == Role.LEADER) {
            latestLeader = Optional.of(status);
        }
        long bootMillis = BootClock.nanos() / 1_000_000;
        PeerClock clock = clocks.computeIfAbsent(node, _ -> new PeerClock(status.wallMillis(), bootMillis));
        clock.sample(status.wallMillis(), bootMillis);
        if (status.role() == Role.LEADER) {
            recordLeaderClock(status.epoch(), clock.wallAt(bootMillis));
        }
        if (!isReachable(node)) {
            reachableSinceNanos.put(node, BootClock.nanos());
        }
        notifyAll();
        long skewMillis = status.wallMillis() - System.currentTimeMillis();
        lastSeen.put(node, new LastSeen(incarnation, status, BootClock.nanos(), skewMillis, settingsMatch));
        if (newer && status.role() == Role.LEADER) {
            leaderHeartbeat = of(node);
        }
    }

    /** Returns the last heartbeat that the most recent leader among the peers sent in that role. */
    public synchronized Optional<LastSeen> leaderHeartbeat() {
        return leaderHeartbeat;
    }

    /**
     * Records the current time of a leader, which may be this node. After a reboot its clock may differ, but no
     * timestamp in the metadata comes from that clock.
     */
    public synchronized void recordLeaderClock(long epoch, long wallMillis) {
        if (epoch >= leaderClockEpoch) {
            leaderClockEpoch = epoch;
            leaderClock = Optional.of(new PeerClock(wallMillis, BootClock.nanos() / 1_000_000));
        }
    }

    /** Compares this host's wall clock with the last known clocks of the voters and of the latest leader. */
    public synchronized ClockOffsets clockOffsets(ClusterConfig cluster) {
        long bootMillis = BootClock.nanos() / 1_000_000;
        long wallMillis = System.currentTimeMillis();
        Map<NodeId, Long> voters = new HashMap<>();
        clocks.forEach((node, clock) -> {
            if (cluster.isVoter(node.name())) {
                voters.put(node, wallMillis - clock.wallAt(bootMillis));
            }
        });
        return new ClockOffsets(voters, leaderClock.map(clock -> wallMillis - clock.wallAt(bootMillis)));
    }

    /**
     * Waits up to a second until the clocks of a quorum are known. A vote can arrive before the voter's first
     * heartbeat.
     */
    public synchronized void awaitClocks(ClusterConfig cluster) throws InterruptedException {
        long deadline = BootClock.nanos() + HEARTBEAT_TIMEOUT_NANOS / 2;
        while (!cluster.isExternal()
                && leaderClock.isEmpty()
                && clocks.size() + 1 < cluster.quorumSize()
                && BootClock.nanos() < deadline) {
            TimeUnit.NANOSECONDS.timedWait(this, deadline - BootClock.nanos());
        }
    }

    /** Returns whether a peer has been reachable for so long that all nodes should have noticed, and still is. */
    public synchronized boolean isSteadilyReachable(NodeId node) {
        long now = BootClock.nanos();
        return of(node).filter(last -> now - last.atNanos() < HEARTBEAT_TIMEOUT_NANOS / 2)
                        .isPresent()
                && now - reachableSinceNanos.getOrDefault(node, now) >= 2 * HEARTBEAT_TIMEOUT_NANOS;
    }

    public synchronized Optional<LastSeen> of(NodeId node) {
        return Optional.ofNullable(lastSeen.get(node));
    }

    /** Returns whether a heartbeat of the node has arrived recently. */
    public boolean isReachable(NodeId node) {
        return of(node).filter(LastSeen::isReachable).isPresent();
    }

    /** Returns the peers that are {@link #isReachable}. */
    public synchronized List<NodeId> reachableNodes() {
        return lastSeen.keySet().stream().filter(this::isReachable).toList();
    }

    /** Returns the latest status of each reachable peer. */
    public synchronized List<PeerStatus> reachable() {
        return lastSeen.values().stream()
                .filter(LastSeen::isReachable)
                .map(LastSeen::status)
                .toList();
    }

    /** Returns the reachable peers that report the given role. */
    synchronized List<NodeId> reachableWithRole(Role role) {
        return lastSeen.entrySet().stream()
                .filter(entry -> entry.getValue().isReachable()
                        && entry.getValue().status().role() == role)
                .map(Map.Entry::getKey)
                .toList();
    }

    /** Returns the nodes whose heartbeats this agent cannot read. This table lists them as unreachable. */
    public IncompatibleAgents incompatibleAgents() {
        return incompatibleAgents;
    }

    /** Returns the reachable peers whose settings hash differs from this node's. */
    public synchronized List<NodeId> mismatchedPeers() {
        return lastSeen.entrySet().stream()
                .filter(entry ->
                        entry.getValue().isReachable() && !entry.getValue().settingsMatch())
                .map(Map.Entry::getKey)
                .sorted(Comparator.comparing(NodeId::name))
                .toList();
    }

    /** Returns the log position that a reachable leader has reported. */
    public synchronized Optional<Position> leaderPosition() {
        return reachable().stream()
                .filter(status -> status.role() == Role.LEADER)
                .map(PeerStatus::position)
                .max(Position::compareTo);
    }

    /** Returns whether a reachable leader has the virtual IP on an interface whose link is up. */
    public boolean hasLeaderWithVirtualIp() {
        return reachable().stream().anyMatch(status -> status.role() == Role.LEADER && status.holdsVirtualIp());
    }

    /** Returns whether a reachable peer is ready to take over. */
    public boolean hasHotStandby() {
        return reachable().stream().anyMatch(PeerStatus::hot);
    }

    /** Returns the latest epoch in which a peer has reported that it is serving; 0 if there is none. */
    public long latestServedEpoch() {
        return latestLeader().map(leader -> leader.position().epoch()).orElse(0L);
    }

    /** Returns the ID of the metadata that the latest leader serves; empty if unknown. */
    public Optional<Long> leaderMetadataId() {
        return latestLeader().map(PeerStatus::metadataId).filter(id -> id != 0);
    }

    /**
     * Returns the MooseFS version of a leader's mfsmaster. A new leader has already reported it as a standby. A node
     * whose agent was restarted reports no version until it runs a standby mfsmaster again; the latest leader's version
     * is returned in that case.
     */
    public Optional<String> masterVersion(NodeId leader) {
        return of(leader)
                .map(entry -> entry.status().masterVersion())
                .filter(version -> !version.isEmpty())
                .or(() -> latestLeader().map(PeerStatus::masterVersion));
    }

    /** Returns the last status that the most recent leader sent while it was the leader. */
    public synchronized Optional<PeerStatus> latestLeader() {
        return latestLeader;
    }

    /** Returns the name of the peer that has reported this hardware address; empty if there is none. */
    public synchronized Optional<String> nameOf(String hardwareAddress) {
        return lastSeen.entrySet().stream()
                .filter(entry -> entry.getValue().status().hardwareAddress().equals(hardwareAddress))
                .map(entry -> entry.getKey().name())
                .findFirst();
    }
}
