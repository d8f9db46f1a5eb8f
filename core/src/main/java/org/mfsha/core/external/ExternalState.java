package org.mfsha.core.external;

import java.util.Optional;
import org.mfsha.core.NodeId;
import org.mfsha.core.external.ExternalMessage.Announcement;
import org.mfsha.core.external.Stage.Leading;
import org.mfsha.core.protocol.Action.VoterState;
import org.mfsha.core.protocol.ReplicaStatus;
import org.mfsha.core.protocol.Resignation;

/**
 * The complete state of one node under external election. Each field holds an immutable value, so a shallow copy is
 * independent of the original. Not thread-safe.
 */
final class ExternalState {
    /** The persistent voter state. */
    VoterState voterState;

    Stage stage = new Stage.Idle();

    /** This node's replica status. */
    ReplicaStatus localStatus = ReplicaStatus.EMPTY;

    /** The highest epoch seen so far. */
    long highestSeen;

    /** The remote leader that this node is in contact with, if any. */
    Optional<Master> master = Optional.empty();

    /** The latest known resignation. */
    Optional<Resignation> resignation = Optional.empty();

    /** The replies of the other nodes, while this node is polling them. */
    Optional<PeerPoll> poll = Optional.empty();

    /** The time of the next status request. */
    long nextPollAt;

    /** The time at which this node last processed its timeouts. */
    long lastTickAt;

    ColdStart coldStart = ColdStart.NONE;

    /** Whether the latest promotion adopts an unmanaged mfsmaster, whose metadata is then authoritative. */
    boolean adopts;

    /** Whether the virtual IP is on this host. The next field is the time at which it was removed. */
    boolean hasVirtualIp;

    long virtualIpLostAt;

    /**
     * The reason why the health check fails, so that the failover manager chooses another node. The next field is the
     * time until which it fails.
     */
    String vetoReason = "";

    long vetoUntil;

    /**
     * A leader on another node.
     *
     * @param announcement the leader's latest announcement
     * @param lastContactAt the time at which that announcement arrived
     * @param followed whether the runtime has been instructed to follow this leader
     */
    record Master(Announcement announcement, long lastContactAt, boolean followed) {
        NodeId node() {
            return announcement.leader();
        }
    }

    ExternalState(VoterState voterState, long now) {
        this.voterState = voterState;
        this.highestSeen = Math.max(voterState.promised(), voterState.accepted().epoch());
        this.nextPollAt = now;
        this.lastTickAt = now;
        this.virtualIpLostAt = now;
        this.vetoUntil = now;
    }

    /**
     * Returns the current leadership if the given epoch belongs to it. Events about mfsmaster may carry an epoch from
     * before an epoch bump.
     */
    Optional<Leading> leading(long epoch) {
        return stage instanceof Leading leading && leading.includesEpoch(epoch)
                ? Optional.of(leading)
                : Optional.empty();
    }

    ExternalState copy() {
        ExternalState copy = new ExternalState(voterState, virtualIpLostAt);
        copy.stage = stage;
        copy.localStatus = localStatus;
        copy.highestSeen = highestSeen;
        copy.master = master;
        copy.resignation = resignation;
        copy.poll = poll;
        copy.nextPollAt = nextPollAt;
        copy.lastTickAt = lastTickAt;
        copy.coldStart = coldStart;
        copy.adopts = adopts;
        copy.hasVirtualIp = hasVirtualIp;
        copy.vetoReason = vetoReason;
        copy.vetoUntil = vetoUntil;
        return copy;
    }
}
