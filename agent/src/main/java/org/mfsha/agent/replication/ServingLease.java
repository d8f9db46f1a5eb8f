package org.mfsha.agent.replication;

import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;

/**
 * Holds the epoch in which this node is entitled to serve, and the expiry of its lease. The core thread writes it and
 * the takeover reads it. A takeover may have been queued for so long that its epoch has ended, or that this node is
 * already the leader of a later epoch. Thread-safe.
 */
final class ServingLease {
    /** A {@code CLOCK_BOOTTIME} value far in the past. It is not 0, which would mean "no time". */
    private static final long EXPIRED = 1;

    private final AtomicReference<Optional<Term>> term = new AtomicReference<>(Optional.empty());

    private record Term(long epoch, long untilNanos) {}

    /** Starts a new leadership. The previous expiry is discarded, because a pause may have extended it by hours. */
    void start(long epoch, long untilNanos) {
        term.set(Optional.of(new Term(epoch, untilNanos)));
    }

    /** Applies a lease renewal. An expiry earlier than the current one is ignored. */
    void extend(long untilNanos) {
        term.updateAndGet(current ->
                current.map(lease -> new Term(lease.epoch(), Math.max(lease.untilNanos(), untilNanos))));
    }

    /** Replaces the expiry with an earlier one. */
    void shorten(long untilNanos) {
        term.updateAndGet(current -> current.map(lease -> new Term(lease.epoch(), untilNanos)));
    }

    /** Records that the leadership has ended. */
    void clear() {
        term.set(Optional.empty());
    }

    /** Returns whether the current leadership started in this epoch. Later epoch bumps are not considered. */
    boolean covers(long epoch) {
        return term.get().filter(lease -> lease.epoch() == epoch).isPresent();
    }

    /**
     * Returns the lease expiry for an epoch on {@code CLOCK_BOOTTIME}, or a time far in the past if this node may not
     * serve in that epoch.
     */
    long untilNanos(long epoch) {
        return term.get()
                .filter(lease -> lease.epoch() == epoch)
                .map(Term::untilNanos)
                .orElse(EXPIRED);
    }
}
