package org.mfsha.agent.standby.stream;

import java.io.IOException;
import java.util.List;
import org.mfsha.agent.network.requests.Requester;
import org.mfsha.agent.network.requests.Requests;
import org.mfsha.core.NodeId;
import org.mfsha.core.history.Lineage;
import org.mfsha.core.history.Position;
import org.mfsha.moosefs.files.ChangelogEntry;
import org.mfsha.moosefs.takeover.clients.ReplyRecords;

/** Fetches changelog entries from other agents. Thread-safe. */
public final class LogFetchClient {
    /** A version that no node has reached. Requesting it returns only the node's lineage and serving state. */
    private static final long NO_ENTRIES = Long.MAX_VALUE;

    private final Requester requester;
    private final ReplyRecords records;

    /**
     * The reply to a fetch request.
     *
     * @param lineage the epochs that the replying node's entries belong to
     * @param serving whether that node's mfsmaster is serving in the last of these epochs
     * @param lines a batch of entries that starts at the requested version; empty if the node has none
     */
    record LogFetchReply(Lineage lineage, boolean serving, List<ChangelogEntry> lines) {
        /** Returns whether the replying node's mfsmaster is serving in exactly this epoch. */
        boolean isServingIn(long epoch) {
            return serving && lineage.epoch() == epoch;
        }

        /**
         * Returns whether the replying node is serving the log of this epoch, either in that epoch or after an epoch
         * bump.
         */
        boolean isServingLogOf(long epoch) {
            return serving
                    && lineage.contains(epoch)
                    && lineage.normalise(new Position(epoch, 0)).epoch() == lineage.epoch();
        }
    }

    /** @param records receives the reply records of the fetched entries */
    public LogFetchClient(Requester requester, ReplyRecords records) {
        this.requester = requester;
        this.records = records;
    }

    /** Returns this node's reply records. */
    public ReplyRecords records() {
        return records;
    }

    /**
     * Verifies that a node's mfsmaster is serving the log of an epoch, either in that epoch or after an epoch bump.
     *
     * @throws IOException if it is not, or if the request fails
     */
    public void requireServingLogOf(NodeId node, long epoch) throws IOException {
        if (!fetch(node, NO_ENTRIES).isServingLogOf(epoch)) {
            throw notServing(node, epoch);
        }
    }

    static IOException notServing(NodeId node, long epoch) {
        return new IOException(node + " is not currently serving in epoch " + epoch);
    }

    /** Fetches a batch of entries that starts at {@code version}. */
    LogFetchReply fetch(NodeId node, long version) throws IOException {
        Requests.LogBatch batch = requester.call(node, Requests.FETCH_LOG, new Requests.Version(version));
        records.addAll(batch.replyRecords());
        return new LogFetchReply(batch.lineage(), batch.serving(), batch.entries());
    }
}
