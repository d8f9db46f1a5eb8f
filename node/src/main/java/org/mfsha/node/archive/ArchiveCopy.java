package org.mfsha.node.archive;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.mfsha.core.history.EpochRecord;
import org.mfsha.moosefs.files.DurableFile;
import org.mfsha.node.storage.progress.FileReadTracker;
import org.mfsha.node.storage.progress.Progress;

/**
 * Brings the archive in a backup up to date with a node's history. It writes only the entries and checkpoints that the
 * copy lacks, and never changes a segment, so that a tool such as rsync transfers only the new files. The copy can be
 * restored after an interruption at any point. Not thread-safe.
 */
public final class ArchiveCopy {
    private final Archive target;
    private final Catalogue source;
    private final Timeline current;
    private final Consumer<String> warnings;

    /** The target's segments, without those that are known to be corrupt. */
    private final List<Segment> held = new ArrayList<>();

    private final Set<Segment> corrupt = new HashSet<>();
    private final Set<Segment> intact = new HashSet<>();
    private final Map<Long, Branch> branches = new HashMap<>();
    private final AtomicLong copiedBytes = new AtomicLong();

    /**
     * @param current the timeline of {@code source} whose newest version the copy must reach
     * @param warnings receives a message for each corrupt file
     */
    public ArchiveCopy(Archive target, Catalogue source, Timeline current, Consumer<String> warnings) {
        this.target = target;
        this.source = source;
        this.current = current;
        this.warnings = warnings;
    }

    /**
     * Adds what the copy lacks. Reads each new file again, and each that the newest version needs.
     *
     * @return the new files
     * @throws IOException before any change, if the copy holds the history of another cluster or a later one
     */
    public List<Path> update(Progress progress) throws IOException {
        Catalogue before = target.read();
        requireSameHistory(before);
        held.addAll(before.segments());
        discardCorruptFiles(progress);
        Set<Segment> old = Set.copyOf(held);
        List<Segment> missing = source.archived().stream()
                .filter(segment -> segment.metadataId() == current.branch().metadataId() && !isIn(held, segment))
                .toList();
        progress.start(
                "copying the archive",
                missing.stream()
                        .map(Segment::file)
                        .mapToLong(FileReadTracker::size)
                        .sum(),
                copiedBytes::get);
        for (Segment segment : missing) {
            copyArchived(segment);
        }
        copyNewest();
        target.addLineage(current.branch()); // Marks where earlier epochs end, even if this one has no entry yet.
        discardCorruptFiles(progress); // A new file may have made an older one necessary.
        copyNewest();
        return held.stream()
                .filter(segment -> !old.contains(segment))
                .map(Segment::file)
                .toList();
    }

    /** A cluster that is created from a backup has the same metadata id, but counts its epochs from 1 again. */
    private void requireSameHistory(Catalogue copy) throws IOException {
        Branch own = current.branch();
        boolean isForeign = copy.segments().stream().anyMatch(segment -> segment.metadataId() != own.metadataId())
                || copy.branches().stream()
                        .flatMap(branch -> branch.lineage().records().stream())
                        .anyMatch(
                                theirs -> own.lineage().records().stream().anyMatch(ours -> contradict(ours, theirs)));
        if (isForeign) {
            throw new IOException(target.root() + " holds the backup of another cluster; specify a new directory");
        }
        long newest = copy.branches().stream().mapToLong(Branch::epoch).max().orElse(0);
        if (newest > own.epoch()) {
            throw new IOException(target.root() + " has reached epoch " + newest + ", but this node only epoch "
                    + own.epoch() + "; wait until the node has caught up, or specify a new directory");
        }
    }

    private static boolean contradict(EpochRecord ours, EpochRecord theirs) {
        return ours.epoch() == theirs.epoch()
                && ours.firstVersion() != theirs.firstVersion()
                && ours.firstVersion() != EpochRecord.SAME_LOG
                && theirs.firstVersion() != EpochRecord.SAME_LOG;
    }

    private void discardCorruptFiles(Progress progress) throws IOException {
        for (List<Segment> unread = unreadButNeeded(); !unread.isEmpty(); unread = unreadButNeeded()) {
            progress.start(
                    "checking the backup",
                    FileReadTracker.byThisProcess(
                            unread.stream().map(Segment::file).toList()));
            for (Segment segment : unread) {
                try {
                    segment.check();
                    intact.add(segment);
                } catch (Segment.CorruptSegmentException e) {
                    // The new name keeps the file for diagnosis, and makes `archive verify` report it.
                    Path aside = segment.file().resolveSibling(segment.file().getFileName() + ".corrupt");
                    DurableFile.move(segment.file(), aside);
                    held.remove(segment);
                    warnings.accept(e.getMessage() + "; it is now named " + aside.getFileName() + ". Check that disk");
                }
            }
        }
    }

