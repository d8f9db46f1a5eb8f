package org.mfsha.cli.commands;

import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.BitSet;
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
import org.mfsha.node.storage.progress.Progress;
import org.mfsha.node.workers.Failures;

/** Describes the files that a rollback would leave unreadable. It restores the earlier and the current metadata. */
final class RollbackDamage {
    /** The most paths that are listed for each cause. */
    private static final int MAX_PATHS = 1_000;

    private RollbackDamage() {}

    /**
     * Returns the text for the confirmation. A failed comparison is only a warning, because damage to the current
     * metadata may be the very reason for the rollback.
     */
    static String describe(MasterFiles master, Catalogue node, Api.Rollback request, Progress progress)
            throws InterruptedException {
        try (TrialRestore trial = TrialRestore.open(master, "rollback")) {
            Optional<String> obstacle = trial.obstacle(node);
            if (obstacle.isPresent()) {
                return unknown(obstacle.get());
            }
            Timeline earlier = node.timelineEndingAt(Optional.of(request.epoch()));
            Timeline current = node.timelineEndingAt(Optional.empty());
            Set<Long> skipped = Set.copyOf(request.skipped());
            // The current metadata comes first, because mfsmaster soon renames the files that it is writing.
            MetadataFile now = trial.restore(current, current.restorableEnd(), skipped, progress);
            return compare(trial.restore(earlier, request.version(), skipped, progress), now);
        } catch (IOException e) {
            return unknown(Failures.message(e));
        }
    }

    private static String unknown(String reason) {
        return "WARNING: could not determine which files will be unreadable: " + reason;
    }

    static String compare(MetadataFile earlier, MetadataFile current) throws IOException {
        UnreadableFiles files =
                UnreadableFiles.between(earlier, current, Instant.now().getEpochSecond());
        List<String> lines = new ArrayList<>();
        list(earlier, files.deleted(), "permanently UNREADABLE, because their contents have been deleted", lines);
        list(earlier, files.rewritten(), "UNREADABLE until `mfsfilerepair` accepts their newer contents", lines);
        return lines.isEmpty()
                ? "No file will be unreadable, unless it is written before the rollback."
                : String.join("\n", lines);
    }

    private static void list(MetadataFile earlier, BitSet inodes, String effect, List<String> lines)
            throws IOException {
        int count = inodes.cardinality();
        if (count > 0) {
            lines.add("Files that will be " + effect + " (" + count + "):");
            PathResolver.paths(
                            earlier,
                            inodes.stream()
                                    .limit(MAX_PATHS)
                                    .mapToObj(Long::valueOf)
                                    .toList())
                    .stream()
                    .sorted()
                    .forEach(path -> lines.add("  " + Printable.of(path)));
            if (count > MAX_PATHS) {
                lines.add("  and " + (count - MAX_PATHS) + " more");
            }
        }
    }
}
