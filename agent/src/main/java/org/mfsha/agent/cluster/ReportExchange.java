package org.mfsha.agent.cluster;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import org.mfsha.agent.cluster.status.RecordFile;
import org.mfsha.agent.cluster.status.RecordJson;
import org.mfsha.agent.workers.Failures;
import org.mfsha.agent.workers.Workers;
import org.mfsha.core.NodeId;
import org.mfsha.linux.BootClock;

/** Fetches the peers' reports when the {@link ReportTable} requires it, and serves this node's report. Thread-safe. */
final class ReportExchange {
    /** The name of the stream request. It has no body, and the reply is a {@link ReportTable.Versioned} as JSON. */
    static final String REQUEST = "report";

    /** Protects the heap. A longer report is unknown; it is never shortened. */
    private static final int MAX_BYTES = 4 << 20;

    /** Sends the request to a node, and returns the reply. */
    interface Requester {
        InputStream request(NodeId node) throws IOException;
    }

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
            table.onFetched(node.name(), read(node));
        } catch (IOException | RuntimeException e) { // The status shows the failure.
            table.onFailed(node.name(), Failures.message(e));
        }
    }

    private ReportTable.Versioned read(NodeId node) throws IOException {
        try (InputStream reply = requester.request(node)) {
            byte[] json = reply.readNBytes(MAX_BYTES + 1);
            if (json.length > MAX_BYTES) {
                throw new IOException("its report exceeds " + MAX_BYTES + " bytes");
            }
            return RecordJson.parse(ReportTable.Versioned.class, new String(json, StandardCharsets.UTF_8));
        }
    }

    /** Replies to a peer's request. It needs no disk, so a node can still report that its disk hangs. */
    void respond(OutputStream response) throws IOException {
        ReportTable.Versioned own =
                table.versioned(self).orElseThrow(() -> new IOException("the agent on " + self + " is starting"));
        response.write(RecordFile.toLine(own).getBytes(StandardCharsets.UTF_8));
    }
}
