package org.mfsha.core.external;

import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.mfsha.core.NodeId;
import org.mfsha.core.election.Coordinator.LeaderStage;
import org.mfsha.core.election.LogComparison.Verdict;
import org.mfsha.core.external.Stage.Idle;
import org.mfsha.core.external.Stage.Leading;
import org.mfsha.core.external.Stage.Settling;
import org.mfsha.core.history.EpochRecord;
import org.mfsha.core.history.Lineage;
import org.mfsha.core.history.Position;
import org.mfsha.core.protocol.Action;
import org.mfsha.core.protocol.Action.VoterState;

/**
 * Handles a promotion by the external failover manager, up to the point where the node either starts serving or
 * refuses.
 */
final class PromotionRules {
    private PromotionRules() {}

    static void start(ExternalContext context) {
        ExternalState state = context.state;
        long settledAt = context.now + context.settleNanos;
        state.vetoUntil = context.now;
        // Set the stage first, so that the following request counts for this promotion.
        state.stage = new Settling(
                Settling.NOT_READY,
                settledAt,
                settledAt + context.timing.catchUpNanos(),
                Optional.empty(),
                context.now);
        PeerPollRules.sendRequest(context);
        state.master.ifPresent(master -> PeerPollRules.markServing(context, master.node()));
    }

    static void onFetched(ExternalContext context) {
        if (context.state.stage instanceof Settling settling) {
            context.state.stage = settling.fetched(context.now);
        }
    }

    static void onFetchFailed(ExternalContext context, NodeId from, String reason) {
        context.log("could not fetch changelog entries from " + from + ": " + reason);
        if (context.state.stage instanceof Settling settling) {
            context.state.stage = settling.fetched(context.now + context.timing.retryNanos());
        }
    }

    /** Returns whether this node could serve, provided that no other node does. */
    static boolean isReady(ExternalState state) {
        return state.hasVirtualIp && state.localStatus.hot();
    }

    static void tick(ExternalContext context, Settling initial) {
        if (!initial.hasAnnouncedReady() && isReady(context.state)) {
            PeerPollRules.sendRequest(context);
        }
        var settling = (Settling) context.state.stage;
        boolean settled = context.now >= settling.settledAt();
        Optional<String> blocker = blocker(context, settled);
        if (context.now >= settling.deadline() || (settled && !context.state.hasVirtualIp)) {
            refuse(context, blocker.orElse("could not fetch the missing changelog entries in time"));
        } else if (blocker.isEmpty() && isPollComplete(context, settling.readySince()) && canFetch(context, settling)) {
            checkEligibility(context, settling);
        }
    }

    private static boolean canFetch(ExternalContext context, Settling settling) {
        return settling.fetching().isEmpty() && context.now >= settling.fetchAt();
    }

    static boolean isPollComplete(ExternalContext context, long firstRequestId) {
        return context.state
                .poll
                .filter(poll -> poll.isComplete(context.members.peers(), firstRequestId, context.settleNanos))
                .isPresent();
    }

    private static Optional<String> blocker(ExternalContext context, boolean settled) {
        ExternalState state = context.state;
        if (!state.hasVirtualIp) {
            return Optional.of("the virtual IP is not on this node");
        }
        return serving(state)
                .map(node -> node + " is still serving")
                .or(() -> rival(context, settled).map(node -> node + " is also being promoted"))
                .or(() -> missingNode(context)
                        .map(node -> node + " is not responding and may have metadata that no other node has:"
                                + " all nodes must be reachable at the first start of the cluster"))
                .or(() -> state.localStatus.hot() ? Optional.empty() : Optional.of("this node is not a hot standby"));
    }

    static Optional<NodeId> serving(ExternalState state) {
        return state.poll.stream()
                .flatMap(poll -> poll.serving().keySet().stream())
                .findFirst();
    }

