package org.mfsha.lab.load;

import java.io.IOException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Executes operations on a mount, classifies their outcomes, and records them with their timing in a {@link Ledger}.
 * Thread-safe.
 */
final class OperationRunner {
    /**
     * Minimum duration of an operation that mfsmount may have retried: shorter than any takeover, longer than a normal
     * operation.
     */
    private static final long MIN_RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

    /** ESTALE: the kernel still had the directory in its cache. */
    private static final String STALE = "Stale file handle";

    /** EBADF: the application had the file open, but the file does not exist on the new master. */
    private static final String UNKNOWN_FILE = "Bad file descriptor";

    /** ENOENT from a read of such a file. Only calls with a path throw {@link NoSuchFileException}. */
    private static final String NO_SUCH_FILE = "No such file or directory";

    private final Path mount;
    private final Ledger ledger;
    private final LongSupplier clock;

    OperationRunner(Path mount, Ledger ledger) {
        this(mount, ledger, System::nanoTime);
    }

    /** @param clock a monotonic clock in nanoseconds */
    OperationRunner(Path mount, Ledger ledger, LongSupplier clock) {
        this.mount = mount;
        this.ledger = ledger;
        this.clock = clock;
    }

    /** The system calls of an operation. */
    interface SystemCalls {
        void run() throws IOException;
    }

    Path resolve(String path) {
        return mount.resolve(path);
    }

    /** Executes an operation. Returns true if it succeeded, either directly or when mfsmount retried it. */
    boolean run(FileOperation operation, SystemCalls systemCalls) {
        long start = clock.getAsLong();
        ledger.markStarted(operation);
        try {
            systemCalls.run();
            return recordOutcome(operation, start, Completion.Outcome.ACKNOWLEDGED, "");
        } catch (IOException error) {
            if (error instanceof FileAlreadyExistsException || isNotFound(error)) {
                return classifyError(operation, start, error);
            }
            return recordOutcome(operation, start, Completion.Outcome.FAILED, error.toString());
        } finally {
            ledger.markFinished(operation);
        }
    }

    private boolean classifyError(FileOperation operation, long start, IOException problem) {
        boolean waited = clock.getAsLong() - start >= MIN_RETRY_NANOS;
        try {
            // An earlier loss would look like the effect of a removal.
            boolean wasMissing = isNotFound(problem) && ledger.isKnownToBeLost(operation.path());
            if (waited && !wasMissing && hasTakenEffect(operation)) {
                return recordOutcome(operation, start, Completion.Outcome.REPEATED, problem.toString());
            }
            if (isNotFound(problem) && isLost(operation)) {
                operation.target().ifPresent(ledger::markIndirectlyLost);
                return false;
            }
        } catch (IOException error) {
            problem.addSuppressed(error);
        }
        return recordOutcome(operation, start, Completion.Outcome.FAILED, problem.toString());
    }

    /**
     * Returns whether the path or one of its parent directories was acknowledged and no longer exists. That counts as a
     * loss, not as an error.
     */
    private boolean isLost(FileOperation operation) throws IOException {
        String path = operation.path();
        while (!exists(path)) {
            if (ledger.reportMissing(path, "gone when the application came to " + operation)) {
                return true;
            }
            int end = path.lastIndexOf('/');
            if (end < 0) {
                return false;
            }
            path = path.substring(0, end);
        }
        return false;
    }

    private boolean hasTakenEffect(FileOperation operation) throws IOException {
        return switch (operation.kind()) {
            case CREATE, MKDIR, SNAPSHOT, UNDELETE -> exists(operation.path());
            case UNLINK, RMDIR, PURGE -> !exists(operation.path());
            case RENAME ->
                !exists(operation.path()) && exists(operation.target().orElseThrow());
            case WRITE, APPEND, READ, OVERWRITE, TRUNCATE, SET_CLASS, LOCK, UNLOCK -> false;
        };
    }

    private boolean exists(String path) throws IOException {
        try {
            Files.readAttributes(resolve(path), "size", LinkOption.NOFOLLOW_LINKS);
            return true;
        } catch (IOException absent) {
            if (isNotFound(absent)) {
                return false;
            }
            throw absent;
        }
    }

    /** Returns whether the exception indicates that a path or its parent directory no longer exists. */
    private static boolean isNotFound(IOException error) {
        return error instanceof NoSuchFileException
                || NO_SUCH_FILE.equals(error.getMessage())
                || UNKNOWN_FILE.equals(error.getMessage())
                || (error instanceof FileSystemException problem && STALE.equals(problem.getReason()));
    }

    private boolean recordOutcome(FileOperation operation, long start, Completion.Outcome outcome, String detail) {
        ledger.recordCompletion(new Completion(operation, start, clock.getAsLong(), outcome, detail));
        return outcome != Completion.Outcome.FAILED;
    }
}
