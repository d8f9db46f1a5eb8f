package org.mfsha.cli.setup;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.mfsha.moosefs.config.MasterConfigFile;
import org.mfsha.node.config.Config;
import org.mfsha.node.config.TestConfig;

final class SetupUndoTest {
    @ParameterizedTest
    @ValueSource(strings = {"", "A = 1", "# MASTER_RECONNECTION_DELAY = 5\n", " MASTER_RECONNECTION_DELAY=10\nA = 1\n"})
    void delayIsSetOnceAndRestoredExactly(String original) {
        String edited = ReconnectionDelay.edited(original);

        assertThat(MasterConfigFile.parse(edited).value("MASTER_RECONNECTION_DELAY"))
                .contains("1");
        assertThat(ReconnectionDelay.edited(edited)).isEqualTo(edited);
        assertThat(ReconnectionDelay.restored(edited)).isEqualTo(original);
    }

    @Test
    void keepsLaterEditsOfTheOperator() {
        String edited = ReconnectionDelay.edited("MASTER_RECONNECTION_DELAY = 3");
        String changed = edited.replace("= 1", "= 2");

        assertThat(ReconnectionDelay.restored(edited + "B = 2\n")).isEqualTo("MASTER_RECONNECTION_DELAY = 3\nB = 2\n");
        assertThat(ReconnectionDelay.restored(changed)).isEqualTo(changed);
    }

    @ParameterizedTest
    @CsvSource({"false, false, false", "true, false, true", "true, true, true", "false, true, true"})
    void deletesOnlyUnchangedFilesOfClusterThatNeverServed(
            boolean served, boolean dissolved, boolean remains, @TempDir Path directory) throws IOException {
        var log = new SetupLog(directory);
        Path copied = Files.writeString(directory.resolve("a copy"), "text");
        Path edited = Files.writeString(directory.resolve("edited"), "other text");
        for (Path file : List.of(directory.resolve("never-created"), copied, edited)) {
            log.addFile(file, "text");
        }
        Config config = TestConfig.ofCandidate("a", "127.0.0.1").build();

        new SetupUndo(config, log, SetupUndo.Scope.of(served, dissolved), _ -> {}).deleteFiles();

        assertThat(Files.exists(copied)).isEqualTo(remains);
        assertThat(edited).exists();
    }

    @Test
    void removesOnlyAnAddressThatNothingNeeds() {
        assertThat(SetupUndo.reasonToKeep(false, false, false, false)).isEmpty();
        for (int i = 0; i < 4; i++) {
            assertThat(SetupUndo.reasonToKeep(i == 0, i == 1, i == 2, i == 3)).isPresent();
        }
    }
}
