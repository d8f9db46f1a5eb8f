package org.mfsha.agent.cluster;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.mfsha.core.NodeId;
import org.mfsha.core.protocol.Message;

/**
 * Keeps a campaign from counting the vote of a replaced node as that of its replacement. A node that has missed the
 * replacement learns of it from another voter's promise, and may already have the old node's vote. That promise is then
 * dropped, so the campaign fails. The next pre-vote makes this node reject the old one. Thread-safe.
 */
final class PredecessorVotes {
    private record Vote(long epoch, long incarnation) {}

    private final Map<NodeId, Vote> latest = new ConcurrentHashMap<>();

    /** Records a received election message, and returns whether the core may see it. */
    boolean admits(NodeId from, long incarnation, Message message) {
        if (!(message instanceof Message.Promise promise) || promise.preVote()) {
            return true;
        }
        latest.merge(from, new Vote(promise.epoch(), incarnation), (old, next) -> next.epoch > old.epoch ? next : old);
        return latest.entrySet().stream()
                .filter(vote -> vote.getValue().epoch == promise.epoch())
                .allMatch(vote ->
                        vote.getValue().incarnation >= promise.memberSet().firstIncarnationOf(vote.getKey()));
    }
}
