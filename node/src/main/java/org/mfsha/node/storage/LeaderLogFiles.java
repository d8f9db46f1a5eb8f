package org.mfsha.node.storage;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;
import org.mfsha.core.history.EpochRecord;
import org.mfsha.core.history.Lineage;

/**
 * Locates the files of the leader log, which is the leader's copy of the changelog entries that its mfsmaster has
 * written.
 */
public final class LeaderLogFiles {
    private static final String SUFFIX = ".mfs";

    private LeaderLogFiles() {}

    /**
     * Returns the first file of an epoch's leader log. Further segments may follow in the same directory; see
     * {@code SegmentedChangelog}.
     */
    static Path first(Path root, long epoch) {
        return root.resolve("leader-log").resolve(String.format(Locale.ROOT, "epoch-%06d%s", epoch, SUFFIX));
    }

    /**
     * Returns the existing files of the last log in a lineage, oldest first. The log spans the last epoch and any
     * preceding epochs that it continues through an epoch bump.
     *
     * @param root the agent's DATA_PATH
     */
    public static List<Path> of(Path root, Lineage lineage) throws IOException {
        List<Path> files = new ArrayList<>();
        for (EpochRecord record : lineage.records().reversed()) {
            files.addAll(0, segments(first(root, record.epoch())));
            if (record.firstVersion() != EpochRecord.SAME_LOG) {
                break;
            }
        }
        return files;
    }

    private static List<Path> segments(Path first) throws IOException {
        if (Files.notExists(first.getParent())) {
            return List.of();
        }
        String name = first.getFileName().toString();
        String stem = name.substring(0, name.length() - SUFFIX.length()) + ".";
        try (Stream<Path> files = Files.list(first.getParent())) {
            List<Path> segments = new ArrayList<>(
                    files.filter(file -> file.getFileName().toString().startsWith(stem) && !file.equals(first))
                            .sorted()
                            .toList());
            if (Files.exists(first)) {
                segments.addFirst(first);
            }
            return segments;
        }
    }
}
