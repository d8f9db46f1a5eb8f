package org.mfsha.agent.runtime;

import org.mfsha.agent.cluster.CurrentView;
import org.mfsha.agent.cluster.Network;
import org.mfsha.agent.cluster.TakeoverHistory;
import org.mfsha.agent.monitoring.DiskMonitor;
import org.mfsha.agent.monitoring.http.ProcessStats;
import org.mfsha.agent.monitoring.http.Snapshot;
import org.mfsha.node.status.Problem;

/** Collects the data for the HTTP server: the cluster status and additional metrics. Thread-safe. */
final class MetricsCollector {
    private final StatusCollector status;
    private final CurrentView view;
    private final TakeoverHistory history;
    private final Network network;
    private final LocalNode node;
    private final DiskMonitor disk;

    MetricsCollector(
            StatusCollector status,
            CurrentView view,
            TakeoverHistory history,
            Network network,
            LocalNode node,
            DiskMonitor disk) {
        this.status = status;
        this.view = view;
        this.history = history;
        this.network = network;
        this.node = node;
        this.disk = disk;
    }

    Snapshot collect() {
        return new Snapshot(
                System.currentTimeMillis(),
                status.collect(),
                view.ageMillis(),
                history.all(),
                history.countsByReason(),
                network.health(),
                node.candidate().flatMap(candidate -> candidate.archiveService.status()),
                node.candidate().flatMap(candidate -> candidate.verifications.last()),
                disk.problem().map(Problem::message),
                ProcessStats::ofThisProcess);
    }
}
