package org.mfsha.node.archive;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.mfsha.moosefs.files.ChangelogEntry;

/** Indexes the segments of one branch and determines which versions can be restored from them. Immutable. */
public final class Timeline {
    private final Branch branch;
    private final List<Segment> segments;
    private final List<Segment> checkpoints; // sorted by version
    private final List<Slice> entrySlices; // sorted by version, each truncated to the part on this branch

    /** A range of a segment's entries, from version {@code from} (inclusive) to version {@code until} (exclusive). */
    public record Slice(Segment segment, long from, long until) {}

    /**
     * A contiguous range of versions that can be restored.
     *
     * @param first the oldest version, which is that of a checkpoint
     * @param last the newest version, which is that of the first missing entry
     * @param from the time at which the checkpoint was saved, in seconds since 1970
     * @param to the time of the last entry, as far as it is known without reading the file
     */
    public record RestorableRange(long first, long last, long from, long to) {}

    /**
     * @param segments the segments in any order; may include other branches. Of two equivalent segments, the first is
     *     used.
     */
    public Timeline(Branch branch, Collection<Segment> segments) {
        this.branch = branch;
        this.segments = List.copyOf(segments);
        this.checkpoints = segments.stream()
                .filter(segment -> segment.isCheckpoint() && branch.endIn(segment) == segment.next())
                .sorted(Comparator.comparingLong(Segment::first))
                .toList();
        this.entrySlices = segments.stream()
                .map(segment -> new Slice(segment, segment.first(), branch.endIn(segment)))
                .filter(slice -> slice.until() > slice.from())
                .sorted(Comparator.comparingLong(Slice::from))
                .toList();
    }

    /** Returns the branch of this timeline. */
    public Branch branch() {
        return branch;
    }

    /** Returns all segments that were passed to the constructor. */
    public List<Segment> segments() {
        return segments;
    }

    /** Returns the checkpoints on this branch, oldest first. */
    public List<Segment> checkpoints() {
        return checkpoints;
    }

    /**
     * Returns the slices that cover the entries from version {@code from} up to the first gap, or at most up to
     * {@code until} (exclusive).
     */
    public List<Slice> slices(long from, long until) {
        List<Slice> slices = new ArrayList<>();
        long end = from;
        for (Slice each : entrySlices) {
            if (each.from() <= end && each.until() > end && end < until) {
                slices.add(new Slice(each.segment(), end, Math.min(until, each.until())));
                end = slices.getLast().until();
            }
        }
        return slices;
    }

    /** Returns the highest version that a segment of this branch reaches, whether or not it can be restored. */
    public long end() {
        return segments.stream().mapToLong(branch::endIn).max().orElse(0);
    }

    /** Returns the highest version that can be restored, or 0 if there is no checkpoint. */
    public long restorableEnd() {
        return checkpoints.isEmpty() ? 0 : contiguousEnd(checkpoints.getLast().first());
    }

    /** Returns the version of the first missing entry at or after the given version. */
    public long contiguousEnd(long from) {
        List<Slice> slices = slices(from, Long.MAX_VALUE);
        return slices.isEmpty() ? from : slices.getLast().until();
    }

    /** Returns the first version at which another timeline can extend this one, or empty if there is none. */
    public Optional<Long> firstMissingVersion(Timeline other) {
        return checkpoints.stream()
                .map(checkpoint -> contiguousEnd(checkpoint.first()))
                .filter(end -> other.contiguousEnd(end) > end)
                .min(Comparator.naturalOrder());
    }

    /**
     * Returns the newest checkpoint from which a version can be restored, or empty if the version cannot be restored.
     */
    public Optional<Segment> checkpointFor(long version) {
        return checkpoints.stream()
                .filter(checkpoint -> checkpoint.first() <= version && version <= contiguousEnd(checkpoint.first()))
                .reduce((_, later) -> later);
    }

