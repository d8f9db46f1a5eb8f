package org.mfsha.agent.operations;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.mfsha.agent.cluster.PeerTable;
import org.mfsha.agent.cluster.PeerTable.LastSeen;
import org.mfsha.core.NodeId;
import org.mfsha.node.config.ClusterConfig;
import org.mfsha.node.control.OperationException;
import org.mfsha.node.status.Risk;
import org.mfsha.node.status.Role;

/**
 * Serializes planned restarts. The leader grants a restart permit to one node at a time, and grants the next when that
 * node has rejoined and is ready. So upgrading all hosts simultaneously loses neither the quorum nor the only standby.
 * Thread-safe.
 */
public final class RestartPermits {
    /**
     * A new leader does not know which node holds a permit from its predecessor. After this time, it can see which
     * nodes are down.
     */
    static final long NEW_LEADER_DELAY_NANOS = TimeUnit.SECONDS.toNanos(5);
    /** A waiting node repeats its request within this time. */
    static final long MAX_RETRY_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(3);
    /**
     * A permit expires if the node's agent has not stopped within this time. The time covers a switchover, and the 30 s
     * for which a stopping agent may wait so that its host's chunkserver keeps running.
     */
    static final long UNUSED_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(60);
    /** A node that is not ready again within this time is considered failed, and its permit expires. */
    public static final long RESTART_TIMEOUT_NANOS = TimeUnit.MINUTES.toNanos(5);

    private final Supplier<ClusterConfig> cluster;
    private final PeerTable peers;

    @GuardedBy("this")
    private Optional<Permit> latest = Optional.empty();

    @GuardedBy("this")
    private long lastPeerRequestNanos;

    /** @param incarnation the incarnation number of the requesting agent process, which changes when it restarts */
    private record Permit(String node, long incarnation, long grantedNanos) {}

    public RestartPermits(Supplier<ClusterConfig> cluster, PeerTable peers) {
        this.cluster = cluster;
        this.peers = peers;
    }

    /**
     * Grants a restart permit to a node unless the node has to wait. It has to wait while another node holds the
     * permit, and shortly after this node has become the leader. The leader itself also waits while other nodes are
     * requesting the permit.
     *
     * @param leaderSinceNanos the time at which this node became the leader
     * @param outages the outages that the node's restart would cause now. They count only when the node does not have
     *     to wait, because they may end when another node has restarted
     * @return the reason why the node has to wait; empty if the permit is granted
     * @throws OperationException if the node does not have to wait, but its restart would cause an outage
     */
    public synchronized Optional<String> request(String node, List<Risk> outages, long leaderSinceNanos, long nowNanos)
            throws OperationException {
        String self = cluster.get().self().name();
        if (!node.equals(self)) {
            lastPeerRequestNanos = nowNanos;
        }
        if (nowNanos - leaderSinceNanos < NEW_LEADER_DELAY_NANOS) {
            return Optional.of(self + " has just become the leader and is checking which nodes are reachable");
        }
        Optional<Permit> other = latest.filter(permit -> permit.grantedNanos() >= leaderSinceNanos)
                .filter(permit -> !permit.node().equals(node) && !isReleased(permit, nowNanos));
        if (other.isPresent()) {
            return Optional.of(
                    other.get().node() + " holds the restart permit and has not yet restarted and become ready");
        }
        if (node.equals(self) && nowNanos - lastPeerRequestNanos < MAX_RETRY_INTERVAL_NANOS) {
            return Optional.of("the leader restarts last, because each switchover briefly delays clients");
        }
        if (!outages.isEmpty()) {
            throw new OperationException(Risk.refusal(outages));
        }
        latest = Optional.of(
                new Permit(node, reachablePeer(node).map(LastSeen::incarnation).orElse(0L), nowNanos));
        return Optional.empty();
    }

    /** Returns whether another node is waiting for a permit, or any node holds one. */
    public synchronized boolean isRestartPending(long nowNanos) {
        return nowNanos - lastPeerRequestNanos < MAX_RETRY_INTERVAL_NANOS
                || latest.filter(permit -> !isReleased(permit, nowNanos)).isPresent();
    }

    private boolean isReleased(Permit permit, long nowNanos) {
        long age = nowNanos - permit.grantedNanos();
        Optional<LastSeen> current = reachablePeer(permit.node());
        boolean gone = !permit.node().equals(cluster.get().self().name())
                && current.filter(peer -> peer.incarnation() == permit.incarnation())
                        .isEmpty();
        return age >= RESTART_TIMEOUT_NANOS
                || (gone ? current.filter(RestartPermits::isReady).isPresent() : age >= UNUSED_TIMEOUT_NANOS);
    }

    private static boolean isReady(LastSeen peer) {
        Role role = peer.status().role();
        boolean followsLeader = peer.status().epoch() > 0;
        return peer.status().hot()
                || role == Role.REMOTE
                || (followsLeader && (role == Role.WITNESS || role == Role.MAINTENANCE));
    }

    private Optional<LastSeen> reachablePeer(String node) {
        return peers.of(new NodeId(node)).filter(LastSeen::isReachable);
    }
}
