package org.mfsha.core.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Optional;
import java.util.function.LongFunction;
import java.util.function.Supplier;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.mfsha.core.simulation.Election.Kind;
import org.mfsha.core.simulation.Settings.Fault;

/** The simulation would notice if one of the protocol's safeguards were missing. */
@Tag("long")
final class BrokenVariantsTest {
    private static final int SEEDS = 3_000;
    private static final String TWO_MASTERS = "S[123].*";

    /** Of variants that seldom matter. Whoever changes what is drawn makes these tests search for longer, and may look for others. */
    private static final List<Long> SEEDS_THAT_SHOWED_ONE =
            List.of(755L, 823L, 853L, 873L, 1_502L, 1_509L, 1_542L, 1_552L, 1_573L, 1_625L, 1_660L, 3_294L);

    private static final String ACTS_IN_A_PAUSE = "(S[123]|L2).*";

    @Test
    void aVoterThatForgetsItsPromiseAtACrashIsNoticed() {
        assertThat(firstViolation(BrokenVariants::voterForgetsItsPromise)).isPresent();
    }

    @Test
    void aLeaseThatCountsFromTheAnswerIsNoticed() {
        assertThat(firstViolation(BrokenVariants::leaseCountsFromTheAnswer)).isPresent();
    }

    @Test
    void aBidderThatDoesNotWaitForTheFenceIsNoticed() {
        assertThat(firstViolation(BrokenVariants::nobodyWaitsForTheFence)).isPresent();
    }

    @Test
    void aRehearsalThatCountsAsAPromiseIsNoticed() {
        assertThat(firstViolation(BrokenVariants::rehearsalCountsAsPromise)).isPresent();
    }

    @Test
    void aVoterThatForgetsWhatTheLeaderHadIsNoticed() {
        assertThat(firstViolation(BrokenVariants::votersForgetWhatTheLeaderHad, "S9.*"))
                .isPresent();
    }

    @Test
    void aVoterThatForgetsWhoWasInSyncAtAPowerCutIsNoticed() {
        assertThat(firstViolation(BrokenVariants::votersForgetWhoWasInSyncAtAPowerCut, "S9.*"))
                .isPresent();
    }

    @Test
    void aLostDiskThatComesBackBlankUnderItsOldNameIsNoticed() {
        assertThat(firstViolation(BrokenVariants::wipedDiskKeepsItsName, TWO_MASTERS))
                .isPresent();
    }

    @Test
    void aVoterThatAnswersBeforeItsBallotIsOnDiskIsNoticed() {
        assertThat(firstViolation(BrokenVariants::answersBeforeItsBallotIsOnDisk, TWO_MASTERS))
                .isPresent();
    }

    @Test
    void aLeaderThatServesOnAtTheEndOfItsLeaseIsNoticed() {
        assertThat(firstViolation(BrokenVariants::guardSleeps, "S1.*")).isPresent();
    }

    @Test
    void aLeaderThatHandsBackBeforeItsMasterHasEndedIsNoticed() {
        assertThat(firstViolation(BrokenVariants::handsBackTooEarly, TWO_MASTERS))
                .isPresent();
    }

    @Test
    void aNodeThatForgetsItsMaintenanceIsNoticed() {
        assertThat(firstViolation(() -> BrokenVariants.exclusionIsForgotten(Fault.MAINTENANCE), "S11.*"))
                .isPresent();
    }

    @Test
    void detectsATakeoverWithAWrongWallClock() {
        assertThat(firstViolation(() -> BrokenVariants.exclusionIsForgotten(Fault.WALL_CLOCK_STEP), "S11.*"))
                .isPresent();
    }

    @Test
    void aBidderThatIgnoresThatAVoterHasMoreIsNoticed() {
        assertThat(firstViolation(BrokenVariants::bidderIgnoresFresherPositions, "S4.*"))
                .isPresent();
    }

    @Test
    void aVoterThatDoesNotSayWhatItGotSinceItsPromiseIsNoticed() {
        assertThat(firstViolation(BrokenVariants::votersSayOnceWhatTheyHave, "S6.*"))
                .isPresent();
    }