    /**
     * Returns another node that is being promoted and blocks this one. The failover manager normally removes the
     * virtual IP from all but one such node. If it has not done so within the settle time, the first node by name
     * serves.
     */
    private static Optional<NodeId> rival(ExternalContext context, boolean settled) {
        Stream<NodeId> rivals = context.state.poll.stream().flatMap(poll -> poll.promoting().keySet().stream());
        return rivals.filter(rival -> !settled || context.sortedNodes().indexOf(rival) < context.nodeIndex())
                .findFirst();
    }

    /**
     * Returns a node that must reply before the first start. Until a history exists, any node may hold the
     * authoritative metadata, unless this node adopts the mfsmaster that is serving now.
     */
    private static Optional<NodeId> missingNode(ExternalContext context) {
        return context.members.peers().stream()
                .filter(node -> !context.state.adopts
                        && isFirstStart(context)
                        && !responses(context).containsKey(node))
                .findFirst();
    }

    /** Returns whether no node has ever served, as far as this node knows. */
    private static boolean isFirstStart(ExternalContext context) {
        return context.state.voterState.accepted().records().isEmpty()
                && responses(context).values().stream()
                        .allMatch(timed -> timed.response().accepted().records().isEmpty());
    }

    private static Map<NodeId, PeerPoll.TimedResponse> responses(ExternalContext context) {
        return context.state.poll.map(PeerPoll::responses).orElse(Map.of());
    }

    private static void checkEligibility(ExternalContext context, Settling settling) {
        var eligibility = new EligibilityCheck(context);
        switch (eligibility.verdict()) {
            case Verdict.Ready _ -> serve(context, eligibility);
            case Verdict.Ineligible(String reason, boolean _) -> refuse(context, reason);
            case Verdict.Fetch(NodeId from, Position upTo) -> {
                context.state.stage = settling.fetchingFrom(from);
                context.emit(new Action.FetchTail(from, upTo));
            }
        }
    }

    private static void serve(ExternalContext context, EligibilityCheck eligibility) {
        ExternalState state = context.state;
        Lineage previousLineage = state.voterState.accepted();
        long epoch = context.nextEpoch();
        EpochRecord.Reason reason = reason(context, eligibility);
        Lineage lineage = eligibility.lineageWith(new EpochRecord(
                epoch, context.members.self(), state.localStatus.position().version(), reason));
        context.persist(new VoterState(epoch, lineage));
        context.observeEpoch(epoch);
        long leaseUntil = context.now + context.timing.leaseNanos();
        state.stage = new Leading(
                lineage,
                epoch,
                previousLineage,
                state.localStatus.position(),
                LeaderStage.STARTING,
                false,
                leaseUntil,
                Long.MAX_VALUE,
                context.now + context.timing.renewNanos());
        state.master = Optional.empty();
        ServingRules.onLocalStatus(context, state.localStatus);
        context.emit(new Action.StartServing(lineage, leaseUntil, reason.isLossless()));
    }

    private static EpochRecord.Reason reason(ExternalContext context, EligibilityCheck eligibility) {
        ExternalState state = context.state;
        if (isFirstStart(context)) {
            return EpochRecord.Reason.FIRST_START;
        }
        return state.resignation
                .filter(resignation -> resignation.epoch() >= eligibility.latestEpoch() && allPeersResponded(context))
                .map(resignation -> resignation.isLosslessFor(state.localStatus.position())
                        ? EpochRecord.Reason.SWITCHOVER
                        : EpochRecord.Reason.MASTER_LOST)
                .orElse(EpochRecord.Reason.LEASE_LOST);
    }

    /** Returns whether all peers have replied. A silent peer may have been the leader since the resignation. */
    private static boolean allPeersResponded(ExternalContext context) {
        return responses(context).keySet().containsAll(context.members.peers());
    }

    private static void refuse(ExternalContext context, String reason) {
        context.log("promotion refused: " + reason);
        abort(context);
        FailoverManagerRules.veto(context, reason);
    }

    static void abort(ExternalContext context) {
        context.state.stage = new Idle();
        context.state.master = Optional.empty(); // The leader is followed again from its next announcement.
    }
}
