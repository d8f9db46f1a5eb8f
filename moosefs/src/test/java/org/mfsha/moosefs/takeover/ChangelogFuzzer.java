package org.mfsha.moosefs.takeover;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.mfsha.moosefs.files.ChangelogEntry;
import org.mfsha.moosefs.files.ChangelogReader;
import org.mfsha.moosefs.files.MetadataException;
import org.mfsha.moosefs.files.MetadataFile;
import org.mfsha.moosefs.takeover.ids.LostTail;
import org.mfsha.moosefs.takeover.lost.LostChange;
import org.mfsha.moosefs.takeover.lost.LostChangeDescriber;
import org.mfsha.moosefs.takeover.lost.PathResolver;
import org.mfsha.moosefs.takeover.replay.ReplayFilter;
import org.mfsha.moosefs.testing.TestMetadataFiles;

/**
 * Fuzzes the changelog reader and everything that interprets entries. Only the reader may reject input: a standby must
 * be able to take over after any entry, and reports must not contain control characters.
 */
public final class ChangelogFuzzer {
    private static final Path FILE = Path.of(System.getProperty("java.io.tmpdir"), "metadata.mfs");
    private static final long NOW_SECONDS = 1_790_000_000;

    private ChangelogFuzzer() {}

    public static void fuzzerInitialize() throws IOException {
        TestMetadataFiles.write(
                FILE,
                1,
                1,
                Map.of(
                        "SESS 1.6", TestMetadataFiles.sessions(1, 2),
                        "OPEN 1.0", TestMetadataFiles.openFiles(1, 2),
                        "CHNK 1.1", TestMetadataFiles.chunks(1, 0),
                        "NODE 1.4", TestMetadataFiles.inodes(1, 2, 3),
                        "FREE 1.0", TestMetadataFiles.removedInodes(4, 1)));
    }

    public static void fuzzerTestOneInput(byte[] input) throws IOException {
        MetadataFile checkpoint = MetadataFile.open(FILE);
        try (TakeoverEntries takeover = TakeoverEntries.from(checkpoint, NOW_SECONDS)) {
            replay(input, checkpoint, takeover);
        }
    }

    private static void replay(byte[] input, MetadataFile checkpoint, TakeoverEntries takeover) throws IOException {
        ReplayFilter filter = ReplayFilter.from(checkpoint, _ -> false);
        List<ChangelogEntry> entries = entries(input);
        var describer = new LostChangeDescriber(PathResolver.before(entries, Optional.empty(), List.of()));
        for (ChangelogEntry entry : entries) {
            assertThat(entry.maskedBytes()).endsWith((byte) '\n');
            assertThat(entry.replayBytes()).endsWith((byte) '\n');
            takeover.accept(filter.accept(entry) ? entry : ReplayFilter.effectOfMasked(entry));
            LostChange change = describer.describe(entry); // Its paths keep every byte, and appear only in JSON.
            assertThat(change.operation() + change.format()).doesNotContainPattern("\\p{Cc}");
        }
        for (ChangelogEntry correction : filter.corrections(takeover.nextVersion(), NOW_SECONDS)) {
            takeover.accept(correction);
        }
        boolean tailMayBeLost = input.length % 64 == 0; // Rarely, because it adds a thousand entries.
        for (ChangelogEntry planned : takeover.plan(
                        takeover.nextVersion(), NOW_SECONDS, new LostTail(tailMayBeLost, tailMayBeLost ? 1 : 0))
                .entries()) {
            takeover.accept(planned);
        }
    }

    /** Returns the entries before the first invalid line, renumbered from 1. */
    private static List<ChangelogEntry> entries(byte[] input) throws IOException {
        List<ChangelogEntry> entries = new ArrayList<>();
        try (ChangelogReader reader = ChangelogReader.of(FILE, new ByteArrayInputStream(input))) {
            for (var entry = reader.next(); entry.isPresent(); entry = reader.next()) {
                entries.add(new ChangelogEntry(entries.size() + 1L, entry.get().text()));
            }
        } catch (MetadataException _) {
            // Invalid input.
        }
        return entries;
    }
}
