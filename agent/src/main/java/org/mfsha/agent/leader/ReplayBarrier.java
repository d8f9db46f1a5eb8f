package org.mfsha.agent.leader;

import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.mfsha.agent.master.standby.Standby;
import org.mfsha.agent.network.requests.Requester;
import org.mfsha.agent.network.requests.Requests;
import org.mfsha.core.NodeId;
import org.mfsha.node.workers.Failures;
import org.mfsha.node.workers.Workers;

/**
 * The request with which a leader waits until its successor's mfsmaster has replayed the changelog. Having received an
 * entry is not enough for a switchover: the replay can take as long as the original operation. Thread-safe.
 */
public final class ReplayBarrier {
    /** How long the standby waits before it replies. Shorter than a drain. */
    private static final Duration WAIT = Duration.ofSeconds(1);

    private ReplayBarrier() {}

    /**
     * Returns whether a standby replays, within about a second, the entries before a version and any others that it
     * has.
     *
     * @throws IOException if the node has no standby, or does not reply within the timeout
     */
    public static boolean await(Requester requester, NodeId standby, long version, Duration timeout)
            throws IOException, InterruptedException {
        var task = new FutureTask<>(() -> requester
                .call(standby, Requests.AWAIT_REPLAY, new Requests.Version(version))
                .finished());
        Workers.startWhenPossible(Requests.AWAIT_REPLAY.name(), task::run);
        try {
            return task.get(timeout.toNanos(), TimeUnit.NANOSECONDS);
        } catch (ExecutionException e) {
            throw new IOException("could not query the replay on " + standby + ": " + Failures.causeMessage(e), e);
        } catch (TimeoutException e) {
            throw new IOException(standby + " did not catch up in time", e);
        }
    }

    /** Replies to {@link Requests#AWAIT_REPLAY} for this node's hot standby. */
    public static Requests.Replay reply(Optional<Standby> hot, Requests.Version requested)
            throws IOException, InterruptedException {
        Standby standby = hot.orElseThrow(() -> new IOException("the node has no hot standby"));
        long version = Math.max(requested.value(), standby.position().version());
        return new Requests.Replay(standby.awaitReplayed(version, WAIT));
    }
}
