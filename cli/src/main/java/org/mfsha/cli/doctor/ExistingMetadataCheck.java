package org.mfsha.cli.doctor;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import org.mfsha.node.checks.Check;
import org.mfsha.node.config.MasterConfig;
import org.mfsha.node.installation.OutdatedInstallation;
import org.mfsha.node.installation.SaveRequest;
import org.mfsha.node.status.Problem;
import org.mfsha.node.status.ProblemId;

/**
 * Checks the existing MooseFS metadata on this node before the cluster's first election. Only the node with the
 * import permit may bring metadata or a running mfsmaster into the cluster.
 *
 * @param dataPath MooseFS's own data directory
 * @param permitted whether this node has the import permit
 * @param hasSavedMetadata whether the directory contains a saved metadata file
 * @param masterRunning whether an unmanaged mfsmaster is running in the directory
 * @param supportsSaveRequest whether that mfsmaster can save its metadata on request
 * @param now the current time
 */
public record ExistingMetadataCheck(
        Path dataPath,
        boolean permitted,
        boolean hasSavedMetadata,
        boolean masterRunning,
        boolean supportsSaveRequest,
        Instant now)
        implements Check {
    static ExistingMetadataCheck of(MasterConfig master, boolean permitted, boolean masterRunning) throws IOException {
        return new ExistingMetadataCheck(
                master.dataPath(),
                permitted,
                new OutdatedInstallation(master.dataPath()).hasMetadata(),
                masterRunning,
                new SaveRequest(master.program()).isSupported(),
                Instant.now());
    }

    @Override
    public String subject() {
        if (permitted) {
            return masterRunning
                    ? "an mfsmaster to adopt"
                    : hasSavedMetadata ? "metadata to adopt" : "a new file system";
        }
        return "no existing metadata";
    }

    @Override
    public List<Problem> findings() {
        if (!permitted && masterRunning) {
            return List.of(ProblemId.UNMANAGED_MASTER.local(
                    "an unmanaged mfsmaster is running on this node, which may not import it",
                    "only the node on which `mfsha init` was run can adopt a running "
                            + "mfsmaster, and this node does not vote while that process is running",
                    "run `mfsha init --import` if this mfsmaster is the file "
                            + "system's current master; otherwise stop it"));
        }
        if (!permitted && hasSavedMetadata) {
            return List.of(ProblemId.UNMANAGED_MASTER.local(
                    "MooseFS metadata exists in " + dataPath + " on this node, which may not import it",
                    "it is probably outdated; if it is the current metadata, run `mfsha init --import` instead",
                    "mv " + dataPath + " " + dataPath + ".aside && install -d -o mfs -g mfs " + dataPath));
        }
        if (masterRunning && !hasSavedMetadata && !supportsSaveRequest) {
            // mfsmaster saves its metadata on the hour (metadata.c, meta_dostoreall, 3.0.117).
            Instant hour = now.truncatedTo(ChronoUnit.HOURS).plus(1, ChronoUnit.HOURS);
            return List.of(ProblemId.METADATA_NOT_SAVED.local(
                    "the unmanaged mfsmaster on this node has never saved its metadata",
                    "mfsha cannot replicate from it until the first save, which is due in "
                            + (Duration.between(now, hour).toMinutes() + 1) + " min, on the hour",
                    "wait for that save"));
        }
        return List.of();
    }
}
