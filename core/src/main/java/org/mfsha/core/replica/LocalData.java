package org.mfsha.core.replica;

import java.util.OptionalLong;
import org.mfsha.core.history.Lineage;
import org.mfsha.core.history.Position;

/**
 * The state of a candidate's copy of the metadata: absent, in files that no mfsmaster has loaded, loaded by a hot
 * standby, or being served. Immutable.
 */
public sealed interface LocalData {
    /** The node has no usable metadata. */
    record None() implements LocalData {}

    /**
     * Files that no mfsmaster has loaded. They were left by a former leader or standby, or found when the agent
     * started.
     *
     * @param lineage the epochs to which the changelog entries belong
     * @param end the first version to exclude, if the entries from there on are known not to be part of the cluster's
     *     history
     * @param metadataId MooseFS's metadata ID
     */
    record Files(Lineage lineage, OptionalLong end, long metadataId) implements LocalData {}

    /**
     * Files that no mfsmaster has loaded yet, but to which the leader's entries can be appended.
     *
     * @param nextVersion the version after the last entry
     * @param replicating whether the node is replicating from a leader, or trying to
     */
    record Log(Lineage lineage, long nextVersion, long metadataId, boolean replicating) implements LocalData {}

    /**
     * A hot standby: an mfsmaster that has loaded the metadata and waits at the gate.
     *
     * @param position the standby's log position
     * @param metadataId MooseFS's metadata ID
     * @param replicating whether the standby is replicating from a master, or trying to
     */
    record Standby(Position position, long metadataId, boolean replicating) implements LocalData {}

    /** This node is serving the metadata as the master. */
    record Served() implements LocalData {}
}
