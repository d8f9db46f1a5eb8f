package org.mfsha.agent.serving;

import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.mfsha.agent.cluster.Network;
import org.mfsha.agent.master.standby.Standby;
import org.mfsha.agent.workers.Failures;
import org.mfsha.agent.workers.Workers;
import org.mfsha.core.NodeId;

/**
 * The request with which a leader waits until its successor's mfsmaster has replayed the changelog. Having received an
 * entry is not enough for a switchover: the replay can take as long as the original operation. Thread-safe.
 */
public final class ReplayBarrier {
    /** The name of the request on the wire. Its body is a version, and its reply a boolean. */
    public static final String REQUEST = "await-replay";

    /** How long the standby waits before it replies. Shorter than a drain. */
    private static final Duration WAIT = Duration.ofSeconds(1);

    private ReplayBarrier() {}

    /**
     * Returns whether a standby replays, within about a second, the entries before a version and any others that it
     * has.
     *
     * @throws IOException if the node has no standby, or does not reply within the timeout
     */
    public static boolean await(Network network, NodeId standby, long version, Duration timeout)
            throws IOException, InterruptedException {
        var task = new FutureTask<>(() -> {
            byte[] body = ByteBuffer.allocate(Long.BYTES).putLong(version).array();
            try (var in = new DataInputStream(network.request(standby, REQUEST, body))) {
                return in.readBoolean();
            }
        });
        Workers.startWhenPossible(REQUEST, task::run);
        try {
            return task.get(timeout.toNanos(), TimeUnit.NANOSECONDS);
        } catch (ExecutionException e) {
            throw new IOException("could not query the replay on " + standby + ": " + Failures.causeMessage(e), e);
        } catch (TimeoutException e) {
            throw new IOException(standby + " did not catch up in time", e);
        }
    }

    /** Replies to a {@link #REQUEST} for this node's hot standby. */
    public static void handle(Optional<Standby> hot, InputStream body, OutputStream response) throws IOException {
        Standby standby = hot.orElseThrow(() -> new IOException("the node has no hot standby"));
        long version = Math.max(
                new DataInputStream(body).readLong(), standby.position().version());
        try {
            response.write(standby.awaitReplayed(version, WAIT) ? 1 : 0);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException("interrupted while waiting for the replay", e);
        }
    }
}
