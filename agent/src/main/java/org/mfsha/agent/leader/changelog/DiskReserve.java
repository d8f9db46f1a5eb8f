package org.mfsha.agent.leader.changelog;

import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Supplier;
import org.mfsha.agent.leader.tasks.LeaderTask;
import org.mfsha.linux.Errno;
import org.mfsha.linux.LinuxException;
import org.mfsha.linux.Preallocation;
import org.mfsha.node.status.Problem;
import org.mfsha.node.status.ProblemId;
import org.mfsha.node.workers.Failures;

/**
 * Preallocates disk space for the leader's changelog files, and reports when the disk is full.
 *
 * <p>The interposer ends mfsmaster when it cannot write its changelog. With preallocated blocks it can keep writing
 * on a full disk, so a failed preallocation leaves enough time for a switchover. Entries that could not be copied from
 * the file are reported too. Not thread-safe, except for {@link #problems}.
 */
public final class DiskReserve implements LeaderTask {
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

    private final List<GrowingFile> files;
    private final BooleanSupplier isIncomplete;
    private final Function<String, Optional<String>> report;
    private boolean preallocationSupported = true;
    private boolean everReserved;
    private volatile Optional<String> allocationFailure = Optional.empty();
    private volatile Optional<String> switchoverBlocker = Optional.empty();

    /**
     * Creates the reserve for the given files. {@link #check} preallocates the space.
     *
     * @param files supply the current path of each growing file; a file that has been renamed no longer grows
     * @param isIncomplete returns whether entries are missing from mfsmaster's changelog, for any reason
     * @param report requests a switchover because of the given problem, and returns why none has started. A failed
     *     preallocation is passed to it only if an earlier one has succeeded on this leader. Otherwise two nodes with
     *     full disks would keep switching over to each other
     */
    public DiskReserve(
            List<Supplier<Path>> files, BooleanSupplier isIncomplete, Function<String, Optional<String>> report) {
        this.files = files.stream().map(GrowingFile::new).toList();
        this.isIncomplete = isIncomplete;
        this.report = report;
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

    @Override
    public Duration begin() {
        return interval();
    }

    /**
     * Runs {@link #check} periodically until this node stops serving. Unused preallocated blocks are freed when the
     * files are deleted.
     */
    @Override
    public Optional<Duration> runRound() {
        check();
        return Optional.of(interval());
    }

    @Override
    public void onLeadershipEnded() {
        try {
            for (GrowingFile file : files) {
                file.close();
            }
        } catch (LinuxException e) {
            LOG.log(
                    Level.WARNING,
                    "could not close a changelog file after preallocating disk space: {0}",
                    e.getMessage());
        }
    }

    private Duration interval() {
        return diskProblem().isEmpty() ? CHECK_INTERVAL : CHECK_INTERVAL_AFTER_FAILURE;
    }

    /** Preallocates space as needed. Reports if that fails or if entries are already missing. */
    void check() {
        if (preallocationSupported) {
            reserve();
        }
        switchoverBlocker = isSwitchoverNeeded() ? report.apply(diskProblem().orElse("")) : Optional.empty();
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
                "could not preallocate disk space for the changelog, so a full disk will end mfsmaster: {0}",
                e.getMessage());
        preallocationSupported = false;
    }

    private boolean isSwitchoverNeeded() {
        return (everReserved && allocationFailure.isPresent()) || isIncomplete.getAsBoolean();
    }

    /**
     * Returns a problem if the disk is full or entries could not be written, including the reason why
     * no switchover is possible.
     */
    @Override
    public List<Problem> problems() {
        String blocker = switchoverBlocker
                .map(reason -> "no other node can take over: " + reason)
                .orElse("");
        return diskProblem().stream()
                .map(summary -> ProblemId.LEADER_DISK_FULL.local(summary, blocker, "free disk space in DATA_PATH"))
                .toList();
    }

    private Optional<String> diskProblem() {
        return allocationFailure
                .map(reason -> "the disk is full, and the leader can write changelog entries only "
                        + "until its preallocated space runs out (" + reason + ")")
                .or(() -> isIncomplete.getAsBoolean()
                        ? Optional.of("mfsmaster could not write all entries to its changelog")
                        : Optional.empty());
    }
}
