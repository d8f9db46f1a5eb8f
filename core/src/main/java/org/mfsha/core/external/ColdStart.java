package org.mfsha.core.external;

import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.Collectors;
import org.mfsha.core.NodeId;

/**
 * The limited time for which a node waits for other candidates after its host has lost power or crashed. Each host that
 * went down may have lost a different number of entries that were not fsynced, so the first one to boot need not have
 * the longest log. Immutable.
 *
 * @param waitNanos the duration of the wait; 0 if the node does not wait
 * @param since the time at which the node could first have taken over, and empty until then
 */
record ColdStart(long waitNanos, OptionalLong since) {
    /**
     * Represents no wait for other candidates. It applies to a node that has not lost entries in a crash or power
     * failure, or that has had contact with a leader since then.
     */
    static final ColdStart NONE = new ColdStart(0);

    /** Creates a wait that has not begun. */
    ColdStart(long waitNanos) {
        this(waitNanos, OptionalLong.empty());
    }

    /**
     * Returns a copy whose wait for other candidates begins now, or this instance if the wait has already begun or its
     * duration is 0.
     */
    ColdStart beginningAt(long now) {
        return waitNanos == 0 || since.isPresent() ? this : new ColdStart(waitNanos, OptionalLong.of(now));
    }

    /** Returns the time at which the wait ends, or {@link Long#MIN_VALUE} if it has not begun. */
    long endsAt() {
        return since.isPresent() ? since.getAsLong() + waitNanos : Long.MIN_VALUE;
    }

    /**
     * Returns why the node must not take over yet, or empty if it may.
     *
     * @param silent the candidates that may have more entries and have not reported their log position
     */
    Optional<String> blocker(List<NodeId> silent, long now) {
        if (silent.isEmpty() || now - since.orElse(now) >= waitNanos) {
            return Optional.empty();
        }
        return Optional.of("this host has lost power or crashed, so the node waits for up to "
                + waitNanos / 1_000_000_000L + " s for "
                + silent.stream().map(NodeId::name).collect(Collectors.joining(", "))
                + ", which may have more changelog entries");
    }
}
