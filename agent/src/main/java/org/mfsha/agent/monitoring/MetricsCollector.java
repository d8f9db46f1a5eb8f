package org.mfsha.agent.monitoring;

import java.util.Optional;
import org.mfsha.agent.backup.archive.ArchiveService;
import org.mfsha.agent.backup.verify.VerificationLog;
import org.mfsha.agent.cluster.CurrentView;
import org.mfsha.agent.cluster.Network;
import org.mfsha.agent.cluster.TakeoverHistory;
import org.mfsha.agent.monitoring.http.ProcessStats;
import org.mfsha.agent.monitoring.http.Snapshot;
import org.mfsha.node.status.Problem;

/** Collects the data for the HTTP server: the cluster status and additional metrics. Thread-safe. */
public final class MetricsCollector {
    private final StatusCollector status;
    private final CurrentView view;
    private final TakeoverHistory history;
    private final Network network;
    private final Optional<ArchiveService> archive;
    private final Optional<VerificationLog> verifications;
    private final DiskMonitor disk;

    /** Creates the collector. A witness has neither an archive nor verifications. */
    public MetricsCollector(
            StatusCollector status,
            CurrentView view,
            TakeoverHistory history,
            Network network,
            Optional<ArchiveService> archive,
            Optional<VerificationLog> verifications,
            DiskMonitor disk) {
        this.status = status;
        this.view = view;
        this.history = history;
        this.network = network;
        this.archive = archive;
        this.verifications = verifications;
        this.disk = disk;
    }

    /** Returns the current data; see {@link StatusCollector#collect}. */
    public Snapshot collect() {
        return new Snapshot(
                System.currentTimeMillis(),
                status.collect(),
                view.ageMillis(),
                history.all(),
                history.countsByReason(),
                network.health(),
                archive.flatMap(ArchiveService::status),
                verifications.flatMap(VerificationLog::last),
                disk.problem().map(Problem::message),
                ProcessStats::ofThisProcess);
    }
}
