package org.mfsha.agent.serving;

import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.mfsha.agent.workers.Failures;
import org.mfsha.linux.BootClock;
import org.mfsha.linux.Errno;
import org.mfsha.linux.LinuxException;
import org.mfsha.linux.Preallocation;

/**
 * Preallocates disk space for the leader's changelog files, and requests a switchover when the disk is full.
 *
 * <p>mfsmaster ignores errors when it writes a changelog entry and acknowledges the entry anyway (changelog.c,
 * changelog_mr). With preallocated blocks it can keep writing on a full disk, so a failed preallocation leaves enough
 * time for a switchover. A switchover is also requested immediately if entries are already missing from the file. Not
 * thread-safe, except for {@link #problem}.
 */
final class DiskReserve {
    private static final Logger LOG = System.getLogger(DiskReserve.class.getName());
    /** The amount that mfsmaster writes in ten seconds at full speed. */
    static final long RESERVE_BYTES = 16L << 20;

    /** Short, because the new file has no preallocated blocks after a changelog rotation. */
    private static final Duration CHECK_INTERVAL = Duration.ofMillis(200);

    /**
     * Longer, because a failing allocation makes the file system search the whole disk, and the core needs no more
     * frequent switchover requests.
     */
    private static final Duration CHECK_INTERVAL_AFTER_FAILURE = Duration.ofSeconds(1);

    /** The minimum time before a cancelled switchover is requested again. Each attempt briefly blocks all clients. */
    private static final long MIN_SWITCHOVER_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(10);

    private final List<GrowingFile> files;
    private final BooleanSupplier isIncomplete;
    private final RetryUntilDone.Attempt requestSwitchover;
    private boolean preallocationSupported = true;
    private boolean everReserved;
    private long lastSwitchoverNanos = BootClock.nanos() - MIN_SWITCHOVER_INTERVAL_NANOS;
    private volatile Optional<String> allocationFailure = Optional.empty();
    private volatile Optional<String> switchoverBlocker = Optional.empty();

    /**
     * @param files supply the current path of each growing file; a file that has been renamed no longer grows
     * @param isIncomplete returns whether entries are missing from mfsmaster's changelog, for any reason
     * @param requestSwitchover requests a switchover, and fails if no other node can take over. Called while preallocation
     *     fails, but only if it has succeeded before on this leader: the previous leader may have switched over for the
     *     same reason.
     */
    DiskReserve(List<Supplier<Path>> files, BooleanSupplier isIncomplete, RetryUntilDone.Attempt requestSwitchover) {
        this.files = files.stream().map(GrowingFile::new).toList();
        this.isIncomplete = isIncomplete;
        this.requestSwitchover = requestSwitchover;
    }

    /** A growing file and the offset up to which its blocks are preallocated. */
    private static final class GrowingFile {
        private final Supplier<Path> path;
        private Optional<Preallocation> blocks = Optional.empty();
        private long reservedUntil;

        private GrowingFile(Supplier<Path> path) {
            this.path = path;
        }

        /** Extends the preallocation if less than half of it remains. Returns false if the file does not exist. */
        private boolean reserve() throws IOException {
            Path file = path.get();
            if (blocks.isPresent() && !blocks.get().isAt(file)) {
                blocks.get().releaseUnused();
                close();
            }
            if (blocks.isEmpty() && Files.exists(file)) {
                blocks = Optional.of(Preallocation.of(file));
                reservedUntil = 0;
            }
            if (blocks.isEmpty()) {
                return false;
            }
            long end = blocks.get().size();
            if (end + RESERVE_BYTES / 2 > reservedUntil) {
                blocks.get().reserve(end, RESERVE_BYTES);
                reservedUntil = end + RESERVE_BYTES;
            }
            return true;
        }

        private void close() throws LinuxException {
            if (blocks.isPresent()) {
                blocks.get().close();
                blocks = Optional.empty();
            }
        }
    }

    /**
     * Runs {@link #check} periodically until this node stops serving. Unused preallocated blocks are freed when the
     * files are deleted.
     */
    void runUntil(CountDownLatch stopped) {
        try {
            while (!stopped.await(
                    (problem().isEmpty() ? CHECK_INTERVAL : CHECK_INTERVAL_AFTER_FAILURE).toNanos(),
                    TimeUnit.NANOSECONDS)) {
                check();
            }
            for (GrowingFile file : files) {
                file.close();
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } catch (LinuxException e) {
            LOG.log(
                    Level.WARNING,
                    "could not close a changelog file after preallocating disk space: {0}",
                    e.getMessage());
        }
    }

    /** Preallocates space as needed. Requests a switchover if that fails or if entries are already missing. */
    void check() {
        if (preallocationSupported) {
            reserve();
        }
        if (!isSwitchoverNeeded()) {
            switchoverBlocker = Optional.empty();
        } else if (BootClock.nanos() - lastSwitchoverNanos >= MIN_SWITCHOVER_INTERVAL_NANOS) {
            trySwitchover();
        }
    }

    private void reserve() {
        try {
            boolean all = true;
            for (GrowingFile file : files) {
                all &= file.reserve();
            }
            everReserved |= all;
            allocationFailure = Optional.empty();
        } catch (LinuxException e) {
            switch (e.errno()) {
                case Errno.ENOSPC, Errno.EDQUOT -> allocationFailure = Optional.of(Failures.message(e));
                case Errno.ENOENT,
                        Errno.EINTR -> {} // Renamed concurrently, or interrupted by a signal: retry at the next check.
                default -> disablePreallocation(e);
            }
        } catch (IOException e) {
            disablePreallocation(e);
        }
    }

    private void disablePreallocation(IOException e) {
        LOG.log(
                Level.WARNING,
                "could not preallocate disk space for the changelog; entries may be lost if the disk becomes full: {0}",
                e.getMessage());
        preallocationSupported = false;
    }

    private boolean isSwitchoverNeeded() {
        return (everReserved && allocationFailure.isPresent()) || isIncomplete.getAsBoolean();
    }

    private void trySwitchover() {
        try {
            requestSwitchover.run();
            lastSwitchoverNanos = BootClock.nanos();
            switchoverBlocker = Optional.empty();
            LOG.log(
                    Level.WARNING,
                    "requested a switchover to another node: {0}",
                    problem().orElse(""));
        } catch (IOException e) {
            switchoverBlocker = Optional.of(Failures.message(e));
        }
    }

    /**
     * Returns a message for the operator if the disk is full or entries could not be written, including the reason why
     * no switchover is possible.
     */
    Optional<String> problem() {
        return allocationFailure
                .map(reason ->
                        "the disk is full, and the leader can write changelog entries only until its preallocated space runs out: free disk space ("
                                + reason + ")")
                .or(() -> isIncomplete.getAsBoolean()
                        ? Optional.of("mfsmaster could not write all entries to its changelog")
                        : Optional.empty())
                .map(message -> message
                        + switchoverBlocker
                                .map(reason -> "; no other node can take over: " + reason)
                                .orElse(""));
    }
}
