package org.mfsha.cli.doctor;

import java.util.ArrayList;
import java.util.List;
import org.mfsha.moosefs.placement.HostLoss;
import org.mfsha.moosefs.wire.ChunkProgress;
import org.mfsha.node.checks.Check;
import org.mfsha.node.status.Problem;
import org.mfsha.node.status.ProblemId;

/**
 * Checks that chunks have a second copy. Without one, a takeover does not keep their files available.
 *
 * @param byGoal the number of chunks whose storage class keeps one copy
 * @param belowGoal the number of other chunks that have one copy
 */
record CopiesCheck(long byGoal, long belowGoal) implements Check {
    private static final String IMPACT = "mfsha replicates only the metadata, so these files are unavailable while"
            + " their chunkserver is down, and are lost if its disk fails";

    /** Ignores the chunks below their goal once a leader reports them, and while their copies are being registered. */
    static CopiesCheck of(ChunkProgress chunks, boolean beforeFirstLeader) {
        return new CopiesCheck(
                chunks.singleCopyChunks(), beforeFirstLeader && !chunks.registering() ? chunks.endangeredChunks() : 0);
    }

    @Override
    public String subject() {
        return "goals of the files";
    }

    @Override
    public List<Problem> findings() {
        List<Problem> findings = new ArrayList<>();
        if (byGoal > 0) {
            findings.add(ProblemId.SINGLE_COPY.problem(
                    Problem.CLUSTER,
                    HostLoss.phrase(byGoal, "has", "have") + " a goal of one copy",
                    IMPACT,
                    "find the files with `mfsgetsclass -r DIRECTORY`, and use mfssetsclass to give them a storage"
                            + " class with two copies"));
        }
        if (belowGoal > 0) {
            findings.add(ProblemId.SINGLE_COPY.problem(
                    Problem.CLUSTER,
                    HostLoss.phrase(belowGoal, "has", "have") + " one copy, but a higher goal",
                    IMPACT,
                    "check that at least two chunkservers are connected and have free space, and wait until MooseFS"
                            + " has made the copies"));
        }
        return List.copyOf(findings);
    }
}
