package org.mfsha.agent.monitoring.http;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import org.mfsha.agent.network.transport.TransportHealth;
import org.mfsha.node.status.ArchiveStatus;
import org.mfsha.node.status.NodeStatus;
import org.mfsha.node.status.Role;
import org.mfsha.node.status.Status;
import org.mfsha.node.status.TakeoverRecord;
import org.mfsha.node.status.Verification;

/**
 * All data that the HTTP interface exposes, collected at one point in time. Immutable. It includes the number of lost
 * changes but not their descriptions, which contain file names.
 *
 * @param atMillis the wall clock time of collection, in milliseconds since the Unix epoch
 * @param status the cluster status as seen by this node
 * @param coreIdleMillis the time since the core thread was last active
 * @param takeovers the takeovers known to this node, oldest first
 * @param takeoverCounts the number of takeovers by their reasons, including those that the history has forgotten
 * @param transport the statistics of datagrams between agents since this agent started
 * @param archive the archive statistics; empty on a witness, and until the archive has been scanned
 * @param verification the latest verification of this node's replica, if any
 * @param diskProblem the reason why this node could not persist its voter state; empty if the latest write succeeded
 * @param processStats supplies the resource usage of the agent process on demand
 */
public record Snapshot(
        long atMillis,
        Status status,
        long coreIdleMillis,
        List<TakeoverRecord> takeovers,
        Map<String, Long> takeoverCounts,
        TransportHealth transport,
        Optional<ArchiveStatus> archive,
        Optional<Verification> verification,
        Optional<String> diskProblem,
        Supplier<ProcessStats> processStats) {
    /** Removes the descriptions of lost changes, so that no file names are exposed. */
    public Snapshot {
        status = status.withoutFileNames();
        takeovers = takeovers.stream().map(TakeoverRecord::withoutFileNames).toList();
    }

    /** Returns the status of the local node. */
    NodeStatus self() {
        return status.nodes().stream()
                .filter(node -> node.name().equals(status.node()))
                .findFirst()
                .orElseThrow();
    }

    /** Returns whether this node is the leader and holds a valid lease. */
    boolean isServing() {
        return isLeader() && status.leaseRemainingMillis() > 0;
    }

    /** Returns whether this node considers itself the leader. */
    boolean isLeader() {
        return self().role() == Role.LEADER;
    }

    /** Returns whether this node is a standby that can take over immediately. */
    boolean isHotStandby() {
        return self().hot() && !isLeader();
    }
}
