package org.mfsha.cli.doctor;

import java.util.List;
import java.util.Optional;
import org.mfsha.node.checks.Check;
import org.mfsha.node.installation.MasterProcess;
import org.mfsha.node.status.Problem;

/**
 * Checks that the unmanaged mfsmaster listens on the ports that mfsha would use after the adoption. A running agent
 * makes the same check itself.
 *
 * @param mismatch the result of {@link MasterProcess#portMismatch}
 */
record MasterPortsCheck(Optional<Problem> mismatch) implements Check {
    @Override
    public String subject() {
        return "ports";
    }

    @Override
    public List<Problem> findings() {
        return mismatch.stream().toList();
    }
}
