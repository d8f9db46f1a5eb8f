package org.mfsha.agent.runtime;

import java.io.Closeable;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import org.mfsha.agent.backup.verify.VerificationLog;
import org.mfsha.agent.backup.verify.VerifyService;
import org.mfsha.agent.hooks.HookService;
import org.mfsha.agent.leader.connections.MasterSessions;
import org.mfsha.agent.monitoring.readiness.ReadinessMonitor;
import org.mfsha.agent.network.requests.RequestHandlers.StreamingHandler;
import org.mfsha.agent.network.requests.Requests.ControlLine;
import org.mfsha.agent.operations.FailoverManagerOperations;
import org.mfsha.agent.operations.FailoverOperation;
import org.mfsha.agent.role.ReplicaReport;
import org.mfsha.core.election.Coordinator;
import org.mfsha.node.config.Config;
import org.mfsha.node.control.OperationTable;
import org.mfsha.node.status.ArchiveStatus;
import org.mfsha.node.status.KnownMetalogger;
import org.mfsha.node.status.NodeReport.Serving;
import org.mfsha.node.storage.Dissolution;
import org.mfsha.node.storage.Maintenance;

/**
 * The part of the agent that differs between a candidate and a witness. The default methods describe a node without
 * metadata, mfsmaster, virtual IP or hooks. Apart from starting and closing, the methods may be called from any thread.
 */
sealed interface LocalNode extends Closeable, FailoverOperation.Replica permits Candidate, Witness {
    /**
     * Starts the components that must run before the node votes. Returns when the local log position is known: a vote
     * without it could elect a leader that lacks this node's entries.
     *
     * @param operations handles the operations that other nodes forward
     */
    void start(StreamingHandler<ControlLine, ControlLine> operations) throws IOException, InterruptedException;

    /** Starts the readiness checks and the other background tasks. Called when the core is running. */
    void startBackgroundTasks();

    /** Adds the operations that depend on local data. */
    void addOperations(OperationTable operations, FailoverManagerOperations failoverManager);

    /** Builds the status that this node sends in heartbeats. */
    HeartbeatBuilder.State state();

    /** Returns the results of this node's readiness checks. */
    ReadinessMonitor.Results checks();

    /** Receives the core's view after every event, on the core thread. Does not block. */
    default void observe(Coordinator.View view) {}

    /** Reports to the core whether this host has the virtual IP. */
    default void pollVirtualIp() {}

    /** Applies a reloaded configuration. */
    default void reconfigure(Config changed) {}

    /** Applies a membership change. */
    default void membersChanged(Config changed) {}

    @Override
    default String notReadyReason() {
        return "";
    }

    /** Returns whether an unmanaged mfsmaster is running on this host. */
    default boolean hasUnmanagedMaster() {
        return false;
    }

    @Override
    default List<String> mounts() {
        return report().map(ReplicaReport::mounts).orElse(List.of());
    }

    @Override
    default OptionalLong lastEntryTimeSeconds(long beforeVersion) {
        return report().map(replica -> replica.lastEntryTimeSeconds(beforeVersion))
                .orElse(OptionalLong.empty());
    }

    @Override
    default long checkpointVersion() {
        return report().map(ReplicaReport::checkpointVersion).orElse(0L);
    }

    /** Returns the leader's part of this node's report. */
    default Optional<Serving> serving() {
        return Optional.empty();
    }

    /** Returns the metaloggers that this node remembers; empty on a witness. */
    default Optional<List<KnownMetalogger>> metaloggers() {
        return Optional.empty();
    }

    /** Returns how long this node's clients wait for synchronous standbys. */
    default Optional<Long> meanReplyWaitMicros() {
        return report().flatMap(ReplicaReport::meanReplyWaitMicros);
    }

    default Optional<ArchiveStatus> archiveStatus() {
        return Optional.empty();
    }

    default Optional<VerificationLog> verifications() {
        return Optional.empty();
    }

    default Optional<VerifyService> verifyService() {
        return Optional.empty();
    }

    default Optional<Maintenance> maintenance() {
        return Optional.empty();
    }

    default Optional<Dissolution> dissolution() {
        return Optional.empty();
    }

    /**
     * Lets mfsmaster save its metadata and exit, if this node is the leader and {@code mfsha leave --master} is
     * stopping its agent. Does nothing otherwise. May take minutes.
     *
     * @param onStart runs before mfsmaster is stopped
     * @return whether the node is leaving in this way. The caller must then not hand the leadership to another node
     */
    default boolean stopForPlainMaster(Runnable onStart) {
        return false;
    }

    /** Makes the serving mfsmaster crash, to test the failover. Returns false if none is serving on this node. */
    default boolean crashMaster() {
        return false;
    }

    /** Returns the sessions of this node's mfsmaster; empty unless it is serving. */
    default Optional<MasterSessions> sessions() {
        return Optional.empty();
    }

    default Optional<HookService> hooks() {
        return Optional.empty();
    }

    /** Returns the description of the replica; empty on a witness. */
    default Optional<ReplicaReport> report() {
        return Optional.empty();
    }
}
