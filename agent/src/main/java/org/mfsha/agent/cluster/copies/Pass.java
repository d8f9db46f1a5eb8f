package org.mfsha.agent.cluster.copies;

import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import org.mfsha.linux.BootClock;
import org.mfsha.moosefs.copies.CopyCheck;
import org.mfsha.moosefs.copies.CopyCheck.Outcome;
import org.mfsha.moosefs.wire.ChunkCopies;
import org.mfsha.moosefs.wire.ChunkserverProbe;
import org.mfsha.node.workers.Failures;
import org.mfsha.node.workers.Workers;

/** Checks some suspect copies of one chunkserver once, several at a time. */
final class Pass {
    private static final Logger LOG = System.getLogger(Pass.class.getName());

    /** Each has its own connections. More would take the disks from the clients. */
    private static final int WORKERS = 4;

    /** After this many failures in a row, a worker gives up. Each can have taken a timeout. */
    private static final int MAX_FAILURES = 3;

    /** How often a worker that waits for a permit looks whether the others have done the work. */
    private static final long POLL_MILLIS = 50;

    private final String server;
    private final CopyCheck check;
    private final Function<String, Optional<Watch>> watches;
    private final BooleanSupplier isUnregistered;
    private final Map<Long, Outcome> outcomes = new ConcurrentHashMap<>();
    private final AtomicInteger reportedFailures = new AtomicInteger();

    /**
     * Creates a pass.
     *
     * @param watches returns none for a chunkserver that may belong to another mfsmaster
     * @param isUnregistered see {@link CopyCheck.Site#isUnregistered}
     */
    Pass(String server, CopyCheck check, Function<String, Optional<Watch>> watches, BooleanSupplier isUnregistered) {
        this.server = server;
        this.check = check;
        this.watches = watches;
        this.isUnregistered = isUnregistered;
    }

    /**
     * Returns the outcomes by chunk. A chunk has none if a chunkserver has failed.
     *
     * @param permits each worker needs one
     */
    Map<Long, Outcome> run(List<Long> chunks, Semaphore permits) throws InterruptedException {
        Queue<Long> queue = new ConcurrentLinkedQueue<>(chunks);
        List<Thread> workers = new ArrayList<>();
        while (workers.size() < Math.min(WORKERS, chunks.size())) {
            workers.add(Workers.startVirtual("check-copies", () -> awaitTurn(queue, permits)));
        }
        for (Thread worker : workers) {
            worker.join(); // Each request has a timeout.
        }
        return outcomes;
    }

    private void awaitTurn(Queue<Long> queue, Semaphore permits) throws InterruptedException {
        while (!queue.isEmpty()) {
            if (permits.tryAcquire(POLL_MILLIS, TimeUnit.MILLISECONDS)) {
                try {
                    work(queue);
                    return;
                } finally {
                    permits.release();
                }
            }
        }
    }

    private void work(Queue<Long> queue) {
        var site = new Connections();
        int failures = 0;
        try {
            for (Long chunk = queue.poll(); chunk != null && failures < MAX_FAILURES; chunk = queue.poll()) {
                try {
                    record(chunk, check.check(server, chunk, site));
                    failures = 0;
                } catch (IOException e) {
                    LOG.log(
                            reportedFailures.getAndIncrement() == 0 ? Level.INFO : Level.DEBUG,
                            "could not check a copy on chunkserver {0}: {1}",
                            server,
                            Failures.message(e));
                    failures++;
                    site.close();
                }
            }
        } finally {
            site.close();
        }
    }

    private void record(long chunk, Outcome outcome) {
        outcomes.put(chunk, outcome);
        if (outcome == Outcome.UNDECIDABLE) {
            LOG.log(
                    Level.WARNING,
                    "the copies of chunk {0} differ, and all their hosts may have lost power; restore or rewrite its"
                            + " file",
                    "%016X".formatted(chunk));
        }
    }

    /** The connections of one worker. */
    private final class Connections implements CopyCheck.Site {
        private final List<ChunkserverProbe> probes = new ArrayList<>();
        private final Map<String, Optional<ChunkCopies>> opened = new HashMap<>();

        @Override
        public Optional<ChunkCopies> open(String name) throws IOException {
            if (!opened.containsKey(name)) {
                Optional<Watch> watch = watches.apply(name);
                opened.put(name, watch.isPresent() ? connect(watch.get()) : Optional.empty());
            }
            return opened.getOrDefault(name, Optional.empty());
        }

        private Optional<ChunkCopies> connect(Watch watch) throws IOException {
            if (!watch.isConnected()) {
                return Optional.empty();
            }
            ChunkserverProbe probe = watch.connect();
            probes.add(probe);
            return watch.confirm() && probe.disks() == ChunkserverProbe.Disks.READY
                    ? Optional.of(probe.copies())
                    : Optional.empty();
        }

        @Override
        public boolean isUnregistered() {
            return isUnregistered.getAsBoolean();
        }

        @Override
        public long now() {
            return BootClock.nanos();
        }

        void close() {
            probes.forEach(Watch::close);
            probes.clear();
            opened.clear();
        }
    }
}
