package org.mfsha.core.election;

import java.util.Optional;
import org.mfsha.core.Timing;
import org.mfsha.core.election.LeaderState.Stage;
import org.mfsha.core.history.Generation;
import org.mfsha.core.protocol.Action.VoterState;
import org.mfsha.core.protocol.InSyncSet;
import org.mfsha.core.protocol.ReplicaStatus;

/**
 * The complete election state of one node, which its roles share. Each field holds an immutable value that defines its
 * own transitions, so a shallow copy is independent of the original. Not thread-safe.
 */
final class NodeState {
    VotingState voter;

    FollowerState follower;

    CampaignBackoff backoff;

    /** This node's replica status. */
    ReplicaStatus localStatus = ReplicaStatus.EMPTY;

    /** The highest epoch seen so far, except in pre-votes. */
    long highestSeen;

    /**
     * The latest in-sync set that this node has received or, as the leader, sent. The runtime persists it
     * asynchronously.
     */
    InSyncSet inSync;

    /** The latest in-sync set that the runtime has reported as persisted. */
    InSyncSet storedInSync = InSyncSet.UNKNOWN;

    /** Whether this node, when elected, had every entry that the previous leader had acknowledged to clients. */
    boolean hasAllAcked;

    /**
     * The number of epochs that this node has promised since it last saw a leader with a lease; see
     * {@link #electionTimeoutNanos}.
     */
    int undecidedVotes;

    Failback.Timers failback = Failback.Timers.DISABLED;
    Optional<CampaignState> campaign = Optional.empty();

    Optional<LeaderState> leadership = Optional.empty();

    Optional<Leader.Notice> resignationNotice = Optional.empty();

    /** Creates the state of a node that is starting or restarting. */
    NodeState(VoterState voterState, InSyncSet inSync, long now) {
        this.voter = VotingState.started(voterState, now);
        this.follower = FollowerState.started(now);
        this.backoff = CampaignBackoff.started(now);
        // The set is persisted asynchronously, so it may predate a forced new cluster.
        boolean obsolete = Generation.of(inSync.epoch())
                < Generation.of(voterState.accepted().epoch());
        this.inSync = obsolete ? InSyncSet.UNKNOWN : inSync;
        this.highestSeen = Math.max(voterState.promised(), voterState.accepted().epoch());
    }

    private NodeState(NodeState other) {
        this.voter = other.voter;
        this.follower = other.follower;
        this.backoff = other.backoff;
        this.localStatus = other.localStatus;
        this.highestSeen = other.highestSeen;
        this.inSync = other.inSync;
        this.storedInSync = other.storedInSync;
        this.hasAllAcked = other.hasAllAcked;
        this.undecidedVotes = other.undecidedVotes;
        this.failback = other.failback;
        this.campaign = other.campaign;
        this.leadership = other.leadership;
        this.resignationNotice = other.resignationNotice;
    }

    /** Returns the serial of the given epoch's latest in-sync set that is on this node's disk, or 0. */
    long storedSerial(long epoch) {
        return storedInSync.epoch() == epoch ? storedInSync.serial() : 0;
    }

    /**
     * Returns the current timeout for one stage of an election. It doubles with each vote that does not produce a
     * leader, so that a cluster with slow disks eventually elects one.
     *
     * <p>The timeout grows on voters as well as on the campaigning node, because a voter must not start its own
     * campaign while the other node still needs time. Pre-votes are not counted: they write nothing, and a partitioned
     * node repeats them indefinitely. Safety does not depend on this timeout.
     */
    long electionTimeoutNanos(Timing timing) {
        return Math.min(
                timing.maxElectionTimeoutNanos(), timing.electionTimeoutNanos() << Math.max(0, undecidedVotes - 1));
    }

    NodeState copy() {
        return new NodeState(this);
    }

    /**
     * Returns the current leadership if the given epoch belongs to it. Events about mfsmaster may carry an epoch from
     * before an epoch bump.
     */
    Optional<LeaderState> leadershipIncluding(long epoch) {
        return leadership.filter(current -> current.includesEpoch(epoch));
    }

    Optional<LeaderState> leadershipAt(long epoch) {
        return leadership.filter(current -> current.epoch() == epoch);
    }

    /** Records this node's replica status. Once its leadership has started serving, the log belongs to that epoch. */
    void updateLocalStatus(ReplicaStatus status) {
        Optional<Long> started = leadership
                .filter(current -> !(current.stage() instanceof Stage.Elected))
                .map(LeaderState::epoch);
        localStatus = started.map(status::servingIn).orElseGet(() -> withKnownEpoch(status));
    }

    ReplicaStatus withKnownEpoch(ReplicaStatus status) {
        return new ReplicaStatus(
                voter.accepted().withKnownEpoch(status.position()),
                status.metadataId(),
                status.hot(),
                status.caughtUp(),
                status.doubt());
    }
}
