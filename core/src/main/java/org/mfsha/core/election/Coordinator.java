package org.mfsha.core.election;

import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import org.mfsha.core.Membership;
import org.mfsha.core.NodeId;
import org.mfsha.core.Timing;
import org.mfsha.core.history.Lineage;
import org.mfsha.core.protocol.Action;
import org.mfsha.core.protocol.Action.VoterState;
import org.mfsha.core.protocol.Event;
import org.mfsha.core.protocol.InSyncSet;
import org.mfsha.core.protocol.Message;

/**
 * The state machine of one node in the internal election: takes an event and returns actions. Not thread-safe; the
 * runtime calls it from a single thread. It passes each event to the roles of the node: {@link Voter},
 * {@link Follower}, {@link Campaign}, {@link Leader}, {@link PauseControl} and {@link NewCluster}.
 *
 * <p>Times are nanoseconds of a monotonic clock that includes time spent suspended ({@code CLOCK_BOOTTIME} on Linux).
 */
public final class Coordinator implements ElectionStateMachine {
    private final Membership members;
    private final Timing timing;
    private final NodeState state;

    /**
     * Creates the state machine of a node that is starting or restarting.
     *
     * @param voterState the last persisted voter state; {@link VoterState#INITIAL} only for a new member, never for a
     *     node that lost its disk
     * @param inSync the last persisted value of {@link View#inSync}
     * @param now the current time
     */
    public Coordinator(Membership members, Timing timing, VoterState voterState, InSyncSet inSync, long now) {
        this(members, timing, new NodeState(voterState, inSync, now));
    }

    /** Creates the state machine of a node that has no persisted in-sync set. */
    public Coordinator(Membership members, Timing timing, VoterState voterState, long now) {
        this(members, timing, voterState, InSyncSet.UNKNOWN, now);
    }

    Coordinator(Membership members, Timing timing, NodeState state) {
        this.members = members;
        this.timing = timing;
        this.state = state;
    }

    /** Handles an event and returns the actions to execute, in order. */
    @Override
    public List<Action> handle(Event event, long now) {
        var context = new Context(members, timing, state, now);
        // Process timeouts first, so that the event cannot revive an expired lease.
        context.leader.tick();
        dispatch(context, event);
        context.follower.tick();
        context.leader.tick();
        context.campaign.tick();
        return context.actions();
    }

    private static void dispatch(Context context, Event event) {
        switch (event) {
            case Event.Tick _ -> {}
            case Event.Received(NodeId from, Message message) -> {
                if (!context.newCluster.intercept(from, message)) {
                    receive(context, from, message);
                }
            }
            case Event.HeartbeatReceived(NodeId node) -> context.newCluster.onHeartbeatReceived(node);
            case Event.NewClusterRequested request -> context.newCluster.onRequest(request);
            case Event.FailbackConfigured(long delayNanos) -> context.leader.failback.onConfigured(delayNanos);
            case Event.InSyncStored(InSyncSet stored) -> context.leader.inSyncTracker.onStored(stored);
            case Event.LocalStatusChanged(var status) -> context.state.updateLocalStatus(status);
            case Event.TailFetched(var status) -> {
                context.state.updateLocalStatus(status);
                context.campaign.catchUpStage.onTailFetched();
            }
            case Event.TailFailed(NodeId from, String reason) ->
                context.campaign.catchUpStage.onTailFailed(from, reason);
            case Event.MasterListening listening -> context.leader.onListening(listening);
            case Event.MasterFailed failed -> context.leader.onFailed(failed);
            case Event.MasterHangs hangs -> context.leader.onHangs(hangs);
            case Event.MasterResponsive responsive -> context.leader.onResponsive(responsive);
            case Event.MasterLost lost -> context.leader.onLost(lost);
            case Event.Salvaged salvaged -> context.leader.onSalvaged(salvaged);
            case Event.Drained drained -> context.leader.switchover.onDrained(drained);
            case Event.DrainFailed failed -> context.leader.switchover.onDrainFailed(failed);
            case Event.SyncStandbysChanged changed -> context.leader.inSyncTracker.onSyncStandbysChanged(changed);
            case Event.LeaseShortened shortened -> context.pause.onShortened(shortened);
            case Event.SwitchoverRequested request -> context.leader.switchover.onRequest(request);
            case Event.SwitchoverDryRun dryRun -> context.leader.switchover.onDryRun(dryRun);
            case Event.FailoverRequested request -> context.campaign.forcedFailover.onRequest(request);
            case Event.MembershipChangeRequested request -> context.leader.membershipChange.onRequest(request);
            case Event.PauseRequested request -> context.pause.onRequest(request);
            case Event.ResumeRequested _ -> context.pause.onResume();
            case Event.VirtualIpObserved _, Event.ColdStarted _ -> {}
            case Event.FailoverManagerCommand _ ->
                context.reply(
                        false,
                        "this cluster does not use an external failover manager "
                                + "(ELECTION = internal): use mfsha switchover");
        }
    }

