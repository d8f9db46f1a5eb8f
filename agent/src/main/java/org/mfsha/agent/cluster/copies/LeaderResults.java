package org.mfsha.agent.cluster.copies;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.Optional;
import org.mfsha.agent.network.requests.Requester;
import org.mfsha.agent.network.requests.Requests;
import org.mfsha.core.NodeId;
import org.mfsha.linux.BootClock;
import org.mfsha.moosefs.copies.SuspectCopies;
import org.mfsha.node.workers.Workers;

/**
 * Passes the results of the leader's checks to the standbys. If the leader's host loses power next, they need these to
 * know that a checked copy is a source, and to admit its chunkserver at once. Thread-safe.
 */
final class LeaderResults {
    private static final Logger LOG = System.getLogger(LeaderResults.class.getName());

    /** A standby that needs longer continues meanwhile. Until it has ended, it only suspects too many copies. */
    private static final Duration ANNOUNCEMENT_TIME = Duration.ofSeconds(1);

    private final SuspectCopies suspects;
    private final Requester requester;
    private final Candidates candidates;

    /** When the last successful request was sent, in nanoseconds of {@link BootClock}. */
    @GuardedBy("this")
    private long askedAt = Long.MIN_VALUE;

    LeaderResults(SuspectCopies suspects, Requester requester, Candidates candidates) {
        this.suspects = suspects;
        this.requester = requester;
        this.candidates = candidates;
    }

    /** On the leader, makes the reachable standbys {@link #adopt} the results for a chunkserver, and waits for them. */
    void announce(String server) throws InterruptedException {
        Workers.runAll(
                "announce-check",
                candidates.peers().stream().filter(candidates::isReachable).toList(),
                ANNOUNCEMENT_TIME,
                peer -> {
                    try {
                        var _ = requester.call(peer, Requests.ADOPT_CHECK, new Requests.CheckedChunkserver(server));
                    } catch (IOException e) {
                        LOG.log(Level.DEBUG, "could not announce a check of copies to {0}: {1}", peer, e.getMessage());
                    }
                });
    }

    /**
     * On a standby, fetches and adopts the results. Only one request runs at a time.
     *
     * @param notBefore a request that was sent since this time of {@link BootClock} is sufficient
     */
    synchronized void adopt(long notBefore) {
        Optional<NodeId> leader = candidates.leader();
        if (askedAt >= notBefore || leader.isEmpty() || candidates.isLeader()) {
            return;
        }
        SuspectCopies.Question question = suspects.question(BootClock.nanos());
        try {
            Requests.Suspects reply = requester.call(leader.get(), Requests.SUSPECT_COPIES, Requests.EMPTY);
            if (reply.isAuthoritative()) {
                suspects.adopt(question, reply.knowledge(), BootClock.nanos());
                askedAt = question.askedAt();
            }
        } catch (IOException e) {
            LOG.log(Level.DEBUG, "could not fetch the suspect copies from {0}: {1}", leader.get(), e.getMessage());
        }
    }
}
