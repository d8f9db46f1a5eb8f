package org.mfsha.core.election;

import static java.util.Objects.requireNonNull;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.mfsha.core.NodeId;
import org.mfsha.core.protocol.Action;

/**
 * Decides when the {@link Leader} returns its role to a candidate with a higher priority. That candidate must have been
 * a responsive hot standby at every lease renewal for the configured delay. The result is only a request for an
 * ordinary switchover, which the runtime and the operator's hooks may refuse; it is repeated after another delay.
 */
final class Failback extends Role {
    /**
     * The failback setting and the progress of the preferred candidates. Immutable.
     *
     * @param delayNanos how long a candidate must be ready; 0 disables failback
     * @param readySince the start of the delay for each preferred candidate that is ready now
     */
    record Timers(long delayNanos, Map<NodeId, Long> readySince) {
        static final Timers DISABLED = new Timers(0, Map.of());
    }

    Failback(Context context) {
        super(context);
    }

    void onConfigured(long delayNanos) {
        state.failback = new Timers(delayNanos, state.failback.readySince());
    }

    /** Restarts all delays, because the leader has not been observing the candidates. */
    void reset() {
        state.failback = new Timers(state.failback.delayNanos(), Map.of());
    }

    /** Updates the timers and requests a switchover if one has elapsed. Called at each lease renewal. */
    void check() {
        Timers timers = state.failback;
        if (timers.delayNanos() == 0) {
            reset();
            return;
        }
        Switchover switchover = context.leader.switchover;
        List<NodeId> ready = context.members.candidates().stream()
                .takeWhile(node -> !node.equals(context.members.self()))
                .filter(node -> switchover.isPossibleTo(node) && state.inSync.mayContain(node))
                .toList();
        var readySince = new HashMap<NodeId, Long>();
        ready.forEach(node -> readySince.put(node, timers.readySince().getOrDefault(node, now)));
        ready.stream()
                .filter(node -> now - requireNonNull(readySince.get(node)) >= timers.delayNanos())
                .findFirst()
                .ifPresent(node -> {
                    readySince.put(node, now);
                    context.emit(new Action.FailBack(node));
                });
        state.failback = new Timers(timers.delayNanos(), Map.copyOf(readySince));
    }
}
