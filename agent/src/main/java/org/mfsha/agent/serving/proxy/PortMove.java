package org.mfsha.agent.serving.proxy;

import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.mfsha.agent.serving.vip.VirtualIp;
import org.mfsha.agent.workers.Failures;
import org.mfsha.agent.workers.Workers;

/**
 * Moves mfsmaster from its private port to the client port, which the proxy must have closed. mfsmaster keeps its
 * connections, and silently stays on the old port if it cannot bind the new one (matoclserv.c, matoclserv_reload,
 * 3.0.117 and 4.59.2). The move is therefore verified, and repeated until the node stops serving. Thread-safe.
 */
final class PortMove {
    private static final Logger LOG = System.getLogger(PortMove.class.getName());
    private static final int POLLS_PER_RELOAD = 45; // About one second.
    private static final int RELOADS_BEFORE_REPORT = 3;

    private final VirtualIp virtualIp;
    private final Recovery.Reconfiguration reconfiguration;
    private final Runnable reload;
    private final CountDownLatch closed;
    private final CountDownLatch portFree = new CountDownLatch(1);
    private final AtomicBoolean started = new AtomicBoolean();
    private final CountDownLatch done = new CountDownLatch(1);
    private volatile boolean prepared;
    private volatile Optional<String> problem = Optional.empty();

    PortMove(VirtualIp virtualIp, Recovery.Reconfiguration reconfiguration, Runnable reload, CountDownLatch closed) {
        this.reload = reload;
        this.virtualIp = virtualIp;
        this.reconfiguration = reconfiguration;
        this.closed = closed;
    }

    /**
     * Starts to write the configuration, and returns whether that has succeeded. Until then, the proxy should keep the
     * port.
     */
    boolean prepare() {
        if (started.compareAndSet(false, true)) {
            Workers.start("move-client-port", this::run);
        }
        return prepared;
    }

    /** Starts the move unless it has been started, and returns a latch that is released when it has succeeded. */
    CountDownLatch start() {
        portFree.countDown();
        prepare();
        return done;
    }

    /** Returns why new clients have been unable to connect for several seconds. */
    Optional<String> problem() {
        Optional<String> current = problem;
        return portFree.getCount() == 0 ? current : Optional.empty();
    }

    /** Completes the phrase "waiting for ..." while the move or its preparation keeps failing. */
    Optional<String> waitingFor() {
        return problem.map(reason -> "the handover, because " + reason);
    }

    private void run() throws InterruptedException {
        for (int reloads = 1; closed.getCount() > 0 && done.getCount() > 0; reloads++) {
            try {
                attempt();
                problem = Optional.empty();
            } catch (IOException e) {
                String message = "mfsmaster could not move to the client port: " + Failures.message(e);
                LOG.log(reloads == RELOADS_BEFORE_REPORT ? Level.ERROR : Level.DEBUG, message);
                problem = reloads < RELOADS_BEFORE_REPORT ? Optional.empty() : Optional.of(message);
                var _ = closed.await(Math.min(reloads * 100L, 1_000), TimeUnit.MILLISECONDS);
            }
        }
    }

    private void attempt() throws IOException, InterruptedException {
        if (!prepared) {
            reconfiguration.apply();
            prepared = true;
            problem = Optional.empty();
        }
        if (!portFree.await(1, TimeUnit.SECONDS)) {
            return;
        }
        reload.run();
        // mfsmaster does not announce the move.
        for (int polls = 1; polls <= POLLS_PER_RELOAD && !closed.await(polls, TimeUnit.MILLISECONDS); polls++) {
            if (virtualIp.masterEndpoint().equals(virtualIp.clientEndpoint())) {
                done.countDown();
                return;
            }
        }
        throw new IOException(
                "it is busy, or another program uses port " + virtualIp.ports().clients());
    }
}