    @Test
    void aStandbyThatOverlooksAGapIsNoticed() {
        assertThat(firstViolation(BrokenVariants::overlooksGaps, "S5.*")).isPresent();
    }

    @Test
    void aVoterThatForgetsAPauseAtARestartIsNoticed() {
        assertThat(firstViolation(BrokenVariants::voterForgetsThePause, ACTS_IN_A_PAUSE))
                .isPresent();
    }

    @Test
    void aVoterThatHoldsStillForLessThanTheLeaderCountsOnIsNoticed() {
        assertThat(firstViolation(BrokenVariants::votersHoldTooShort, ACTS_IN_A_PAUSE))
                .isPresent();
    }

    @Test
    void aPauseThatCountsFromTheAnswerIsNoticed() {
        assertThat(firstViolation(BrokenVariants::pauseCountsFromTheAnswer, TWO_MASTERS))
                .isPresent();
    }

    @Test
    void aDeadMansSwitchThatKeepsTheLongerLeaseIsNoticed() {
        assertThat(firstViolation(BrokenVariants::guardKeepsTheLongerLease, TWO_MASTERS))
                .isPresent();
    }

    @Test
    void aLeaderThatTellsWhatALateStandbyLacksTooEarlyIsNoticed() {
        assertThat(firstViolation(Kind.SYNCHRONOUS, BrokenVariants::letsGoBeforeAMajorityKnows, "S6.*"))
                .isPresent();
    }

    @Test
    void aBidderThatDoesNotAskWhoHasEverythingIsNoticed() {
        assertThat(firstViolation(Kind.SYNCHRONOUS, BrokenVariants::bidderIgnoresWhoConfirmed, "S6.*"))
                .isPresent();
    }

    @Test
    void aBidderThatGoesByAnOldListOfNodesIsNoticed() {
        assertThat(firstViolation(Kind.CHANGING, BrokenVariants::votersKeepTheListToThemselves, TWO_MASTERS))
                .isPresent();
    }

    @Test
    void aLateAnswerThatCountsIsNoticedWhereAnotherProgramElects() {
        assertThat(firstViolation(Kind.EXTERNAL, BrokenVariants::lateAnswersCount, "S[14].*"))
                .isPresent();
    }

    @Test
    void aMasterThatDeniesItIsNoticedWhereAnotherProgramElects() {
        assertThat(firstViolation(Kind.EXTERNAL, BrokenVariants::mastersDenyIt, "S[14].*"))
                .isPresent();
    }

    @Test
    void mastersThatDoNotListenToEachOtherAreNoticedWhereAnotherProgramElects() {
        assertThat(firstViolation(Kind.EXTERNAL, BrokenVariants::mastersDoNotListen, "S1.*"))
                .isPresent();
    }

    @Test
    void aNodeThatIgnoresThatAnotherHasMoreIsNoticedWhereAnotherProgramElects() {
        assertThat(firstViolation(Kind.EXTERNAL, BrokenVariants::bidderIgnoresFresherPositions, "S4.*"))
                .isPresent();
    }

    private static Optional<String> firstViolation(Supplier<Tampering> variant) {
        return firstViolation(variant, "S.*");
    }

    /** Only broken safety counts: a variant that merely gets stuck, or trips over an assertion, proves nothing. */
    private static Optional<String> firstViolation(Supplier<Tampering> variant, String promise) {
        return firstViolation(Kind.INTERNAL, variant, promise);
    }

    private static Optional<String> firstViolation(Kind kind, Supplier<Tampering> variant, String promise) {
        LongFunction<Optional<String>> violation =
                seed -> Campaign.violation(new Simulation(kind, seed, variant.get(), false))
                        .filter(what -> what.matches("(?s)" + promise));
        return SEEDS_THAT_SHOWED_ONE.stream()
                .map(violation::apply)
                .flatMap(Optional::stream)
                .findFirst()
                .or(() -> LongStream.range(0, SEEDS)
                        .parallel()
                        .mapToObj(violation)
                        .flatMap(Optional::stream)
                        .findAny());
    }
}
