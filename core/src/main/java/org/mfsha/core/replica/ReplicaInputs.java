package org.mfsha.core.replica;

import java.util.OptionalLong;

/**
 * The inputs that {@link ReplicaCoordinator} needs besides the local data. Each is queried only when needed, because
 * some require disk access.
 */
public interface ReplicaInputs {
    /** Returns whether the leader is currently serving in its epoch, as far as this node knows. */
    boolean isServing(KnownLeader leader);

    /** Returns whether the leader has ever served in its epoch, as far as this node knows. */
    boolean hasServed(KnownLeader leader);

    /** Returns the metadata ID that the latest leader served, or empty if it is unknown. */
    OptionalLong leaderMetadataId();

    /**
     * Returns whether the standby's replica should be rebuilt, because its process is old or a different mfsmaster was
     * installed.
     */
    boolean isStandbyOutdated();

    /**
     * Returns whether the standby's mfsmaster cannot take over, while a newly started one could. For example, it is too
     * old, and a newer one has been installed.
     */
    boolean standbyNeedsRestart();

    /** Returns whether the standby's metadata came from an unmanaged mfsmaster, which may have exited since. */
    boolean isFromUnmanagedMaster();

    /**
     * Returns whether an unmanaged mfsmaster is serving on this host and the standby's metadata did not come from it.
     */
    boolean hasUnfollowedUnmanagedMaster();

    /**
     * Returns whether this node may import metadata into the cluster, which is allowed only before the first leader.
     */
    boolean mayImportMetadata();

    /** Returns whether the operator has chosen this node's installation as the source of the cluster's metadata. */
    boolean hasImportPermit();

    /** Returns whether MooseFS's own data directory contains metadata or is in use by an mfsmaster. */
    boolean hasInstallation();

    /**
     * Returns whether this node may create an empty file system: all nodes are reachable, none has metadata, and this
     * node ranks first.
     */
    boolean mayCreateMetadata();

    /** Returns whether the operator intends to adopt an mfsmaster on this host that is not running at the moment. */
    boolean awaitsUnmanagedMaster();
}
