package org.mfsha.core.search;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.mfsha.core.election.Flaw;
import org.mfsha.core.search.Search.Counterexample;

/**
 * Checks that the search detects the removal of each safeguard of the protocol, and logs the shortest counterexample
 * for each.
 */
@Tag("long")
final class FlawsAreFoundTest {
    private static final long MAX_STATES = 400_000;
    private static final Scenario TWO_CANDIDATES = Scenario.withLeaderA();
    private static final Scenario THREE_CANDIDATES = Scenario.ofThreeCandidates()
            .upToEpoch(2)
            .with(Fault.MESSAGE_LOSS, 0)
            .with(Fault.SYNC_STANDBY, 0);

    @Test
    void detectsVoterThatLosesPromiseInCrash() {
        assertThat(violatedProperty(
                        Flaw.PROMISE_LOST_IN_CRASH,
                        TWO_CANDIDATES
                                .with(Fault.MESSAGE_LOSS, 2)
                                .with(Fault.STALL, 1)
                                .with(Fault.CRASH, 1)))
                .isIn(SafetyProperty.S2, SafetyProperty.S3);
    }

    @Test
    void detectsLeaseCountedFromReply() {
        assertThat(violatedProperty(
                        Flaw.LEASE_COUNTED_FROM_REPLY,
                        TWO_CANDIDATES
                                .with(Fault.MESSAGE_LOSS, 2)
                                .with(Fault.MESSAGE_DELAY, 1)
                                .with(Fault.STALL, 1)))
                .isIn(SafetyProperty.S2, SafetyProperty.S3);
    }

    @Test
    void detectsTakeoverWithoutFenceWait() {
        assertThat(violatedProperty(
                        Flaw.NO_FENCE_WAIT,
                        TWO_CANDIDATES.with(Fault.MESSAGE_LOSS, 2).with(Fault.STALL, 2)))
                .isIn(SafetyProperty.S2, SafetyProperty.S3);
    }

    @Test
    void detectsFenceWithoutDriftMargin() {
        assertThat(violatedProperty(
                        Flaw.NO_DRIFT_MARGIN,
                        TWO_CANDIDATES
                                .with(Fault.MESSAGE_LOSS, 1)
                                .with(Fault.STALL, 1)
                                .with(Fault.CLOCK_DRIFT, 1)))
                .isIn(SafetyProperty.S2, SafetyProperty.S3);
    }

    @Test
    void detectsClockDriftBeyondMargin() {
        assertThat(violatedProperty(
                        Flaw.NONE, TWO_CANDIDATES.with(Fault.MESSAGE_LOSS, 3).with(Fault.CLOCK_DRIFT, 2)))
                .isIn(SafetyProperty.S2, SafetyProperty.S3);
    }

    @Test
    void detectsVoterThatLosesLastGrantInCrash() {
        assertThat(violatedProperty(
                        Flaw.LAST_GRANT_LOST_IN_CRASH,
                        TWO_CANDIDATES.with(Fault.MESSAGE_LOSS, 2).with(Fault.CRASH, 2)))
                .isIn(SafetyProperty.S2, SafetyProperty.S3);
    }

    @Test
    void detectsEpochPromisedToTwoNodes() {
        assertThat(violatedProperty(
                        Flaw.EPOCH_PROMISED_TWICE,
                        TWO_CANDIDATES.with(Fault.MESSAGE_LOSS, 3).with(Fault.CRASH, 1)))
                .isIn(SafetyProperty.ONE_LEADER_PER_EPOCH, SafetyProperty.S2);
    }

    @Test
    void detectsLeaseGrantedDespiteLaterPromise() {
        assertThat(violatedProperty(
                        Flaw.GRANT_IGNORES_PROMISE,
                        TWO_CANDIDATES.with(Fault.MESSAGE_LOSS, 3).with(Fault.MESSAGE_DELAY, 1)))
                .isIn(SafetyProperty.S2, SafetyProperty.S3);
    }

    @Test
    void detectsPreVoteCountedAsPromise() {
        assertThat(violatedProperty(Flaw.PRE_VOTE_COUNTS_AS_PROMISE, TWO_CANDIDATES.with(Fault.MESSAGE_LOSS, 6)))
                .isIn(SafetyProperty.S2, SafetyProperty.S3);
    }

    @Test
    void detectsCampaignThatIgnoresVoterPositions() {
        assertThat(violatedProperty(
                        Flaw.VOTER_POSITIONS_IGNORED,
                        TWO_CANDIDATES
                                .with(Fault.MESSAGE_LOSS, 1)
                                .with(Fault.STALL, 1)
                                .with(Fault.WRITE, 1)))
                .isEqualTo(SafetyProperty.S4);
    }

