package org.mfsha.cli.commands;

import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.mfsha.moosefs.files.MetadataFile;
import org.mfsha.moosefs.files.Printable;
import org.mfsha.moosefs.takeover.lost.PathResolver;
import org.mfsha.moosefs.takeover.lost.UnreadableFiles;
import org.mfsha.node.archive.Catalogue;
import org.mfsha.node.archive.Timeline;
import org.mfsha.node.archive.TrialRestore;
import org.mfsha.node.config.MasterFiles;
import org.mfsha.node.control.Api;
import org.mfsha.node.storage.RejectedEntries;
import org.mfsha.node.storage.progress.Progress;

/**
 * The files that a rollback would leave unreadable. Immutable.
 *
 * @param deleted the files whose contents no longer exist
 * @param rewritten the files whose contents are newer than the earlier metadata
 */
record RollbackDamage(Files deleted, Files rewritten) {
    /** The most paths that are listed for each cause. */
    private static final int MAX_PATHS = 1_000;

    /** The number of files, and the sorted paths of the first ones, which can contain any bytes. */
    record Files(int count, List<String> paths) {
        private static Files of(MetadataFile earlier, BitSet inodes) throws IOException {
            List<Long> listed =
                    inodes.stream().limit(MAX_PATHS).asLongStream().boxed().toList();
            return new Files(
                    inodes.cardinality(),
                    PathResolver.paths(earlier, listed).stream().sorted().toList());
        }

        private void describe(String effect, List<String> lines) {
            if (count > 0) {
                lines.add("Files that will be " + effect + " (" + count + "):");
                paths.forEach(path -> lines.add("  " + Printable.of(path)));
            }
            if (count > paths.size()) {
                lines.add("  and " + (count - paths.size()) + " more");
            }
        }
    }

    /**
     * Restores the earlier and the current metadata, and compares them.
     *
     * @throws IOException if either cannot be restored, or if this host lacks the memory or the space for that
     */
    static RollbackDamage of(MasterFiles master, Catalogue node, Api.Rollback request, Progress progress)
            throws IOException, InterruptedException {
        try (TrialRestore trial = TrialRestore.open(master, "rollback")) {
            Optional<String> obstacle = trial.obstacle(node);
            if (obstacle.isPresent()) {
                throw new IOException(obstacle.get());
            }
            Timeline earlier = node.timelineEndingAt(Optional.of(request.epoch()));
            Timeline current = node.timelineEndingAt(Optional.empty());
            Set<Long> skipped = Set.copyOf(request.skipped());
            Set<Long> skippedToday = new HashSet<>(skipped);
            skippedToday.addAll(RejectedEntries.in(master.dataPath()).skippedVersions());
            // The current metadata comes first, because mfsmaster soon renames the files that it is writing.
            MetadataFile now = trial.restore(current, current.restorableEnd(), skippedToday, progress);
            MetadataFile then = trial.restore(earlier, request.version(), skipped, progress);
            UnreadableFiles files =
                    UnreadableFiles.between(then, now, Instant.now().getEpochSecond());
            return new RollbackDamage(Files.of(then, files.deleted()), Files.of(then, files.rewritten()));
        }
    }

    /** Returns the text for the confirmation. */
    String describe() {
        List<String> lines = new ArrayList<>();
        deleted.describe("permanently UNREADABLE, because their contents have been deleted", lines);
        rewritten.describe("UNREADABLE until `mfsfilerepair` accepts their newer contents", lines);
        return lines.isEmpty()
                ? "No file will be unreadable, unless it is written before the rollback."
                : String.join("\n", lines);
    }
}
