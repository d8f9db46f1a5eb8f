package org.mfsha.agent.takeover;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.mfsha.core.NodeId;
import org.mfsha.core.history.EpochRecord;
import org.mfsha.core.history.EpochRecord.Reason;
import org.mfsha.core.history.Lineage;
import org.mfsha.core.history.Position;
import org.mfsha.moosefs.recovery.PreviousMaster.Evidence;
import org.mfsha.moosefs.takeover.ids.LostTail;
import org.mfsha.node.status.RecoveryRecord;
import org.mfsha.node.status.StatusExamples;
import org.mfsha.node.status.TakeoverRecord;
import org.mfsha.node.status.TakeoverRecords;
import org.mfsha.node.storage.FinalDrain;

final class TakeoverRequestTest {
    /** Node a started epoch 5 at version 100, and its last heartbeat has version 9000. */
    @ParameterizedTest(name = "{0}")
    @CsvSource({
        "switchover,            b, 9000, SWITCHOVER, false, 5, 1,    0",
        "synchronous standby,   b, 9000, LEASE_LOST, true,  5, 1,    0",
        "host loss,             b, 9100, LEASE_LOST, false, 5, 1,    150000",
        "lagging standby,       b, 2000, LEASE_LOST, false, 5, 1,    157000",
        "isolation in a pause,  b, 9000, LEASE_LOST, false, 5, 3600, 360050000",
        "no heartbeat,          b, 9000, LEASE_LOST, false, 0, 0,    700000",
        "own log,               a, 9000, LEASE_LOST, false, 4, 3600, 200000",
        "missing reservation,   b, 100,  LEASE_LOST, false, 5, 1,    " + Long.MAX_VALUE,
        "same and silent,       b, 100,  LEASE_LOST, false, 0, 0,    " + Long.MAX_VALUE,
        "same in own log,       a, 100,  LEASE_LOST, false, 0, 0,    " + Long.MAX_VALUE,
        "missing epoch,         b, 9000, LEASE_LOST, false, 6, 1,    " + Long.MAX_VALUE,
        "forced,                b, 9000, FORCED,     false, 5, 1,    " + Long.MAX_VALUE
    })
    void boundsTheLostEntries(
            String name,
            String node,
            long end,
            Reason reason,
            boolean hasAllAcked,
            long reportedEpoch,
            long ageSeconds,
            long expected) {
        var lineage = new Lineage(List.of(
                new EpochRecord(5, new NodeId("a"), 100, Reason.LEASE_LOST),
                new EpochRecord(7, new NodeId(node), end, reason)));
        Optional<Position> reported =
                reportedEpoch == 0 ? Optional.empty() : Optional.of(new Position(reportedEpoch, 9000));

        LostTail lost = new TakeoverRequest(lineage, 0, hasAllAcked, 0, new PhaseTimer())
                .lostTail(reported, Duration.ofSeconds(ageSeconds), Duration.ofSeconds(1));

        assertThat(lost).as(name).isEqualTo(new LostTail(reason != Reason.SWITCHOVER, expected));
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
            # reason,    hasAllAcked, recovered, drained, CHANGELOG_COMPLETE, REPLIES_DELIVERED
            SWITCHOVER,  true,        true,      ,        true,               true
            SWITCHOVER,  true,        false,     ,        true,               false
            MASTER_LOST, true,        true,      ,        true,               false
            LEASE_LOST,  true,        true,      ,        true,               false
            LEASE_LOST,  false,       true,      ,        false,              false
            FORCED,      false,       true,      ,        false,              false
            FIRST_START, true,        false,     true,    true,               true
            FIRST_START, true,        false,     false,   false,              false
            """)
    void evidenceDependsOnTheKindOfTakeover(
            Reason reason,
            boolean hasAllAcked,
            boolean recovered,
            Boolean drained,
            boolean complete,
            boolean delivered) {
        var adoption = Optional.ofNullable(drained).map(Adoption.Result::new);
        var lineage = new Lineage(List.of(
                new EpochRecord(5, new NodeId("a"), 100, Reason.LEASE_LOST),
                new EpochRecord(6, new NodeId("a"), EpochRecord.SAME_LOG, Reason.EPOCH_BUMP),
                new EpochRecord(7, new NodeId("b"), 200, reason)));
        var recovery = recovered ? StatusExamples.recovered(Optional.empty()) : StatusExamples.registering(1);
        var previous = TakeoverRecords.of(5, "a", Optional.empty(), "lease-lost", true)
                .withRecovery(Optional.of(RecoveryRecord.of(recovery)));

        Set<Evidence> evidence = new TakeoverRequest(lineage, 0, hasAllAcked, 0, new PhaseTimer())
                .evidence(adoption, epoch -> epoch == 5 ? Optional.of(previous) : Optional.empty());

        assertThat(evidence.contains(Evidence.CHANGELOG_COMPLETE)).isEqualTo(complete);
        assertThat(evidence.contains(Evidence.REPLIES_DELIVERED)).isEqualTo(delivered);
    }

    @Test
    void firstStartClaimsAllAcknowledgedEntriesOnlyAfterDrainingAnUnmanagedMaster() {
        var lineage = new Lineage(List.of(new EpochRecord(1, new NodeId("a"), 100, Reason.FIRST_START)));
        var request = new TakeoverRequest(lineage, 0, true, 0, new PhaseTimer());
        List<Optional<Adoption.Result>> adoptions = List.of(
                Optional.empty(), Optional.of(Adoption.Result.NOT_DRAINED), Optional.of(new Adoption.Result(true)));

        assertThat(adoptions)
                .map(adoption -> request.toRecord(adoption, Instant.EPOCH, true, 0, false)
                        .hasAllAcked())
                .containsExactly(false, false, true);
        assertThat(adoptions.stream().flatMap(Optional::stream))
                .map(adoption -> adoption.lostTail().mayHaveReachedClients())
                .containsExactly(true, false);
    }

    /** Node a started epoch 5, and node b takes over with the entries before version 9000. */
    @ParameterizedTest(name = "{0}")
    @CsvSource({
        "whole log,                   a, 5, 9000, LEASE_LOST, true",
        "an entry is missing,         a, 5, 9001, LEASE_LOST, false",
        "served beyond that position, a, 5, 8999, LEASE_LOST, false",
        "shutdown of earlier epoch,   a, 4, 9000, LEASE_LOST, false",
        "shutdown of later epoch,     a, 6, 9000, LEASE_LOST, false",
        "shutdown of another node,    b, 5, 9000, LEASE_LOST, false",
        "forced takeover,             a, 5, 9000, FORCED,     false"
    })
    void shutdownProvesThatNothingIsLostOnlyIfItEndedTheInheritedLog(
            String name, String node, long epoch, long version, Reason reason, boolean expected) {
        var lineage = new Lineage(List.of(
                new EpochRecord(5, new NodeId("a"), 100, Reason.LEASE_LOST),
                new EpochRecord(7, new NodeId("b"), 9000, reason)));
        Map<String, Position> shutdowns = Map.of(node, new Position(epoch, version));

        TakeoverRequest request = new TakeoverRequest(lineage, 0, false, 0, new PhaseTimer())
                .withEvidenceOfShutdown(leader -> Optional.ofNullable(shutdowns.get(leader)));

        assertThat(request.hasAllAcked()).as(name).isEqualTo(expected);
    }

    /** Node a started epoch 5, and node b takes over with the entries before version 9000. */
    @ParameterizedTest(name = "{0}")
    @CsvSource({
        "whole log,                  5, 9000, LEASE_LOST, planned-stop",
        "entries after the drain,    5, 8999, LEASE_LOST, planned-stop",
        "power failure took entries, 5, 9001, LEASE_LOST, cold-start",
        "drain of earlier epoch,     4, 9000, LEASE_LOST, cold-start",
        "drain of later epoch,       6, 9000, LEASE_LOST, cold-start",
        "forced takeover,            5, 9000, FORCED,     forced"
    })
    void drainProvesPlannedStopOnlyIfTheInheritedLogCoversIt(
            String name, long epoch, long version, Reason reason, String expected) {
        var lineage = new Lineage(List.of(
                new EpochRecord(5, new NodeId("a"), 100, Reason.LEASE_LOST),
                new EpochRecord(7, new NodeId("b"), 9000, reason)));
        var drain = new FinalDrain(new Position(epoch, version), Set.of(3L));

        TakeoverRecord takeover = new TakeoverRequest(lineage, 0, false, 0, new PhaseTimer())
                .withEvidenceOfDrain(Optional.of(drain))
                .toRecord(Optional.empty(), Instant.EPOCH, true, 0, true);

        assertThat(takeover.reason()).as(name).isEqualTo(expected);
        assertThat(takeover.hasAllAcked()).as(name).isEqualTo(expected.equals("planned-stop"));
    }
}
