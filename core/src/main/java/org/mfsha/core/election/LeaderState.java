package org.mfsha.core.election;

import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import org.mfsha.core.MemberSet;
import org.mfsha.core.NodeId;
import org.mfsha.core.election.InSyncTracker.Progress;
import org.mfsha.core.history.Lineage;
import org.mfsha.core.history.Position;
import org.mfsha.core.protocol.ReplicaStatus;

/**
 * The state that a node has only while it is the leader. Immutable. An invalid transition throws
 * {@link IllegalStateException}.
 *
 * @param lineage the leader's lineage, ending with its current epoch
 * @param memberSet the members of that epoch, which renew the lease
 * @param firstEpoch the epoch in which the leadership started; later epochs result from epoch bumps
 * @param startPosition the leader's log position when it was elected
 * @param stage the current stage
 * @param suspended whether the lease has expired and mfsmaster is suspended with SIGSTOP
 * @param lease the lease that a quorum has granted
 * @param needsEpochBump whether the leader must campaign for a higher epoch, because a voter has promised a higher one
 *     or the membership is to change
 * @param pendingMembership the membership to propose with the next epoch
 * @param peers the latest replica status of each follower
 * @param progress recent log positions of the leader, and its synchronous standbys
 * @param pauseState the leader's pause state
 */
