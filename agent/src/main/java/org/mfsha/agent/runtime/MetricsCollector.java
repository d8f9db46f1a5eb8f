package org.mfsha.agent.runtime;

import org.mfsha.agent.admin.http.ProcessStats;
import org.mfsha.agent.admin.http.Snapshot;
import org.mfsha.agent.backup.verify.VerificationLog;
import org.mfsha.agent.cluster.Cluster;
import org.mfsha.agent.cluster.status.Problem;
import org.mfsha.agent.cluster.status.Status;
import org.mfsha.core.NodeId;

/** Collects the data for the HTTP server: the cluster status and additional metrics. Thread-safe. */
final class MetricsCollector {
    private final StatusCollector status;
    private final Cluster cluster;
    private final LocalNode node;
    private final DiskMonitor disk;

    MetricsCollector(StatusCollector status, Cluster cluster, LocalNode node, DiskMonitor disk) {
        this.status = status;
        this.cluster = cluster;
        this.node = node;
        this.disk = disk;
    }

    Snapshot collect() {
        Status current = status.collect();
        return new Snapshot(
                System.currentTimeMillis(),
                current,
                cluster.view().ageMillis(),
                current.leader().map(leader -> remainingLeaseMillis(leader, current)),
                cluster.history().all(),
                cluster.network().health(),
                node.archiveStatus(),
                node.verifications().flatMap(VerificationLog::last),
                disk.problem().map(Problem::message),
                ProcessStats::ofThisProcess);
    }

    /**
     * Returns the leader's remaining lease time. For a remote leader, the value is from its last heartbeat and up to
     * 500 ms old; the lease is renewed more often than that.
     */
    private long remainingLeaseMillis(String leader, Status current) {
        return leader.equals(current.node())
                ? current.leaseRemainingMillis()
                : cluster.peers()
                        .of(new NodeId(leader))
                        .map(peer -> peer.status().leaseMillis())
                        .orElse(0L);
    }
}
