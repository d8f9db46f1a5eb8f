package org.mfsha.agent.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.mfsha.agent.network.requests.EvictedSessions;
import org.mfsha.node.status.LostChangeList;
import org.mfsha.node.status.RevertedChunks;
import org.mfsha.node.status.TakeoverRecord;
import org.mfsha.node.storage.StoredData;

/** Opens the files of {@link StoredData} that hold a node's knowledge of the cluster. */
class StoredHistoryTest {
    @TempDir
    private Path directory;

    @Test
    void readsTakeovers() throws IOException {
        assertThat(TakeoverHistory.open(StoredData.copy("0.7.0/standby", directory))
                        .all())
                .extracting(
                        TakeoverRecord::leader,
                        TakeoverRecord::reason,
                        takeover -> takeover.recovery().isPresent())
                .containsExactly(
                        tuple("m1", "first-start", true),
                        tuple("m2", "switchover", true),
                        tuple("m1", "switchover", true));
    }

    @Test
    void readsLossesAlsoOfUnknownTakeover() throws IOException {
        TakeoverHistory history = TakeoverHistory.open(StoredData.copy("0.7.0/former-leader", directory));

        TakeoverRecord third = history.of(3).orElseThrow();
        assertThat(third.reverted())
                .contains(new RevertedChunks(3, 1, List.of(2L, 3L), Instant.parse("2027-01-05T15:16:45.776Z")));
        assertThat(third.unverifiedChunks()).contains(2L);
        assertThat(third.recovery().orElseThrow().durationMillis()).isEqualTo(2_000);
        assertThat(history.of(4).orElseThrow().lostCount()).isEqualTo(2);
        assertThat(history.lostEntries(4, 0, 10))
                .extracting(LostChangeList.Change::version, LostChangeList.Change::path)
                .containsExactly(tuple(53L, Optional.of("/zażółć")), tuple(54L, Optional.empty()));
    }

    @Test
    void readsTotalsAndKeptTakeoverAndItsAcknowledgement() throws IOException {
        Path data = StoredData.copy("0.8.0/data", directory);

        assertThat(TakeoverTotals.load(data.resolve("history-totals")))
                .isEqualTo(new TakeoverTotals(3, Map.of("switchover", 2L, "first-start", 1L)));
        TakeoverRecord kept = new LostChangeStore(data.resolve("lost")).kept(3).orElseThrow();
        assertThat(kept.lostCount()).isEqualTo(2);
        assertThat(new LossReport(directory).problems(List.of(kept))).hasSize(2);
        assertThat(new LossReport(data).problems(List.of(kept))).isEmpty();
    }

    @Test
    void readsEvictedSessions() throws IOException {
        assertThat(new EvictionStore(StoredData.copy("0.8.0/data", directory))
                        .get()
                        .sessions())
                .containsExactly(
                        new EvictedSessions.Evicted(3_000_001, 5, "10.77.0.22", "/mnt/b", true),
                        new EvictedSessions.Evicted(3_000_000, 4, "10.77.0.21", "/mnt/a", false));
    }

    @Test
    void readsTimeOfLastService() throws IOException {
        var connections = new KnownConnections();

        new LastServedFile(StoredData.copy("0.8.0/data", directory), StoredData.BOOT_ID, connections).load();

        assertThat(connections.lastServedNanos()).hasValue(1_000_000_000L);
    }
}
