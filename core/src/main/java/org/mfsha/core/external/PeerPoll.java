package org.mfsha.core.external;

import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.function.LongPredicate;
import org.mfsha.core.NodeId;
import org.mfsha.core.external.ExternalMessage.StatusResponse;

/**
 * The replies that a node collects by polling its peers while it has no leader or is being promoted. The ID of a
 * request is its send time, so each reply has a known maximum age. Stale replies and replies to an earlier incarnation
 * of the node are ignored. Immutable. Times are on the node's clock.
 *
 * @param startedAt the time at which polling started
 * @param lastRequestId the ID of the latest request
 * @param responses the replies of the nodes that are not serving
 * @param serving the nodes that are serving, each with the time at which that was last reported
 * @param promoting the other nodes that are being promoted, each with the time at which that was last reported
 */
record PeerPoll(
        long startedAt,
        long lastRequestId,
        Map<NodeId, TimedResponse> responses,
        Map<NodeId, Long> serving,
        Map<NodeId, Long> promoting) {
    /** A node's latest reply and its time of receipt. */
    record TimedResponse(StatusResponse response, long receivedAt) {}

    PeerPoll {
        responses = Map.copyOf(responses);
        serving = Map.copyOf(serving);
        promoting = Map.copyOf(promoting);
    }

    static PeerPoll start(long now) {
        return new PeerPoll(now, now, Map.of(), Map.of(), Map.of());
    }

    /**
     * Starts the next request, after dropping the nodes that have been silent for too long.
     *
     * @param silenceTimeout how long the last report of a silent node remains valid
     * @param promotingTimeout how long a node counts as being promoted if it does not repeat that report
     */
    PeerPoll next(long now, long silenceTimeout, long promotingTimeout) {
        return new PeerPoll(
                startedAt,
                Math.max(now, lastRequestId + 1),
                retain(responses, TimedResponse::receivedAt, receivedAt -> now - receivedAt < silenceTimeout),
                retain(serving, Long::longValue, receivedAt -> now - receivedAt < silenceTimeout),
                retain(promoting, Long::longValue, receivedAt -> now - receivedAt < promotingTimeout));
    }

    /**
     * Records a reply from a node that is not serving. The reply is ignored if the node was reported as serving after
     * the request was sent, because it may have started serving since.
     */
    PeerPoll withResponse(NodeId from, StatusResponse response, long now) {
        long requestId = response.requestId();
        boolean stale = requestId < startedAt
                || requestId > lastRequestId
                || requestId <= serving.getOrDefault(from, Long.MIN_VALUE)
                || (responses.containsKey(from)
                        && requestId < responses.get(from).response().requestId());
        if (stale) {
            return this;
        }
        return new PeerPoll(
                startedAt,
                lastRequestId,
                with(responses, from, new TimedResponse(response, now)),
                without(serving, from),
                promoting);
    }

    PeerPoll withServing(NodeId node, long now) {
        return new PeerPoll(startedAt, lastRequestId, without(responses, node), with(serving, node, now), promoting);
    }

    PeerPoll withPromoting(NodeId node, long now) {
        return new PeerPoll(startedAt, lastRequestId, responses, serving, with(promoting, node, now));
    }

    /**
     * Returns whether the poll is complete: each node has either replied or been silent for the whole timeout.
     *
     * @param firstRequestId the ID of the first request whose replies count
     */
    boolean isComplete(Collection<NodeId> nodes, long firstRequestId, long silenceTimeout) {
        boolean timedOut = lastRequestId - startedAt >= silenceTimeout;
        return nodes.stream()
                .allMatch(node -> responses.containsKey(node)
                        ? responses.get(node).response().requestId() >= firstRequestId
                        : !serving.containsKey(node) && timedOut);
    }

    private static <V> Map<NodeId, V> with(Map<NodeId, V> map, NodeId node, V value) {
        var updated = new HashMap<>(map);
        updated.put(node, value);
        return updated;
    }

    private static <V> Map<NodeId, V> without(Map<NodeId, V> map, NodeId node) {
        var updated = new HashMap<>(map);
        updated.remove(node);
        return updated;
    }

    private static <V> Map<NodeId, V> retain(
            Map<NodeId, V> map, java.util.function.ToLongFunction<V> time, LongPredicate isRecent) {
        var updated = new HashMap<>(map);
        updated.values().removeIf(value -> !isRecent.test(time.applyAsLong(value)));
        return updated;
    }
}
