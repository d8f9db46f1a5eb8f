package org.mfsha.core.election;

import java.util.List;
import org.mfsha.core.Membership;
import org.mfsha.core.NodeId;
import org.mfsha.core.election.LeaderState.Stage;
import org.mfsha.core.history.Lineage.Relation;
import org.mfsha.core.history.Position;
import org.mfsha.core.protocol.Action;
import org.mfsha.core.protocol.Event;
import org.mfsha.core.protocol.InSyncSet;
import org.mfsha.core.protocol.Message.Grant;
import org.mfsha.core.protocol.ReplicaStatus;
import org.mfsha.core.protocol.SyncStandbys;

/**
 * Maintains the leader's in-sync set: the leader, and the standbys for which its replies wait. During a pause the set
 * is the leader alone, because the leader may then lose its standbys and its quorum together. The leader issues
 * no set before the runtime's first request, and counts as alone until then; see {@link TakeoverProof}.
 *
 * <p>The order of steps is essential. A standby is added only after the leader has started to wait for it. The leader
 * stops waiting for it only after a quorum has stored a set without it.
 *
 * <p>With {@code SYNCHRONOUS = off}, the set is asynchronous. A responsive standby may then lag by up to twice
 * {@code Timing.lagNanos}. An unresponsive standby stays in the set until the leader's log advances past it.
 */
final class InSyncTracker extends Role {
    InSyncTracker(Context context) {
        super(context);
    }

    /**
     * Two recent samples of the leader's log position, and the state of its synchronous standbys.
     *
     * @param older the older sample, which is not ahead of the newer one
     * @param sampledAt the time of the newer sample
     */
    record Progress(Position older, Position newer, long sampledAt, Announcement announcement) {
        static final Progress NONE = new Progress(Position.NONE, Position.NONE, 0, Announcement.NONE);
    }

    // ---------------------------------------------------------------- requests of the runtime

    /** Starts to announce the requested standbys with an immediate lease request. */
    void onSyncStandbysChanged(Event.SyncStandbysChanged event) {
        if (state.leadershipIncluding(event.epoch()).isEmpty()) {
            return;
        }
        Announcement before = announcement();
        set(before.requesting(event.request(), now));
        if (!announcement().requested().equals(before.requested())) {
            context.leader.renew();
        }
        replyIfStored();
    }

    void onGrant(NodeId voter, Grant grant) {
        if (state.inSync.epoch() == grant.epoch()) {
            set(announcement().withGrant(voter, grant));
        }
        if (isReadyToAnnounce()) {
            context.leader.renew();
        }
        replyIfStored();
    }

    /** Records that this node's disk has the given set. */
    void onStored(InSyncSet stored) {
        state.storedInSync = stored;
        if (state.leadership.isPresent()) {
            replyIfStored();
        }
    }

    /**
     * Returns whether a new request may be announced. A standby is removed only if a quorum has renewed the lease
     * since the request. Otherwise the fault may be at this node: if it can send but not receive, it would remove the
     * standbys that must replace it.
     */
    private boolean isReadyToAnnounce() {
        LeaderState leadership = state.leadership.orElseThrow();
        Announcement announcement = announcement();
        return !announcement.isAnnounced()
                && (announcement.keepsAllStandbys()
                        || leadership.pauseState().isActive()
                        || (leadership.holdsLease(now) && quorumRepliedAt(leadership) >= announcement.requestedAt()));
    }

    /** Returns the send time of the latest lease request that a quorum has granted. */
    private long quorumRepliedAt(LeaderState leadership) {
        return leadership.lease().until() - timing.leaseNanos();
    }

    private void replyIfStored() {
        LeaderState leadership = state.leadership.orElseThrow();
        Announcement announcement = announcement();
        if (announcement.isAnswered() || !announcement.isAnnounced()) {
            return;
        }
        Membership members = context.membersOf(leadership.memberSet());
        if (members.voters().stream().filter(this::hasStored).count() >= members.quorum()) {
            set(announcement.answered());
            context.emit(new Action.AwaitAcks(
                    leadership.epoch(), announcement.requested().orElseThrow()));
        }
    }

    /**
     * Returns whether the voter reports the present members of the set to every later campaign, even after a power
     * failure. This node does not count once it has promised a later epoch, because that promise may have an older set.
     */
    private boolean hasStored(NodeId voter) {
        long epoch = state.leadership.orElseThrow().epoch();
        Announcement.Storage storage = announcement().storage();
        return state.inSync.epoch() == epoch
                && (voter.equals(context.members.self())
                        ? state.voter.promised() == epoch && state.storedSerial(epoch) >= storage.firstSerial()
                        : storage.voters().contains(voter));
    }

