package org.mfsha.moosefs.compare;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.mfsha.moosefs.files.ChangelogEntry;
import org.mfsha.moosefs.files.MetadataFile;
import org.mfsha.moosefs.takeover.TakeoverEntries;
import org.mfsha.moosefs.takeover.ids.LostTail;
import org.mfsha.moosefs.takeover.lost.PathResolver;
import org.mfsha.moosefs.takeover.replay.ReplayFilter;

/** Fuzzes the readers of metadata files. They may throw only IOException, and a file must be equal to itself. */
public final class MetadataFuzzer {
    private static final Path FILE = Path.of(System.getProperty("java.io.tmpdir"), "metadata.mfs");
    private static final long NOW_SECONDS = 1_790_000_000;

    private MetadataFuzzer() {}

    public static void fuzzerTestOneInput(byte[] input) throws IOException {
        Files.write(FILE, input);
        try {
            MetadataFile file = MetadataFile.open(FILE);
            try (TakeoverEntries takeover = TakeoverEntries.from(file, NOW_SECONDS)) {
                takeover.plan(file.version(), NOW_SECONDS, new LostTail(true, 1));
            }
            ReplayFilter.from(file, _ -> false);
            PathResolver.before(
                    List.of(new ChangelogEntry(file.version(), "1|LENGTH(3,0,0)")), Optional.of(file), List.of());
            assertThat(MetadataComparison.of(file, file).divergences()).isEmpty();
        } catch (IOException _) {
            // Invalid input.
        }
    }
}
