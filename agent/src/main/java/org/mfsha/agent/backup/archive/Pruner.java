package org.mfsha.agent.backup.archive;

import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.mfsha.node.archive.Archive;
import org.mfsha.node.archive.Branch;
import org.mfsha.node.archive.Retention;
import org.mfsha.node.archive.Segment;
import org.mfsha.node.archive.Timeline;
import org.mfsha.node.config.ByteSize;
import org.mfsha.node.status.Problem;
import org.mfsha.node.status.ProblemId;
import org.mfsha.node.workers.Failures;

/**
 * Deletes the files that {@link Retention} selects, after checking that the newest checkpoint and the entries after it
 * are intact. Not thread-safe.
 */
final class Pruner {
    private static final Logger LOG = System.getLogger(Pruner.class.getName());
    private static final String CORRUPT_LABEL = "damaged";
    private static final int MAX_CATCH_UP_FACTOR = 10;

    private final Archive archive;
    private final Quarantine quarantine;
    private final Clock clock;
    private final LongSupplier nanos;
    private final Set<Segment> knownIntact = new HashSet<>();
    private Optional<Long> cutoff = Optional.empty();
    private long cutoffUpdatedNanos;

    /**
     * @param clock the wall clock
     * @param nanos a monotonic clock
     */
    Pruner(Archive archive, Quarantine quarantine, Clock clock, LongSupplier nanos) {
        this.archive = archive;
        this.quarantine = quarantine;
        this.clock = clock;
        this.nanos = nanos;
        this.cutoffUpdatedNanos = nanos.getAsLong();
    }

    /**
     * Deletes files that have expired or exceed the size limit, or whose space the disk needs.
     *
     * @param branch the cluster's current branch
     * @param missingBytes the amount by which the disk's free space is below its floor
     * @return the problems that need the operator's attention
     */
    List<Problem> prune(Branch branch, long keepDays, long maxBytes, long missingBytes) throws IOException {
        archive.removeEmpty();
        Timeline timeline = archive.read().timelineOf(branch);
        List<Retention.Item> items = quarantine.retainedItems();
        for (Segment segment : timeline.segments()) {
            items.add(new Retention.Item(
                    segment.file(),
                    Files.size(segment.file()),
                    Archive.modified(segment.file()),
                    timeline.branch().endIn(segment) < segment.next(),
                    Optional.of(segment)));
        }
        long fittingBytes = items.stream().mapToLong(Retention.Item::bytes).sum() - missingBytes;
        Retention.RetentionDecision decision =
                Retention.decide(items, timeline, Math.min(maxBytes, fittingBytes), cutoff(items, keepDays));
        if (!decision.paths().isEmpty() && isIntact(timeline.segmentsFromNewestCheckpoint())) {
            String cause = missingBytes > 0 ? "a shortage of disk space" : "the age or size limit";
            archive.runIfNoReaders(() -> {
                for (Path path : decision.paths()) {
                    LOG.log(Level.INFO, "deleting {0} from the archive because of {1}", path, cause);
                    archive.remove(path);
                }
            });
        }
        List<Problem> problems = new ArrayList<>();
        if (decision.remainingBytes() > maxBytes) {
            problems.add(ProblemId.ARCHIVE_TOO_LARGE.local(
                    "the archive uses " + decision.remainingBytes() / (1 << 20)
                            + " MiB, which exceeds ARCHIVE_MAX_SIZE (" + maxBytes / (1 << 20) + " MiB)",
                    "nothing more can be deleted, because only the newest restorable metadata and lost changes"
                            + " newer than ARCHIVE_KEEP_DAYS remain",
                    "increase ARCHIVE_MAX_SIZE"));
        }
        if (decision.remainingBytes() > fittingBytes) {
            problems.add(ProblemId.DISK_SPACE_LOW.local(
                    "the disk of " + archive.root() + " needs "
                            + ByteSize.format(decision.remainingBytes() - fittingBytes) + " more free space",
                    "the archive keeps only the newest restorable metadata and lost changes",
                    "free some space, or move DATA_PATH to a larger disk"));
        }
        for (Path quarantined : Archive.list(archive.root())) {
            if (quarantined.toString().endsWith(CORRUPT_LABEL)) {
                problems.add(ProblemId.ARCHIVE_FAILED.local(
                        "a corrupt archive file was quarantined in " + quarantined + " and is no longer used",
                        "inspect the directory, then delete it"));
            }
        }
        return problems;
    }

    /**
     * Advances and returns the retention cutoff, the time before which files have expired. The cutoff follows the wall
     * clock, which may be wrong, and deletion is irreversible. It therefore starts at the oldest item and advances at
     * most {@value #MAX_CATCH_UP_FACTOR} times as fast as real time. A clock that is a year ahead for one minute
     * expires ten minutes of history, and a node that was down for a month catches up in three days.
     */
    long cutoff(List<Retention.Item> items, long keepDays) {
        long elapsedSeconds = TimeUnit.NANOSECONDS.toSeconds(nanos.getAsLong() - cutoffUpdatedNanos);
        cutoffUpdatedNanos += TimeUnit.SECONDS.toNanos(elapsedSeconds);
        long target = clock.instant().minus(Duration.ofDays(keepDays)).getEpochSecond();
        long previous = cutoff.orElseGet(() -> items.stream()
                .mapToLong(Retention.Item::archivedAtSeconds)
                .min()
                .orElse(target));
        cutoff = Optional.of(Math.min(target, previous + MAX_CATCH_UP_FACTOR * elapsedSeconds));
        return cutoff.get();
    }

    /**
     * Returns whether the retained segments are intact, reading each one completely the first time. Called before older
     * files are deleted. A corrupt segment is quarantined.
     */
    private boolean isIntact(Set<Segment> retained) throws IOException {
        knownIntact.retainAll(retained);
        for (Segment segment : retained) {
            if (!knownIntact.contains(segment)) {
                try {
                    segment.check();
                    knownIntact.add(segment);
                } catch (Segment.CorruptSegmentException e) {
                    quarantine.quarantine(segment.file(), CORRUPT_LABEL, Failures.message(e));
                    return false;
                }
            }
        }
        return true;
    }
}
