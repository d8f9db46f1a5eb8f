package org.mfsha.core.replica;

import java.util.Optional;

/** The next step that a candidate takes with its replica. */
public sealed interface Step {
    /** No action is needed. */
    record NoChange() implements Step {}

    /** No progress is possible until the inputs change. */
    record Wait(String reason) implements Step {}

    /**
     * Builds a replica and starts a standby on it, unless a build is already in progress. A build takes as long as
     * mfsmaster needs to load the replica. The runtime then calls {@link ReplicaCoordinator#onReplicaBuilt} or
     * {@link ReplicaCoordinator#onBuildFailed}.
     *
     * @param source the source of the metadata
     * @param lost the entries that exist only in this node's files; they are reported before the files are replaced,
     *     and are excluded from the new replica
     */
    record BuildReplica(Source source, Optional<Lost> lost) implements Step {}

    /**
     * Prepares the replica's files so that the leader's entries can be appended to them before mfsmaster has loaded
     * them. The result is a {@link LocalData.Log}. The runtime then calls {@link ReplicaCoordinator#onLogPrepared}.
     *
     * @param source {@link Source#LOCAL_FILES}, or {@link Source#LEADER} to replace them with a download
     * @param endOfHistory see {@link ReplicaCoordinator#endOfHistory}; a download must have all earlier local entries
     * @param lost as in {@link BuildReplica}
     */
    record PrepareLog(Source source, long endOfHistory, Optional<Lost> lost) implements Step {}

    /**
     * Starts replicating from the leader or, if there is none yet, from the unmanaged mfsmaster that the standby's
     * metadata came from.
     */
    record Replicate() implements Step {}

    /** Stops replicating, so that the standby's final position can be determined. */
    record StopReplicating() implements Step {}

    /**
     * Stops and discards the standby, or stops using a {@link LocalData.Log}.
     *
     * @param keepFiles whether the standby's files are part of this cluster's history, except for the entries that
     *     {@link BuildReplica#lost} will report; otherwise they are quarantined as evidence and no longer used
     */
    record Discard(String reason, boolean keepFiles) implements Step {}

    /** The source from which a replica is built. */
    enum Source {
        /** The leader's mfsmaster. */
        LEADER,
        /** This node's local files. */
        LOCAL_FILES,
        /** An unmanaged mfsmaster that is serving on this host. */
        UNMANAGED_MASTER,
        /** MooseFS's own data directory, while no mfsmaster is using it. */
        INSTALLATION,
        /** No source: a new, empty file system. */
        EMPTY
    }

    /**
     * Changelog entries that never became part of the cluster's history.
     *
     * @param fromVersion the version of the first lost entry
     * @param epoch the epoch at whose start the entries were lost; 0 if no leader ever served with them
     */
    record Lost(long fromVersion, long epoch) {}
}