record LeaderState(
        Lineage lineage,
        MemberSet memberSet,
        long firstEpoch,
        Position startPosition,
        Stage stage,
        boolean suspended,
        Lease lease,
        boolean needsEpochBump,
        Optional<MemberSet> pendingMembership,
        Map<NodeId, ReplicaStatus> peers,
        Progress progress,
        PauseState pauseState) {
    LeaderState {
        peers = Map.copyOf(peers);
    }

    /** The stages of a leadership. */
    sealed interface Stage {
        /** The node is elected and waits for a valid lease. Ends when grants establish one. */
        record Elected() implements Stage {}

        /** The gate is open. Ends when mfsmaster listens or fails to start. */
        record Starting() implements Stage {}

        /** mfsmaster is serving. Ends with the loss of mfsmaster, a switchover or a higher epoch. */
        record Serving() implements Stage {}

        /**
         * Clients are blocked while the entries acknowledged to them are collected. Ends when the drain completes, or
         * at the deadline.
         */
        record Draining(NodeId target, long deadline) implements Stage {}

        /** The switchover target is fetching the last entries. Ends when it has them, or at the deadline. */
        record AwaitingSuccessor(NodeId target, Position end, long deadline) implements Stage {}

        /** The switchover can no longer be cancelled. Ends with the final drain, or at the deadline. */
        record Resigning(NodeId target, Position end, long deadline) implements Stage {}

        /** mfsmaster has exited during a pause, so no action may be taken. Ends when the pause ends. */
        record Down(String reason) implements Stage {}

        /**
         * mfsmaster has exited, and its last entries are being read from disk. Ends when they are read, or at the
         * deadline.
         */
        record Salvaging(long deadline) implements Stage {}

        /** Returns whether the given stage may follow this one. mfsmaster may be lost in any stage. */
        default boolean canTransitionTo(Stage next) {
            return switch (next) {
                case Elected _ -> false;
                case Starting _ -> this instanceof Elected;
                case Serving _ -> this instanceof Starting || isCancellableSwitchover();
                case Draining _ -> this instanceof Serving;
                case AwaitingSuccessor _ -> this instanceof Draining;
                case Resigning _ -> this instanceof AwaitingSuccessor;
                case Down _ -> !(this instanceof Down || this instanceof Salvaging);
                case Salvaging _ -> !(this instanceof Salvaging);
            };
        }

        default boolean isCancellableSwitchover() {
            return this instanceof Draining || this instanceof AwaitingSuccessor;
        }
    }

    /** Returns the initial state of a node whose epoch a quorum has accepted. */
    static LeaderState elected(Lineage lineage, MemberSet memberSet, Position startPosition, Lease lease) {
        return new LeaderState(
                lineage,
                memberSet,
                lineage.epoch(),
                startPosition,
                new Stage.Elected(),
                false,
                lease,
                false,
                Optional.empty(),
                Map.of(),
                Progress.NONE,
                PauseState.NONE);
    }

    long epoch() {
        return lineage.epoch();
    }

    /**
     * Returns whether the given epoch belongs to this leadership. Events about mfsmaster may carry an epoch from before
     * an epoch bump.
     */
    boolean includesEpoch(long otherEpoch) {
        return firstEpoch <= otherEpoch && otherEpoch <= epoch();
    }

    /** Returns whether the leader may serve now, under either its normal lease or the extended lease of a pause. */
    boolean holdsLease(long now) {
        return now < servesUntil();
    }

    /** Returns the time until which the leader may serve without any further grants. */
    long servesUntil() {
        return Math.max(lease.until(), pauseState.extendedLeaseUntil());
    }

    LeaderState withStage(Stage next) {
        if (!stage.canTransitionTo(next)) {
            throw new IllegalStateException(
                    "invalid stage transition in epoch " + epoch() + " from " + stage + " to " + next);
        }
        return new LeaderState(
                lineage,
                memberSet,
                firstEpoch,
                startPosition,
                next,
                suspended,
                lease,
                needsEpochBump,
                pendingMembership,
                peers,
                progress,
                pauseState);
    }

    LeaderState withSuspended(boolean isSuspended) {
        return new LeaderState(
                lineage,
                memberSet,
                firstEpoch,
                startPosition,
                stage,
                isSuspended,
                lease,
                needsEpochBump,
                pendingMembership,
                peers,
                progress,
                pauseState);
    }

    LeaderState withLease(Lease next) {
        return new LeaderState(
                lineage,
                memberSet,
                firstEpoch,
                startPosition,
                stage,
                suspended,
                next,
                needsEpochBump,
                pendingMembership,
                peers,
                progress,
                pauseState);
    }

    LeaderState withPeer(NodeId peer, ReplicaStatus status) {
        var updated = new HashMap<>(peers);
        updated.put(peer, status);
        return new LeaderState(
                lineage,
                memberSet,
                firstEpoch,
                startPosition,
                stage,
                suspended,
                lease,
                needsEpochBump,
                pendingMembership,
                updated,
                progress,
                pauseState);
    }

    LeaderState withProgress(Progress next) {
        return new LeaderState(
                lineage,
                memberSet,
                firstEpoch,
                startPosition,
                stage,
                suspended,
                lease,
                needsEpochBump,
                pendingMembership,
                peers,
                next,
                pauseState);
    }

    LeaderState withPauseState(PauseState next) {
        return new LeaderState(
                lineage,
                memberSet,
                firstEpoch,
                startPosition,
                stage,
                suspended,
                lease,
                needsEpochBump,
                pendingMembership,
                peers,
                progress,
                next);
    }

    LeaderState needingEpochBump() {
        return with(true, pendingMembership);
    }

    /** Records that the campaign for an epoch bump has started. */
    LeaderState campaigning() {
        return with(false, pendingMembership);
    }

    /** Sets the membership to propose with the next epoch. */
    LeaderState withPendingMembership(MemberSet next) {
        if (pendingMembership.isPresent()) {
            throw new IllegalStateException("epoch " + epoch() + " already has a pending membership change");
        }
        return with(needsEpochBump, Optional.of(next));
    }

    /** Clears the pending membership, after it was proposed or the campaign was aborted. */
    LeaderState withoutPendingMembership() {
        return with(needsEpochBump, Optional.empty());
    }

    private LeaderState with(boolean epochBump, Optional<MemberSet> next) {
        return new LeaderState(
                lineage,
                memberSet,
                firstEpoch,
                startPosition,
                stage,
                suspended,
                lease,
                epochBump,
                next,
                peers,
                progress,
                pauseState);
    }

    /**
     * Returns this leadership under a higher epoch, with no pause. During the campaign, renewals in the old epoch set
     * the flag that requests an epoch bump. The flag is cleared, or each slow campaign would cause another one. A voter
     * that has promised a still higher epoch sets it again when it denies the next renewal.
     */
    LeaderState withEpochBump(Lineage newLineage, MemberSet next, Lease newLease) {
        if (newLineage.epoch() <= epoch()) {
            throw new IllegalStateException("cannot bump epoch " + epoch() + " to epoch " + newLineage.epoch());
        }
        return new LeaderState(
                newLineage,
                next,
                firstEpoch,
                startPosition,
                stage,
                suspended,
                newLease,
                false,
                Optional.empty(),
                peers,
                progress,
                PauseState.NONE);
    }
}
