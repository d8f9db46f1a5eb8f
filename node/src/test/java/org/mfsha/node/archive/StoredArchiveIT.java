package org.mfsha.node.archive;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.mfsha.moosefs.files.FileName;
import org.mfsha.moosefs.files.MetadataFile;
import org.mfsha.moosefs.takeover.tracking.TolerantReader;
import org.mfsha.node.config.MasterFiles;
import org.mfsha.node.installation.MasterProgram;
import org.mfsha.node.storage.StoredData;
import org.mfsha.node.storage.progress.Progress;

/** Restores the archives of {@link StoredData} with a real mfsmaster. MooseFS 4 has written them. */
class StoredArchiveIT {
    @TempDir
    private Path directory;

    @ParameterizedTest
    @CsvSource({
        "0.7.0/standby/archive, 53, file other",
        "0.7.0/standby/archive, 40, file",
        "0.8.0/backup, 53, file other",
        "oldest-archive, 30, file"
    })
    void restoresVersionWithItsFiles(String name, long version, String files) throws Exception {
        assumeTrue(Files.isExecutable(ReferenceMaster.PROGRAM), "mfsmaster is not installed");
        assumeTrue(!MasterProgram.version(ReferenceMaster.PROGRAM).startsWith("3."), "the archives need MooseFS 4");
        Path cfg = Files.writeString(directory.resolve("mfsmaster.cfg"), "WORKING_USER = root\nWORKING_GROUP = root\n");
        Timeline timeline = Catalogue.ofCopy(StoredData.ROOT.resolve(name)).timelineEndingAt(Optional.empty());

        MetadataFile restored = new Restorer(
                        new MasterFiles(directory, ReferenceMaster.PROGRAM, cfg), _ -> {}, new Progress())
                .restore(timeline, _ -> version, directory.resolve("restored"));

        assertThat(restored.version()).isEqualTo(version);
        List<String> names = new ArrayList<>();
        new TolerantReader().read(restored, "EDGE", edge -> names.add(FileName.of(edge.content("name"))));
        assertThat(names).containsExactlyInAnyOrder(files.split(" "));
    }

    @Test
    void trialRestoreLeavesNoMetadataBehind() throws Exception {
        assumeTrue(Files.isExecutable(ReferenceMaster.PROGRAM), "mfsmaster is not installed");
        assumeTrue(!MasterProgram.version(ReferenceMaster.PROGRAM).startsWith("3."), "the archives need MooseFS 4");
        Path cfg = Files.writeString(directory.resolve("mfsmaster.cfg"), "WORKING_USER = root\nWORKING_GROUP = root\n");
        Path data = StoredData.copy("0.7.0/standby", directory);
        Catalogue node = Catalogue.ofNode(data);
        MetadataFile restored;

        try (TrialRestore trial = TrialRestore.open(new MasterFiles(data, ReferenceMaster.PROGRAM, cfg), "backup")) {
            assertThat(trial.obstacle(node)).isEmpty();
            restored = trial.restore(node.timelineEndingAt(Optional.empty()), 40, Set.of(), new Progress());
            assertThat(MetadataFile.open(restored.path()).version()).isEqualTo(40);
        }

        assertThat(restored.path().getParent()).isEmptyDirectory();
    }
}
