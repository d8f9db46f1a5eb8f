package org.mfsha.agent.backup.verify;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.mfsha.node.installation.MemoryRequirement;

/** Checks whether this host has enough memory and disk space for a temporary second copy of the metadata. */
final class ResourceCheck {
    private static final long MIB = 1L << 20;
    /** The disk space that must remain free as a safety margin. */
    private static final long MARGIN_BYTES = 64 * MIB;

    private final Path proc;

    /** @param proc the mount point of procfs, normally {@code /proc} */
    ResourceCheck(Path proc) {
        this.proc = proc;
    }

    /**
     * Checks the available memory. A restore needs as much memory as a running mfsmaster with the same metadata.
     *
     * @param pid the process id of that mfsmaster
     * @throws VerificationSkippedException if the kernel could not provide the memory without taking it from other
     *     processes
     */
    void checkMemory(long pid) throws IOException, VerificationSkippedException {
        MemoryRequirement requirement = MemoryRequirement.forSecondMaster(pid, proc);
        if (!requirement.isMet()) {
            throw new VerificationSkippedException("not enough memory: verification needs about "
                    + requirement.neededBytes() / MIB + " MiB in addition to the hot standby, but only "
                    + requirement.availableBytes() / MIB + " MiB are available");
        }
    }

    /**
     * Checks the free disk space for the leader's checkpoint, the rebuilt checkpoint and a copy of the changelog.
     *
     * @throws VerificationSkippedException if there is not enough space
     */
    void checkDisk(Path directory, long checkpointBytes, Path changelog)
            throws IOException, VerificationSkippedException {
        long needed = 2 * checkpointBytes + checkpointBytes / 5 + Files.size(changelog) + MARGIN_BYTES;
        long usable = Files.getFileStore(directory).getUsableSpace();
        if (usable < needed) {
            throw new VerificationSkippedException("not enough disk space: verification needs about " + needed / MIB
                    + " MiB in " + directory + ", but only " + usable / MIB + " MiB are free");
        }
    }
}
