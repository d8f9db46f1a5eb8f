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
final class PeerPoller extends ExternalRole {
    PeerPoller(ExternalContext context) {
        super(context);
    }

    void tick() {
        if (!isNeeded()) {
            state.poll = Optional.empty();
        } else if (state.poll.isEmpty() || now >= state.nextPollAt) {
            sendRequest();
        }
    }

    boolean isNeeded() {
        return context.members.isCandidate()
                && switch (state.stage) {
                    case Idle _ -> state.master.isEmpty();
                    case Settling _ -> true;
                    case Leading leading -> leading.phase() == LeaderStage.SUSPENDED;
                };
    }

    PeerPoll sendRequest() {
        PeerPoll next = state.poll
                .map(poll -> poll.next(now, context.settleNanos, timing.detectionNanos()))
                .orElseGet(() -> PeerPoll.start(now));
        boolean urgent = !(state.stage instanceof Idle);
        boolean ready = false;
        if (state.stage instanceof Settling settling) {
            ready = context.promotion.isReady();
            state.stage = settling.withRequest(next.lastRequestId(), ready);
        }
        state.poll = Optional.of(next);
        state.nextPollAt = now + (urgent ? timing.retryNanos() : timing.renewNanos());
        context.broadcast(new StatusRequest(next.lastRequestId(), ready, state.localStatus));
        return next;
    }

    void onRequest(NodeId from, StatusRequest request) {
        if (request.ready()) {
            state.poll = state.poll.map(poll -> poll.withPromoting(from, now));
        }
        context.send(
                from,
                state.stage instanceof Leading leading
                        ? new ExternalMessage.AlreadyServing(request.requestId(), leading.epoch())
                        : localResponse(request.requestId()));
    }

    /** Returns the status that this node reports while it is not serving. */
    StatusResponse localResponse(long requestId) {
        return new StatusResponse(requestId, state.voterState.accepted(), state.resignation, state.localStatus);
    }

    void onResponse(NodeId from, StatusResponse response) {
        context.observeEpoch(response.accepted().epoch());
        response.resignation().ifPresent(resignation -> context.follower.recordResignation(resignation));
        state.poll = state.poll.map(poll -> poll.withResponse(from, response, now));
    }

    /** Records that a node is serving. */
    void markServing(NodeId node) {
        state.poll = state.poll.map(poll -> poll.withServing(node, now));
    }

    boolean isComplete(long firstRequestId) {
        return state.poll
                .filter(poll -> poll.isComplete(context.members.peers(), firstRequestId, context.settleNanos))
                .isPresent();
    }

    Optional<NodeId> servingNode() {
        return state.poll.stream()
                .flatMap(poll -> poll.serving().keySet().stream())
                .findFirst();
    }
}
