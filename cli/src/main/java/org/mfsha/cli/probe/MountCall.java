package org.mfsha.cli.probe;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.mfsha.node.workers.Failures;
import org.mfsha.node.workers.Workers;

/** Limits the wait for an access to a mount, which the kernel does not let the caller interrupt. */
final class MountCall {
    /** Longer than the two to three minutes after which mfsmount normally returns an error itself. */
    static final Duration TIMEOUT = Duration.ofMinutes(5);

    private MountCall() {}

    /** Runs a task that accesses the path on a new thread, and returns its result. */
    static <T> T run(Path path, Callable<T> task) throws IOException, InterruptedException {
        var result = new FutureTask<>(task);
        Workers.start("mount-call", result::run);
        return await(path, result);
    }

    /** Returns the result of a task that accesses the path. */
    static <T> T await(Path path, Future<T> result) throws IOException, InterruptedException {
        try {
            return result.get(TIMEOUT.toNanos(), TimeUnit.NANOSECONDS);
        } catch (ExecutionException e) {
            throw new IOException(Failures.causeMessage(e), e);
        } catch (TimeoutException e) {
            throw new IOException(
                    path + " did not respond within " + TIMEOUT.toMinutes() + " minutes: check `mfsha status`", e);
        }
    }
}
