package org.mfsha.agent.hooks;

import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import org.mfsha.core.election.Coordinator.View;
import org.mfsha.linux.BootClock;
import org.mfsha.node.status.Problem;
import org.mfsha.node.workers.Workers;

/**
 * Runs the operator's hooks when the state of this node changes, one hook at a time on a dedicated thread. Hooks run
 * asynchronously; only requests for a switchover or maintenance mode wait for them. Thread-safe.
 */
public final class HookService implements AutoCloseable {
    private static final Logger LOG = System.getLogger(HookService.class.getName());
    private static final long POLL_INTERVAL_MILLIS = 500;
    /**
     * How long clients are assumed to stay connected after a check has found one. The check is not repeated sooner,
     * because listing the connections takes milliseconds.
     */
    private static final Duration CLIENT_CHECK_INTERVAL = Duration.ofSeconds(3);
    /** Shorter than the timeout of the command, which leaves time for the switchover itself. */
    private static final Duration VETO_TIMEOUT = Duration.ofSeconds(40);

    private static final Duration SHUTDOWN_TIMEOUT = Duration.ofSeconds(10);
    private static final Duration KILL_TIMEOUT = Duration.ofSeconds(1);

    private final HookRunner runner;
    private final HookContext context;
    private final HookEvents events = new HookEvents();
    /**
     * Whether a dispatch task is already queued. Coalesces the events that arrive while a hook is running into one
     * task.
     */
    private final AtomicBoolean dispatchQueued = new AtomicBoolean();

    private final ScheduledThreadPoolExecutor executor = Workers.scheduler("hooks", Workers.Priority.NORMAL);

    /**
     * Completes when this node is no longer allowed to serve, after which no hook may act on behalf of the leader.
     * Guarded by {@code events}.
     */
    private CompletableFuture<Void> servingEnded = CompletableFuture.completedFuture(null);

    /**
     * The time until which clients count as connected without another check, in {@code CLOCK_BOOTTIME} nanoseconds.
     * Only the executor's thread uses it.
     */
    private long clientsAssumedUntil;

    /** Supplies the node state that hook events depend on, and is notified when the start hooks have run. */
    public interface HookContext {
        /** Returns whether a reachable node is ready to take over. */
        boolean hasHotStandby();

        /** Returns whether synchronous replication is active, or empty if it is disabled or failover is paused. */
        Optional<Boolean> isSynchronous();

        /** Returns whether another host is connected to the virtual IP on this node. */
        boolean hasClients();

        /**
         * Called after the {@code leader start} hooks have run. The virtual IP may not have been routed to this node
         * before that.
         */
        void onStartHooksFinished();
    }

    /**
     * Creates the service, which runs no hooks until {@link #start} is called.
     *
     * @param path the {@code HOOKS_PATH} directory, which does not have to exist
     * @param timeout the maximum run time of one hook
     * @param nodeVariables the environment variables that are the same for all hooks
     */
    public HookService(Path path, Duration timeout, Map<HookVariable, String> nodeVariables, HookContext context) {
        this.runner = new HookRunner(new HookFiles(path), nodeVariables, timeout);
        this.context = context;
        // Discard tasks submitted after shutdown, so that the core thread does not get an exception.
        executor.setRejectedExecutionHandler(new ThreadPoolExecutor.DiscardPolicy());
    }

    /** Starts dispatching events. The first event is {@code leader stop}, because this node is not serving yet. */
    public void start() {
        problems().forEach(problem -> LOG.log(Level.WARNING, "hooks: {0}", problem.message()));
        var _ = executor.scheduleWithFixedDelay(this::poll, 0, POLL_INTERVAL_MILLIS, TimeUnit.MILLISECONDS);
    }

    /** Updates the hook state after the core has handled an event. Does not block. */
    public void observe(View view) {
        runSafely(() -> {
            boolean hasPending;
            synchronized (events) {
                events.observe(view);
                if (!events.mayServe()) {
                    servingEnded.complete(null);
                } else if (servingEnded.isDone()) {
                    servingEnded = new CompletableFuture<>();
                }
                hasPending = events.hasPending();
            }
            if (hasPending && dispatchQueued.compareAndSet(false, true)) {
                executor.execute(this::dispatch);
            }
        });
    }

