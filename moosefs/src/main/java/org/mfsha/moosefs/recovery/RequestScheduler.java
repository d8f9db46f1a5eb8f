package org.mfsha.moosefs.recovery;

import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.ObjLongConsumer;
import org.mfsha.moosefs.recovery.clients.Request;
import org.mfsha.moosefs.recovery.clients.Wait;
import org.mfsha.moosefs.recovery.protocol.Messages.Slot;

/**
 * Queues the requests that must wait, and forwards each as soon as it need not. It knows no reason for a delay: the
 * policy asks the protections.
 */
final class RequestScheduler {
    /** Bounds the work for one reply. Further requests that wait for its chunk are left to the next tick. */
    private static final int MAX_WOKEN = 32;

    /** Decides whether a request must wait. */
    interface Rule {
        Wait decide(Request request, long now);
    }

    private final Rule rule;
    private final ObjLongConsumer<Request> forward;
    private final Set<Request> delayed = new LinkedHashSet<>();

    /** The delayed requests by chunk. */
    private final Map<Slot, Set<Request>> contended = new HashMap<>();

    private long delayedTotal;
    private long longestDelayNanos;

    /** @param forward sends a request to the master at the given time */
    RequestScheduler(Rule rule, ObjLongConsumer<Request> forward) {
        this.rule = rule;
        this.forward = forward;
    }

    /** Forwards a new request, or delays it if it has to wait. */
    void submit(Request request, long now) {
        if (rule.decide(request, now) != Wait.NONE) {
            delay(request);
        } else {
            forward.accept(request, now);
        }
    }

    void delay(Request request) {
        if (request.delay()) {
            delayedTotal++;
        }
        requeue(request);
    }

    /** Queues a request whose reply the proxy has discarded. It does not count towards {@link #delayedTotal}. */
    void requeue(Request request) {
        delayed.add(request);
        request.slot()
                .ifPresent(slot -> contended
                        .computeIfAbsent(slot, _ -> new LinkedHashSet<>())
                        .add(request));
    }

    void remove(Request request) {
        if (delayed.remove(request) && request.slot().isPresent()) {
            contended.computeIfPresent(
                    request.slot().get(),
                    (_, waiting) -> waiting.remove(request) && waiting.isEmpty() ? null : waiting);
        }
    }

    /** Forwards the delayed requests that need not wait any longer. */
    void forwardDelayed(long now) {
        List.copyOf(delayed).forEach(request -> reconsider(request, now));
    }

    /** Forwards the delayed requests for one chunk that need not wait any longer. */
    void forwardDelayed(Slot slot, long now) {
        contended.getOrDefault(slot, Set.of()).stream()
                .limit(MAX_WOKEN)
                .toList()
                .forEach(request -> reconsider(request, now));
    }

    private void reconsider(Request request, long now) {
        request.client().isolate(() -> {
            switch (rule.decide(request, now)) {
                case NONE -> {
                    remove(request);
                    forward.accept(request, now);
                }
                case ORDINARY -> {} // It would wait without the fault too.
                case FOR_CHUNK, ADDED, FOR_READERS ->
                    longestDelayNanos = Math.max(longestDelayNanos, now - request.arrivedAt());
            }
        });
    }

    /** Returns a view of the delayed requests, oldest first. */
    Collection<Request> delayed() {
        return Collections.unmodifiableSet(delayed);
    }

    long delayedTotal() {
        return delayedTotal;
    }

    long longestDelayNanos() {
        return longestDelayNanos;
    }
}
