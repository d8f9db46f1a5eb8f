package org.mfsha.agent.leader.chunks;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.mfsha.node.status.Problem;
import org.mfsha.node.status.ProblemId;

final class ChunkJobStarterTest {
    @Test
    void reportsEachFailureAndStopsAfterTheFirstSuccess(@TempDir Path directory) throws IOException {
        Path replica = directory.resolve("replica");
        var starter = new ChunkJobStarter(() -> Files.createFile(replica.resolve("mfsmaster.cfg")));

        Problem problem = starter.ensureStarted().orElseThrow();
        assertThat(problem.id()).isEqualTo(ProblemId.CHUNK_REPAIR_DISABLED);
        assertThat(problem.detail()).contains("mfsmaster.cfg");
        assertThat(starter.ensureStarted()).contains(problem);

        Files.createDirectory(replica);
        assertThat(starter.ensureStarted()).isEmpty();
        assertThat(starter.ensureStarted())
                .as("a further attempt would find that the file exists")
                .isEmpty();
    }
}
