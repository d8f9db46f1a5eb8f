package org.mfsha.agent.leader.connections;

import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.LongConsumer;
import java.util.function.LongFunction;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.mfsha.agent.leader.tasks.LeaderTask;
import org.mfsha.linux.net.GrantedLock;
import org.mfsha.node.workers.Failures;

/**
 * Releases the chunk locks of mounts that have ended, which mfsmaster would keep for two minutes. It releases those of
 * the running mfsmaster itself, and leaves those of earlier ones to the recovery. Thread-safe.
 */
public final class AbandonedChunkLocks implements LeaderTask {
    private static final Logger LOG = System.getLogger(AbandonedChunkLocks.class.getName());

    /** A failed release is repeated after this time. It also bounds how long an idle task outlasts its leadership. */
    private static final Duration RETRY_INTERVAL = Duration.ofSeconds(1);

    /** Unlocks chunks in the running mfsmaster. */
    public interface Unlocker {
        /**
         * Unlocks each chunk that is still held by its session, and makes its next write raise its version.
         *
         * @param holders the session by chunk
         */
        void unlock(Map<Long, Long> holders) throws IOException;
    }

    private final Supplier<List<GrantedLock>> granted;
    private final Unlocker unlocker;
    private final LongFunction<Optional<String>> hostOf;
    private final LongConsumer recovery;
    private final Semaphore removals = new Semaphore(0);
    private final ReentrantLock releasing = new ReentrantLock();

    /** The removed sessions that may still hold a lock. */
    private final Set<Long> ended = ConcurrentHashMap.newKeySet();

    /**
     * Creates the task for one leadership.
     *
     * @param hostOf see {@link MountMonitor#hostOf}
     * @param recovery receives each session that has ended, possibly several times
     */
    public AbandonedChunkLocks(
            Supplier<List<GrantedLock>> granted,
            Unlocker unlocker,
            LongFunction<Optional<String>> hostOf,
            LongConsumer recovery) {
        this.granted = granted;
        this.unlocker = unlocker;
        this.hostOf = hostOf;
        this.recovery = recovery;
    }

    /**
     * Handles the removal of a session by any program. Only the mount's own host can know that the mount has ended, as
     * mfsha-client does after a reboot. Does not block.
     *
     * @param requester the program's dotted IPv4 address
     */
    public void onRemoved(long session, String requester) {
        if (hostOf.apply(session).filter(requester::equals).isPresent()) {
            ended.add(session);
            removals.release();
        }
    }

    /** Releases the locks of sessions that this leader has removed. The task repeats that if it fails. */
    void mountsEnded(Collection<Long> sessions) throws InterruptedException {
        ended.addAll(sessions);
        releaseEnded();
    }

    @Override
    public Duration begin() {
        return Duration.ZERO;
    }

    @Override
    public Optional<Duration> runRound() throws InterruptedException {
        var _ = removals.tryAcquire(RETRY_INTERVAL.toNanos(), TimeUnit.NANOSECONDS);
        var _ = removals.drainPermits();
        if (!ended.isEmpty()) {
            releaseEnded();
        }
        return Optional.of(Duration.ZERO);
    }

    private void releaseEnded() throws InterruptedException {
        releasing.lockInterruptibly();
        try {
            Set<Long> sessions = Set.copyOf(ended);
            Map<Long, Long> holders = locksOf(sessions);
            if (!holders.isEmpty()) {
                unlock(holders);
            }
            // Only now, because mfsmaster does not always wake a request that has waited for a lock.
            sessions.forEach(recovery::accept);
            Set<Long> remaining = Set.copyOf(locksOf(sessions).values());
            sessions.stream().filter(session -> !remaining.contains(session)).forEach(ended::remove);
        } finally {
            releasing.unlock();
        }
    }

    private Map<Long, Long> locksOf(Set<Long> sessions) {
        return granted.get().stream()
                .filter(lock -> sessions.contains(lock.session()))
                .collect(Collectors.toMap(GrantedLock::chunk, GrantedLock::session, (first, _) -> first));
    }

    private void unlock(Map<Long, Long> holders) {
        try {
            unlocker.unlock(holders);
            LOG.log(Level.INFO, "unlocked {0} chunks of mounts that have ended", holders.size());
        } catch (IOException e) {
            LOG.log(
                    Level.WARNING,
                    "could not unlock {0} chunks of mounts that have ended, and will try again: {1}",
                    holders.size(),
                    Failures.message(e));
        }
    }
}
