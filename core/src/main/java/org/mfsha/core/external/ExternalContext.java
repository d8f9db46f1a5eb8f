package org.mfsha.core.external;

import java.util.Comparator;
import java.util.List;
import org.mfsha.core.Membership;
import org.mfsha.core.NodeId;
import org.mfsha.core.Timing;
import org.mfsha.core.protocol.Action;
import org.mfsha.core.protocol.Action.VoterState;
import org.mfsha.core.protocol.Actions;

/**
 * The context for handling one event under external election: the node's roles and state, the current time, and the
 * actions produced so far. Not thread-safe.
 */
final class ExternalContext extends Actions {
    final Membership members;
    final Timing timing;

    /**
     * The settle time: how long to wait for unresponsive nodes, and for the failover manager to decide which node has
     * the virtual IP.
     */
    final long settleNanos;

    final ExternalState state;
    final long now;
    final FailoverManagerCommands commands;
    final PeerPoller poller;
    final ExternalFollower follower;
    final Promotion promotion;
    final ExternalLeader leader;

    ExternalContext(Membership members, Timing timing, long settleNanos, ExternalState state, long now) {
        this.members = members;
        this.timing = timing;
        this.settleNanos = settleNanos;
        this.state = state;
        this.now = now;
        this.commands = new FailoverManagerCommands(this);
        this.poller = new PeerPoller(this);
        this.follower = new ExternalFollower(this);
        this.promotion = new Promotion(this);
        this.leader = new ExternalLeader(this);
    }

    void send(NodeId to, ExternalMessage message) {
        send(to, message.toWireMessage());
    }

    void broadcast(ExternalMessage message) {
        send(members.peers(), message.toWireMessage());
    }

    /** Persists the voter state if it has changed. */
    void persist(VoterState voterState) {
        if (!voterState.equals(state.voterState)) {
            state.voterState = voterState;
            emit(Action.Persist.of(members.self(), voterState));
        }
    }

    /** Records that an epoch exists, so that this node's next epoch is higher. */
    void observeEpoch(long epoch) {
        state.highestSeen = Math.max(state.highestSeen, epoch);
    }

    /** Returns all nodes sorted by name, an order that is the same on every node regardless of its configuration. */
    List<NodeId> sortedNodes() {
        return members.voters().stream()
                .sorted(Comparator.comparing(NodeId::name))
                .toList();
    }

    int nodeIndex() {
        return sortedNodes().indexOf(members.self());
    }

    /**
     * Returns this node's next epoch. Two nodes never use the same epoch, because each uses only those that equal its
     * index modulo the number of nodes.
     */
    long nextEpoch() {
        long next = state.highestSeen + 1;
        return next + Math.floorMod(nodeIndex() - next, (long) members.voters().size());
    }
}
