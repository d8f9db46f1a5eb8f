package org.mfsha.lab.bench;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.mfsha.lab.Lab;
import org.mfsha.lab.RequiresLab;
import org.mfsha.lab.bench.Pause.Part;
import org.mfsha.lab.control.JsonFields;
import org.mfsha.lab.fixture.Cluster;

/** Tests the counts of the benchmark's pauses, with longer pauses whose effects are certain. */
@RequiresLab
@Tag("long")
@Timeout(value = 5, unit = TimeUnit.MINUTES)
class PauseTrialLabTest {
    @Test
    void countsADroppedChunkserverAndAReplacedLeader(@TempDir Path logs) throws Exception {
        PauseTrial trial = PauseTrial.start(Cluster::spec, Optional.empty(), logs);
        try (Lab _ = trial.labs().get(ComparedClusters.MFSHA)) {
            List<Pause> pauses = List.of(
                    new Pause(Part.MFSCHUNKSERVER, false, 1),
                    new Pause(Part.NETWORK, false, 4_000),
                    new Pause(Part.PROCESSES, true, 4_000));

            JsonFields result = JsonFields.of(trial.run(1, pauses));

            assertThat(result.objects("pauses"))
                    .<Map<?, ?>>map(
                            pause -> pause.object(ComparedClusters.MFSHA).map())
                    .containsExactly(counts(0, 0), counts(0, 1), counts(1, 0));
            assertThat(result.object("operations").number(ComparedClusters.MFSHA))
                    .isPositive();
        }
    }

    private static Map<String, Integer> counts(int leaders, int chunkservers) {
        return Map.of("leaders_replaced", leaders, "chunkservers_dropped", chunkservers);
    }
}
