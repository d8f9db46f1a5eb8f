package org.mfsha.node.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.mfsha.core.NodeId;
import org.mfsha.core.history.Position;
import org.mfsha.core.protocol.InSyncSet;
import org.mfsha.moosefs.files.DurableFile;

final class InSyncFileTest {
    @TempDir
    private Path directory;

    @Test
    void inSyncSetSurvivesRestart() throws IOException {
        Path file = directory.resolve("in-sync");
        assertThat(new InSyncFile(file).load()).isEqualTo(InSyncSet.UNKNOWN);
        for (List<NodeId> nodes : List.of(List.<NodeId>of(), List.of(new NodeId("m1"), new NodeId("m2")))) {
            var inSync = new InSyncSet(7, 3, new Position(6, 1_000), nodes);
            new InSyncFile(file).save(inSync);
            assertThat(new InSyncFile(file).load()).isEqualTo(inSync);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "1 2 3", "1 2 3 x", "-1 2 3 4", "1 2 3 4 not/a/name"})
    void rejectsMalformedContent(String line) throws IOException {
        Path file = directory.resolve("in-sync");
        DurableFile.write(file, List.of("mfsha in-sync 1", line));
        assertThatThrownBy(() -> new InSyncFile(file).load())
                .isInstanceOf(IOException.class)
                .hasMessageContaining(file.toString());
    }
}
