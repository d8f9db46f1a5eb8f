package org.mfsha.core.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Optional;
import java.util.function.LongFunction;
import java.util.function.Supplier;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.mfsha.core.NodeId;
import org.mfsha.core.protocol.Message;
import org.mfsha.core.simulation.ElectionModel.Kind;
import org.mfsha.core.simulation.SimSettings.Fault;

/** Verifies that the simulation detects the removal of each safeguard of the protocol. */
@Tag("long")
final class BrokenVariantsTest {
    private static final int SEEDS = 3_000;
    private static final String AUTOMATIC_LOSS = "S6.*(takes over automatically|claims that none).*";
    private static final String TWO_MASTERS = "S[123].*";

    /**
     * Seeds, tried first, that exposed variants which rarely cause a violation. A change to the random choices of the
     * simulation makes these tests search for longer; the list can then be updated.
     */
    private static final List<Long> KNOWN_VIOLATING_SEEDS = List.of(
            98L, 237L, 755L, 799L, 823L, 853L, 873L, 1_004L, 1_502L, 1_509L, 1_542L, 1_552L, 1_573L, 1_625L, 1_660L,
            3_294L, 4_774L);

    private static final String PAUSE_VIOLATED = "(S[123]|L2).*";

    @Test
    void detectsVoterThatLosesPromiseOnCrash() {
        assertThat(firstViolation(BrokenVariants::voterLosesPromiseOnCrash)).isPresent();
    }

    @Test
    void detectsLeaseCountedFromReply() {
        assertThat(firstViolation(BrokenVariants::leaseCountsFromReply)).isPresent();
    }

    @Test
    void detectsCampaignThatSkipsFence() {
        assertThat(firstViolation(BrokenVariants::campaignSkipsFence)).isPresent();
    }

    @Test
    void detectsPreVoteCountedAsPromise() {
        assertThat(firstViolation(BrokenVariants::preVoteCountsAsPromise)).isPresent();
    }

    @Test
    void detectsVoterThatOmitsInSyncSet() {
        assertThat(firstViolation(BrokenVariants::votersOmitInSyncSet, "S9.*")).isPresent();
    }

    @Test
    void detectsVoterThatLosesInSyncSetOnRestart() {
        assertThat(firstViolation(Kind.SYNCHRONOUS, BrokenInSyncVariants::voterLosesMembersOnRestart, AUTOMATIC_LOSS))
                .isPresent();
    }

    @Test
    void detectsStandbyThatHidesLostEntries() {
        assertThat(firstViolation(Kind.SYNCHRONOUS, BrokenInSyncVariants::hidesLostEntries, AUTOMATIC_LOSS))
                .isPresent();
    }

    @Test
    void detectsCrashThatCountsAsPowerFailure() {
        assertThat(firstViolation(Kind.SYNCHRONOUS, BrokenInSyncVariants::takesCrashForPowerFailure, AUTOMATIC_LOSS))
                .isPresent();
    }

    @Test
    void detectsLostInSyncSetThatCountsAsEvidence() {
        assertThat(firstViolation(Kind.SYNCHRONOUS, BrokenInSyncVariants::lostSetCountsAsEvidence, AUTOMATIC_LOSS))
                .isPresent();
    }

    /** The symptom of this defect is a cluster that stays without a leader. */
    @Test
    void detectsTakeoverEntriesThatAreNotFsynced() {
        assertThat(firstViolation(BrokenVariants::leavesTakeoverEntriesUnsynced, "L1.*"))
                .isPresent();
    }

    @Test
    void detectsWipedNodeThatRejoinsUnderOldName() {
        assertThat(firstViolation(BrokenVariants::wipedNodeKeepsName, TWO_MASTERS))
                .isPresent();
    }

    @Test
    void detectsVoterThatRepliesBeforePersistingVoterState() {
        assertThat(firstViolation(BrokenVariants::repliesBeforePersisting, TWO_MASTERS))
                .isPresent();
    }

    @Test
    void detectsLeaderThatServesAfterLeaseExpiry() {
        assertThat(firstViolation(BrokenVariants::guardIgnoresLeaseExpiry, "S1.*"))
                .isPresent();
    }

    @Test
    void detectsLeaderThatResignsBeforeMasterHasStopped() {
        assertThat(firstViolation(BrokenVariants::resignsBeforeMasterStops, TWO_MASTERS))
                .isPresent();
    }

    @Test
    void detectsTakeoverInMaintenanceMode() {
        assertThat(firstViolation(() -> BrokenVariants.ignoresExclusion(Fault.MAINTENANCE), "S11.*"))
                .isPresent();
    }

    @Test
    void detectsTakeoverWithWrongWallClock() {
        assertThat(firstViolation(() -> BrokenVariants.ignoresExclusion(Fault.WALL_CLOCK_STEP), "S11.*"))
                .isPresent();
    }

    @Test
    void detectsCampaignThatIgnoresNewerVoterPosition() {
        assertThat(firstViolation(BrokenVariants::campaignIgnoresNewerPositions, "S4.*"))
                .isPresent();
    }

    @Test
    void detectsVoterThatOmitsEntriesReceivedAfterPromise() {
        assertThat(firstViolation(BrokenVariants::votersReportPositionOnlyOnce, "S6.*"))
                .isPresent();
    }

    @Test
    void detectsStandbyThatIgnoresLogGap() {
        assertThat(firstViolation(BrokenVariants::ignoresLogGaps, "S5.*")).isPresent();
    }

