package org.mfsha.agent.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.mfsha.core.NodeId;
import org.mfsha.core.history.EpochRecord;
import org.mfsha.core.history.Lineage;
import org.mfsha.core.protocol.Action.VoterState;
import org.mfsha.node.storage.ElectionSettings;
import org.mfsha.node.storage.ElectionSettingsFile;

final class ElectionSettingsChangeTest {
    private static final ElectionSettings THREE = new ElectionSettings(List.of("a", "b", "c"), 500);
    private static final ElectionSettings FOUR = new ElectionSettings(List.of("a", "b", "c", "d"), 500);
    private static final ElectionSettings FIVE = new ElectionSettings(List.of("a", "b", "c", "d", "e"), 500);
    private static final long MARGIN_MILLIS = 50;

    @TempDir
    private Path directory;

    private final List<Duration> sleeps = new ArrayList<>();
    private ElectionSettingsFile file;

    @BeforeEach
    void open() {
        file = new ElectionSettingsFile(directory.resolve("election-settings"));
    }

    @Test
    void newNodeStoresSettingsWithoutWaiting() throws Exception {
        startWith(THREE, 0);

        assertThat(file.load()).contains(THREE);
        assertThat(sleeps).isEmpty();
    }

    @Test
    void rejectsEditedVotersOnceTheNodeHasVoted() throws Exception {
        startWith(THREE, 0);

        assertThatThrownBy(() -> startWith(FOUR, 7))
                .isInstanceOf(IOException.class)
                .hasMessageContainingAll("[a, b, c]", "mfsha member");
        assertThat(file.load()).contains(THREE);
    }

    @Test
    void acceptsEditedVotersBeforeTheFirstVote() throws Exception {
        startWith(THREE, 0);
        startWith(FIVE, 0);
        startWith(FIVE, 1);

        assertThat(file.load()).contains(FIVE);
    }

    @Test
    void shorterLeaseWaitsOnceForEarlierLeasesToExpire() throws Exception {
        startWith(new ElectionSettings(THREE.voters(), 10_000), 0);
        startWith(THREE, 7);
        startWith(THREE, 7);

        assertThat(sleeps).containsExactly(Duration.ofMillis(10_000 + MARGIN_MILLIS));
    }

    @Test
    void repeatsInterruptedWaitAtNextStart() throws Exception {
        startWith(new ElectionSettings(THREE.voters(), 10_000), 0);
        assertThatThrownBy(() -> ElectionSettingsChange.check(file, THREE, MARGIN_MILLIS, voterState(7), false, _ -> {
                    throw new InterruptedException();
                }))
                .isInstanceOf(InterruptedException.class);
        startWith(THREE, 7);

        assertThat(sleeps).hasSize(1);
    }

    @Test
    void longerLeaseIsPersistedWithoutWaiting() throws Exception {
        startWith(THREE, 0);
        startWith(new ElectionSettings(THREE.voters(), 10_000), 7);

        assertThat(sleeps).isEmpty();
        assertThat(file.load().orElseThrow().leaseMillis()).isEqualTo(10_000);
    }

    @Test
    void acceptsEditedCandidatesWithExternalElection() throws Exception {
        startWith(THREE, 0);

        ElectionSettingsChange.check(file, FOUR, MARGIN_MILLIS, voterState(7), true, sleeps::add);

        assertThat(file.load()).contains(FOUR);
    }

    private static VoterState voterState(long epoch) {
        var record = new EpochRecord(Math.max(1, epoch), new NodeId("a"), 1, EpochRecord.Reason.FIRST_START);
        return new VoterState(epoch, epoch == 0 ? Lineage.EMPTY : new Lineage(List.of(record)));
    }

    private void startWith(ElectionSettings electionSettings, long epoch) throws IOException, InterruptedException {
        ElectionSettingsChange.check(file, electionSettings, MARGIN_MILLIS, voterState(epoch), false, sleeps::add);
    }
}