    /** Returns whether the voter may confirm a pause. It must have stored that the leader is alone. */
    boolean isReadyForPause(NodeId voter) {
        return announcement().announced().filter(SyncStandbys::synchronous).isEmpty() || hasStored(voter);
    }

    /** Returns whether the runtime waits for a response, and may be holding all replies meanwhile. */
    boolean isResponseDue() {
        return !announcement().isAnswered();
    }

    private Announcement announcement() {
        return state.leadership.orElseThrow().progress().announcement();
    }

    private void set(Announcement next) {
        LeaderState leadership = state.leadership.orElseThrow();
        Progress progress = leadership.progress();
        context.updateLeadership(
                leadership.withProgress(new Progress(progress.older(), progress.newer(), progress.sampledAt(), next)));
    }

    // ---------------------------------------------------------------- the set

    /** Updates the in-sync set and returns it for the leader's next lease request. */
    InSyncSet refresh() {
        if (isReadyToAnnounce()) {
            set(announcement().announcing());
        }
        announcement().announced().filter(announced -> !isFrozen(announced)).ifPresent(this::issue);
        return state.inSync;
    }

    /** Updates the set when the service resumes, because the lease may expire again before the next regular request. */
    void onResumed() {
        if (announcement().isAnnounced()) {
            announcement().announced().ifPresent(this::issue);
        }
    }

    /**
     * Returns whether the set must stay unchanged. A suspended leader serves no clients, so asynchronous standbys fall
     * no further behind.
     */
    private boolean isFrozen(SyncStandbys announced) {
        LeaderState leadership = state.leadership.orElseThrow();
        return leadership.stage() instanceof Stage.Elected
                || (leadership.suspended() && !announced.synchronous() && !state.inSync.synchronous());
    }

    private void issue(SyncStandbys announced) {
        LeaderState leadership = state.leadership.orElseThrow();
        LeaderState sampled = leadership.withProgress(sample(leadership));
        context.updateLeadership(sampled);
        List<NodeId> nodes = context.members.candidates().stream()
                .filter(node -> node.equals(context.members.self()) || isInSync(sampled, announced, node))
                .toList();
        InSyncSet previous = state.inSync;
        // A synchronous standby stays a member without the entries for which no client waits.
        Position older = sampled.progress().older();
        Position position =
                !announced.synchronous() || haveReached(sampled, nodes, older) ? older : previous.position();
        boolean isNewKind = previous.epoch() != leadership.epoch() || previous.synchronous() != announced.synchronous();
        boolean hasOtherMembers = !previous.nodes().equals(nodes);
        if (isNewKind || hasOtherMembers || !previous.position().equals(position)) {
            long serial = previous.epoch() == leadership.epoch() ? previous.serial() + 1 : 1;
            state.inSync = new InSyncSet(leadership.epoch(), serial, position, nodes, announced.synchronous());
            if (isNewKind || (hasOtherMembers && announced.synchronous())) {
                set(announcement().issued(serial, leadership.lease().round()));
            }
        }
    }

    private boolean haveReached(LeaderState leadership, List<NodeId> nodes, Position position) {
        return nodes.stream()
                .filter(node -> !node.equals(context.members.self()))
                .map(node -> leadership.peers().getOrDefault(node, ReplicaStatus.EMPTY))
                .allMatch(status -> status.position().version() >= position.version());
    }

    private Progress sample(LeaderState leadership) {
        InSyncSet previous = state.inSync;
        Progress current = leadership.progress();
        if (previous.epoch() < leadership.firstEpoch()) { // First update: the previous leader's position still applies.
            return new Progress(previous.position(), leadership.startPosition(), now, current.announcement());
        }
        return now - current.sampledAt() >= timing.lagNanos()
                ? new Progress(current.newer(), state.localStatus.position(), now, current.announcement())
                : current;
    }

    private boolean isInSync(LeaderState leadership, SyncStandbys announced, NodeId node) {
        return announced.synchronous()
                ? announced.standbys().contains(node)
                        && !leadership.pauseState().isActive()
                : keepsUp(leadership, node);
    }

    /**
     * Returns whether an asynchronous standby is close enough to the leader. One that is catching up joins only when it
     * reports that it has caught up, because until then a power failure could destroy the entries it has just copied.
     */
    private boolean keepsUp(LeaderState leadership, NodeId node) {
        // A standby's silence counts only while a quorum replies. Otherwise the fault may be at this node.
        long cutoff = (leadership.pauseState().isActive() ? now : Math.min(now, quorumRepliedAt(leadership)))
                - timing.detectionNanos();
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
