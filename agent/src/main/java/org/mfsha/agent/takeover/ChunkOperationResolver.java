package org.mfsha.agent.takeover;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;
import org.mfsha.agent.master.MasterLauncher;
import org.mfsha.agent.master.standby.Standby;
import org.mfsha.linux.BootClock;
import org.mfsha.moosefs.takeover.commands.ChunkOperation;
import org.mfsha.moosefs.takeover.commands.ChunkOperationCheck;
import org.mfsha.moosefs.takeover.commands.ChunkResolution;
import org.mfsha.moosefs.takeover.commands.MetadataSource;
import org.mfsha.moosefs.wire.ChunkserverProbe;
import org.mfsha.moosefs.wire.ChunkserverProbe.Presence;
import org.mfsha.node.storage.KnownChunkservers;
import org.mfsha.node.workers.Failures;
import org.mfsha.node.workers.Workers;

/** Runs a {@link ChunkOperationCheck} at the start of a takeover. An instance serves one takeover. Thread-safe. */
public final class ChunkOperationResolver {
    private static final Logger LOG = System.getLogger(ChunkOperationResolver.class.getName());
    private static final long POLL_MILLIS = 100;

    /**
     * The time limit of the search for the chunks that lost operations have replaced. The limit is this time plus
     * {@link #SEARCH_TIME_FACTOR} times the standby's load time, because the search may restore the metadata twice.
     */
    private static final Duration MIN_SEARCH_TIME = Duration.ofMinutes(1);

    private static final int SEARCH_TIME_FACTOR = 10;

    private final ChunkOperationCheck check;
    private final KnownChunkservers known;

    @GuardedBy("this")
    private boolean asking = true;

    private ChunkOperationResolver(ChunkOperationCheck check, KnownChunkservers known) {
        this.check = check;
        this.known = known;
    }

    /**
     * Asks the chunkservers about the previous master's unfinished operations, and makes the standby's takeover entries
     * undo those that were lost. Returns at once if there is no such operation. An I/O error only leaves operations
     * unverified.
     *
     * @param isLeader polled during the search for the chunks that the lost operations have replaced; the search ends
     *     when it returns false
     */
    public static ChunkResolution run(
            ChunkOperationCheck check,
            KnownChunkservers known,
            Standby standby,
            MasterLauncher launcher,
            BooleanSupplier isLeader,
            PhaseTimer phases)
            throws InterruptedException {
        if (check.operations().isEmpty()) {
            return ChunkResolution.NONE;
        }
        known.absentSince(BootClock.nanos()).forEach(check::wasAbsentSince);
        new ChunkOperationResolver(check, known).askAll();
        ChunkResolution resolution = ChunkResolution.NONE;
        if (check.operations().stream().anyMatch(check::isInDoubt)) {
            Duration limit = MIN_SEARCH_TIME.plus(standby.loadTime().multipliedBy(SEARCH_TIME_FACTOR));
            LOG.log(
                    Level.INFO,
                    "examining chunk operations that no chunkserver has confirmed; clients wait for at most {0} s",
                    limit.toSeconds());
            resolution = resolve(check, standby.metadata(launcher), limit, isLeader, phases);
            standby.resolved(resolution);
            resolution
                    .entries()
                    .forEach(entry -> LOG.log(
                            Level.INFO,
                            "undoing a chunk operation that no chunkserver has confirmed, with the changelog entry {0}",
                            entry));
        }
        phases.endPhase("check-chunks");
        return resolution;
    }

    private synchronized void askAll() throws InterruptedException {
        check.chunkservers().forEach(server -> Workers.startVirtual("check-chunks", () -> ask(server)));
        try {
            for (long step = 0; check.keepsWaiting(Duration.ofNanos(step)); ) {
                long startedAt = BootClock.nanos();
                TimeUnit.NANOSECONDS.timedWait(this, ChunkOperationCheck.WAIT_STEP.toNanos());
                step = BootClock.nanos() - startedAt;
            }
        } finally {
            asking = false; // Later replies must not change the check while it decides.
        }
    }

    private void ask(InetSocketAddress server) {
        try (ChunkserverProbe probe = known.connect(server)) {
            boolean scanning = probe.disks() == ChunkserverProbe.Disks.SCANNING;
            update(() -> check.connected(server, scanning));
            for (ChunkOperation operation : check.operations()) {
                while (needsReply(operation)) {
                    Presence presence = probe.findResult(operation.chunk(), operation.previousVersion());
                    if (presence != Presence.UNKNOWN) {
                        update(() -> check.replied(server, operation, presence));
                        break;
                    }
                    // The chunkserver is busy, and its reply does not state when to try again.
                    Thread.sleep(POLL_MILLIS);
                }
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } catch (IOException e) {
            LOG.log(
                    Level.INFO,
                    "could not ask chunkserver {0} about unfinished chunk operations: {1}",
                    server,
                    Failures.message(e));
        } finally {
            update(() -> check.finished(server));
        }
    }

    private synchronized boolean needsReply(ChunkOperation operation) {
        return asking && check.isInDoubt(operation);
    }

    private synchronized void update(Runnable change) {
        if (asking) {
            change.run();
            notifyAll();
        }
    }

    /**
     * Runs {@link ChunkOperationCheck#resolve} in another thread, and interrupts it when the limit has passed or this
     * node is no longer the leader. The check treats an interrupt like a read error, so it still returns what it has
     * found.
     */
    private static ChunkResolution resolve(
            ChunkOperationCheck check,
            MetadataSource source,
            Duration limit,
            BooleanSupplier isLeader,
            PhaseTimer phases)
            throws InterruptedException {
        long deadline = BootClock.nanos() + limit.toNanos();
        var search = new FutureTask<>(() -> check.resolve(source));
        Thread thread = Workers.start("search-chunks", search::run);
        try {
            while (true) {
                try {
                    return search.get(POLL_MILLIS, TimeUnit.MILLISECONDS);
                } catch (TimeoutException _) {
                    if (BootClock.nanos() < deadline && isLeader.getAsBoolean()) {
                        phases.recordProgress();
                    } else {
                        thread.interrupt();
                    }
                }
            }
        } catch (ExecutionException e) {
            throw new IllegalStateException("could not decide about the unfinished chunk operations", e.getCause());
        } finally {
            thread.interrupt();
        }
    }
}