    @Test
    void detectsLeaderThatServesAfterResigning() {
        assertThat(violatedProperty(
                        Flaw.SERVES_AFTER_RESIGNATION,
                        TWO_CANDIDATES.with(Fault.MESSAGE_LOSS, 1).with(Fault.SWITCHOVER, 1)))
                .isEqualTo(SafetyProperty.S3);
    }

    @Test
    void detectsVoterThatLosesPauseInRestart() {
        assertThat(violatedProperty(
                        Flaw.PAUSE_LOST_IN_RESTART,
                        TWO_CANDIDATES
                                .with(Fault.MESSAGE_LOSS, 1)
                                .with(Fault.OPERATOR_PAUSE, 1)
                                .with(Fault.CRASH, 2)))
                .isIn(SafetyProperty.S2, SafetyProperty.S3);
    }

    @Test
    void detectsVoterPauseThatIsTooShort() {
        assertThat(violatedProperty(
                        Flaw.VOTER_PAUSE_TOO_SHORT,
                        TWO_CANDIDATES
                                .with(Fault.MESSAGE_LOSS, 1)
                                .with(Fault.OPERATOR_PAUSE, 1)
                                .with(Fault.STALL, 1)))
                .isIn(SafetyProperty.S2, SafetyProperty.S3);
    }

    @Test
    void detectsGuardThatIgnoresShortenedLease() {
        assertThat(violatedProperty(
                        Flaw.GUARD_IGNORES_SHORTENED_LEASE,
                        TWO_CANDIDATES
                                .with(Fault.MESSAGE_LOSS, 1)
                                .with(Fault.OPERATOR_PAUSE, 1)
                                .with(Fault.OPERATOR_RESUME, 1)
                                .with(Fault.STALL, 1)))
                .isIn(SafetyProperty.S2, SafetyProperty.S3);
    }

    @Test
    void detectsVoterThatLosesInSyncSet() {
        assertThat(violatedProperty(
                        Flaw.IN_SYNC_SET_LOST,
                        THREE_CANDIDATES
                                .with(Fault.STALL, 1)
                                .with(Fault.CRASH, 1)
                                .with(Fault.WRITE, 1)))
                .isEqualTo(SafetyProperty.S6);
    }

    @Test
    void detectsSyncStandbyExcludedBeforeQuorumKnows() {
        assertThat(violatedProperty(
                        Flaw.STANDBY_EXCLUDED_TOO_EARLY,
                        TWO_CANDIDATES
                                .upToEpoch(2)
                                .with(Fault.MESSAGE_LOSS, 2)
                                .with(Fault.SYNC_STANDBY, 1)
                                .with(Fault.CRASH, 1)
                                .with(Fault.WRITE, 1)))
                .isEqualTo(SafetyProperty.S6);
    }

    @Test
    void detectsStandbyThatStaysInSyncDuringPause() {
        assertThat(violatedProperty(
                        Flaw.IN_SYNC_DURING_PAUSE,
                        ExhaustiveSearchTest.synchronousPair()
                                .with(Fault.SYNC_STANDBY, 1)
                                .with(Fault.OPERATOR_PAUSE, 1)
                                .with(Fault.CRASH, 1)))
                .isEqualTo(SafetyProperty.S6);
    }

    @Test
    void detectsVoterThatConfirmsInSyncSetBeforeStoringIt() {
        assertThat(violatedProperty(
                        Flaw.IN_SYNC_SET_CONFIRMED_TOO_EARLY,
                        ExhaustiveSearchTest.synchronousPair()
                                .with(Fault.SYNC_STANDBY, 1)
                                .with(Fault.CRASH, 3)))
                .isEqualTo(SafetyProperty.S6);
    }

    @Test
    void detectsNodeThatHidesItsPowerFailure() {
        assertThat(violatedProperty(
                        Flaw.POWER_FAILURE_HIDDEN,
                        ExhaustiveSearchTest.synchronousPair()
                                .with(Fault.POWER_CUT, 1)
                                .with(Fault.STALL, 1)))
                .isEqualTo(SafetyProperty.S6);
    }

    private static SafetyProperty violatedProperty(Flaw flaw, Scenario scenario) {
        Counterexample counterexample =
                new Search(scenario.with(flaw)).run(MAX_STATES).violation().orElseThrow();
        System.getLogger(FlawsAreFoundTest.class.getName())
                .log(
                        System.Logger.Level.INFO,
                        flaw + " violates " + counterexample.property() + ":\n"
                                + String.join("\n", counterexample.trace()));
        return counterexample.property();
    }
}