    private List<Segment> unreadButNeeded() {
        return new Timeline(current.branch(), held)
                .segmentsFromNewestCheckpoint().stream()
                        .filter(segment -> !intact.contains(segment))
                        .toList();
    }

    private void copyArchived(Segment segment) throws IOException {
        try {
            if (segment.isCheckpoint()) {
                add(new Timeline.Slice(segment, segment.first(), segment.next()));
            } else {
                addEntries(new Timeline.Slice(segment, endIn(held, segment), segment.next()));
            }
        } catch (Segment.CorruptSegmentException e) {
            if (!e.segment().equals(segment)) {
                throw e;
            }
            corrupt.add(segment);
            warnings.accept(e.getMessage() + "; the backup lacks this file");
        }
        copiedBytes.addAndGet(FileReadTracker.size(segment.file()));
    }

    /** Adds the entries that the node has not archived yet, and a checkpoint if they do not continue the copy. */
    private void copyNewest() throws IOException {
        var usable = new Timeline(
                current.branch(),
                current.segments().stream()
                        .filter(segment -> !corrupt.contains(segment))
                        .toList());
        long end = current.restorableEnd();
        long from = new Timeline(current.branch(), held).restorableEnd();
        if (from == 0 || usable.contiguousEnd(from) < end) {
            Segment checkpoint =
                    usable.checkpointFor(end).orElseThrow(() -> usable.notRestorable("the newest version"));
            from = checkpoint.first();
            add(new Timeline.Slice(checkpoint, from, from));
        }
        for (Timeline.Slice slice : usable.slices(from, end)) {
            addEntries(slice);
        }
    }

    private void addEntries(Timeline.Slice slice) throws IOException {
        for (long from = slice.from(); from < slice.until(); from += Archive.ENTRIES_PER_FILE) {
            add(new Timeline.Slice(slice.segment(), from, Math.min(slice.until(), from + Archive.ENTRIES_PER_FILE)));
        }
    }

    private void add(Timeline.Slice slice) throws IOException {
        Segment added = target.add(slice, branchOf(slice.segment().epoch()));
        added.check();
        intact.add(added);
        held.add(added);
    }

    private Branch branchOf(long epoch) throws IOException {
        if (current.branch().lineage().contains(epoch)) {
            return current.branch();
        }
        Branch known = branches.get(epoch);
        if (known == null) {
            known = source.timelineEndingAt(Optional.of(epoch)).branch();
            branches.put(epoch, known);
        }
        return known;
    }

    /** Returns whether the segments contain a checkpoint, or all entries of a segment. */
    private static boolean isIn(List<Segment> segments, Segment wanted) {
        return wanted.isCheckpoint()
                ? segments.stream()
                        .anyMatch(each ->
                                each.isCheckpoint() && each.epoch() == wanted.epoch() && each.first() == wanted.first())
                : endIn(segments, wanted) >= wanted.next();
    }

    /** Returns the version of a segment's first entry that other segments lack. */
    private static long endIn(List<Segment> segments, Segment wanted) {
        long end = wanted.first();
        for (Segment each : segments.stream()
                .filter(segment -> segment.epoch() == wanted.epoch()
                        && segment.next() > wanted.first()
                        && segment.first() < wanted.next())
                .sorted(Comparator.comparingLong(Segment::first))
                .toList()) {
            end = each.first() <= end ? Math.max(end, each.next()) : end;
        }
        return end;
    }

    /**
     * Deletes old files by the rules of {@link Retention}, after {@link #update}. What the node's archive still has is
     * kept, because the next update would copy it again. A wrong clock on this host alone deletes nothing early.
     *
     * @return the number of deleted files
     */
    public int prune(Instant now, long keepDays, long maxBytes) throws IOException {
        var timeline = new Timeline(current.branch(), held);
        List<Retention.Item> items = new ArrayList<>();
        for (Segment segment : held) {
            boolean hasDiverged = timeline.branch().endIn(segment) < segment.next();
            items.add(new Retention.Item(
                    segment.file(), Files.size(segment.file()), segment.latest(), hasDiverged, Optional.of(segment)));
        }
        long newest = held.stream().mapToLong(Segment::latest).max().orElse(0);
        long cutoff = Math.min(now.getEpochSecond(), newest)
                - Duration.ofDays(keepDays).toSeconds();
        Set<Path> selected =
                Set.copyOf(Retention.decide(items, timeline, maxBytes, cutoff).paths());
        List<Segment> archived = source.archived();
        List<Segment> expired = held.stream()
                .filter(segment -> selected.contains(segment.file()) && !isIn(archived, segment))
                .toList();
        for (Segment segment : expired) {
            target.remove(segment.file());
        }
        held.removeAll(expired);
        target.removeEmpty(current.branch().epoch());
        return expired.size();
    }
}
