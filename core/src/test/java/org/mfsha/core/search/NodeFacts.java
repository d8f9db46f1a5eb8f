package org.mfsha.core.search;

import java.util.Optional;
import org.mfsha.core.election.Coordinator;
import org.mfsha.core.election.NormalizedState;
import org.mfsha.core.election.PauseView;

/**
 * The properties of a node state that the search queries, computed once per distinct state.
 *
 * @param holdsLease whether the node holds a lease
 * @param isLeader whether the node is a leader, with or without a lease
 * @param isServing whether the node considers its mfsmaster to be listening
 * @param suspended whether the node is a leader whose lease has expired
 * @param epoch the node's epoch if it is a leader, otherwise the epoch of the leader that it follows
 * @param highestEpoch the highest epoch that the node has seen, or for which it is campaigning
 * @param campaigning whether the node is campaigning
 * @param catchingUp whether the campaign is in the catch-up stage, waiting for earlier leases to expire or for entries
 * @param voteEpoch the epoch for which the node is collecting real promises; 0 for none
 * @param preVoting whether the campaign is in the pre-vote stage
 * @param epochBumped whether the node is a leader that has bumped its epoch
 * @param resigned whether the node is announcing its resignation
 * @param paused whether the node is a paused leader, which serves without lease renewals
 * @param mayResume whether the node is the leader of a pause, or was before its agent restarted
 * @param voterPaused whether the node refuses to vote because of a pause
 * @param hasAllAcked whether the node is a leader with all entries that the previous leader acknowledged to clients
 * @param due whether the node's next deadline has been reached
 */
record NodeFacts(
        boolean holdsLease,
        boolean isLeader,
        boolean isServing,
        boolean suspended,
        long epoch,
        long highestEpoch,
        boolean campaigning,
        boolean catchingUp,
        long voteEpoch,
        boolean preVoting,
        boolean epochBumped,
        boolean resigned,
        boolean paused,
        boolean mayResume,
        boolean voterPaused,
        boolean hasAllAcked,
        boolean due) {
    static NodeFacts of(NormalizedState state) {
        Coordinator.View view = state.view();
        return new NodeFacts(
                view.leaseUntil().isPresent(),
                state.isLeader(),
                state.isServing(),
                state.isSuspended(),
                view.leaderEpoch(),
                state.highestEpoch(),
                view.campaignStage().isPresent(),
                view.campaignStage().filter("CatchUp"::equals).isPresent(),
                state.voteEpoch().orElse(0L),
                view.campaignStage().filter("PreVote"::equals).isPresent(),
                state.hasBumpedEpoch(),
                state.isAnnouncingResignation(),
                phase(view).filter(PauseView.Phase.PAUSED::equals).isPresent(),
                view.pause()
                        .filter(pause -> pause.phase() != PauseView.Phase.VOTER_PAUSED || state.isSelf(pause.leader()))
                        .isPresent(),
                phase(view).filter(PauseView.Phase.VOTER_PAUSED::equals).isPresent(),
                state.isLeader() && state.hasAllAcked(),
                state.isDue());
    }

    private static Optional<PauseView.Phase> phase(Coordinator.View view) {
        return view.pause().map(PauseView::phase);
    }
}
