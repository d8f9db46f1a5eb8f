package org.mfsha.core.external;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.mfsha.core.Membership;
import org.mfsha.core.Timing;
import org.mfsha.core.election.Coordinator;
import org.mfsha.core.election.Coordinator.LeaderStage;
import org.mfsha.core.election.LogComparison;
import org.mfsha.core.external.ExternalMessage.StatusResponse;
import org.mfsha.core.history.EpochRecord;
import org.mfsha.core.history.Lineage;
import org.mfsha.core.history.Position;
import org.mfsha.core.protocol.Action;
import org.mfsha.core.protocol.Action.VoterState;
import org.mfsha.core.protocol.Event;
import org.mfsha.core.protocol.ReplicaStatus;

/** Tests how an {@link ExternalCoordinator} handles the failover manager's promote and check commands. */
final class ExternalCoordinatorTest extends ExternalClusterFixture {
    @Test
    void onlyPromotedNodeFsyncsLogBeforePersistingEpoch() {
        promote(A);
        run(30);
        handle(A, new Event.MasterListening(epoch(A)));
        run(20);

        assertThat(first(A, Action.Persist.class).orElseThrow().fsyncLogFirst()).isTrue();
        assertThat(first(B, Action.Persist.class).orElseThrow().fsyncLogFirst()).isFalse();
    }

    @Test
    void promotedNodeServesAsSoonAsAllPeersHaveResponded() {
        promote(A);
        assertThat(first(A, Action.StartServing.class)).isEmpty();

        run(30);
        assertThat(first(A, Action.StartServing.class)).isPresent();
        assertThat(actions.get(A).indexOf(first(A, Action.Persist.class).orElseThrow()))
                .isLessThan(actions.get(A)
                        .indexOf(first(A, Action.StartServing.class).orElseThrow()));
        assertThat(first(B, Action.Follow.class)).isEmpty();

        handle(A, new Event.MasterListening(epoch(A)));
        run(20);
        assertThat(first(B, Action.Follow.class)).map(Action.Follow::leader).contains(A);
    }

    @Test
    void waitsForUnresponsivePeerUntilSettleTimeHasElapsed() {
        makeLeader(A);
        setPosition(B, epoch(A), 100);
        isolated.add(C);
        demote(A);
        promote(B);
        run(SETTLE / MILLI - 50);
        assertThat(first(B, Action.StartServing.class)).isEmpty();

        run(150);
        assertThat(first(B, Action.StartServing.class)).isPresent();
    }

    @Test
    void doesNotWaitForFailedLeader() {
        makeLeader(A);
        setPosition(B, epoch(A), 150);
        setPosition(C, epoch(A), 150);
        isolated.add(A);
        run(2_000); // No failover manager reacts faster than this.
        promote(B);
        run(30);
        assertThat(first(B, Action.StartServing.class)).isPresent();
    }

    @Test
    void nodeThatKeepsVirtualIpServesAfterSimultaneousPromotion() {
        promote(A);
        promote(B);
        run(300);
        assertThat(first(A, Action.StartServing.class)).isEmpty();
        assertThat(first(B, Action.StartServing.class)).isEmpty();

        removeVirtualIp(A);
        handle(A, new Event.DemoteRequested("test"));
        run(600);
        assertThat(first(B, Action.StartServing.class)).isPresent();
        assertThat(first(A, Action.StartServing.class)).isEmpty();
    }

    @Test
    void onlyFirstCandidateServesWhenTwoNodesKeepVirtualIp() {
        promote(B);
        promote(A);
        run(8_000);
        assertThat(first(A, Action.StartServing.class)).isPresent();
        assertThat(first(B, Action.StartServing.class)).isEmpty();
        assertThat(check(B).text()).contains("is still serving");
    }

    /**
     * The second node may respond to the first node's poll before it is promoted itself. It then finds that a master is
     * already serving.
     */
    @Test
    void atMostOneNodeServesWhenTwoArePromotedInQuickSuccession() {
        for (int later = 0; later < 8; later++) {
            start();
            inFlight.clear();
            promote(A);
            run(10L * later);
            promote(B);
            run(1_000);
            assertThat(ALL.stream()
                            .filter(node ->
                                    first(node, Action.StartServing.class).isPresent()))
                    .as("serving nodes when b is promoted %d steps after a", later)
                    .hasSizeLessThanOrEqualTo(1);
        }
    }

