package org.mfsha.agent.hooks;

import static java.util.Objects.requireNonNull;

import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.mfsha.node.status.Problem;
import org.mfsha.node.status.ProblemId;

/**
 * Runs the hooks of an event sequentially. A notification hook that fails is retried after one minute, and the delay
 * doubles each time up to one hour. Only one thread may run hooks, but any thread may call {@link #problems}.
 */
final class HookRunner {
    private static final Logger LOG = System.getLogger(HookRunner.class.getName());
    private static final long INITIAL_BACKOFF_NANOS = TimeUnit.MINUTES.toNanos(1);
    private static final long MAX_BACKOFF_NANOS = TimeUnit.HOURS.toNanos(1);

    private final HookFiles files;
    private final Map<HookVariable, String> nodeVariables;
    private volatile Duration timeout;
    private final Map<Path, Failure> failures = new TreeMap<>();

    /** The last failure of a hook, and the time of its next retry. */
    private record Failure(HookEvent event, Instant failedAt, long backoffNanos, long retryAt) {}

    /**
     * @param nodeVariables the environment variables that are the same for all hooks
     * @param timeout the maximum run time of one hook
     */
    HookRunner(HookFiles files, Map<HookVariable, String> nodeVariables, Duration timeout) {
        this.files = files;
        this.nodeVariables = Map.copyOf(nodeVariables);
        this.timeout = timeout;
    }

    void setTimeout(Duration newTimeout) {
        timeout = newTimeout;
    }

    /**
     * Runs all hooks for an event, continuing after failures.
     *
     * @param servingEnded completes when this node stops serving, which kills any running {@code leader start} hook
     * @return whether any hooks exist for the event
     */
    boolean runAll(HookEvent event, long now, CompletableFuture<Void> servingEnded) throws InterruptedException {
        HookFiles.ScanResult found = files.scan(event.type());
        found.problems().forEach(problem -> LOG.log(Level.ERROR, "hooks: {0}", problem.message()));
        for (Path hook : event.type().inOrder(found.hooks())) {
            runAndRecordResult(hook, event, INITIAL_BACKOFF_NANOS, now, servingEnded);
        }
        return !found.hooks().isEmpty();
    }

    /** Retries the failed hooks whose backoff has elapsed, provided that their event is still current. */
    void retry(long now, Predicate<HookEvent> isCurrent, CompletableFuture<Void> servingEnded)
            throws InterruptedException {
        synchronized (failures) {
            failures.values().removeIf(failure -> !isCurrent.test(failure.event()));
        }
        for (Map.Entry<Path, Failure> failed : failures().entrySet()) {
            Failure last = failed.getValue();
            if (now >= last.retryAt()) {
                long backoff = Math.min(2 * last.backoffNanos(), MAX_BACKOFF_NANOS);
                runAndRecordResult(failed.getKey(), last.event(), backoff, now, servingEnded);
            }
        }
    }

    private void runAndRecordResult(
            Path hook, HookEvent event, long backoffNanos, long now, CompletableFuture<Void> servingEnded)
            throws InterruptedException {
        boolean isLeaderStart = event.type() == HookType.LEADER_START;
        Optional<String> failure = run(hook, event, isLeaderStart ? servingEnded : new CompletableFuture<>());
        synchronized (failures) {
            failure.ifPresentOrElse(
                    _ -> failures.put(
                            hook,
                            new Failure(
                                    event,
                                    Instant.now().truncatedTo(ChronoUnit.SECONDS),
                                    backoffNanos,
                                    now + backoffNanos)),
                    () -> failures.remove(hook));
        }
    }

    /** Returns whether any hook file, valid or rejected, exists that could veto the event. */
    boolean hasVetoHooks(HookEvent event) {
        HookFiles.ScanResult found = files.scan(event.type());
        return !found.hooks().isEmpty() || !found.problems().isEmpty();
    }

    /**
     * Runs the hooks for an event until one fails. A rejected hook file cannot be run and therefore counts as a
     * failure.
     *
     * @return the name and last output line of the failed hook, or empty if all hooks succeeded
     */
    Optional<String> veto(HookEvent event) throws InterruptedException {
        HookFiles.ScanResult found = files.scan(event.type());
        if (!found.problems().isEmpty()) {
            return Optional.of(found.problems().stream().map(Problem::message).collect(Collectors.joining("; ")));
        }
        for (Path hook : found.hooks()) {
            Optional<String> failure = run(hook, event, new CompletableFuture<>());
            if (failure.isPresent()) {
                return Optional.of("rejected by hook " + nameOf(hook) + ": " + failure.get());
            }
        }
        return Optional.empty();
    }

    private Optional<String> run(Path hook, HookEvent event, CompletableFuture<Void> cancelled)
            throws InterruptedException {
        Map<String, String> variables = new HashMap<>();
        nodeVariables.forEach((name, value) -> variables.put(name.name(), value));
        event.variables().forEach((name, value) -> variables.put(name.name(), value));
        String argument = event.type().argument();
        LOG.log(Level.INFO, "running hook {0} {1}", nameOf(hook), argument);
        Optional<String> failure = HookRun.run(hook, nameOf(hook), argument, variables, timeout, cancelled);
        failure.ifPresent(reason -> LOG.log(Level.ERROR, "hook {0} {1} failed: {2}", nameOf(hook), argument, reason));
        return failure;
    }

    /**
     * Returns the problems to report in the cluster status: hooks whose last run failed, and rejected hook files. The
     * output of hooks is written only to the log, because problems are exposed over HTTP.
     */
    List<Problem> problems() {
        List<Problem> problems = new ArrayList<>(files.problems());
        failures()
                .forEach((hook, failure) -> problems.add(ProblemId.HOOK_FAILED.local(
                        "hook " + nameOf(hook) + " " + failure.event().type().argument() + " failed at "
                                + failure.failedAt()
                                + " and will be retried periodically",
                        "see `journalctl -u mfsha` for its output")));
        return List.copyOf(problems);
    }

    /** Returns a copy of the failures, after dropping those of hooks that have been removed or disabled. */
    private Map<Path, Failure> failures() {
        synchronized (failures) {
            failures.keySet().removeIf(hook -> !Files.isExecutable(hook));
            return new TreeMap<>(failures);
        }
    }

    private static String nameOf(Path hook) {
        return requireNonNull(hook.getParent()).getFileName() + "/" + hook.getFileName();
    }
}
