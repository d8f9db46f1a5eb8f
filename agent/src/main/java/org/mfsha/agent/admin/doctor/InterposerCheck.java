package org.mfsha.agent.admin.doctor;

import java.util.List;
import java.util.Optional;
import org.mfsha.agent.cluster.status.ProblemId;
import org.mfsha.agent.master.InterposerProbe.Failure;

/** Reports that the interposer does not work with this host's mfsmaster. A running agent makes the same test itself. */
record InterposerCheck(Optional<Failure> failure) implements Check {
    @Override
    public String subject() {
        return "interposer";
    }

    @Override
    public List<Finding> findings() {
        if (failure.equals(Optional.of(Failure.NO_EXEC))) {
            return List.of(new Finding(ProblemId.CONFIG_ERROR, Failure.NO_EXEC.cause(), "", Failure.NO_EXEC.remedy()));
        }
        return failure.stream()
                .map(found -> new Finding(
                        ProblemId.INTERPOSER_INACTIVE,
                        "mfsmaster will run without the interposer, so this node can lead only asynchronously",
                        found.cause(),
                        found.remedy()))
                .toList();
    }
}
