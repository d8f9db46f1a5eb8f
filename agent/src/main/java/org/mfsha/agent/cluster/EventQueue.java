package org.mfsha.agent.cluster;

import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.mfsha.core.protocol.Action;
import org.mfsha.core.protocol.Event;

/** The FIFO queue of inputs for this node's core. Producers never block. Thread-safe. */
public final class EventQueue {
    private final LinkedBlockingQueue<Entry> entries = new LinkedBlockingQueue<>();
    private final AtomicBoolean selfChanged = new AtomicBoolean();

    /** An input for the core thread. */
    public sealed interface Entry {
        /** An event that is passed to the core unchanged. */
        record PostedEvent(Event event) implements Entry {}

        /** A notification that this node's data or readiness has changed. */
        record SelfChanged() implements Entry {}

        /** An operator command, with the future that receives its result. */
        record SubmittedCommand(Event.Command command, CompletableFuture<Action.CommandResult> result)
                implements Entry {}

        /**
         * A notification that the guard has suspended mfsmaster on its own. If the lease has since been renewed,
         * mfsmaster is resumed.
         */
        record GuardSuspended() implements Entry {}
    }

    /** Enqueues an event. */
    public void post(Event event) {
        entries.add(new Entry.PostedEvent(event));
    }

    /** Notifies the core that this node's data or readiness has changed. Pending notifications are coalesced. */
    public void selfChanged() {
        if (selfChanged.compareAndSet(false, true)) {
            entries.add(new Entry.SelfChanged());
        }
    }

    /** Enqueues an operator command. The returned future completes with the core's result. */
    public CompletableFuture<Action.CommandResult> submit(Event.Command command) {
        var result = new CompletableFuture<Action.CommandResult>();
        entries.add(new Entry.SubmittedCommand(command, result));
        return result;
    }

    /** Notifies the core thread that the guard has suspended mfsmaster on its own. */
    public void guardSuspended() {
        entries.add(new Entry.GuardSuspended());
    }

    /** Removes and returns the next entry; empty on timeout. Called by the core thread. */
    public Optional<Entry> next(long timeoutNanos) throws InterruptedException {
        Optional<Entry> next = Optional.ofNullable(entries.poll(timeoutNanos, TimeUnit.NANOSECONDS));
        if (next.orElse(null) instanceof Entry.SelfChanged) {
            selfChanged.set(false); // Later changes need a new entry.
        }
        return next;
    }
}
