package org.mfsha.agent.backup.verify;

import java.nio.file.Path;
import org.mfsha.moosefs.wire.Route;

/**
 * Identifies the hot standby's replica to verify and the leader to compare it with.
 *
 * @param replicaDir the replica directory, which contains the checkpoint and the changelog
 * @param checkpointVersion the version of the checkpoint
 * @param nextVersion the version after the replica's last entry
 * @param metadataId the MooseFS metadata id
 * @param pid the process id of the mfsmaster that has loaded the replica
 * @param leader the name of the leader
 * @param master the address of the leader's metalogger port
 */
public record VerifyTarget(
        Path replicaDir,
        long checkpointVersion,
        long nextVersion,
        long metadataId,
        long pid,
        String leader,
        Route master) {}
