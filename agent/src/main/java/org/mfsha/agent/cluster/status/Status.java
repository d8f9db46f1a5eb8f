package org.mfsha.agent.cluster.status;

import java.util.List;
import java.util.Optional;

/**
 * The state of the cluster as seen by one node at one point in time.
 *
 * @param node the name of the reporting node
 * @param leader the current leader, if there is one
 * @param noLeaderReason the reason why the cluster has no leader; empty if it has one
 * @param epoch the latest known epoch; 0 before the first election
 * @param leaseRemainingMillis the remaining time of the reporting node's own lease; 0 if it holds none
 * @param virtualIp the virtual IP as {@code address/prefix}; empty on a witness that has none configured
 * @param virtualIpHolder the node that has the virtual IP on an interface whose link is up, if known
 * @param nodes all members, candidates first
 * @param lastTakeover the most recent takeover
 * @param problems the problems that need an operator's attention, one sentence each
 * @param pause the current failover pause, if any
 * @param synchronous the state of synchronous replication as last reported by the leader; empty if it is disabled
 * @param recovery the progress or result of the leader's recovery after its takeover; empty if no leader reports one
 */
public record Status(
        String node,
        Optional<String> leader,
        Optional<String> noLeaderReason,
        long epoch,
        long leaseRemainingMillis,
        Optional<String> virtualIp,
        Optional<String> virtualIpHolder,
        List<NodeStatus> nodes,
        Optional<TakeoverRecord> lastTakeover,
        List<String> problems,
        Optional<PauseStatus> pause,
        Optional<SynchronousStatus> synchronous,
        Optional<RecoveryStatus> recovery) {
    /**
     * The problem reported when the cluster has a leader but no hot standby. It is the most severe problem in a cluster
     * that has a leader.
     */
    public static final String NO_STANDBY =
            "there is no hot standby: if the leader fails now, no node can take over until a standby is ready";

    public Status {
        nodes = List.copyOf(nodes);
        problems = List.copyOf(problems);
    }

    /** The problem reported when synchronous replication is enabled but has fallen back to asynchronous replication. */
    public static final String NOT_SYNCHRONOUS =
            "synchronous replication is inactive because no standby is in sync: if the leader's host fails now, the most recent acknowledged changes will be lost";

    /** The problem reported when strict synchronous replication blocks clients because no standby is in sync. */
    public static final String CLIENTS_BLOCKED =
            "clients are blocked because SYNCHRONOUS is strict and no standby is in sync: start a standby, or set SYNCHRONOUS = on and run `mfsha reload`";

    /** Returns a copy with the last takeover replaced. */
    public Status withLastTakeover(Optional<TakeoverRecord> takeover) {
        return new Status(
                node,
                leader,
                noLeaderReason,
                epoch,
                leaseRemainingMillis,
                virtualIp,
                virtualIpHolder,
                nodes,
                takeover,
                problems,
                pause,
                synchronous,
                recovery);
    }
}
