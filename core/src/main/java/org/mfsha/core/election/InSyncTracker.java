package org.mfsha.core.election;

import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.mfsha.core.Membership;
import org.mfsha.core.NodeId;
import org.mfsha.core.election.LeaderState.Stage;
import org.mfsha.core.history.Lineage.Relation;
import org.mfsha.core.history.Position;
import org.mfsha.core.protocol.Action;
import org.mfsha.core.protocol.Event;
import org.mfsha.core.protocol.InSyncSet;
import org.mfsha.core.protocol.ReplicaStatus;

/**
 * Maintains the leader's in-sync set. A responsive standby may lag by up to twice {@code Timing.lagNanos}. An
 * unresponsive standby may return with the entries it had, so it stays in the set until the leader's log advances past
 * it. A standby that is catching up joins only when it reports that it has caught up, because until then a power
 * failure could destroy the entries it has just copied.
 *
 * <p>With synchronous replication, the set consists of exactly the leader and the synchronous standbys. The order of
 * steps is essential: a standby is added to the set only after the leader has started waiting for its acknowledgements,
 * and is removed before the leader stops waiting for them.
 */
final class InSyncTracker extends Role {
    InSyncTracker(Context context) {
        super(context);
    }

    /**
     * Two recent samples of the leader's log position, and the leader's synchronous standbys.
     *
     * @param older the older sample, which is not ahead of the newer one
     * @param sampledAt the time of the newer sample
     */
    record Progress(Position older, Position newer, long sampledAt, SyncStandbyUpdate syncStandbys) {
        static final Progress NONE = new Progress(Position.NONE, Position.NONE, 0, SyncStandbyUpdate.NONE);

        private Progress with(SyncStandbyUpdate next) {
            return new Progress(older, newer, sampledAt, next);
        }

        /**
         * Sets the position that a standby must reach to join the in-sync set. That position may not be on any disk
         * yet.
         */
        private Progress requiring(Position position, long now) {
            return new Progress(older, position, now, syncStandbys);
        }

        /** Restarts a pending update after an epoch bump, because request rounds are counted per epoch. */
        Progress afterEpochBump() {
            return syncStandbys.isAgreed() ? this : with(SyncStandbyUpdate.pending(syncStandbys.standbys()));
        }
    }

    /**
     * The standbys that must acknowledge an entry before the leader replies to clients, and the progress of announcing
     * them to a quorum.
     *
     * @param rounds the lease request rounds that carried this set, tracked until a quorum has received it
     * @param receivedBy the voters that have received the set
     * @param isAgreed whether a quorum has received the set
     */
    record SyncStandbyUpdate(Set<NodeId> standbys, Set<Long> rounds, Set<NodeId> receivedBy, boolean isAgreed) {
        static final SyncStandbyUpdate NONE = new SyncStandbyUpdate(Set.of(), Set.of(), Set.of(), true);

        SyncStandbyUpdate {
            rounds = Set.copyOf(rounds);
            receivedBy = Set.copyOf(receivedBy);
        }

        private static SyncStandbyUpdate pending(Set<NodeId> standbys) {
            return new SyncStandbyUpdate(standbys, Set.of(), Set.of(), false);
        }

        private SyncStandbyUpdate sentIn(long round) {
            return isAgreed ? this : new SyncStandbyUpdate(standbys, with(rounds, round), receivedBy, false);
        }

        private SyncStandbyUpdate receivedBy(NodeId voter) {
            return new SyncStandbyUpdate(standbys, rounds, with(receivedBy, voter), false);
        }

        private SyncStandbyUpdate agreed() {
            return new SyncStandbyUpdate(standbys, Set.of(), Set.of(), true);
        }

        private static <T> Set<T> with(Set<T> set, T element) {
            var updated = new HashSet<>(set);
            updated.add(element);
            return updated;
        }
    }

    /**
     * Announces a new set of synchronous standbys with an immediate lease request. Repeating the event while the update
     * is pending has no effect.
     */
    void onSyncStandbysChanged(Event.SyncStandbysChanged event) {
        state.leadershipIncluding(event.epoch()).ifPresent(leadership -> {
            Progress progress = leadership.progress();
            if (progress.syncStandbys().isAgreed()
                    || !progress.syncStandbys().standbys().equals(event.standbys())) {
                Progress next = progress.with(SyncStandbyUpdate.pending(event.standbys()));
                boolean ends = state.inSync.synchronous() && event.standbys().isEmpty();
                context.updateLeadership(leadership.withProgress(
                        ends // An asynchronous standby may lack entries already acknowledged to clients.
                                ? next.requiring(new Position(leadership.epoch(), event.clientAckedBefore()), now)
                                : next));
                context.leader.renew();
            }
            replyIfAgreed();
        });
    }

    /** Records that a voter has received the lease request of the given round. */
    void onGrant(NodeId voter, long round) {
        LeaderState leadership = state.leadership.orElseThrow();
        Progress progress = leadership.progress();
        if (progress.syncStandbys().rounds().contains(round)) {
            context.updateLeadership(leadership.withProgress(
                    progress.with(progress.syncStandbys().receivedBy(voter))));
            replyIfAgreed();
        }
    }

