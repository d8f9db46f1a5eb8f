package org.mfsha.cli.doctor;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.mfsha.node.checks.Check;
import org.mfsha.node.config.ByteSize;
import org.mfsha.node.status.Problem;
import org.mfsha.node.status.ProblemId;

/**
 * Checks that the data directory has enough free space for replicas and verification. The archive adapts to the rest.
 *
 * @param dataPath the data directory
 * @param freeBytes the usable free space in that directory
 * @param metadataBytes the size of the largest metadata file on this host, or 0 if there is none
 */
public record DiskCheck(Path dataPath, long freeBytes, long metadataBytes) implements Check {
    /**
     * The number of metadata copies needed in addition to the current replica: one for its replacement, and the two
     * that a verification downloads and rebuilds.
     */
    private static final int COPIES = 3;

    private static final long SPARE_BYTES = 256L << 20;

    @Override
    public String subject() {
        return "disk (" + ByteSize.format(freeBytes) + " free)";
    }

    @Override
    public List<Problem> findings() {
        List<Problem> findings = new ArrayList<>();
        String free = "only " + ByteSize.format(freeBytes) + " of disk space is free in " + dataPath;
        long needed = COPIES * metadataBytes + SPARE_BYTES;
        if (freeBytes < needed) {
            findings.add(ProblemId.HOST_TOO_SMALL.local(
                    free,
                    "with " + ByteSize.format(metadataBytes)
                            + " of metadata, rebuilding or verifying a replica temporarily needs "
                            + ByteSize.format(needed),
                    "free up disk space, or move DATA_PATH to a larger disk"));
        }
        return List.copyOf(findings);
    }
}
