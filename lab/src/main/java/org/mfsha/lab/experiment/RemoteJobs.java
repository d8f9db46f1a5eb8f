package org.mfsha.lab.experiment;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import org.mfsha.lab.Lab;
import org.mfsha.lab.load.Anomaly;
import org.mfsha.lab.load.Completion;
import org.mfsha.lab.load.ErrnoNames;
import org.mfsha.lab.load.Workload;

/**
 * Runs appends and an unrelated job for one round, on the client that the round's fault cuts off. They have their own
 * mounts, so that the bounds of the other jobs still apply. Not thread-safe.
 */
final class RemoteJobs {
    /** The client that faults cut off. */
    static final String HOST = "client3";

    /** The name of the jobs, after their kind. */
    static final String NAME = "remote";

    private static final Duration TIMEOUT = Duration.ofMillis(OutageBounds.HUNG_OPERATION_MILLIS);
    private static final int BUSY_LINES = 10;
    private static final int QUIET_LINES = 2;

    private final Lab.TemporaryMount remote;
    private final Lab.TemporaryMount connected;
    private final Workload workload;

    /** The number of appends of each writer before the fault, and after it. */
    private final int lines;

    /**
     * Starts the jobs, and returns when the fault is due.
     *
     * @param number differs from that of all earlier jobs
     */
    RemoteJobs(Lab lab, int number, Consumer<Completion> observer)
            throws IOException, InterruptedException, TimeoutException {
        remote = lab.mountTemporarily(HOST);
        connected = lab.mountTemporarily("client2");
        List<Path> mounts = List.of(remote.path(), connected.path());
        // The recovery waits for the chunk locks of a busy mount, so only a quiet one returns after its end.
        boolean busy = number % 2 == 1;
        lines = busy ? BUSY_LINES : QUIET_LINES;
        workload = Workload.remote(
                lab, mounts, NAME + "." + number, busy, done -> observer.accept(locate(done, HOST)), observer);
        workload.awaitAppends(lines, TIMEOUT);
    }

    /** Adds the host to the message of an operation, for {@link #isOvertakenAppend}. */
    static Completion locate(Completion done, String host) {
        return new Completion(
                done.operation(), done.startNanos(), done.endNanos(), done.outcome(), done.detail() + " on " + host);
    }

    /** Returns whether an error is an EIO on this host, in a log to which other hosts append too. */
    static boolean isOvertakenAppend(String error, String host) {
        return error.endsWith(" on " + host)
                && error.contains("-shared")
                && ErrnoNames.in(error).equals(Optional.of("EIO"));
    }

    /** Waits until all writers make progress again, stops the jobs, and returns what they have lost. */
    List<Anomaly> stopAndVerify() throws IOException, InterruptedException, TimeoutException {
        try (remote;
                connected;
                workload) {
            workload.awaitAppends(lines, TIMEOUT);
            return workload.verify(TIMEOUT);
        }
    }
}
