package org.mfsha.node.archive;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Selects the files to delete from an archive. Has no side effects.
 * <ul>
 *   <li>By age: items older than the cutoff are deleted, except for those needed to restore a time after the cutoff,
 *       namely the last checkpoint before the cutoff and the entries that follow it.
 *   <li>By size: the oldest items are deleted first.
 *   <li>The newest checkpoint and the entries after it are never deleted. Entries that were lost with a leader are not
 *       deleted before they expire, because the archive may hold the only copy.
 * </ul>
 */
public final class Retention {
    private Retention() {}

    /**
     * A file or directory that is subject to retention.
     *
     * @param path the path of a segment or of a retained quarantine directory
     * @param archivedAtSeconds the time at which the item was archived, in seconds since 1970
     * @param mayHoldLostChanges whether the item may contain the only copy of lost changelog entries
     * @param segment the segment, or empty for a quarantine directory
     */
    public record Item(
            Path path, long bytes, long archivedAtSeconds, boolean mayHoldLostChanges, Optional<Segment> segment) {
        private boolean isIn(Set<Segment> segments) {
            return segment.filter(segments::contains).isPresent();
        }
    }

    /** The paths to delete and the total size of the remaining items. */
    public record RetentionDecision(List<Path> paths, long remainingBytes) {}

    /**
     * Selects the items to delete.
     *
     * @param timeline the timeline of the cluster's current branch
     * @param maxBytes the maximum total size of all items
     * @param cutoffSeconds the time before which items have expired, in seconds since 1970
     */
    public static RetentionDecision decide(List<Item> items, Timeline timeline, long maxBytes, long cutoffSeconds) {
        long pivot = timeline.checkpoints().stream()
                .filter(checkpoint -> checkpoint.latest() <= cutoffSeconds)
                .reduce((_, later) -> later)
                .or(() -> timeline.checkpoints().stream().findFirst())
                .map(Segment::first)
                .orElse(0L);
        Set<Segment> neededAfterCutoff = timeline.segmentsFrom(pivot);
        Set<Segment> neededForLatest = timeline.segmentsFromNewestCheckpoint();
        List<Path> paths = new ArrayList<>();
        List<Item> deletable = new ArrayList<>();
        long remainingBytes = 0;
        for (Item item : items) {
            boolean expired = item.archivedAtSeconds() < cutoffSeconds;
            if (expired && !item.isIn(neededAfterCutoff)) {
                paths.add(item.path());
                continue;
            }
            remainingBytes += item.bytes();
            if (!item.isIn(neededForLatest) && (expired || !item.mayHoldLostChanges())) {
                deletable.add(item);
            }
        }
        deletable.sort(Comparator.comparingLong(
                item -> item.segment().map(Segment::latest).orElse(item.archivedAtSeconds())));
        for (Item item : deletable) {
            if (remainingBytes > maxBytes) {
                paths.add(item.path());
                remainingBytes -= item.bytes();
            }
        }
        return new RetentionDecision(paths, remainingBytes);
    }
}
