package org.mfsha.core.protocol;

import java.util.Map;
import java.util.Optional;
import org.mfsha.core.MemberSet;
import org.mfsha.core.NodeId;
import org.mfsha.core.history.Position;

/** An input to the core: a timer tick, a message, a report from the runtime, or a command. */
public sealed interface Event {
    /** Time has passed. The runtime delivers a tick no later than {@code Coordinator.nextDeadline}. */
    record Tick() implements Event {}

    /** A message has arrived from another node. */
    record Received(NodeId from, Message message) implements Event {}

    /** A heartbeat has arrived from a node that has the cluster key. It need not be a member. */
    record HeartbeatReceived(NodeId node) implements Event {}

    /**
     * The failback setting was loaded or has changed. Failback is disabled until the first such event.
     *
     * @param delayNanos how long a candidate with a higher priority must be ready before the leader switches over to
     *     it; 0 disables failback
     */
    record FailbackConfigured(long delayNanos) implements Event {}

    /**
     * The host has lost power or crashed, so this node's log may lack its last entries. Precedes all messages.
     * Used only with {@code ELECTION = external}; the internal election uses {@link ReplicaStatus#doubt}.
     *
     * @param waitNanos how long to wait for other candidates before a takeover without their entries
     */
    record ColdStarted(long waitNanos) implements Event {}

    /** This node's log position or readiness has changed. */
    record LocalStatusChanged(ReplicaStatus status) implements Event {}

    /**
     * This node now has all entries requested by {@link Action.FetchTail}, and the epoch of its position is at least
     * the requested one.
     */
    record TailFetched(ReplicaStatus status) implements Event {}

    /** The entries requested by {@link Action.FetchTail} could not be fetched. */
    record TailFailed(NodeId from, String reason) implements Event {}

    /** The leader's mfsmaster is listening on all its ports. */
    record MasterListening(long epoch) implements Event {}

    /**
     * The gate was opened, but mfsmaster failed to start, so this epoch served no clients. The runtime has reverted the
     * replica to its previous epoch, so that no node searches for entries of this one.
     */
    record MasterFailed(long epoch, String reason) implements Event {}

    /**
     * The serving mfsmaster is not responding. The runtime sends this once {@code StepDownPolicy} has decided to kill
     * it, or without such a decision if the cluster is paused.
     */
    record MasterHangs(long epoch, String reason) implements Event {}

    /** The serving mfsmaster is responding again. */
    record MasterResponsive(long epoch) implements Event {}

    /** The serving mfsmaster has exited, or was killed because it hung. */
    record MasterLost(long epoch, String reason) implements Event {}

    /** The last entries of the exited mfsmaster have been read, and this node's log ends at the given position. */
    record Salvaged(long epoch, Position end) implements Event {}

    /**
     * Clients are blocked and all entries acknowledged to them have been collected. The log ends at the given position.
     */
    record Drained(long epoch, Position end) implements Event {}

    /** The drain has failed, so the switchover must be cancelled. */
    record DrainFailed(long epoch, String reason) implements Event {}

    /**
     * The set of synchronous standbys has changed. From now on, mfsmaster's replies are delayed until these standbys
     * have all preceding entries. If a standby was removed, all replies are blocked until the core responds with
     * {@link Action.AwaitAcks}. The runtime repeats the event until then.
     */
    record SyncStandbysChanged(long epoch, SyncStandbys request) implements Event {}

    /** The runtime has fsynced an in-sync set that it has taken from the core's view. */
    record InSyncStored(InSyncSet inSync) implements Event {}

    /** The guard has confirmed the earlier deadline requested by {@link Action.ShortenLease}. */
    record LeaseShortened(long epoch, long serial) implements Event {}

    /** Reports whether the virtual IP is on this node's interface. Used only with {@code ELECTION = external}. */
    record VirtualIpObserved(boolean present) implements Event {}

    /**
     * A command from the operator. The core replies to each command immediately with exactly one
     * {@link Action.CommandResult}.
     */
    sealed interface Command extends Event {}

    /**
     * Requests a switchover. Without a target, the most suitable standby is chosen.
     *
     * @param awaitReplay whether the leader keeps serving unless the target's mfsmaster has replayed all entries
     */
    record SwitchoverRequested(Optional<NodeId> target, boolean awaitReplay) implements Command {
        /**
         * Creates the request of a leader that cannot keep serving, for which the target only needs to have the
         * entries.
         */
        public SwitchoverRequested(Optional<NodeId> target) {
            this(target, false);
        }
    }

    /**
     * Checks whether a switchover would be accepted now. The result contains the name of the successor or the reason
     * for the refusal.
     */
    record SwitchoverDryRun(Optional<NodeId> target) implements Command {}

    /**
     * Forces this node to become the leader although entries will be lost, because the nodes that have them will not
     * return.
     *
     * @param loss the description of the loss that the operator has accepted, from {@code Coordinator.View.ineligible}
     */
    record FailoverRequested(String loss) implements Command {}

    /**
     * Forces a new cluster that consists only of this node, because the quorum is permanently lost.
     *
     * @param address this node's address in the new membership
     * @param reachable the replica status of each other member that is running
     * @param confirmed the log position at which the operator has agreed to continue; empty to only check that the
     *     request would be accepted
     */
    record NewClusterRequested(String address, Map<NodeId, ReplicaStatus> reachable, Optional<Position> confirmed)
            implements Command {
        public NewClusterRequested {
            reachable = Map.copyOf(reachable);
        }
    }

    /**
     * Requests a pause, which disables automatic failover for a limited time.
     *
     * @param nanos the duration
     * @param note who requests the pause, and why
     */
    record PauseRequested(long nanos, String note) implements Command {}

    /**
     * Requests that one node be added to or removed from the cluster. If the request is accepted, the leader campaigns
     * for an epoch bump that carries the new membership. {@code View.voterState} shows when the new membership has been
     * accepted.
     *
     * @param dryRun whether to only check that the change is possible
     */
    record MembershipChangeRequested(MemberSet memberSet, boolean dryRun) implements Command {}

    /** Requests the end of a pause. */
    record ResumeRequested() implements Command {}

    /** A command that an external failover manager (ucarp or keepalived) sends through its hooks. */
    sealed interface FailoverManagerCommand extends Command {}

    /**
     * Requests that this node become the master, because the failover manager has given it the virtual IP.
     *
     * @param adopts whether the promotion would adopt an unmanaged mfsmaster that is serving on this host
     */
    record PromoteRequested(boolean adopts) implements FailoverManagerCommand {
        public PromoteRequested() {
            this(false);
        }
    }

    /**
     * Requests that this node stop being the master, because the failover manager has removed the virtual IP. Accepted
     * in every state.
     *
     * @param reason the reason, for log messages
     */
    record DemoteRequested(String reason) implements FailoverManagerCommand {}

    /** Checks whether the failover manager may keep the virtual IP on this node or move it here. */
    record CheckRequested() implements FailoverManagerCommand {}
}
