package org.mfsha.agent.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class LastServedFileTest {
    private static final Duration STALL = Duration.ofSeconds(7);

    @TempDir
    private Path directory;

    private final KnownConnections before = new KnownConnections();

    @Test
    void restartedAgentKnowsWhenTheOutageBegan() {
        saveService();

        KnownConnections after = restartIn("first");

        assertThat(after.lastServedNanos()).isEqualTo(before.lastServedNanos());
        assertThat(after.outage().orElseThrow()).isGreaterThanOrEqualTo(STALL);
    }

    @Test
    void outageIsUnknownAfterAReboot() {
        saveService();

        assertThat(restartIn("second").outage()).isEmpty();
    }

    @Test
    void outageStaysUnknownWhileNoLeaderHasServed() {
        assertThat(new LastServedFile(directory, "first", before).save()).isTrue();

        assertThat(restartIn("first").outage()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "first ", "first 12x", "first 4611686018427387904"})
    void outageIsUnknownIfTheTimeIsDamagedOrInTheFuture(String text) throws IOException {
        Files.writeString(directory.resolve("last-served"), text);

        assertThat(restartIn("first").outage()).isEmpty();
    }

    @Test
    void saveFailsWithoutAnExceptionIfTheDirectoryIsMissing() {
        before.replace(1, List.of(), STALL);

        assertThat(new LastServedFile(directory.resolve("missing"), "first", before).save())
                .isFalse();
    }

    private void saveService() {
        before.replace(1, List.of(), STALL);
        assertThat(new LastServedFile(directory, "first", before).save()).isTrue();
    }

    private KnownConnections restartIn(String bootId) {
        var connections = new KnownConnections();
        new LastServedFile(directory, bootId, connections).load();
        return connections;
    }
}
