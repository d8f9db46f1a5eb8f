package org.mfsha.agent.cluster;

import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.mfsha.agent.cluster.codec.PeerStatus;
import org.mfsha.agent.cluster.status.Role;
import org.mfsha.core.NodeId;
import org.mfsha.core.history.Position;
import org.mfsha.linux.BootClock;

/** Holds the latest heartbeat of each peer and the time it was received. Thread-safe. */
public final class PeerTable {
    /** A node is considered unreachable after this time without a heartbeat: three missed heartbeats plus a margin. */
    static final long HEARTBEAT_TIMEOUT_NANOS = 2_000_000_000L;

    private final Map<NodeId, LastSeen> lastSeen = new HashMap<>();
    private final Map<NodeId, PeerClock> clocks = new HashMap<>();
    private Optional<PeerStatus> latestLeader = Optional.empty();
    private Optional<LastSeen> leaderHeartbeat = Optional.empty();

    /**
     * A peer's latest heartbeat.
     *
     * @param session the incarnation number of the peer's agent process
     * @param status the status that the peer reported
     * @param atNanos the time of receipt ({@code CLOCK_BOOTTIME})
     * @param skewMillis how far the peer's wall clock was ahead of this node's
     * @param settingsMatch whether the peer's settings hash matches this node's
     */
    public record LastSeen(long session, PeerStatus status, long atNanos, long skewMillis, boolean settingsMatch) {
        public long ageMillis() {
            return (BootClock.nanos() - atNanos) / 1_000_000;
        }

        public boolean isReachable() {
            return BootClock.nanos() - atNanos < HEARTBEAT_TIMEOUT_NANOS;
        }
    }

    public synchronized void accept(NodeId node, long session, PeerStatus status, boolean settingsMatch) {
        boolean newer =
                latestLeader.filter(known -> known.epoch() > status.epoch()).isEmpty();
        if (newer && status.role() == Role.LEADER) {
            latestLeader = Optional.of(status);
        }
        // Sample the clock only while the peer is the leader. After a reboot its clock may be wrong, but no metadata
        // timestamp comes from that clock.
        if (status.role() == Role.LEADER) {
            long bootMillis = BootClock.nanos() / 1_000_000;
            clocks.computeIfAbsent(node, _ -> new PeerClock(status.wallMillis(), bootMillis))
                    .sample(status.wallMillis(), bootMillis);
        }
        long skewMillis = status.wallMillis() - System.currentTimeMillis();
        lastSeen.put(node, new LastSeen(session, status, BootClock.nanos(), skewMillis, settingsMatch));
        if (newer && status.role() == Role.LEADER) {
            leaderHeartbeat = of(node);
        }
    }

    /** Returns the last heartbeat that the most recent leader among the peers sent in that role. */
    public synchronized Optional<LastSeen> leaderHeartbeat() {
        return leaderHeartbeat;
    }

    /**
     * Returns how far this host's wall clock is ahead of the clock that a node had as the leader, in milliseconds;
     * empty if unknown.
     */
    public synchronized Optional<Long> clockOffsetFrom(NodeId node) {
        return Optional.ofNullable(clocks.get(node))
                .map(clock -> System.currentTimeMillis() - clock.wallAt(BootClock.nanos() / 1_000_000));
    }

    public synchronized Optional<LastSeen> of(NodeId node) {
        return Optional.ofNullable(lastSeen.get(node));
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
        return reachable().stream()
                .anyMatch(status -> status.role() == Role.LEADER && status.holdsVirtualIp());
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
