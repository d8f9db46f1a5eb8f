package org.mfsha.agent.hooks;

import java.io.File;
import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.mfsha.linux.ProcessGroup;
import org.mfsha.linux.Processes;
import org.mfsha.node.workers.Workers;

/**
 * Runs one hook as an ordinary process. The hook does not inherit the agent's environment, open files (the JDK closes
 * them), umask or protection from the kernel's OOM killer. Memory locks are never inherited (mlockall(2)). The hook
 * inherits the scheduling priority of the calling thread.
 *
 * <p>The hook runs in its own session and process group. On timeout, the whole group is killed.
 */
final class HookRun {
    private static final Logger LOG = System.getLogger(HookRun.class.getName());
    /**
     * Starts the hook in a new session, so that its nice value does not compete with the agent's ("The autogroup
     * feature", sched(7)).
     */
    private static final List<String> LAUNCH_PREFIX =
            List.of("setsid", "sh", "-c", "umask 022; echo 0 >/proc/self/oom_score_adj; exec \"$0\" \"$@\"");

    private static final File DEV_NULL = new File("/dev/null");
    private static final File ROOT = new File("/");
    private static final String PATH = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";
    private static final String CANCELLED_MESSAGE = "killed because this node is no longer allowed to serve";
    private static final long TERMINATION_GRACE_MILLIS = 2_000;
    /**
     * The maximum wait for the end of the output. A background process started by the hook may keep the pipe open
     * indefinitely.
     */
    private static final Duration OUTPUT_TIMEOUT = Duration.ofMillis(500);
    /**
     * The same wait if the hook has failed. Its last line is the reason that the operator sees, and on a busy host the
     * reading thread can fall behind by more than {@link #OUTPUT_TIMEOUT}.
     */
    private static final Duration REASON_TIMEOUT = Duration.ofSeconds(5);

    private HookRun() {}

    /**
     * Runs a hook and waits for it to exit.
     *
     * @param name the name of the hook in log messages
     * @param variables the environment of the hook, in addition to {@code PATH}
     * @param timeout the time after which the hook receives SIGTERM, followed by SIGKILL two seconds later
     * @param cancelled when this future completes, the hook receives SIGKILL immediately, or is not started at all
     * @return the reason for the failure, or empty if the hook exited with status 0
     * @throws InterruptedException if this thread is interrupted, in which case the hook is killed
     */
    static Optional<String> run(
            Path hook,
            String name,
            String argument,
            Map<String, String> variables,
            Duration timeout,
            CompletableFuture<Void> cancelled)
            throws InterruptedException {
        if (cancelled.isDone()) {
            return Optional.of(CANCELLED_MESSAGE);
        }
        var output = new HookOutput(name);
        try {
            Process process = start(hook, argument, variables);
            Thread reader = Workers.start(
                    "hook-output", () -> Workers.runOptional(() -> output.read(process.getInputStream())));
            boolean inTime = await(process, timeout, cancelled);
            reader.join(inTime && process.exitValue() != 0 ? REASON_TIMEOUT : OUTPUT_TIMEOUT);
            if (!inTime && cancelled.isDone()) {
                return Optional.of(CANCELLED_MESSAGE);
            }
            return inTime
                    ? failure(process.exitValue(), output.lastLine())
                    : Optional.of("timed out after " + timeout.toSeconds() + " s");
        } catch (IOException | OutOfMemoryError e) { // The host has refused a process or a thread.
            return Optional.of("could not be started: " + e.getMessage());
        }
    }

    private static Process start(Path hook, String argument, Map<String, String> variables) throws IOException {
        List<String> command = new ArrayList<>(LAUNCH_PREFIX);
        command.add(hook.toString());
        command.add(argument);
        var builder = new ProcessBuilder(command)
                .directory(ROOT)
                .redirectInput(DEV_NULL)
                .redirectErrorStream(true);
        builder.environment().clear();
        builder.environment().put("PATH", PATH);
        builder.environment().putAll(variables);
        return Processes.start(builder);
    }

    private static boolean await(Process process, Duration timeout, CompletableFuture<Void> cancelled)
            throws IOException, InterruptedException {
        boolean exited = false;
        try {
            awaitAny(timeout, process.onExit(), cancelled);
            exited = !process.isAlive();
            if (!exited && !cancelled.isDone()) {
                ProcessGroup.terminate(process.pid());
                var _ = process.waitFor(TERMINATION_GRACE_MILLIS, TimeUnit.MILLISECONDS);
            }
            return exited;
        } finally {
            if (!exited) {
                LOG.log(Level.WARNING, "killing any remaining processes of the hook with PID {0}", process.pid());
                process.destroyForcibly(); // The hook may not have created its process group yet.
                ProcessGroup.kill(process.pid());
            }
        }
    }

    private static void awaitAny(Duration timeout, CompletableFuture<?>... events) throws InterruptedException {
        try {
            CompletableFuture.anyOf(events).get(timeout.toMillis(), TimeUnit.MILLISECONDS);
        } catch (TimeoutException _) {
            // The caller checks which events have occurred.
        } catch (ExecutionException e) {
            throw new IllegalStateException(e.getCause());
        }
    }

    private static Optional<String> failure(int status, String lastLine) {
        if (status == 0) {
            return Optional.empty();
        }
        return Optional.of(lastLine.isEmpty() ? "exited with status " + status : lastLine);
    }
}
