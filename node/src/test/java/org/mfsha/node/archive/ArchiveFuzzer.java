package org.mfsha.node.archive;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import org.mfsha.linux.zstd.ZstdInput;
import org.mfsha.linux.zstd.ZstdOutput;
import org.mfsha.moosefs.files.DurableFile;
import org.mfsha.node.storage.FileTrees;

/**
 * Fuzzes the reading of an archive with one epoch. The input has four parts, separated by NUL: the name of the epoch's
 * directory, its lineage, the name of a segment, and the segment's uncompressed content. The whole input is also
 * decompressed as a Zstandard stream. Damage may cause only IOException.
 */
public final class ArchiveFuzzer {
    private static final Path ROOT = Path.of(System.getProperty("java.io.tmpdir"), "archive");
    private static final String NAME = "[a-z][a-zA-Z0-9.-]{0,200}";

    private ArchiveFuzzer() {}

    public static void fuzzerTestOneInput(byte[] input) throws IOException {
        String[] parts = new String(input, StandardCharsets.ISO_8859_1).split("\0", 4);
        try (var in = new ZstdInput(new ByteArrayInputStream(input))) {
            in.readNBytes(1 << 20);
        } catch (IOException _) {
            // Damaged compressed data.
        }
        if (parts.length < 4 || !parts[0].matches(NAME) || !parts[2].matches(NAME)) {
            return;
        }
        FileTrees.delete(ROOT);
        Path epoch = Files.createDirectories(ROOT.resolve(parts[0]));
        DurableFile.write(epoch.resolve("lineage"), parts[1].lines().toList());
        ArchiveFixtures.writeCheckpoint(epoch.resolve("checkpoint-1-1-a.zst"), 1, 1);
        try (var out = new ZstdOutput(Files.newOutputStream(epoch.resolve(parts[2])))) {
            out.write(parts[3].getBytes(StandardCharsets.ISO_8859_1));
        }
        try {
            Catalogue catalogue = Catalogue.ofCopy(ROOT);
            Timeline timeline = catalogue.timelineEndingAt(Optional.empty());
            timeline.restorableRanges();
            for (Segment segment : catalogue.segments().reversed()) {
                if (!segment.file().endsWith("checkpoint-1-1-a.zst")) {
                    segment.check();
                }
            }
            timeline.versionAt(2);
        } catch (IOException _) {
            // A damaged archive.
        }
    }
}
