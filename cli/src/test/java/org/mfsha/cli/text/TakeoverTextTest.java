package org.mfsha.cli.text;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.mfsha.agent.takeover.PhaseTimer;
import org.mfsha.agent.takeover.TakeoverRequest;
import org.mfsha.core.NodeId;
import org.mfsha.core.history.EpochRecord;
import org.mfsha.core.history.EpochRecord.Reason;
import org.mfsha.core.history.Lineage;

/** Tests how the history describes the record that a takeover has produced. */
final class TakeoverTextTest {
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void historyAdvisesRemountingOnlyIfTheReservationWasInsufficient(boolean idsAreSafe) {
        var lineage = new Lineage(List.of(new EpochRecord(2, new NodeId("a"), 100, Reason.LEASE_LOST)));
        var record = new TakeoverRequest(lineage, 0, false, 0, new PhaseTimer())
                .toRecord(Optional.empty(), Instant.EPOCH, idsAreSafe, 0, false)
                .withLost(List.of(), 1)
                .withRecovery(Optional.empty());

        assertThat(StatusText.render(record).contains("remount the clients")).isNotEqualTo(idsAreSafe);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 3})
    void historyDeniesAnyLossOnlyIfAllChunkOperationsAreVerified(int unverified) {
        var lineage = new Lineage(List.of(new EpochRecord(2, new NodeId("a"), 100, Reason.LEASE_LOST)));
        var record = new TakeoverRequest(lineage, 0, true, 0, new PhaseTimer())
                .toRecord(Optional.empty(), Instant.EPOCH, true, unverified, false);

        assertThat(StatusText.render(record).contains("no acknowledged change was lost"))
                .isEqualTo(unverified == 0);
        assertThat(StatusText.render(record).contains("3 chunk operations")).isEqualTo(unverified == 3);
    }

    @ParameterizedTest
    @CsvSource({
        "a, LEASE_LOST, true, cold-start, the last changes may be LOST",
        "b, LEASE_LOST, false, lease-lost, the last changes may be LOST",
        "b, FORCED, true, forced, the last changes may be LOST",
        "a, FIRST_START, false, first-start, first leader",
        "a, LEASE_LOST, false, lease-lost, completeness is unknown"
    })
    void historyStatesWhetherUnlistedChangesMayBeLost(
            String previousLeader, Reason reason, boolean coldStart, String label, String summary) {
        var lineage = new Lineage(List.of(
                new EpochRecord(1, new NodeId(previousLeader), 1, Reason.FIRST_START),
                new EpochRecord(2, new NodeId("a"), 100, reason)));
        var record = new TakeoverRequest(lineage, 0, false, 0, new PhaseTimer())
                .toRecord(Optional.empty(), Instant.EPOCH, true, 0, coldStart);

        assertThat(StatusText.render(record)).contains(label, summary);
    }
}
