package org.mfsha.agent.cluster;

import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.List;
import org.mfsha.agent.network.requests.Requester;
import org.mfsha.agent.network.requests.Requests;
import org.mfsha.core.NodeId;
import org.mfsha.node.workers.Workers;

/**
 * Asks the peers for a takeover that this node has missed, because their reports have only the latest one. Without its
 * record, the entries that it has discarded count as lost. Thread-safe.
 */
public record MissedTakeovers(TakeoverHistory history, Requester requester) {
    private static final Logger LOG = System.getLogger(MissedTakeovers.class.getName());

    /** A later reply still completes the record. */
    private static final Duration FETCH_TIME = Duration.ofMillis(500);

    /** Adds the takeover of an epoch to the history, if that lacks it. Waits for at most {@link #FETCH_TIME}. */
    public void fetch(long epoch, List<NodeId> peers) {
        var request = new Requests.Epoch(epoch);
        if (history.reply(request).takeover().isPresent()) {
            return;
        }
        try {
            Workers.runAll("fetch-takeover", peers, FETCH_TIME, peer -> {
                try {
                    requester
                            .call(peer, Requests.FETCH_TAKEOVER, request)
                            .takeover()
                            .ifPresent(history::add);
                } catch (IOException e) {
                    LOG.log(Level.DEBUG, "could not fetch a takeover from {0}: {1}", peer, e.getMessage());
                }
            });
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt(); // The caller must still record the entries.
        }
    }
}
