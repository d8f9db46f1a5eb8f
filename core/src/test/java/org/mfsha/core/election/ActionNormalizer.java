package org.mfsha.core.election;

import java.util.Optional;
import org.mfsha.core.election.NormalizedState.NodeSettings;
import org.mfsha.core.protocol.Action;
import org.mfsha.core.protocol.Message;
import org.mfsha.core.protocol.Message.Accept;
import org.mfsha.core.protocol.Message.Grant;
import org.mfsha.core.protocol.Message.LastGrant;
import org.mfsha.core.protocol.Message.Paused;
import org.mfsha.core.protocol.Message.Promise;
import org.mfsha.core.protocol.Message.Renew;
import org.mfsha.core.protocol.ReplicaStatus;

/**
 * Normalizes a node's actions for comparison: makes times and request rounds relative, and clears fields that no
 * receiver reads.
 */
final class ActionNormalizer {
    private final NodeSettings settings;
    private final long now;
    private final long epoch;
    private final long round;

    /**
     * Creates a normalizer for the actions of one node.
     *
     * @param state the node's state before normalization
     * @param now the time on the node's clock
     */
    ActionNormalizer(NodeSettings settings, NodeState state, long now) {
        this.settings = settings;
        this.now = now;
        this.epoch = state.leadership.map(LeaderState::epoch).orElse(-1L);
        this.round = StateNormalizer.round(state).orElse(0L);
    }

    Action normalize(Action action) {
        return switch (action) {
            case Action.Send(var to, var message) -> new Action.Send(to, normalize(message));
            case Action.StartServing(var lineage, long until, boolean complete) ->
                new Action.StartServing(lineage, until - now, complete);
            case Action.ExtendLease(long until) -> new Action.ExtendLease(until - now);
            case Action.Resume(long until) -> new Action.Resume(until - now);
            case Action.ShortenLease(long messageEpoch, long serial, long until) ->
                new Action.ShortenLease(messageEpoch, serial, until - now);
            default -> action;
        };
    }

    private Message normalize(Message message) {
        return switch (message) {
            // The leader's replica status matters only while it has no lease.
            case Renew(long messageEpoch, long messageRound, boolean leased, var status, var pause, var inSync) ->
                new Renew(
                        messageEpoch,
                        relativeRound(messageEpoch, messageRound),
                        leased,
                        leased ? ReplicaStatus.EMPTY : status,
                        pause,
                        settings.normalize(inSync));
            case Accept(long messageEpoch, long messageRound, var lineage, var _, var memberSet) ->
                new Accept(
                        messageEpoch,
                        relativeRound(messageEpoch, messageRound),
                        lineage,
                        ReplicaStatus.EMPTY,
                        memberSet);
            case Grant(long messageEpoch, long messageRound, long accepted, var status, long pause, var stored) ->
                new Grant(
                        messageEpoch,
                        messageRound,
                        accepted,
                        settings.tracksPeers() ? status : ReplicaStatus.EMPTY,
                        pause,
                        settings.tracksInSync() ? stored : Optional.of(0L));
            case Promise(
                    long messageEpoch,
                    boolean preVote,
                    var grant,
                    var accepted,
                    var resignation,
                    var status,
                    var inSync,
                    var memberSet,
                    var afterFence) ->
                new Promise(
                        messageEpoch,
                        preVote,
                        preVote
                                ? new LastGrant(0, 0)
                                : new LastGrant(
                                        grant.epoch(),
                                        Math.min(grant.ageNanos(), StateNormalizer.fenceNanos(settings.timing()))),
                        accepted,
                        resignation,
                        status,
                        settings.normalize(inSync),
                        memberSet,
                        afterFence);
            case Paused(long messageEpoch, long promised, long remaining, var status) ->
                new Paused(
                        messageEpoch,
                        promised,
                        Math.min(remaining, settings.timing().detectionNanos()),
                        status);
            default -> message;
        };
    }

    private long relativeRound(long messageEpoch, long messageRound) {
        return messageEpoch == epoch ? messageRound - round : messageRound;
    }
}
