package org.mfsha.core.election;

import java.util.Optional;
import org.mfsha.core.protocol.Action.VoterState;
import org.mfsha.core.protocol.InSyncSet;
import org.mfsha.core.protocol.ReplicaStatus;

/**
 * The complete election state of one node. Each field holds an immutable value that defines its own transitions, so a
 * shallow copy is independent of the original. Not thread-safe.
 */
final class NodeState {
    Voter voter;

    FollowerState follower;

    CampaignBackoff backoff;

    /** This node's replica status. */
    ReplicaStatus localStatus = ReplicaStatus.EMPTY;

    /** The highest epoch seen so far. */
    long highestSeen;

    /**
     * The latest in-sync set that this node has received or, as the leader, sent. The runtime persists it
     * asynchronously.
     */
    InSyncSet inSync;

    /** The in-sync set that this node loaded at startup. */
    final InSyncSet inSyncAtStart;

    /** Whether this node, when elected, had every entry that the previous leader had acknowledged to clients. */
    boolean hasAllAcked;

    /**
     * The number of epochs that this node has promised since it last saw a leader with a lease; see
     * {@link ElectionTimeout}.
     */
    int undecidedVotes;

    Optional<Campaign> campaign = Optional.empty();

    Optional<LeaderState> leadership = Optional.empty();

    Optional<ResignationRules.Notice> resignationNotice = Optional.empty();

    /** Creates the state of a node that is starting or restarting. */
    NodeState(VoterState voterState, InSyncSet inSync, long now) {
        this.voter = Voter.started(voterState, now);
        this.follower = FollowerState.started(now);
        this.backoff = CampaignBackoff.started(now);
        this.inSync = inSync;
        this.inSyncAtStart = inSync;
        this.highestSeen = Math.max(voterState.promised(), voterState.accepted().epoch());
    }

    private NodeState(NodeState other) {
        this.voter = other.voter;
        this.follower = other.follower;
        this.backoff = other.backoff;
        this.localStatus = other.localStatus;
        this.highestSeen = other.highestSeen;
        this.inSync = other.inSync;
        this.inSyncAtStart = other.inSyncAtStart;
        this.hasAllAcked = other.hasAllAcked;
        this.undecidedVotes = other.undecidedVotes;
        this.campaign = other.campaign;
        this.leadership = other.leadership;
        this.resignationNotice = other.resignationNotice;
    }

    /**
     * Returns whether the leader issued the in-sync set after this node started, so that the set refers to this
     * incarnation of the node and not to an earlier one.
     */
    boolean isFromThisIncarnation(InSyncSet inSyncSet) {
        return follower.epoch() == inSyncSet.epoch() && inSyncSet.isNewerThan(inSyncAtStart);
    }

    NodeState copy() {
        return new NodeState(this);
    }
}
