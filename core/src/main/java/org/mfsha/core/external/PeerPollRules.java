package org.mfsha.core.external;

import java.util.Optional;
import org.mfsha.core.NodeId;
import org.mfsha.core.election.Coordinator.LeaderStage;
import org.mfsha.core.external.ExternalMessage.StatusRequest;
import org.mfsha.core.external.ExternalMessage.StatusResponse;
import org.mfsha.core.external.Stage.Idle;
import org.mfsha.core.external.Stage.Leading;
import org.mfsha.core.external.Stage.Settling;

/**
 * Polls the other nodes for their status and answers their polls. A candidate without a leader polls continuously,
 * because the failover manager may promote it at any moment.
 */
final class PeerPollRules {
    private PeerPollRules() {}

    static void tick(ExternalContext context) {
        if (!isNeeded(context)) {
            context.state.poll = Optional.empty();
        } else if (context.state.poll.isEmpty() || context.now >= context.state.nextPollAt) {
            sendRequest(context);
        }
    }

    static boolean isNeeded(ExternalContext context) {
        return context.members.isCandidate()
                && switch (context.state.stage) {
                    case Idle _ -> context.state.master.isEmpty();
                    case Settling _ -> true;
                    case Leading leading -> leading.phase() == LeaderStage.SUSPENDED;
                };
    }

    static PeerPoll sendRequest(ExternalContext context) {
        ExternalState state = context.state;
        PeerPoll next = state.poll
                .map(poll -> poll.next(context.now, context.settleNanos, context.timing.detectionNanos()))
                .orElseGet(() -> PeerPoll.start(context.now));
        boolean urgent = !(state.stage instanceof Idle);
        boolean ready = false;
        if (state.stage instanceof Settling settling) {
            ready = PromotionRules.isReady(state);
            state.stage = settling.withRequest(next.lastRequestId(), ready);
        }
        state.poll = Optional.of(next);
        state.nextPollAt = context.now + (urgent ? context.timing.retryNanos() : context.timing.renewNanos());
        context.broadcast(new StatusRequest(next.lastRequestId(), ready, state.localStatus));
        return next;
    }

    static void onRequest(ExternalContext context, NodeId from, StatusRequest request) {
        ExternalState state = context.state;
        if (request.ready()) {
            state.poll = state.poll.map(poll -> poll.withPromoting(from, context.now));
        }
        context.send(
                from,
                state.stage instanceof Leading leading
                        ? new ExternalMessage.AlreadyServing(request.requestId(), leading.epoch())
                        : localResponse(context, request.requestId()));
    }

    /** Returns the status that this node reports while it is not serving. */
    static StatusResponse localResponse(ExternalContext context, long requestId) {
        ExternalState state = context.state;
        return new StatusResponse(requestId, state.voterState.accepted(), state.resignation, state.localStatus);
    }

    static void onResponse(ExternalContext context, NodeId from, StatusResponse response) {
        context.observeEpoch(response.accepted().epoch());
        response.resignation().ifPresent(resignation -> PeerRules.recordResignation(context, resignation));
        context.state.poll = context.state.poll.map(poll -> poll.withResponse(from, response, context.now));
    }

    /** Records that a node is serving. */
    static void markServing(ExternalContext context, NodeId node) {
        context.state.poll = context.state.poll.map(poll -> poll.withServing(node, context.now));
    }
}