    @Test
    void ignoresResponsesToEarlierPromotion() {
        promote(A);
        run(10);
        List<SentMessage> late = List.copyOf(inFlight);
        assertThat(late).extracting(SentMessage::from).contains(B, C);
        handle(A, new Event.DemoteRequested("test"));
        promote(A);

        late.forEach(
                sent -> handle(A, new Event.Received(sent.from(), sent.send().message())));
        assertThat(first(A, Action.StartServing.class)).isEmpty();
    }

    @Test
    void failsCheckWhileHoldingVirtualIpWithoutPromoteCommand() {
        handle(A, new Event.VirtualIpObserved(true));
        assertThat(check(A)).returns(false, Action.CommandResult::accepted);
        assertThat(check(A).text()).contains("has not received a promote command");

        handle(A, new Event.VirtualIpObserved(false));
        assertThat(check(A).accepted()).isTrue();
    }

    @Test
    void refusesPromotionAndFailsCheckWithoutVirtualIp() {
        handle(A, new Event.PromoteRequested());
        run(1_500);

        assertThat(first(A, Action.StartServing.class)).isEmpty();
        assertThat(check(A)).returns(false, Action.CommandResult::accepted);
        assertThat(check(A).text()).contains("virtual IP is not on this node");
    }

    @Test
    void passesCheckAgainAfterVetoExpires() {
        handle(A, new Event.PromoteRequested());
        run(1_500);
        assertThat(check(A).accepted()).isFalse();

        run(11_000);
        assertThat(check(A).accepted()).isTrue();
    }

    @Test
    void failsCheckWhenStandbyIsNotHot() {
        handle(A, new Event.LocalStatusChanged(new ReplicaStatus(new Position(0, 100), 7, false)));
        assertThat(check(A).accepted()).isFalse();
    }

    @Test
    void refusesPromotionWhileReachablePeerIsServing() {
        makeLeader(A);
        promote(B);
        run(2_000);
        assertThat(first(B, Action.StartServing.class)).isEmpty();

        run(6_000);
        assertThat(nodes.get(B).view(now).campaignStage()).isEmpty();
        assertThat(check(B).text()).contains("is still serving");
        assertThat(nodes.get(A).view(now).leading()).contains(LeaderStage.SERVING);
    }

    @Test
    void successorFetchesLastEntriesFromDemotedLeader() {
        makeLeader(A);
        setPosition(B, epoch(A), 150);
        promote(B);
        handle(A, new Event.DemoteRequested("test"));
        removeVirtualIp(A);
        long served = epoch(A);
        assertThat(first(A, Action.FinalDrain.class)).isPresent();
        handle(A, new Event.Drained(served, new Position(served, 160)));
        run(1_500);

        Action.FetchTail fetch = first(B, Action.FetchTail.class).orElseThrow();
        assertThat(fetch.upTo()).isEqualTo(new Position(served, 160));
        assertThat(first(B, Action.StartServing.class)).isEmpty();
        handle(B, new Event.TailFetched(new ReplicaStatus(new Position(served, 160), 7, true)));
        run(50);
        assertThat(first(B, Action.StartServing.class)).isPresent();
        handle(B, new Event.MasterListening(epoch(B)));
        run(20);
        assertThat(epoch(B)).isGreaterThan(served);
        assertThat(first(A, Action.Follow.class)).map(Action.Follow::leader).contains(B);
    }

    @Test
    void refusesPromotionAfterColdStartUntilTheWaitForSilentCandidatesHasExpired() {
        Lineage served = new Lineage(List.of(new EpochRecord(1, A, 100, EpochRecord.Reason.FIRST_START)));
        restart(B, served, 1, 150);
        handle(B, new Event.ColdStarted(30_000 * MILLI));
        isolated.add(B);

        promote(B);
        run(29_000);
        assertThat(first(B, Action.StartServing.class)).isEmpty();

        promote(B);
        run(2_000);
        assertThat(first(B, Action.StartServing.class)).isPresent();
    }

    @Test
    void refusesPromotionWhenFetchFromReachablePeerKeepsFailing() {
        promoteLaggingNode();
        int fetches = 0;
        for (int i = 0; i < 800; i++) {
            run(10);
            if (first(C, Action.FetchTail.class).isPresent()) {
                fetches++;
                actions.get(C).clear();
                handle(C, new Event.TailFailed(B, "test"));
            }
        }
        assertThat(fetches).isPositive();
        assertThat(nodes.get(C).view(now).leading()).isEmpty();
        assertThat(check(C).accepted()).isFalse();
    }

    /** Promotes c after the leader a has failed. Node c lacks entries that b has. */
    private void promoteLaggingNode() {
        makeLeader(A);
        setPosition(B, epoch(A), 150);
        setPosition(C, epoch(A), 140);
        isolated.add(A);
        run(1_000);
        promote(C);
    }

