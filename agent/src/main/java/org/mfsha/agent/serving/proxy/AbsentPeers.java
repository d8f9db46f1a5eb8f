package org.mfsha.agent.serving.proxy;

import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.Collection;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.mfsha.linux.BootClock;
import org.mfsha.moosefs.wire.MooseConstants;

/**
 * Reports the clients and chunkservers that were connected to the previous leader and have not reconnected after a
 * takeover. Thread-safe.
 */
final class AbsentPeers {
    private static final Logger LOG = System.getLogger(AbsentPeers.class.getName());

    /**
     * The delay before the first poll. It covers a client that missed the connection reset.
     */
    private static final Duration GRACE_PERIOD = MooseConstants.SILENCE_TIMEOUT.plusSeconds(5);

    private static final Duration INTERVAL = Duration.ofSeconds(5);

    /** Reporting stops after this time, because a host may have been shut down on purpose. */
    private static final Duration MAX_REPORT_DURATION = Duration.ofHours(1);

    private static final int MAX_LISTED = 20;

    /** Lists the peers that are connected now, in the form {@code client 10.0.0.7}. */
    interface Source {
        Collection<String> connected() throws IOException;
    }

    private final SortedSet<String> absent;
    private final Source source;
    private volatile Optional<String> problem = Optional.empty();

    AbsentPeers(Collection<String> expected, Source source) {
        this.absent = new TreeSet<>(expected);
        this.source = source;
    }

    /** Polls until all peers have reconnected, the reporting period has ended, or the latch is released. */
    void run(CountDownLatch closed) {
        long deadline = BootClock.nanos() + MAX_REPORT_DURATION.toNanos();
        try {
            Duration wait = GRACE_PERIOD;
            while (!closed.await(wait.toMillis(), TimeUnit.MILLISECONDS)
                    && BootClock.nanos() - deadline < 0
                    && poll()) {
                wait = INTERVAL;
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        problem = Optional.empty();
    }

    /** Returns whether any peer is still absent. */
    synchronized boolean poll() {
        try {
            if (!absent.isEmpty()) {
                absent.removeAll(source.connected());
            }
        } catch (IOException e) {
            LOG.log(
                    Level.DEBUG,
                    "could not list the clients and chunkservers connected to mfsmaster: {0}",
                    e.getMessage());
            return true;
        }
        Optional<String> current = absent.isEmpty()
                ? Optional.empty()
                : Optional.of(
                        "some hosts have not reconnected since the takeover: "
                                + String.join(
                                        ", ", absent.stream().limit(MAX_LISTED).toList())
                                + (absent.size() > MAX_LISTED ? " and " + (absent.size() - MAX_LISTED) + " more" : "")
                                + "; check that they are up, that they can reach the virtual IP on this host, and that the exports admit them");
        if (current.isPresent() && !current.equals(problem)) {
            LOG.log(Level.WARNING, current.get());
        }
        problem = current;
        return current.isPresent();
    }

    Optional<String> problem() {
        return problem;
    }
}
