package org.mfsha.core.protocol;

import java.util.Optional;
import org.mfsha.core.MemberSet;
import org.mfsha.core.history.Lineage;

/**
 * A message that agents exchange to elect a leader. The protocol tolerates lost, delayed, duplicated and reordered
 * messages; the transport guarantees only the identity of the sender. Under external election, some messages carry
 * other content: see {@code ExternalMessage} in {@code org.mfsha.core.external}.
 */
public sealed interface Message {
    /** Returns the epoch that the message refers to. */
    long epoch();

    /**
     * Returns whether this message may state that the sender has stopped serving. Other nodes then do not wait for the
     * sender's lease to expire, so an agent whose mfsmaster is still exiting must delay the message until it has
     * exited.
     */
    default boolean announcesResignation() {
        return switch (this) {
            case Resign _, PauseEnded _ -> true;
            case Promise promise -> promise.resignation().isPresent();
            default -> false;
        };
    }

    /**
     * The leader's request to renew its lease.
     *
     * @param round identifies the request and is returned in the grant; the lease counts from the time this round was
     *     sent
     * @param leased whether the leader's lease is still valid; a leader whose renewals fail may be unable to receive
     *     replies
     * @param status the leader's replica status
     * @param pause the leader's current pause update, which the voter persists before it replies
     * @param inSync the nodes that may replace the leader, which the voter persists asynchronously
     */
    record Renew(long epoch, long round, boolean leased, ReplicaStatus status, Pause pause, InSyncSet inSync)
            implements Message {
        /** Creates a request without an in-sync set. */
        public Renew(long epoch, long round, boolean leased, ReplicaStatus status, Pause pause) {
            this(epoch, round, leased, status, pause, InSyncSet.UNKNOWN);
        }

        /** Creates a request without an in-sync set, from a leader that has never been paused in this epoch. */
        public Renew(long epoch, long round, boolean leased, ReplicaStatus status) {
            this(epoch, round, leased, status, Pause.NONE);
        }

        /** Creates a request without an in-sync set or pause, from a leader whose lease is valid. */
        public Renew(long epoch, long round, ReplicaStatus status) {
            this(epoch, round, true, status);
        }
    }

    /**
     * A voter's grant of the lease, effective from the time of the reply.
     *
     * @param acceptedEpoch the latest epoch whose record the voter has persisted; lower than {@code epoch} if the voter
     *     missed the record
     * @param status the voter's replica status
     * @param pauseSerial the serial of the latest pause update that the voter has persisted
     * @param storedSerial the serial of this epoch's latest in-sync set that the voter has persisted, or 0; empty if
     *     the voter does not report it
     */
    record Grant(
            long epoch,
            long round,
            long acceptedEpoch,
            ReplicaStatus status,
            long pauseSerial,
            Optional<Long> storedSerial)
            implements Message {
        /** Creates a grant from a voter that does not report which in-sync set it has persisted. */
        public Grant(long epoch, long round, long acceptedEpoch, ReplicaStatus status, long pauseSerial) {
            this(epoch, round, acceptedEpoch, status, pauseSerial, Optional.empty());
        }

        /** Creates a grant from a voter that has never received a pause update. */
        public Grant(long epoch, long round, long acceptedEpoch, ReplicaStatus status) {
            this(epoch, round, acceptedEpoch, status, 0);
        }
    }

    /**
     * A voter's denial of a lease or accept request, because it has promised a different epoch.
     *
     * @param promised the epoch that the voter has promised
     */
    record LeaseDenied(long epoch, long promised) implements Message {}

    /**
     * A candidate's request for a vote or pre-vote for an epoch.
     *
     * @param preVote whether this is a pre-vote, which the voter answers without changing its state
     * @param afterFence present if all older leases had expired when the request was sent
     */
    record Propose(long epoch, boolean preVote, ReplicaStatus status, Optional<Boolean> afterFence) implements Message {
        /** Creates a request that may precede the expiry of an older lease. */
        public Propose(long epoch, boolean preVote, ReplicaStatus status) {
            this(epoch, preVote, status, Optional.empty());
        }
    }

