package org.mfsha.agent.runtime;

import org.mfsha.agent.cluster.CurrentView;
import org.mfsha.agent.cluster.Network;
import org.mfsha.agent.cluster.PeerTable;
import org.mfsha.agent.cluster.TakeoverHistory;
import org.mfsha.agent.monitoring.DiskMonitor;
import org.mfsha.agent.monitoring.http.ProcessStats;
import org.mfsha.agent.monitoring.http.Snapshot;
import org.mfsha.core.NodeId;
import org.mfsha.node.status.Problem;
import org.mfsha.node.status.Status;

/** Collects the data for the HTTP server: the cluster status and additional metrics. Thread-safe. */
final class MetricsCollector {
    private final StatusCollector status;
    private final CurrentView view;
    private final PeerTable peers;
    private final TakeoverHistory history;
    private final Network network;
    private final LocalNode node;
    private final DiskMonitor disk;

    MetricsCollector(
            StatusCollector status,
            CurrentView view,
            PeerTable peers,
            TakeoverHistory history,
            Network network,
            LocalNode node,
            DiskMonitor disk) {
        this.status = status;
        this.view = view;
        this.peers = peers;
        this.history = history;
        this.network = network;
        this.node = node;
        this.disk = disk;
    }

    Snapshot collect() {
        Status current = status.collect();
        return new Snapshot(
                System.currentTimeMillis(),
                current,
                view.ageMillis(),
                current.leader().map(leader -> remainingLeaseMillis(leader, current)),
                history.all(),
                history.countsByReason(),
                network.health(),
                node.candidate().flatMap(candidate -> candidate.archiveService.status()),
                node.candidate().flatMap(candidate -> candidate.verifications.last()),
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
                : peers.of(new NodeId(leader))
                        .map(peer -> peer.status().leaseMillis())
                        .orElse(0L);
    }
}
