package org.mfsha.node.archive;

import java.io.ByteArrayOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.mfsha.core.NodeId;
import org.mfsha.core.history.EpochRecord;
import org.mfsha.core.history.Lineage;
import org.mfsha.moosefs.files.DurableFile;
import org.mfsha.node.storage.LineageText;

/**
 * Creates small lineages, replicas and changelogs for tests. The entry with version V has the Unix timestamp
 * {@code START_SECONDS + V}, and its argument is the number of its epoch.
 */
public final class ArchiveFixtures {
    public static final long METADATA_ID = 0x5eed;
    public static final long START_SECONDS = 1_790_000_000L;

    private ArchiveFixtures() {}

    /** Returns a lineage whose epochs 1, 2, ... start at the given versions. */
    public static Lineage lineage(long... firstVersions) {
        List<EpochRecord> records = new ArrayList<>();
        for (long first : firstVersions) {
            records.add(epoch(records.size() + 1, first));
        }
        return new Lineage(records);
    }

    public static EpochRecord epoch(long number, long first) {
        return new EpochRecord(number, new NodeId("m" + number), first, EpochRecord.Reason.LEASE_LOST);
    }

    /** Describes archived entries of an epoch, or a checkpoint if both versions are equal. No file is written. */
    public static Segment segment(long epoch, long first, long next) {
        return new Segment(METADATA_ID, epoch, first, next, 0, START_SECONDS + next, "000001", Path.of("segment.zst"));
    }

    /** Returns a catalogue with one branch and no problems. */
    public static Catalogue catalogue(Lineage lineage, Segment... segments) {
        return new Catalogue(
                Path.of("archive"), List.of(segments), List.of(new Branch(METADATA_ID, lineage)), List.of(), List.of());
    }

    /** Writes a replica directory with a checkpoint, a changelog and a lineage file. */
    public static Path writeReplica(Path directory, Lineage lineage, long checkpointVersion, long next) {
        try {
            Files.createDirectories(directory);
            writeCheckpoint(directory.resolve("metadata.mfs.back"), checkpointVersion, METADATA_ID);
            writeChangelog(directory.resolve("changelog.0.mfs"), lineage, checkpointVersion, next);
            List<String> lines = new ArrayList<>(List.of("mfsha lineage 1"));
            lines.addAll(LineageText.lines(lineage));
            DurableFile.write(directory.resolve("mfsha.lineage"), lines);
            return directory;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Writes a metadata file that has no sections. */
    public static Path writeCheckpoint(Path file, long version, long id) throws IOException {
        var bytes = new ByteArrayOutputStream();
        var out = new DataOutputStream(bytes);
        out.writeBytes("MFSM 2.0");
        out.writeLong(version);
        out.writeLong(id);
        out.writeBytes("[MFS EOF MARKER]");
        return Files.write(file, bytes.toByteArray());
    }

    /** Writes a changelog with the entries from {@code first} up to {@code next}, exclusive. */
    public static Path writeChangelog(Path file, Lineage lineage, long first, long next) throws IOException {
        var text = new StringBuilder();
        for (long version = first; version < next; version++) {
            text.append(line(lineage, version));
        }
        Files.writeString(file, text, StandardCharsets.ISO_8859_1);
        return Files.setLastModifiedTime(file, FileTime.from(START_SECONDS + next - 1, TimeUnit.SECONDS));
    }

    /** Returns the changelog line for one version, including its newline. */
    public static String line(Lineage lineage, long version) {
        long epoch = new Branch(METADATA_ID, lineage).epochOf(version);
        return version + ": " + (START_SECONDS + version) + "|ACCESS(" + epoch + ")\n";
    }
}
