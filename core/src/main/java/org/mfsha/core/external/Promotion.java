package org.mfsha.core.external;

import java.util.List;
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

/** The role of a node that the external failover manager has promoted, until it either starts serving or refuses. */
final class Promotion extends ExternalRole {
    Promotion(ExternalContext context) {
        super(context);
    }

    void start() {
        long settledAt = now + context.settleNanos;
        state.vetoUntil = now;
        state.coldStart = state.coldStart.beginningAt(now);
        // Set the stage first, so that the following request counts for this promotion.
        state.stage =
                new Settling(Settling.NOT_READY, settledAt, settledAt + timing.catchUpNanos(), Optional.empty(), now);
        context.poller.sendRequest();
        state.master.ifPresent(master -> context.poller.markServing(master.node()));
    }

    void onFetched() {
        if (state.stage instanceof Settling settling) {
            state.stage = settling.fetched(now);
        }
    }

    void onFetchFailed(NodeId from, String reason) {
        context.log("could not fetch changelog entries from " + from + ": " + reason);
        if (state.stage instanceof Settling settling) {
            state.stage = settling.fetched(now + timing.retryNanos());
        }
    }

    /** Returns whether this node could serve, provided that no other node does. */
    boolean isReady() {
        return state.hasVirtualIp && state.localStatus.hot();
    }

    void tick(Settling initial) {
        if (!initial.hasAnnouncedReady() && isReady()) {
            context.poller.sendRequest();
        }
        var settling = (Settling) state.stage;
        boolean settled = now >= settling.settledAt();
        Optional<String> blocker = blocker(settled);
        if (now >= settling.deadline() || (settled && !state.hasVirtualIp)) {
            refuse(blocker.orElse("could not fetch the missing changelog entries in time"));
        } else if (blocker.isEmpty() && context.poller.isComplete(settling.readySince()) && canFetch(settling)) {
            checkEligibility(settling);
        }
    }

    private boolean canFetch(Settling settling) {
        return settling.fetching().isEmpty() && now >= settling.fetchAt();
    }

    private Optional<String> blocker(boolean settled) {
        if (!state.hasVirtualIp) {
            return Optional.of("the virtual IP is not on this node");
        }
        return context.poller
                .servingNode()
                .map(node -> node + " is still serving")
                .or(() -> rival(settled).map(node -> node + " is also being promoted"))
                .or(() -> missingNode()
                        .map(node -> node + " is not responding and may have metadata that no other node has:"
                                + " all nodes must be reachable at the first start of the cluster"))
                .or(() -> state.coldStart.blocker(silentCandidates(), now))
                .or(() -> state.localStatus.hot() ? Optional.empty() : Optional.of("this node is not a hot standby"));
    }

    /**
     * Returns another node that is being promoted and blocks this one. The failover manager normally removes the
     * virtual IP from all but one such node. If it has not done so within the settle time, the first node by name
     * serves.
     */
    private Optional<NodeId> rival(boolean settled) {
        Stream<NodeId> rivals = state.poll.stream().flatMap(poll -> poll.promoting().keySet().stream());
        return rivals.filter(rival -> !settled || context.sortedNodes().indexOf(rival) < context.nodeIndex())
                .findFirst();
    }

    /**
     * Returns a node that must reply before the first start. Until a history exists, any node may hold the
     * authoritative metadata, unless this node adopts the mfsmaster that is serving now.
     */
    private Optional<NodeId> missingNode() {
        return context.members.peers().stream()
                .filter(node -> !state.adopts && isFirstStart() && !responses().containsKey(node))
                .findFirst();
    }

    private List<NodeId> silentCandidates() {
        return context.members.candidates().stream()
                .filter(node -> context.members.isPeer(node) && !responses().containsKey(node))
                .toList();
    }

    /** Returns whether no node has ever served, as far as this node knows. */
    private boolean isFirstStart() {
        return state.voterState.accepted().records().isEmpty()
                && responses().values().stream()
                        .allMatch(timed -> timed.response().accepted().records().isEmpty());
    }

    private Map<NodeId, PeerPoll.TimedResponse> responses() {
        return state.poll.map(PeerPoll::responses).orElse(Map.of());
    }

    private void checkEligibility(Settling settling) {
        var eligibility = new EligibilityCheck(context);
        switch (eligibility.verdict()) {
            case Verdict.Ready _ -> serve(eligibility);
            case Verdict.Ineligible ineligible -> refuse(ineligible.reason());
            case Verdict.Fetch(NodeId from, Position upTo) -> {
                state.stage = settling.fetchingFrom(from);
                context.emit(new Action.FetchTail(from, upTo));
            }
        }
    }

    private void serve(EligibilityCheck eligibility) {
        Lineage previousLineage = state.voterState.accepted();
        long epoch = context.nextEpoch();
        EpochRecord.Reason reason = reason(eligibility);
        Lineage lineage = eligibility.lineageWith(new EpochRecord(
                epoch, context.members.self(), state.localStatus.position().version(), reason));
        context.persist(new VoterState(epoch, lineage));
        context.observeEpoch(epoch);
        long leaseUntil = now + timing.leaseNanos();
        state.stage = new Leading(
                lineage,
                epoch,
                previousLineage,
                state.localStatus.position(),
                LeaderStage.STARTING,
                false,
                leaseUntil,
                Long.MAX_VALUE,
                now + timing.renewNanos());
        state.master = Optional.empty();
        state.coldStart = ColdStart.NONE;
        context.leader.onLocalStatus(state.localStatus);
        context.emit(new Action.StartServing(lineage, leaseUntil, reason.isLossless()));
    }

    private EpochRecord.Reason reason(EligibilityCheck eligibility) {
        if (isFirstStart()) {
            return EpochRecord.Reason.FIRST_START;
        }
        return state.resignation
                .filter(resignation -> resignation.epoch() >= eligibility.latestEpoch() && allPeersResponded())
                .map(resignation -> resignation.isLosslessFor(state.localStatus.position())
                        ? EpochRecord.Reason.SWITCHOVER
                        : EpochRecord.Reason.MASTER_LOST)
                .orElse(EpochRecord.Reason.LEASE_LOST);
    }

    /** Returns whether all peers have replied. A silent peer may have been the leader since the resignation. */
    private boolean allPeersResponded() {
        return responses().keySet().containsAll(context.members.peers());
    }

    private void refuse(String reason) {
        context.log("promotion refused: " + reason);
        abort();
        context.commands.veto(reason);
    }

    void abort() {
        state.stage = new Idle();
        state.master = Optional.empty(); // The leader is followed again from its next announcement.
    }
}