    /** A stalled agent may have passed the time for the next fetch attempt while the next poll is not due yet. */
    @Test
    void overdueFetchRetryIsDueImmediately() {
        promoteLaggingNode();
        for (int wait = 0; wait < 50; wait += 10) {
            actions.get(C).clear();
            for (int step = 0; first(C, Action.FetchTail.class).isEmpty(); step++) {
                assertThat(step).as("steps until the next fetch").isLessThan(100);
                run(10);
            }
            handle(C, new Event.TailFailed(B, "test"));
            long late = now + Timing.lan().retryNanos() + 5 * MILLI;
            run(wait);
            assertThat(nodes.get(C).nextDeadline(late)).hasValue(late);
        }
    }

    /** The last epoch of the longer lineage may never have served; the node that started it is unreachable. */
    @Test
    void prefersLongerLineageEvenIfNoReachableLogHasItsLastEpoch() {
        var before = new EpochRecord(1, A, 50, EpochRecord.Reason.FIRST_START);
        var longer = new Lineage(List.of(
                before,
                new EpochRecord(3, A, 100, EpochRecord.Reason.MASTER_LOST),
                new EpochRecord(4, C, 180, EpochRecord.Reason.MASTER_LOST)));
        var shorter = new Lineage(List.of(before, new EpochRecord(2, B, 100, EpochRecord.Reason.MASTER_LOST)));
        restart(A, longer, 3, 180);
        restart(B, shorter, 2, 110);
        isolated.add(C);

        promote(B);
        run(1_500);
        assertThat(first(B, Action.StartServing.class)).isEmpty();
        assertThat(check(B).accepted()).isFalse();
    }

    @Test
    void doesNotWaitForAnEpochWhoseLeaderHasJoinedAnotherHistory() {
        var before = new EpochRecord(1, A, 50, EpochRecord.Reason.FIRST_START);
        var discarded = new Lineage(List.of(before, new EpochRecord(2, C, 180, EpochRecord.Reason.LEASE_LOST)));
        var later = new Lineage(List.of(before, new EpochRecord(3, B, 100, EpochRecord.Reason.LEASE_LOST)));
        restart(A, discarded, 1, 180);
        restart(B, later, 3, 110);
        restart(C, later, 3, 110);

        promote(B);
        run(1_500);

        assertThat(first(B, Action.StartServing.class)).isPresent();
    }

    /** Node a has been unreachable since before it took over, so its last response predates its own epoch. */
    @Test
    void staleResponseDoesNotProveThatLaterEpochNeverServed() {
        var before = new Lineage(List.of(new EpochRecord(1, A, 50, EpochRecord.Reason.FIRST_START)));
        Lineage after = before.followedBy(new EpochRecord(2, A, 100, EpochRecord.Reason.MASTER_LOST));
        var state = new ExternalState(new VoterState(1, before), now);
        state.localStatus = new ReplicaStatus(new Position(1, 90), 7, true);
        var old = new StatusResponse(now, before, Optional.empty(), new ReplicaStatus(new Position(1, 100), 7, true));
        var recent = new StatusResponse(now, after, Optional.empty(), new ReplicaStatus(new Position(2, 140), 7, true));
        state.poll = Optional.of(PeerPoll.start(now).withResponse(A, old, now).withResponse(B, recent, now));

        var context = new ExternalContext(new Membership(C, ALL, List.of()), Timing.lan(), SETTLE, state, now);
        assertThat(new EligibilityCheck(context).verdict())
                .isEqualTo(new LogComparison.Verdict.Fetch(B, new Position(2, 140)));
    }

    @Test
    void switchoverRequestRefersOperatorToFailoverManager() {
        handle(A, new Event.SwitchoverRequested(Optional.empty()));
        assertThat(last(A, Action.CommandResult.class).text()).contains("ELECTION = external");
    }

    @Test
    void internalElectionRejectsPromoteCommand() {
        var internal = new Coordinator(new Membership(A, ALL, List.of()), Timing.lan(), VoterState.INITIAL, now);

        assertThat(internal.handle(new Event.PromoteRequested(), now))
                .singleElement()
                .isInstanceOfSatisfying(
                        Action.CommandResult.class,
                        result -> assertThat(result.accepted()).isFalse());
    }

    @Test
    void adoptsUnmanagedMasterWhilePeersAreUnreachable() {
        isolated.addAll(List.of(B, C));
        virtualIpHolders.add(A);
        handle(A, new Event.VirtualIpObserved(true));

        handle(A, new Event.PromoteRequested(true));
        run(1_500);

        assertThat(first(A, Action.StartServing.class)).isPresent();
    }
}
