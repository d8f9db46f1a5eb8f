package org.mfsha.core.external;

import java.util.Optional;
import org.mfsha.core.NodeId;
import org.mfsha.core.history.EpochRecord;
import org.mfsha.core.history.Lineage;
import org.mfsha.core.protocol.InSyncSet;
import org.mfsha.core.protocol.Message;
import org.mfsha.core.protocol.Message.LastGrant;
import org.mfsha.core.protocol.Message.Promise;
import org.mfsha.core.protocol.ReplicaStatus;
import org.mfsha.core.protocol.Resignation;

/**
 * The messages that nodes exchange under external election. They are encoded as messages of the internal election with
 * different field meanings, and only this interface knows the mapping. A node accepts messages only from nodes with the
 * same election mode, so the two meanings cannot be confused.
 */
sealed interface ExternalMessage {
    /** Encodes this message as a message of the internal election. */
    Message toWireMessage();

    /** Decodes a received message, or returns empty if it has no meaning under external election. */
    static Optional<ExternalMessage> of(Message message) {
        return switch (message) {
            case Message.Propose(long requestId, boolean preVote, ReplicaStatus status, var _) ->
                Optional.of(new StatusRequest(requestId, !preVote, status));
            case Promise promise ->
                Optional.of(new StatusResponse(
                        promise.epoch(), promise.accepted(), promise.resignation(), promise.status()));
            case Message.VoteDenied(long messageEpoch, long epoch, boolean serves, long _) ->
                Optional.of(serves ? new AlreadyServing(messageEpoch, epoch) : new Outdated(messageEpoch, epoch));
            case Message.Accept accept -> Optional.of(new Announcement(accept.lineage(), accept.status()));
            case Message.Resign(Resignation resignation) -> Optional.of(new Resign(resignation));
            case Message.Renew _,
                    Message.Grant _,
                    Message.LeaseDenied _,
                    Message.Paused _,
                    Message.PauseEnded _,
                    Message.Superseded _ -> Optional.empty();
        };
    }

    /**
     * Requests a peer's lineage and replica status.
     *
     * @param requestId identifies the request; it is the send time on the sender's clock
     * @param ready whether the sender is ready to serve and will do so unless another node does
     */
    record StatusRequest(long requestId, boolean ready, ReplicaStatus status) implements ExternalMessage {
        @Override
        public Message toWireMessage() {
            return new Message.Propose(requestId, !ready, status);
        }
    }

    /**
     * The reply of a node that is not serving.
     *
     * @param requestId the {@link StatusRequest#requestId} of the request
     * @param accepted the lineage of the latest epoch that the node knows
     * @param resignation the latest resignation that the node knows
     */
    record StatusResponse(long requestId, Lineage accepted, Optional<Resignation> resignation, ReplicaStatus status)
            implements ExternalMessage {
        @Override
        public Promise toWireMessage() {
            return new Promise(requestId, true, new LastGrant(0, 0), accepted, resignation, status, InSyncSet.UNKNOWN);
        }
    }

    /** The reply of a node that is serving, is about to serve, or may still be serving. */
    record AlreadyServing(long requestId, long epoch) implements ExternalMessage {
        @Override
        public Message toWireMessage() {
            return new Message.VoteDenied(requestId, epoch, true, 0);
        }
    }

    /**
     * Announces that the leader of an epoch is serving. The leader sends it periodically, and other nodes may forward
     * it.
     */
    record Announcement(Lineage lineage, ReplicaStatus status) implements ExternalMessage {
        long epoch() {
            return lineage.epoch();
        }

        /** Returns the serving leader, which is not the sender if the message was forwarded. */
        NodeId leader() {
            return lineage.last().map(EpochRecord::leader).orElseThrow();
        }

        @Override
        public Message toWireMessage() {
            return new Message.Accept(epoch(), 0, lineage, status);
        }
    }

    /**
     * Notifies a leader that a later epoch exists and that no node is serving in it.
     *
     * @param epoch the leader's epoch
     * @param latest the later epoch
     */
    record Outdated(long epoch, long latest) implements ExternalMessage {
        @Override
        public Message toWireMessage() {
            return new Message.VoteDenied(epoch, latest, false, 0);
        }
    }

    /** Announces that a leader has stopped serving permanently. */
    record Resign(Resignation resignation) implements ExternalMessage {
        @Override
        public Message toWireMessage() {
            return new Message.Resign(resignation);
        }
    }
}
