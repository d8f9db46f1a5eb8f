package org.mfsha.agent.cluster;

import java.io.IOException;
import org.mfsha.agent.network.requests.Requester;
import org.mfsha.agent.network.requests.Requests;
import org.mfsha.core.NodeId;
import org.mfsha.linux.BootClock;
import org.mfsha.node.workers.Failures;
import org.mfsha.node.workers.Workers;

/** Fetches the peers' reports when the {@link ReportTable} requires it, and serves this node's report. Thread-safe. */
final class ReportExchange {
    private final String self;
    private final ReportTable table;
    private final Requester requester;

    ReportExchange(String self, ReportTable table, Requester requester) {
        this.self = self;
        this.table = table;
        this.requester = requester;
    }

    /** Handles a peer's announcement of its report. Does not block. */
    void onAnnounced(NodeId node, long version) {
        if (table.onAnnounced(node.name(), version, BootClock.nanos())) {
            Workers.startVirtual("report-fetch", () -> fetch(node));
        }
    }

    private void fetch(NodeId node) {
        try {
            table.onFetched(node.name(), requester.call(node, Requests.REPORT, Requests.EMPTY));
        } catch (IOException | RuntimeException e) { // The status shows the failure.
            table.onFailed(node.name(), Failures.message(e));
        }
    }

    /** Returns this node's report for a peer. It needs no disk, so a node can still report that its disk hangs. */
    Requests.Report own() throws IOException {
        return table.versioned(self).orElseThrow(() -> new IOException("the agent on " + self + " is starting"));
    }
}
