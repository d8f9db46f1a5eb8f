package org.mfsha.cli.doctor;

import java.util.List;
import java.util.Optional;
import org.mfsha.node.checks.Check;
import org.mfsha.node.installation.InterposerProbe.Failure;
import org.mfsha.node.status.Problem;
import org.mfsha.node.status.ProblemId;

/** Reports that the interposer does not work with this host's mfsmaster. A running agent makes the same test itself. */
record InterposerCheck(Optional<Failure> failure) implements Check {
    @Override
    public String subject() {
        return "interposer";
    }

    @Override
    public List<Problem> findings() {
        if (failure.equals(Optional.of(Failure.NO_EXEC))) {
            return List.of(ProblemId.CONFIG_ERROR.local(Failure.NO_EXEC.cause(), Failure.NO_EXEC.remedy()));
        }
        return failure.map(Failure::problem).stream().toList();
    }
}
