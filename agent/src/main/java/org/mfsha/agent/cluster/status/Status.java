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
 * @param problems the problems that need an operator's attention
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
        List<Problem> problems,
        Optional<PauseStatus> pause,
        Optional<SynchronousStatus> synchronous,
        Optional<RecoveryStatus> recovery) {
    public Status {
        nodes = List.copyOf(nodes);
        problems = List.copyOf(problems);
    }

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