    @Test
    void detectsVoterThatLosesPauseOnRestart() {
        assertThat(firstViolation(BrokenPauseVariants::voterLosesPauseOnRestart, PAUSE_VIOLATED))
                .isPresent();
    }

    @Test
    void detectsVoterThatEndsPauseBeforeLeader() {
        assertThat(firstViolation(BrokenPauseVariants::votersEndPauseEarly, PAUSE_VIOLATED))
                .isPresent();
    }

    @Test
    void detectsPauseCountedFromReply() {
        assertThat(firstViolation(BrokenPauseVariants::pauseCountsFromReply, TWO_MASTERS))
                .isPresent();
    }

    @Test
    void detectsGuardThatKeepsExtendedLeaseAfterResume() {
        assertThat(firstViolation(BrokenPauseVariants::guardKeepsExtendedLease, TWO_MASTERS))
                .isPresent();
    }

    @Test
    void detectsLeaderThatDropsSynchronousStandbyBeforeQuorumAgrees() {
        assertThat(firstViolation(Kind.SYNCHRONOUS, BrokenVariants::dropsSyncStandbyBeforeQuorum, "S6.*"))
                .isPresent();
    }

    @Test
    void detectsNodeThatDropsEntriesReceivedWhileLoading() {
        assertThat(firstViolation(Kind.SYNCHRONOUS, BrokenVariants::dropsEntriesReceivedWhileLoading, "S6.*"))
                .isPresent();
    }

    @Test
    void detectsCampaignThatIgnoresSynchronousStandbys() {
        assertThat(firstViolation(Kind.SYNCHRONOUS, BrokenVariants::campaignIgnoresSynchronousStandbys, "S6.*"))
                .isPresent();
    }

    @Test
    void detectsLaggingStandbyThatStaysInSet() {
        assertThat(firstViolation(Kind.SYNCHRONOUS, BrokenInSyncVariants::laggingStandbyStaysInSet, AUTOMATIC_LOSS))
                .isPresent();
    }

    @Test
    void detectsStandbyThatStaysInSetDuringPause() {
        assertThat(firstViolation(Kind.SYNCHRONOUS, BrokenInSyncVariants::standbyStaysInSetDuringPause, AUTOMATIC_LOSS))
                .isPresent();
    }

    @Test
    void detectsVoterThatConfirmsSetBeforeStoringIt() {
        assertThat(firstViolation(Kind.SYNCHRONOUS, BrokenInSyncVariants::confirmsSetBeforeStoringIt, AUTOMATIC_LOSS))
                .isPresent();
    }

    @Test
    void detectsNodeThatHidesItsPowerFailure() {
        assertThat(firstViolation(Kind.SYNCHRONOUS, BrokenInSyncVariants::hidesPowerFailure, AUTOMATIC_LOSS))
                .isPresent();
    }

    @Test
    void detectsCampaignWithOutdatedMembership() {
        assertThat(firstViolation(Kind.CHANGING, BrokenVariants::votersOmitMembership, TWO_MASTERS))
                .isPresent();
    }

    @Test
    void detectsAcceptedStaleResponseInExternalElection() {
        assertThat(firstViolation(Kind.EXTERNAL, BrokenExternalVariants::staleResponsesCount, "S[14].*"))
                .isPresent();
    }

    @Test
    void detectsMasterThatHidesThatItServesInExternalElection() {
        assertThat(firstViolation(Kind.EXTERNAL, BrokenExternalVariants::mastersHideThatTheyServe, "S[14].*"))
                .isPresent();
    }

    @Test
    void detectsMastersThatIgnoreEachOtherInExternalElection() {
        assertThat(firstViolation(Kind.EXTERNAL, BrokenExternalVariants::mastersIgnoreEachOther, "S1.*"))
                .isPresent();
    }

    @Test
    void detectsIgnoredNewerPeerPositionInExternalElection() {
        assertThat(firstViolation(Kind.EXTERNAL, BrokenVariants::campaignIgnoresNewerPositions, "S4.*"))
                .isPresent();
    }

    private static Optional<String> firstViolation(Supplier<ProtocolMutation> variant) {
        return firstViolation(variant, "S.*");
    }

    /**
     * Returns a violation whose message matches the pattern. Only safety violations count: a variant that merely stops
     * making progress, or fails an assertion in the core, proves nothing.
     */
    private static Optional<String> firstViolation(Supplier<ProtocolMutation> variant, String pattern) {
        return firstViolation(Kind.INTERNAL, variant, pattern);
    }

    @Test
    void detectsOldSiteThatIgnoresForcedCluster() {
        ProtocolMutation ignoresFence = new ProtocolMutation() {
            @Override
            public Message incoming(NodeId from, NodeId to, Message message) {
                return message instanceof Message.Superseded ? new Message.Superseded(0) : message;
            }
        };
        assertThat(firstViolation(Kind.SECOND_SITE, () -> ignoresFence, "S12.*not fenced"))
                .isPresent();
    }

    private static Optional<String> firstViolation(Kind kind, Supplier<ProtocolMutation> variant, String pattern) {
        LongFunction<Optional<String>> violation =
                seed -> SeedRunner.findViolation(new Simulation(kind, seed, variant.get(), false))
                        .filter(message -> message.matches("(?s)" + pattern));
        return KNOWN_VIOLATING_SEEDS.stream()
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
