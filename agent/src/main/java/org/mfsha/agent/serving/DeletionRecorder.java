package org.mfsha.agent.serving;

import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.mfsha.agent.cluster.DeletionRecord;
import org.mfsha.agent.serving.vip.VirtualIp;
import org.mfsha.agent.workers.Failures;
import org.mfsha.linux.BootClock;
import org.mfsha.linux.net.SegmentQueue;
import org.mfsha.moosefs.recovery.DeletionScanner;

/**
 * Intercepts the commands with which mfsmaster deletes chunk copies, and passes them to the {@link DeletionRecord}. It
 * covers any mfsmaster that serves at the virtual IP on this host, including one that has not been adopted yet. It runs
 * for as long as the agent does, so a takeover need not start it. {@link #run} needs a dedicated thread; the other
 * methods may be called by any thread.
 */
public final class DeletionRecorder implements AutoCloseable {
    private static final Logger LOG = System.getLogger(DeletionRecorder.class.getName());
    private static final long CHECK_INTERVAL = Duration.ofSeconds(1).toNanos();

    /**
     * The maximum number of segments that are read before the recorded deletions are sent to the other nodes. This
     * bounds the delay of the first command while segments keep arriving.
     */
    private static final int MAX_BATCH = 64;

    private final VirtualIp virtualIp;
    private final DeletionRecord record;
    private final DeletionScanner scanner = new DeletionScanner();
    private final CountDownLatch closed = new CountDownLatch(1);
    private volatile Optional<String> problem = Optional.empty();

    private record Queued(SegmentQueue queue, int id) implements DeletionRecord.Segment {
        @Override
        public void release() {
            decide(true);
        }

        @Override
        public void drop() {
            decide(false);
        }

        private void decide(boolean pass) {
            try {
                queue.decide(id, pass);
            } catch (IOException e) {
                LOG.log(Level.WARNING, "could not release a command to a chunkserver: {0}", e.getMessage());
            }
        }
    }

    public DeletionRecorder(VirtualIp virtualIp, DeletionRecord record) {
        this.virtualIp = virtualIp;
        this.record = record;
    }

    /** Records until {@link #close}, and installs the queue again whenever it has failed or was removed. */
    public void run() {
        try {
            for (int failures = 0; closed.getCount() > 0; ) {
                try (SegmentQueue queue = virtualIp.queueDeletions(record.holdTimeout())) {
                    failures = 0;
                    problem = Optional.empty();
                    read(queue);
                } catch (IOException e) {
                    // The first failures are not reported. They are normal after another program has flushed the
                    // nftables ruleset, until the agent has restored it.
                    if (++failures == 5 && closed.getCount() > 0) {
                        problem = Optional.of("could not record which chunk copies mfsmaster is deleting,"
                                + " so a takeover can destroy further copies: " + Failures.message(e));
                        LOG.log(Level.WARNING, problem.get());
                    }
                    pause(Math.min(failures, 30) * CHECK_INTERVAL / 2);
                }
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private void pause(long nanos) throws InterruptedException {
        long end = BootClock.nanos() + nanos;
        while (BootClock.nanos() < end && !closed.await(DeletionRecord.RETRY.toNanos(), TimeUnit.NANOSECONDS)) {
            record.advance(BootClock.nanos());
        }
    }

    private void read(SegmentQueue queue) throws IOException {
        while (closed.getCount() > 0 && queue.isInstalled()) {
            long checkAt = BootClock.nanos() + CHECK_INTERVAL;
            while (closed.getCount() > 0 && BootClock.nanos() < checkAt) {
                for (int count = 0; count < MAX_BATCH; count++) {
                    Optional<SegmentQueue.Segment> next =
                            queue.receive(count == 0 ? record.advanceInterval() : Duration.ZERO);
                    if (next.isEmpty()) {
                        break;
                    }
                    scan(next.get(), new Queued(queue, next.get().id()));
                }
                record.advance(BootClock.nanos());
            }
        }
    }

    private void scan(SegmentQueue.Segment segment, Queued queued) {
        if (segment.outgoing()) {
            var commands = scanner.commands(segment.peer(), segment.sequence(), segment.head());
            record.offer(segment.peer(), commands, queued, BootClock.nanos());
        } else {
            queued.release();
            record.finished(DeletionScanner.finished(segment.peer(), segment.head()));
        }
    }

    /** Returns why deletions are not being recorded. */
    public Optional<String> problem() {
        return problem;
    }

    @Override
    public void close() {
        closed.countDown();
    }
}
