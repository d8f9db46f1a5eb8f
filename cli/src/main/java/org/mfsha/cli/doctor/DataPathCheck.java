package org.mfsha.cli.doctor;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermission;
import java.util.List;
import org.mfsha.node.checks.Check;
import org.mfsha.node.status.Problem;
import org.mfsha.node.status.ProblemId;

/**
 * Checks that other users cannot access mfsha's data directory, whose metadata contains the names of all files in
 * MooseFS. The agent removes such access when it starts.
 *
 * @param dataPath the data directory
 * @param worldAccessible whether other users can enter the directory
 */
record DataPathCheck(Path dataPath, boolean worldAccessible) implements Check {
    static DataPathCheck of(Path dataPath) throws IOException {
        return new DataPathCheck(
                dataPath,
                Files.exists(dataPath)
                        && Files.getPosixFilePermissions(dataPath).contains(PosixFilePermission.OTHERS_EXECUTE));
    }

    @Override
    public String subject() {
        return dataPath.toString();
    }

    @Override
    public List<Problem> findings() {
        return worldAccessible
                ? List.of(ProblemId.PATH_UNPROTECTED.local(
                        dataPath + " is accessible to all users of this host",
                        "they can read the names of all files stored in MooseFS",
                        "chmod o= " + dataPath))
                : List.of();
    }
}
