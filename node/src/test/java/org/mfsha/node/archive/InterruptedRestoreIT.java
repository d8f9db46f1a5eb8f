package org.mfsha.node.archive;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.io.TempDir;
import org.mfsha.node.config.MasterFiles;
import org.mfsha.node.storage.StoredData;
import org.mfsha.node.storage.progress.Progress;
import org.mfsha.node.testing.Await;
import org.mfsha.node.testing.ChildJvm;

/** Tests what a restore leaves behind if it is refused, or if its process gets a signal. */
@EnabledIfSystemProperty(named = "user.name", matches = "root")
final class InterruptedRestoreIT {
    @TempDir
    private Path directory;

    private Path data;

    /** Stands for a command that goes on after a failed trial, as {@code mfsha rollback} does. */
    static final class Command {
        static void main(String[] arguments) throws InterruptedException {
            MasterFiles master = masterFiles(Path.of(arguments[0]), Path.of(arguments[1]));
            try (TrialRestore trial = TrialRestore.open(master, "test")) {
                Timeline timeline = timeline(master.dataPath());
                var _ = trial.restore(timeline, timeline.restorableEnd(), Set.of(), new Progress());
            } catch (IOException e) {
                System.out.println("went on after " + e);
            }
        }
    }

    private static MasterFiles masterFiles(Path directory, Path data) {
        return new MasterFiles(data, directory.resolve("mfsmaster"), directory.resolve("mfsmaster.cfg"));
    }

    private static Timeline timeline(Path data) throws IOException {
        return Catalogue.ofNode(data).timelineEndingAt(Optional.empty());
    }

    @BeforeEach
    void copyNode() throws IOException {
        data = StoredData.copy("0.7.0/standby", directory);
        Files.writeString(directory.resolve("mfsmaster.cfg"), "WORKING_USER = root\nWORKING_GROUP = root\n");
    }

    @Test
    void signalStopsMasterAndDeletesTheCopiesOfTheMetadata() throws Exception {
        Path program = Files.writeString(
                directory.resolve("mfsmaster"), "#!/bin/sh\necho $$ >\"$0.pid\"; kill $PPID; exec sleep 60\n");
        Files.setPosixFilePermissions(program, PosixFilePermissions.fromString("rwx------"));

        String launcher = "export JAVA_TOOL_OPTIONS=-Dmfsha.synchronous=" + System.getProperty("mfsha.synchronous")
                + "; terminated() { \"$@\"; [ $? = 143 ]; }; terminated";

        String output = ChildJvm.run(launcher, Command.class, "" + directory, "" + data);

        assertThat(output).doesNotContain("went on");
        assertThat(data.resolve("run/test-trial/results")).doesNotExist();
        Path process = Path.of(
                "/proc", Files.readString(directory.resolve("mfsmaster.pid")).strip());
        Await.until("the end of mfsmaster", () -> Files.notExists(process.resolve("cwd")));
    }

    @Test
    void refusalRemovesOnlyTheDirectoriesThatItHasCreated() throws IOException {
        Path own = Files.createDirectory(directory.resolve("own"));
        var restorer = new Restorer(masterFiles(directory, data), _ -> {}, new Progress());

        assertThatThrownBy(() -> restorer.restore(timeline(data), _ -> 9_999, own.resolve("a/./b")))
                .hasMessageContaining("version 9999 cannot be restored");

        assertThat(own).isEmptyDirectory();
    }
}
