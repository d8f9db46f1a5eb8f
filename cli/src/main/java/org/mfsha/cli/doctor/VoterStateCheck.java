package org.mfsha.cli.doctor;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import org.mfsha.node.checks.Check;
import org.mfsha.node.status.Problem;
import org.mfsha.node.status.ProblemId;

/**
 * Checks that the voter state is on persistent storage and therefore survives a reboot. Applies to all nodes, including
 * witnesses.
 *
 * @param dataPath the directory that holds the voter state
 * @param fileSystem the file system type of that directory, such as {@code ext4}
 */
record VoterStateCheck(Path dataPath, String fileSystem) implements Check {
    private static final Set<String> IN_MEMORY = Set.of("tmpfs", "ramfs");

    /** Determines the file system type of the given directory, which need not exist yet. */
    static VoterStateCheck of(Path dataPath) throws IOException {
        return new VoterStateCheck(
                dataPath,
                Files.getFileStore(HostChecks.nearestExistingDirectory(dataPath))
                        .type());
    }

    @Override
    public String subject() {
        return "voter state (on " + fileSystem + ")";
    }

    @Override
    public List<Problem> findings() {
        return IN_MEMORY.contains(fileSystem)
                ? List.of(ProblemId.VOTER_STATE_VOLATILE.local(
                        dataPath + " is on an in-memory file system (" + fileSystem + ")",
                        "this node would lose its voter state on reboot, which "
                                + "could allow two masters to serve at the same time",
                        "stop the agent, move the directory to a disk, and set "
                                + "DATA_PATH in mfsha.cfg to the new location"))
                : List.of();
    }
}