    /**
     * Dispatches a message. Requests from any node are answered, because a voter's reply depends only on its earlier
     * votes and not on its membership, which may be out of date. A reply counts only if the sender is a member in the
     * epoch concerned.
     */
    private static void receive(Context context, NodeId from, Message message) {
        boolean member = context.members.isPeer(from);
        switch (message) {
            case Message.Renew renew -> {
                context.voter.onRenew(from, renew);
                if (member && !renew.leased() && continuesLocalLog(context, renew)) {
                    // A leader without a lease serves no clients, but its entries can still be fetched.
                    context.campaign.onPeerStatus(from, renew.status());
                }
            }
            case Message.Accept accept -> context.voter.onAccept(from, accept);
            case Message.Propose propose -> {
                if (member) {
                    context.campaign.onPeerStatus(from, propose.status());
                }
                context.voter.onPropose(from, propose);
            }
            case Message.Grant _ when !member -> {}
            case Message.Grant grant -> {
                context.campaign.onGrant(from, grant);
                context.leader.onGrant(from, grant);
            }
            case Message.LeaseDenied denial -> context.leader.onLeaseDenied(from, denial);
            case Message.Promise promise -> {
                context.campaign.onPeerStatus(from, promise.status());
                context.campaign.onPromise(from, promise);
            }
            case Message.VoteDenied denial -> context.campaign.onVoteDenied(from, denial);
            case Message.Paused paused -> context.campaign.onPaused(from, paused);
            case Message.PauseEnded ended -> context.voter.onPauseEnded(from, ended);
            case Message.Resign(var resignation) -> context.follower.onResignation(resignation);
            case Message.Superseded _ -> {} // This node is blank, or belongs to the new cluster.
        }
    }

    private static boolean continuesLocalLog(Context context, Message.Renew renew) {
        return renew.status().position().epoch()
                == context.state.localStatus.position().epoch();
    }

    /**
     * Returns the time by which the runtime must deliver an {@link Event.Tick}.
     *
     * @param now the current time
     * @return a time on the node's clock, not before {@code now}; empty if no timeout is pending
     */
    @Override
    public OptionalLong nextDeadline(long now) {
        var context = new Context(members, timing, state, now);
        long next = Math.min(
                Math.min(context.voter.nextDeadline(), context.follower.nextDeadline()),
                Math.min(context.campaign.nextDeadline(), context.leader.nextDeadline()));
        return next == Role.NEVER ? OptionalLong.empty() : OptionalLong.of(Math.max(next, now));
    }

    /**
     * Returns the current timeout for one stage of an election, in nanoseconds. It grows while votes do not produce a
     * leader.
     */
    public long electionTimeoutNanos() {
        return state.electionTimeoutNanos(timing);
    }

    /** Returns an independent copy of this state machine, for searches that explore every possible continuation. */
    public Coordinator fork() {
        return new Coordinator(members, timing, state.copy());
    }

    /** Returns this node's current view of the cluster, for status reports and tests. */
    @Override
    public View view(long now) {
        Optional<LeaderState> leadership = state.leadership;
        return new View(
                state.voter.voterState(),
                state.follower.leader(),
                state.follower.epoch(),
                leadership.map(LeaderState::servesUntil).filter(until -> until > now),
                leadership.map(LeaderStage::of),
                state.campaign.map(campaign -> campaign.stage().getClass().getSimpleName()),
                state.localStatus,
                state.highestSeen,
                PauseView.of(new Context(members, timing, state, now)),
                state.inSync,
                state.backoff.ineligible());
    }

    /**
     * A node's view of the election at one point in time.
     *
     * @param voterState the persistent voter state
     * @param leader the leader that the node follows, or the node itself if it is the leader
     * @param leaderEpoch that leader's epoch
     * @param leaseUntil the expiry of the lease on the node's clock, if the node is the leader and holds a lease
     * @param leading the stage of the leadership, if the node is the leader
     * @param campaignStage the name of the campaign stage, if the node is campaigning
     * @param localStatus the node's replica status
     * @param highestSeen the highest epoch that the node has seen
     * @param pause the current pause, if the node knows of one
     * @param inSync the nodes that may replace the leader; the runtime persists this set asynchronously
     * @param ineligible why the latest campaign found the node ineligible; empty if the node is eligible or has not
     *     campaigned
     */
    public record View(
            VoterState voterState,
            Optional<NodeId> leader,
            long leaderEpoch,
            Optional<Long> leaseUntil,
            Optional<LeaderStage> leading,
            Optional<String> campaignStage,
            org.mfsha.core.protocol.ReplicaStatus localStatus,
            long highestSeen,
            Optional<PauseView> pause,
            InSyncSet inSync,
            Optional<LogComparison.Verdict.Ineligible> ineligible) {
        /** Returns the lineage that this node has accepted. */
        public Lineage lineage() {
            return voterState.accepted();
        }
    }

    /** The stage of a leadership, as reported outside the core. */
    public enum LeaderStage {
        /** The node is elected but does not hold a valid lease yet. */
        ELECTED,
        /** The gate is open, but mfsmaster is not listening yet. */
        STARTING,
        /** mfsmaster is serving clients. */
        SERVING,
        /** The lease has expired, and mfsmaster is stopped until the lease is renewed. */
        SUSPENDED,
        /** A switchover to another node is in progress. */
        SWITCHING_OVER,
        /** mfsmaster has exited, and no action is taken because the cluster is paused. */
        DOWN,
        /** mfsmaster has exited, and its last changelog entries are being read from disk. */
        SALVAGING;

        private static LeaderStage of(LeaderState leadership) {
            if (leadership.suspended()) {
                return SUSPENDED;
            }
            return switch (leadership.stage()) {
                case LeaderState.Stage.Elected _ -> ELECTED;
                case LeaderState.Stage.Starting _ -> STARTING;
                case LeaderState.Stage.Serving _ -> SERVING;
                case LeaderState.Stage.Draining _,
                        LeaderState.Stage.AwaitingSuccessor _,
                        LeaderState.Stage.Resigning _ -> SWITCHING_OVER;
                case LeaderState.Stage.Down _ -> DOWN;
                case LeaderState.Stage.Salvaging _ -> SALVAGING;
            };
        }
    }
}
