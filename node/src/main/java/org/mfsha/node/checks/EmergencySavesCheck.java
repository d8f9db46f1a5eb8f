package org.mfsha.node.checks;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.mfsha.moosefs.config.MasterConfigFile;
import org.mfsha.moosefs.config.MasterUser;
import org.mfsha.node.config.ByteSize;
import org.mfsha.node.installation.EmergencySaves;
import org.mfsha.node.status.Problem;
import org.mfsha.node.status.ProblemId;
import org.mfsha.node.workers.Failures;

/**
 * Reports the emergency metadata files that mfsmaster writes to other locations when it cannot save to its data
 * directory.
 *
 * @param files the emergency files found; see {@link EmergencySaves}
 */
public record EmergencySavesCheck(List<Path> files) implements Check {
    private static final String SUBJECT = "emergency metadata files";

    /**
     * Searches this host for emergency metadata files.
     *
     * @param root the root of the host's file system
     * @param cfg the path of mfsmaster.cfg, which names the user that mfsmaster runs as
     */
    public static Check of(Path root, Path cfg) {
        try {
            MasterUser user = MasterUser.of(root, MasterConfigFile.read(cfg));
            return new EmergencySavesCheck(new EmergencySaves(root, user).files());
        } catch (IOException e) {
            return new CheckFailed(SUBJECT, Failures.message(e));
        }
    }

    @Override
    public String subject() {
        return SUBJECT;
    }

    @Override
    public List<Problem> findings() {
        return files.stream()
                .map(file -> ProblemId.EMERGENCY_METADATA.local(
                        "mfsmaster could not save its metadata to its data directory and instead wrote "
                                + ByteSize.format(file.toFile().length()) + " to " + file,
                        "the disk was full, mfsmaster's user did not own the directory, or another user has created"
                                + " the file; mfsha does not need it"
                                + (files.size() < EmergencySaves.MAX_FILES ? "" : "; there may be more such files"),
                        "free up space in DATA_PATH, wait until there is a hot standby, then run: rm " + file))
                .toList();
    }
}
