package org.mfsha.cli.doctor;

import java.util.List;
import org.mfsha.node.checks.Check;
import org.mfsha.node.status.Problem;
import org.mfsha.node.status.ProblemId;

/**
 * Reports a DATA_PATH whose format this release cannot read.
 *
 * @param refusal the reason, with its remedy
 */
record FormatCheck(String refusal) implements Check {
    @Override
    public String subject() {
        return "the format of DATA_PATH";
    }

    @Override
    public List<Problem> findings() {
        return List.of(ProblemId.START_BLOCKED.local(
                "the agent cannot start, and this host was not checked further",
                refusal,
                "correct that, and run `mfsha doctor` again"));
    }
}