    /**
     * Notifies the runtime once a quorum, counting this node, has received the new set. During a pause no quorum is
     * needed, because no node can take over.
     */
    private void replyIfAgreed() {
        LeaderState leadership = state.leadership.orElseThrow();
        SyncStandbyUpdate syncStandbys = leadership.progress().syncStandbys();
        Membership members = context.membersOf(leadership.memberSet());
        long received = members.voters().stream()
                .filter(voter -> voter.equals(members.self())
                        || syncStandbys.receivedBy().contains(voter))
                .count();
        boolean isAgreed =
                received >= members.quorum() || leadership.pauseState().isInForce(now);
        if (isAgreed && !syncStandbys.isAgreed()) {
            context.updateLeadership(
                    leadership.withProgress(leadership.progress().with(syncStandbys.agreed())));
            context.emit(new Action.AwaitAcks(leadership.epoch(), syncStandbys.standbys()));
        }
    }

    /**
     * Updates the in-sync set and returns it for the leader's next lease request.
     */
    InSyncSet refresh() {
        LeaderState leadership = state.leadership.orElseThrow();

        if (!(leadership.stage() instanceof Stage.Elected) && !isFrozen(leadership)) {
            Progress progress = progress(leadership);
            update(leadership.withProgress(progress.with(
                    progress.syncStandbys().sentIn(leadership.lease().round()))));
        }
        return state.inSync;
    }

    /**
     * Returns whether the set must stay unchanged because the leader is suspended. Such a leader may be able to send
     * but not to receive, and removing its standbys would prevent the takeover. It serves no clients, so they fall no
     * further behind. The set still becomes asynchronous for a pause, and synchronous again afterwards.
     */
    private boolean isFrozen(LeaderState leadership) {
        boolean mustBecomeSynchronous = !state.inSync.synchronous()
                && !leadership.progress().syncStandbys().standbys().isEmpty();
        return leadership.suspended() && !leadership.pauseState().isActive() && !mustBecomeSynchronous;
    }

    /** Updates the set when the service resumes, because the lease may expire again before the next regular request. */
    void onResumed() {
        LeaderState leadership = state.leadership.orElseThrow();
        if (leadership.progress().syncStandbys().isAgreed()) {
            update(leadership.withProgress(progress(leadership)));
        } else {
            context.leader.renew();
        }
    }

    private Progress progress(LeaderState leadership) {
        InSyncSet previous = state.inSync;
        Progress current = leadership.progress();
        if (previous.epoch() < leadership.firstEpoch()) { // First update: the previous leader's position still applies.
            return new Progress(previous.position(), leadership.startPosition(), now, current.syncStandbys());
        }
        return now - current.sampledAt() >= timing.lagNanos()
                ? new Progress(current.newer(), state.localStatus.position(), now, current.syncStandbys())
                : current;
    }

    private void update(LeaderState leadership) {
        context.updateLeadership(leadership);
        InSyncSet previous = state.inSync;
        Position position = leadership.progress().older();
        Set<NodeId> syncStandbys = leadership.progress().syncStandbys().standbys();
        // During a pause the leader may continue without its standbys, and no voter would learn of it.
        boolean synchronous =
                !syncStandbys.isEmpty() && !leadership.pauseState().isActive();
        List<NodeId> nodes = context.members.candidates().stream()
                .filter(node -> node.equals(context.members.self())
                        || (synchronous ? syncStandbys.contains(node) : isInSync(leadership, node)))
                .toList();
        if (previous.epoch() != leadership.epoch()
                || previous.synchronous() != synchronous
                || !previous.nodes().equals(nodes)
                || !previous.position().equals(position)) {
            long serial = previous.epoch() == leadership.epoch() ? previous.serial() + 1 : 1;
            state.inSync = new InSyncSet(leadership.epoch(), serial, position, nodes, synchronous);
        }
    }

    private boolean isInSync(LeaderState leadership, NodeId node) {
        // A standby's silence counts only while a quorum replies. Otherwise the fault may be at this node.
        long quorumRepliedAt = leadership.lease().until() - timing.leaseNanos();
        long cutoff =
                (leadership.pauseState().isActive() ? now : Math.min(now, quorumRepliedAt)) - timing.detectionNanos();
        boolean responsive =
                leadership.lease().grants().isGrantedBy(node, cutoff) || state.follower.lastContactAt() > cutoff;
        boolean wasInSync = state.inSync.mayContain(node);
        ReplicaStatus status = leadership.peers().get(node);
        if (status == null) {
            return responsive && wasInSync; // The leadership has just started.
        }
        Progress progress = leadership.progress();
        Position needed = !responsive ? state.localStatus.position() : wasInSync ? progress.older() : progress.newer();
        return (wasInSync || status.caughtUp())
                && leadership.lineage().relationOf(status.position()) instanceof Relation.Prefix
                && status.position().version() >= needed.version();
    }
}
