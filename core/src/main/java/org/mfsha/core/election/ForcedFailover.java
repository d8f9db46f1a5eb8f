package org.mfsha.core.election;

import java.util.Optional;
import org.mfsha.core.election.LogComparison.Verdict.Ineligible;
import org.mfsha.core.protocol.Action;
import org.mfsha.core.protocol.Event;

/**
 * Handles a forced failover, in which the operator lets a node become the leader although it lacks entries that exist
 * only on nodes that will not return. This overrides only the data loss check, and only for one takeover. Promises,
 * leases and waiting times apply as in any campaign, and entries on reachable nodes are still fetched. A forced
 * failover therefore never produces a second leader or a leader without a quorum.
 *
 * <p>A node whose log has diverged needs two requests. The first makes it discard the diverged entries.
 */
final class ForcedFailover extends Role {
    private static final int LOSS_ACCEPTED_ELECTION_TIMEOUTS = 4;

    ForcedFailover(Context context) {
        super(context);
    }

    void onRequest(Event.FailoverRequested request) {
        Optional<String> blocker = blocker(request.loss());
        if (blocker.isPresent()) {
            context.reply(false, blocker.get());
            return;
        }
        state.campaign = Optional.empty();
        Optional<Action.TruncateLog> truncation = state.backoff.ineligible().flatMap(Ineligible::truncation);
        if (truncation.isPresent()) {
            // The acceptance of the loss is not stored, because it could expire before the standby has been rebuilt.
            // The command sends a second request afterwards.
            state.backoff = state.backoff.withIneligible(Optional.empty()).backoffUntil(now + electionTimeout());
            context.log("the operator accepted the loss of diverged entries: " + request.loss());
            context.emit(truncation.get());
            context.reply(true, "this node is discarding its diverged entries");
            return;
        }
        long until =
                now + LOSS_ACCEPTED_ELECTION_TIMEOUTS * electionTimeout() + timing.catchUpNanos() + timing.graceNanos();
        state.backoff = state.backoff.acceptingLoss(until, now);
        context.log("the operator accepted data loss for a forced failover: " + request.loss());
        context.reply(true, "this node is starting an election");
    }

    private Optional<String> blocker(String loss) {
        if (state.voter.voterState().isSuperseded()) {
            return Optional.of(NewCluster.SUPERSEDED);
        }
        if (context.members.remotes().contains(context.members.self())) {
            return Optional.of("this node is a remote standby: see `mfsha force-new-cluster --help`");
        }
        if (context.follower.hasLiveLeader() || state.leadership.isPresent()) {
            return Optional.of(state.follower.leader().orElse(context.members.self())
                    + " is the leader, so no failover is needed");
        }
        if (context.voter.isPaused()) {
            return Optional.of(
                    "the cluster is paused, and the unreachable leader may still be serving: `mfsha status` shows how"
                            + " to resume the cluster");
        }
        if (!state.localStatus.hot()) {
            return Optional.of("this node is not a hot standby and cannot serve now");
        }
        if (state.backoff.ineligible().isEmpty()) {
            return Optional.of("no problem was found with this node's metadata: it takes "
                    + "over automatically once a quorum is reachable");
        }
        Ineligible ineligible = state.backoff.ineligible().get();
        if (!ineligible.canBeForced()) {
            return Optional.of("a failover cannot be forced: " + ineligible.reason());
        }
        return ineligible.reason().equals(loss)
                ? Optional.empty()
                : Optional.of("the expected data loss has changed: " + ineligible.reason());
    }
}