    /**
     * Runs the hooks that can veto a planned operation, after any hooks that are already running.
     *
     * @param type {@link HookType#BEFORE_SWITCHOVER} or {@link HookType#BEFORE_MAINTENANCE}
     * @param target the node that is to become the leader, or an empty string if none was specified
     * @return the reason for the veto, or empty if the operation may proceed
     */
    public Optional<String> veto(HookType type, long epoch, String target) throws InterruptedException {
        String reason = type == HookType.BEFORE_MAINTENANCE ? "maintenance" : "switchover";
        var event = new HookEvent(type, epoch, reason, "", target);
        if (!runner.hasVetoHooks(event)) {
            return Optional.empty(); // No such hooks exist, so do not wait for other running hooks.
        }
        Future<Optional<String>> result = executor.submit(() -> runner.veto(event));
        try {
            return result.get(VETO_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
        } catch (TimeoutException _) {
            return Optional.of("the hooks did not finish within " + VETO_TIMEOUT.toSeconds() + " s");
        } catch (ExecutionException e) {
            LOG.log(Level.ERROR, "could not run the " + type.directory() + " hooks", e.getCause());
            return Optional.of("could not run the hooks: " + e.getCause());
        } finally {
            result.cancel(true);
        }
    }

    /** Sets the maximum run time of hooks that start from now on. */
    public void reconfigure(Duration timeout) {
        runner.setTimeout(timeout);
    }

    /** Returns the hook problems to report in the cluster status. */
    public List<Problem> problems() {
        return runner.problems();
    }

    private void poll() {
        runSafely(() -> {
            boolean hot = context.hasHotStandby();
            Optional<Boolean> inSync = context.isSynchronous();
            boolean connected = !mayServe() || hadClientsRecently();
            synchronized (events) {
                events.observe(hot, inSync, BootClock.nanos());
                events.observeConnections(connected, BootClock.nanos());
            }
        });
        dispatch();
        runSafely(() -> {
            Optional<CompletableFuture<Void>> ended = servingEndedIfKnown();
            if (ended.isPresent()) {
                runner.retry(BootClock.nanos(), this::isCurrent, ended.get());
            }
        });
    }

    private boolean hadClientsRecently() {
        long now = BootClock.nanos();
        if (now >= clientsAssumedUntil && context.hasClients()) {
            clientsAssumedUntil = now + CLIENT_CHECK_INTERVAL.toNanos();
        }
        return now < clientsAssumedUntil;
    }

    private boolean mayServe() {
        synchronized (events) {
            return events.mayServe();
        }
    }

    /**
     * Returns the future that completes when this node stops serving, or empty while an expired lease may still be
     * renewed and the outcome is therefore unknown.
     */
    private Optional<CompletableFuture<Void>> servingEndedIfKnown() {
        synchronized (events) {
            return events.isServingStateKnown() ? Optional.of(servingEnded) : Optional.empty();
        }
    }

    private void dispatch() {
        dispatchQueued.set(false);
        for (Optional<PendingEvent> next = nextEvent(); next.isPresent(); next = nextEvent()) {
            PendingEvent pending = next.get();
            runSafely(() -> dispatch(pending.event(), pending.servingEnded()));
        }
    }

    private record PendingEvent(HookEvent event, CompletableFuture<Void> servingEnded) {}

    private Optional<PendingEvent> nextEvent() {
        synchronized (events) {
            return events.poll().map(event -> new PendingEvent(event, servingEnded));
        }
    }

    private void dispatch(HookEvent event, CompletableFuture<Void> ended) throws InterruptedException {
        boolean ran = runner.runAll(event, BootClock.nanos(), ended);
        if (!ran || event.type() != HookType.LEADER_START) {
            return;
        }
        synchronized (events) {
            if (ended.isDone()) {
                events.repeatStart();
                return;
            }
            events.onStartHooksFinished(BootClock.nanos());
        }
        context.onStartHooksFinished();
    }

    private boolean isCurrent(HookEvent event) {
        synchronized (events) {
            return events.isLatest(event);
        }
    }

    private interface InterruptibleTask {
        void run() throws InterruptedException;
    }

    /** Runs a task and logs any runtime exception, which must not propagate to the core or cancel later tasks. */
    private static void runSafely(InterruptibleTask task) {
        Workers.runOptional(() -> {
            try {
                task.run();
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        });
    }

    /** Kills a running hook, and runs no further ones, not even in {@link #close}. Does not block. */
    public void abandon() {
        executor.shutdownNow();
    }

    /**
     * Runs the {@code leader stop} hooks if they are due, and waits up to ten seconds for hooks to finish before
     * killing them.
     */
    @Override
    public void close() {
        synchronized (events) {
            events.onShutdown();
            servingEnded.complete(null);
        }
        executor.execute(this::dispatch);
        executor.shutdown();
        try {
            if (!executor.awaitTermination(SHUTDOWN_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)) {
                LOG.log(
                        Level.ERROR,
                        "hooks did not finish within {0} s during shutdown; killing them",
                        SHUTDOWN_TIMEOUT.toSeconds());
                executor.shutdownNow();
                var _ = executor.awaitTermination(KILL_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
            }
        } catch (InterruptedException e) {
            executor.shutdownNow();
            Thread.currentThread().interrupt();
        }
    }
}