    /** Returns the segments that are needed to restore the given version and all later restorable versions. */
    public Set<Segment> segmentsFrom(long version) {
        return Stream.concat(
                        checkpoints.stream().filter(checkpoint -> checkpoint.first() >= version),
                        entrySlices.stream()
                                .filter(slice -> slice.until() > version)
                                .map(Slice::segment))
                .collect(Collectors.toSet());
    }

    /** Returns the segments that must never be deleted: the newest checkpoint and all entries after it. */
    public Set<Segment> segmentsFromNewestCheckpoint() {
        return segmentsFrom(checkpoints.isEmpty() ? 0 : checkpoints.getLast().first());
    }

    /** Returns all restorable ranges, oldest first. The entries between two ranges are missing. */
    public List<RestorableRange> restorableRanges() {
        List<RestorableRange> ranges = new ArrayList<>();
        for (Segment checkpoint : checkpoints) {
            if (ranges.isEmpty() || ranges.getLast().last() < checkpoint.first()) {
                List<Slice> slices = slices(checkpoint.first(), Long.MAX_VALUE);
                Slice last = slices.isEmpty()
                        ? new Slice(checkpoint, checkpoint.first(), checkpoint.first())
                        : slices.getLast();
                ranges.add(new RestorableRange(
                        checkpoint.first(),
                        last.until(),
                        checkpoint.latest(),
                        last.segment().latest()));
            }
        }
        return ranges;
    }

    /** Returns an exception that reports that a target cannot be restored and lists the restorable ranges. */
    public IOException notRestorable(String target) {
        return new IOException(target + " cannot be restored; "
                + restorableRanges().stream()
                        .map(each -> each.first() + " to " + each.last() + " (" + Timestamps.format(each.from())
                                + " to " + Timestamps.format(each.to()) + ")")
                        .reduce((one, other) -> one + ", " + other)
                        .map(ranges -> "restorable versions up to epoch " + branch.epoch() + ": " + ranges)
                        .orElse("no checkpoint is available for this branch of the history"));
    }

    /**
     * Returns the version immediately before the first entry whose timestamp is later than the given time.
     *
     * @param seconds the time in seconds since 1970; all entries of that second are included
     * @throws IOException if no restorable range covers the time; the message lists the ranges
     */
    public long versionAt(long seconds) throws IOException {
        long version = 0;
        for (RestorableRange range : restorableRanges()) {
            Optional<ChangelogEntry> later = firstLaterThan(seconds, range.first());
            version = later.map(ChangelogEntry::version).orElse(range.last());
            if (version == range.first() && seconds < range.from()) {
                version = 0; // The time is after the end of the previous range and before this range's checkpoint.
            }
            if (later.isPresent() || version == 0) {
                break;
            }
        }
        if (version == 0) {
            throw notRestorable("the state at " + Timestamps.format(seconds));
        }
        return version;
    }

    private Optional<ChangelogEntry> firstLaterThan(long seconds, long from) throws IOException {
        List<ChangelogEntry> found = new ArrayList<>();
        for (Slice slice : slices(from, Long.MAX_VALUE)) {
            boolean mayContainMatch =
                    slice.segment().latest() > seconds || !slice.segment().isArchived();
            if (found.isEmpty() && mayContainMatch) {
                slice.segment().read(slice.from(), slice.until(), entry -> {
                    if (entry.seconds().orElse(0) > seconds) {
                        found.add(entry);
                    }
                    return found.isEmpty();
                });
            }
        }
        return found.stream().findFirst();
    }

    /**
     * Returns whether any entry after a version has a timestamp at or before the given time, judging only by the file
     * names.
     */
    public boolean isOutOfOrder(long version, long seconds) {
        return slices(version, Long.MAX_VALUE).stream()
                .filter(slice -> slice.from() > version)
                .anyMatch(slice ->
                        slice.segment().earliest() > 0 && slice.segment().earliest() <= seconds);
    }
}
