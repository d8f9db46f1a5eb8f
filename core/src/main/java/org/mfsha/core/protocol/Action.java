package org.mfsha.core.protocol;

import java.util.Optional;
import org.mfsha.core.MemberSet;
import org.mfsha.core.NodeId;
import org.mfsha.core.history.Generation;
import org.mfsha.core.history.Lineage;
import org.mfsha.core.history.Position;

/** An instruction from the core to the runtime. The runtime executes actions in the order given. */
public sealed interface Action {
    /** Sends a message. Delivery is not guaranteed. */
    record Send(NodeId to, Message message) implements Action {}

    /**
     * Writes the voter state to stable storage. The write must complete before any later action is executed.
     *
     * @param fsyncLogFirst whether the standby's changelog, if there is one, must be fsynced before the write
     */
    record Persist(VoterState voterState, boolean fsyncLogFirst) implements Action {
        /**
         * Returns the action with which the given node persists its voter state. If the latest accepted epoch is the
         * node's own, that epoch starts at the node's log position, so the log must survive a power failure too.
         */
        public static Persist of(NodeId self, VoterState voterState) {
            boolean isOwnEpoch = voterState
                    .accepted()
                    .last()
                    .filter(last -> last.leader().equals(self))
                    .isPresent();
            return new Persist(voterState, isOwnEpoch);
        }
    }

    /** Starts replicating from a leader. Repeated only when the leader or the epoch changes. */
    record Follow(NodeId leader, Lineage lineage) implements Action {}

    /** Reports that this node no longer has a leader. The runtime keeps the local data. */
    record LoseLeader() implements Action {}

    /**
     * Fetches the changelog entries up to a position from a peer; there may be none. The result is
     * {@link Event.TailFetched} or {@link Event.TailFailed}. The fetch is abandoned without a result if this node is
     * instructed to follow, to serve, or to fetch from another peer before it completes.
     */
    record FetchTail(NodeId from, Position upTo) implements Action {}

    /**
     * Rebuilds the standby without the entries that have diverged from the cluster's history, and reports them as lost.
     *
     * @param fromVersion the first version to exclude
     * @param epoch the epoch at whose start the entries were lost
     */
    record TruncateLog(long fromVersion, long epoch) implements Action {}

    /**
     * Starts serving as the master: adds the virtual IP, opens the gate and announces the virtual IP. The result is
     * {@link Event.MasterListening} or {@link Event.MasterFailed}.
     *
     * @param lineage the lineage that ends with the epoch to serve in
     * @param leaseUntilNanos the time until which this node may serve, on its own clock
     * @param complete whether this node is guaranteed to have all entries that were acknowledged to clients
     */
    record StartServing(Lineage lineage, long leaseUntilNanos, boolean complete) implements Action {}

    /** Moves the guard's deadline, after the lease was renewed or was extended for a pause. */
    record ExtendLease(long leaseUntilNanos) implements Action {}

    /**
     * Moves the guard's deadline to an earlier time. The result is {@link Event.LeaseShortened}, once the guard has
     * confirmed the deadline or if no mfsmaster is running.
     *
     * @param epoch returned in the result, as is the serial
     */
    record ShortenLease(long epoch, long serial, long leaseUntilNanos) implements Action {}

    /**
     * Suspends service after the lease has expired: stops mfsmaster without killing it and removes the virtual IP, so
     * that both can be restored.
     */
    record Suspend() implements Action {}

    /** Resumes service after the lease was renewed. No other node has served in the meantime. */
    record Resume(long leaseUntilNanos) implements Action {}

    /** Continues the current leadership in a new epoch. */
    record BumpEpoch(Lineage lineage) implements Action {}

    /**
     * Blocks clients and determines the final log position. The result is {@link Event.Drained} or
     * {@link Event.DrainFailed}.
     *
     * @param replayedBy the successor, if the drain must fail unless its mfsmaster replays all entries in time
     */
    record Drain(long epoch, Optional<NodeId> replayedBy) implements Action {
        /** Creates a drain that does not wait for a replay. */
        public Drain(long epoch) {
            this(epoch, Optional.empty());
        }
    }

    /**
     * Like {@link Drain}, which may have preceded it, but no {@link Undrain} can follow. The agent may therefore read
     * state for the successor in ways that leave mfsmaster unable to serve correctly.
     */
    record FinalDrain(long epoch) implements Action {}

    /** Unblocks clients after a switchover was cancelled. */
    record Undrain(long epoch) implements Action {}

    /**
     * Asks the runtime to return the leadership to a candidate with a higher priority, as if the operator had requested
     * that switchover. There is no result.
     */
    record FailBack(NodeId target) implements Action {}

    /**
     * Reports that a quorum has stored the requested in-sync set. From now on, replies to clients need acknowledgements
     * from its standbys only.
     */
    record AwaitAcks(long epoch, SyncStandbys request) implements Action {}

    /** Reads the last changelog entries of an mfsmaster that has exited. The result is {@link Event.Salvaged}. */
    record Salvage(long epoch) implements Action {}

    /** Kills a serving mfsmaster that hangs. The result is {@link Event.MasterLost}. */
    record KillMaster(long epoch, String reason) implements Action {}

    /**
     * Stops serving permanently: kills mfsmaster and releases the virtual IP. Has no effect if there is nothing to
     * stop.
     */
    record StopServing(long epoch, String reason) implements Action {}

    /** Logs a message for the operator. */
    record LogMessage(String text) implements Action {}

    /** Returns the result of an {@link Event.Command} to the caller. */
    record CommandResult(boolean accepted, String text) implements Action {}

    /**
     * The persistent state of a voter, which must survive restarts.
     *
     * @param promised the highest epoch promised; 0 before the first promise
     * @param accepted the lineage of the latest epoch accepted
     * @param memberSet the members of that epoch
     * @param pause the latest pause update from the leader of the promised epoch
     */
    record VoterState(long promised, Lineage accepted, MemberSet memberSet, Pause pause) {
        /** Creates the state of a voter in a cluster whose membership has never changed. */
        public VoterState(long promised, Lineage accepted, Pause pause) {
            this(promised, accepted, MemberSet.CONFIGURED, pause);
        }

        /** Creates the state of a voter that has never been paused. */
        public VoterState(long promised, Lineage accepted) {
            this(promised, accepted, Pause.NONE);
        }

        /** The state of a node that has never voted. */
        public static final VoterState INITIAL = new VoterState(0, Lineage.EMPTY);

        /** Returns whether a new cluster was forced without this node. The condition is permanent. */
        public boolean isSuperseded() {
            return accepted.epoch() > 0 && Generation.of(promised) > Generation.of(accepted.epoch());
        }
    }
}
