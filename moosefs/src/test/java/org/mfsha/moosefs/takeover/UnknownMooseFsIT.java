package org.mfsha.moosefs.takeover;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Predicate;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.mfsha.moosefs.compare.ComparisonResult;
import org.mfsha.moosefs.compare.MetadataComparison;
import org.mfsha.moosefs.files.ChangelogEntry;
import org.mfsha.moosefs.files.MetadataFile;
import org.mfsha.moosefs.files.ReplicaDir;
import org.mfsha.moosefs.files.ReplicaDirAssembler;
import org.mfsha.moosefs.files.ReplicaDirSource;
import org.mfsha.moosefs.takeover.ids.LostTail;
import org.mfsha.moosefs.testing.SampleFileSystem;
import org.mfsha.moosefs.testing.TestMetadataFiles;

/**
 * Tests compatibility with a future MooseFS version, simulated by altering the operation names and section layouts of
 * the installed one.
 */
@Tag("moosefs")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class UnknownMooseFsIT {
    private SampleFileSystem fileSystem;

    /** The changelog entries. The last one starts a write that is never finished. */
    private List<ChangelogEntry> history;

    private Path directory;

    @BeforeAll
    void createFileSystem(@TempDir Path temporary) throws Exception {
        directory = temporary;
        fileSystem = SampleFileSystem.create(temporary);
        history = fileSystem.entriesWith(
                "SESADD(#77,1,8,0000,0,0,999,999,1,9,0,4294967295,0x00000000,2130706433,/mnt/c):3",
                "SESDEL(3)",
                "CHUNKADD(10,1,1800001000)",
                "WRITE(3,2,1,0):11");
    }

    /** mfsmaster replays the original operation, and aborts if a takeover entry is invalid. */
    @ParameterizedTest
    @ValueSource(strings = {"SESADD", "SESDEL", "CREATE", "SNAPSHOT", "ACQUIRE", "WRITE", "UNLOCK", "CHUNKADD"})
    void mfsmasterAcceptsTakeoverEntriesWhenOneOperationIsUnknown(String unknown) throws Exception {
        assumeTrue(
                history.stream().anyMatch(entry -> entry.operationName().equals(Optional.of(unknown))),
                "the operation does not occur with the installed MooseFS version");
        TakeoverEntries planner = plannerWithUnknown(unknown::equals);

        assertThat(planner.unrecognized()).containsExactly("changelog operation " + renamed(unknown));
        assertThat(restoredWith(unknown, planner).version()).isEqualTo(planner.nextVersion());
    }

    @Test
    void mfsmasterAcceptsTakeoverEntriesWhenAllOperationsAreUnknown() throws Exception {
        TakeoverEntries planner = plannerWithUnknown(_ -> true);

        assertThat(planner.unrecognized()).hasSizeGreaterThan(5);
        assertThat(restoredWith("all", planner).version()).isEqualTo(planner.nextVersion());
    }

    @Test
    void buildsReplicaAndPlansTakeoverFromMetadataWithUnknownLayouts() throws Exception {
        Path source = Files.createDirectory(directory.resolve("source"));
        withNewerLayouts(fileSystem.saved("saved"), source.resolve("metadata.mfs"), (byte) 1);
        MetadataFile checkpoint = MetadataFile.open(source.resolve("metadata.mfs"));
        long version = checkpoint.version();
        Files.writeString(
                source.resolve("changelog.0.mfs"),
                version + ": 1800000001|WORM_SEAL[3;forever]\n" + (version + 1)
                        + ": 1800000002|SESADD(#77,1,8,0000,0,0,999,999,0xFFFF,0,1,0x0,1,{new},/mnt/c):7\n");

        ReplicaDir replica = ReplicaDirAssembler.assemble(
                ReplicaDirSource.scan(source), directory.resolve("image"), OptionalLong.empty());
        assertThat(replica.nextVersion()).isEqualTo(version + 2);

        TakeoverEntries planner = TakeoverEntries.from(MetadataFile.open(replica.checkpoint()), SampleFileSystem.NOW);
        for (String line : Files.readAllLines(replica.changelog())) {
            planner.accept(ChangelogEntry.split(line));
        }
        TakeoverEntries.Plan plan = planner.plan(version + 2, SampleFileSystem.NOW + 3, new LostTail(true, 1));
        assertThat(plan.entries()).extracting(ChangelogEntry::text).containsExactly("1800000003|SESDISCONNECTED(7)");
        assertThat(plan.idsAreSafe()).isFalse();
        assertThat(planner.unrecognized())
                .contains("changelog operation without a name")
                .anyMatch(name -> name.matches("section SESS 1\\.1\\d"))
                .hasSizeBetween(7, 9);
    }

    @Test
    void comparisonSkipsAndReportsSectionsWithUnknownLayout() throws Exception {
        MetadataFile saved = fileSystem.saved("compared");
        MetadataFile leader = withNewerLayouts(saved, directory.resolve("leader"), (byte) 1);
        MetadataFile local = withNewerLayouts(saved, directory.resolve("here"), (byte) 2);

        ComparisonResult comparison = MetadataComparison.of(leader, local);

        assertThat(comparison.isEqual()).isTrue();
        assertThat(comparison.sections()).isEmpty();
        assertThat(comparison.skipped()).hasSize(saved.sections().size() + 1).contains("WORM (layout 1.0)");
    }

    private TakeoverEntries plannerWithUnknown(Predicate<String> unknown) throws IOException {
        TakeoverEntries planner = TakeoverEntries.from(fileSystem.checkpoint(), SampleFileSystem.NOW);
        for (ChangelogEntry entry : history) {
            String operation = entry.operationName().orElseThrow();
            planner.accept(
                    unknown.test(operation)
                            ? new ChangelogEntry(
                                    entry.version(), entry.text().replaceFirst(operation, renamed(operation)))
                            : entry);
        }
        return planner;
    }

    private MetadataFile restoredWith(String name, TakeoverEntries planner) throws Exception {
        List<ChangelogEntry> entries = new ArrayList<>(history);
        for (ChangelogEntry entry : planner.plan(planner.nextVersion(), SampleFileSystem.NOW + 1, new LostTail(true, 1))
                .entries()) {
            entries.add(entry);
            planner.accept(entry);
        }
        return fileSystem.replay("without-" + name, entries);
    }

    /**
     * Returns an unknown operation name. It keeps the first three letters, which indicate what the operation applies
     * to.
     */
    private static String renamed(String operation) {
        return operation.substring(0, 3) + "_NEW" + operation.substring(3);
    }

    /**
     * Writes a copy of the metadata in which every section has a later layout version and longer records, and one
     * section is added.
     */
    private static MetadataFile withNewerLayouts(MetadataFile checkpoint, Path file, byte filler) throws IOException {
        Map<String, byte[]> sections = new LinkedHashMap<>();
        for (MetadataFile.Section section : checkpoint.sections()) {
            try (InputStream in = checkpoint.open(section)) {
                byte[] content = in.readAllBytes();
                byte[] longer = new byte[content.length * 2];
                for (int i = 0; i < content.length; i++) {
                    longer[2 * i] = content[i];
                    longer[2 * i + 1] = filler;
                }
                sections.put(section.name() + " 1.>", longer);
            }
        }
        sections.put("WORM 1.0", new byte[] {filler});
        return MetadataFile.open(
                TestMetadataFiles.write(file, checkpoint.version(), checkpoint.metadataId(), sections));
    }
}
