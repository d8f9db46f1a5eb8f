package org.mfsha.agent.runtime;

import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.mfsha.agent.cluster.EventQueue;
import org.mfsha.core.election.Coordinator;
import org.mfsha.core.election.ElectionStateMachine;
import org.mfsha.core.protocol.Action;
import org.mfsha.core.protocol.Event;
import org.mfsha.core.protocol.ReplicaStatus;
import org.mfsha.linux.BootClock;
import org.mfsha.node.workers.Workers;

/**
 * Runs the core thread: takes events from the queue, passes them to the core and executes the resulting actions.
 *
 * <p>Any unexpected exception terminates the process, because the node's decisions can no longer be trusted. The guard
 * then stops mfsmaster.
 */
final class CoreLoop {
    private static final Logger LOG = System.getLogger(CoreLoop.class.getName());
    private static final long IDLE_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

    private final EventQueue events;
    private final ElectionStateMachine stateMachine;
    private final Supplier<ReplicaStatus> replicaStatus;
    private final ActionRunner runner;
    private final Consumer<Coordinator.View> onView;
    private final Runnable onFailure;
    private final Thread thread = Workers.unstarted("core", this::run);
    private volatile boolean running = true;

    /**
     * @param replicaStatus supplies the current status of this node's replica
     * @param runner executes the actions
     * @param onView receives the core's view after every event
     * @param onFailure terminates the process
     */
    CoreLoop(
            EventQueue events,
            ElectionStateMachine stateMachine,
            Supplier<ReplicaStatus> replicaStatus,
            ActionRunner runner,
            Consumer<Coordinator.View> onView,
            Runnable onFailure) {
        this.events = events;
        this.stateMachine = stateMachine;
        this.replicaStatus = replicaStatus;
        this.runner = runner;
        this.onView = onView;
        this.onFailure = onFailure;
    }

    void start() {
        thread.start();
    }

    void stop() throws InterruptedException {
        running = false;
        events.selfChanged(); // Wakes up the thread.
        thread.join(TimeUnit.SECONDS.toMillis(2));
    }

    private void run() {
        try {
            while (running) {
                Optional<EventQueue.Entry> next = events.next(pollTimeoutNanos());
                if (next.isPresent()) {
                    handle(next.get());
                } else {
                    process(new Event.Tick());
                }
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } catch (IOException | RuntimeException | Error e) {
            LOG.log(Level.ERROR, "fatal error in the core thread; the agent exits", e);
            onFailure.run();
        }
    }

    private long pollTimeoutNanos() {
        long now = BootClock.nanos();
        OptionalLong deadline = stateMachine.nextDeadline(now);
        return deadline.isPresent() ? Math.min(deadline.getAsLong() - now, IDLE_NANOS) : IDLE_NANOS;
    }

    private void handle(EventQueue.Entry entry) throws IOException {
        switch (entry) {
            case EventQueue.Entry.PostedEvent(Event event) -> process(event);
            case EventQueue.Entry.SelfChanged _ -> process(new Event.LocalStatusChanged(replicaStatus.get()));
            case EventQueue.Entry.SubmittedCommand(Event.Command command, var result) -> {
                runner.setPendingResult(result);
                process(command);
            }
            case EventQueue.Entry.GuardSuspended _ -> {
                Optional<Long> lease = stateMachine.view(BootClock.nanos()).leaseUntil();
                if (lease.isPresent()) {
                    runner.execute(new Action.Resume(lease.get()));
                }
            }
        }
    }

    private void process(Event event) throws IOException {
        List<Action> actions = stateMachine.handle(event, BootClock.nanos());
        onView.accept(stateMachine.view(BootClock.nanos()));
        for (Action action : actions) {
            runner.execute(action);
        }
    }
}