    /**
     * A voter's promise not to grant leases for any epoch below this one.
     *
     * @param preVote whether this answers a pre-vote and is therefore not binding
     * @param lastGrant the voter's latest grant
     * @param accepted the lineage of the latest epoch that the voter has accepted
     * @param resignation the latest resignation that the voter knows
     * @param status the voter's replica status
     * @param inSync the latest in-sync set that the voter knows
     * @param memberSet the members of the accepted epoch
     * @param afterFence copied from the request, so that a delayed reply is not taken for a final report
     */
    record Promise(
            long epoch,
            boolean preVote,
            LastGrant lastGrant,
            Lineage accepted,
            Optional<Resignation> resignation,
            ReplicaStatus status,
            InSyncSet inSync,
            MemberSet memberSet,
            Optional<Boolean> afterFence)
            implements Message {
        /** Creates the reply to a request that may precede the expiry of an older lease. */
        public Promise(
                long epoch,
                boolean preVote,
                LastGrant lastGrant,
                Lineage accepted,
                Optional<Resignation> resignation,
                ReplicaStatus status,
                InSyncSet inSync,
                MemberSet memberSet) {
            this(epoch, preVote, lastGrant, accepted, resignation, status, inSync, memberSet, Optional.empty());
        }

        /** Returns this promise as the reply to the given request. */
        public Promise inReplyTo(Propose request) {
            return new Promise(
                    epoch, preVote, lastGrant, accepted, resignation, status, inSync, memberSet, request.afterFence());
        }

        /** Creates a promise in a cluster whose membership has never changed. */
        public Promise(
                long epoch,
                boolean preVote,
                LastGrant lastGrant,
                Lineage accepted,
                Optional<Resignation> resignation,
                ReplicaStatus status,
                InSyncSet inSync) {
            this(epoch, preVote, lastGrant, accepted, resignation, status, inSync, MemberSet.CONFIGURED);
        }

        /** Creates a promise from a voter that knows no in-sync set. */
        public Promise(
                long epoch,
                boolean preVote,
                LastGrant lastGrant,
                Lineage accepted,
                Optional<Resignation> resignation,
                ReplicaStatus status) {
            this(epoch, preVote, lastGrant, accepted, resignation, status, InSyncSet.UNKNOWN);
        }
    }

    /**
     * A voter's denial of a vote or pre-vote.
     *
     * @param promised the highest epoch that the voter has promised
     * @param liveLeader whether the reason is that the voter is still in contact with a leader
     * @param retryNanos the time from now after which a new request may succeed
     */
    record VoteDenied(long epoch, long promised, boolean liveLeader, long retryNanos) implements Message {}

    /**
     * A voter's denial of a vote or pre-vote because of a pause, during which the leader of the promised epoch may
     * serve without renewals.
     *
     * @param promised the epoch of that leader
     * @param remainingNanos the time from now for which the voter remains paused
     * @param status the voter's replica status; its entries can be fetched despite the pause
     */
    record Paused(long epoch, long promised, long remainingNanos, ReplicaStatus status) implements Message {}

    /**
     * A request to accept an epoch, sent by a candidate that has promises from a quorum. It also counts as a lease
     * request.
     *
     * @param lineage the candidate's lineage, ending with the new epoch
     * @param memberSet the members of the new epoch
     */
    record Accept(long epoch, long round, Lineage lineage, ReplicaStatus status, MemberSet memberSet)
            implements Message {
        /** Creates a request in a cluster whose membership has never changed. */
        public Accept(long epoch, long round, Lineage lineage, ReplicaStatus status) {
            this(epoch, round, lineage, status, MemberSet.CONFIGURED);
        }
    }

    /** A former leader's announcement that it has stopped serving. */
    record Resign(Resignation resignation) implements Message {
        @Override
        public long epoch() {
            return resignation.epoch();
        }
    }

    /**
     * A former leader's announcement that it no longer serves and that the pause of its epoch has ended, which releases
     * the voters.
     *
     * @param serial pause updates with this or a lower serial are obsolete
     */
    record PauseEnded(long epoch, long serial) implements Message {}

    /**
     * Notifies a node that a new cluster was forced. A node with state from an earlier generation must never vote or
     * serve again; any other node ignores the message.
     *
     * @param epoch an epoch of the new cluster
     */
    record Superseded(long epoch) implements Message {}

    /**
     * A voter's latest lease grant.
     *
     * @param epoch the epoch of the grant; {@link #UNKNOWN} after a restart, when it may have been any epoch
     * @param ageNanos a lower bound for the age of the grant at the time the message was sent
     */
    record LastGrant(long epoch, long ageNanos) {
        /** The epoch that a voter reports after a restart, when it does not know its latest grant. */
        public static final long UNKNOWN = Long.MAX_VALUE;
    }
}
