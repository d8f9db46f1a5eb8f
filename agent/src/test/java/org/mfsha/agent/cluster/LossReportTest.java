package org.mfsha.agent.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.mfsha.node.status.Problem;
import org.mfsha.node.status.ProblemId;
import org.mfsha.node.status.TakeoverRecord;
import org.mfsha.node.status.TakeoverRecords;

final class LossReportTest {
    @TempDir
    private Path directory;

    private static TakeoverRecord takeover(long epoch, String reason, boolean hasAllAcked) {
        return TakeoverRecords.of(epoch, "m1", Optional.of("m2"), reason, hasAllAcked);
    }

    @ParameterizedTest
    @CsvSource({"forced, false, 1", "cold-start, false, 1", "cold-start, true, 0", "lease-lost, false, 0"})
    void possibleLossIsListedBeforeAnyEntryIsFound(String reason, boolean hasAllAcked, int listed) {
        var history = TakeoverHistory.open(directory);

        history.add(takeover(2, reason, hasAllAcked));

        assertThat(history.problems()).hasSize(listed);
    }

    @Test
    void lossOutlastsTakeoversAndRestartsUntilItIsAcknowledged() throws IOException {
        var history = TakeoverHistory.open(directory);
        history.add(takeover(2, "lease-lost", false).withLost(List.of("a change"), 1));
        history.add(takeover(3, "switchover", true));

        var restarted = TakeoverHistory.open(directory);
        assertThat(restarted.problems()).map(Problem::id).containsExactly(ProblemId.CHANGES_LOST);

        assertThat(restarted.acknowledgeLosses())
                .contains("lost in the takeover of epoch 2")
                .doesNotContain("--acknowledge");
        assertThat(restarted.problems()).isEmpty();
        assertThat(TakeoverHistory.open(directory).problems()).isEmpty();
        assertThat(restarted.acknowledgeLosses()).isEqualTo("No loss is listed on this node.");
    }

    @Test
    void acknowledgedLossIsListedAgainWhenEntriesAreFound() throws IOException {
        var history = TakeoverHistory.open(directory);
        history.add(takeover(2, "forced", false));
        history.acknowledgeLosses();

        history.addLost(2, List.of("a change"), 1);

        assertThat(history.problems()).singleElement().asString().contains("1 changelog entry was lost");
    }

    @Test
    void damagedAcknowledgementsHideNothing() throws IOException {
        var history = TakeoverHistory.open(directory);
        history.add(takeover(2, "forced", false));
        history.acknowledgeLosses();

        Files.writeString(directory.resolve("acknowledged-losses"), "changes 2 0\n");

        assertThat(TakeoverHistory.open(directory).problems()).hasSize(1);
    }
}
