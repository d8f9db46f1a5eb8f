package org.mfsha.node.status;

import static org.mfsha.node.status.ProblemId.CHUNKSERVERS_DISCONNECTED;
import static org.mfsha.node.status.ProblemId.CHUNKS_ENDANGERED;
import static org.mfsha.node.status.ProblemId.HOSTS_NOT_RECONNECTED;
import static org.mfsha.node.status.ProblemId.MESSAGES_BLOCKED;
import static org.mfsha.node.status.ProblemId.NOT_SYNCHRONOUS;
import static org.mfsha.node.status.ProblemId.NO_HOT_STANDBY;
import static org.mfsha.node.status.ProblemId.NO_SPARE_VOTE;
import static org.mfsha.node.status.ProblemId.REPORT_MISSING;
import static org.mfsha.node.status.ProblemId.STANDBY_NOT_READY;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * A problem together with its consequences, which need no remedy of their own. The status and the status page show
 * these groups to people. JSON and the metrics list each problem separately. Immutable.
 */
public record ProblemGroup(Problem cause, List<Problem> consequences) {
    /** These describe the whole cluster, and end when enough nodes are back. */
    private static final Set<ProblemId> LACK_OF_NODES = Set.of(NO_SPARE_VOTE, NO_HOT_STANDBY, NOT_SYNCHRONOUS);

    /** These follow from another problem only if that concerns the same host. */
    private static final Set<ProblemId> OF_THE_SAME_HOST =
            Set.of(CHUNKSERVERS_DISCONNECTED, CHUNKS_ENDANGERED, HOSTS_NOT_RECONNECTED);

    /** Copies the list. */
    public ProblemGroup {
        consequences = List.copyOf(consequences);
    }

    /** Groups problems that are in the order of {@link ProblemOrder}. Each is in exactly one group. */
    public static List<ProblemGroup> of(List<Problem> ordered) {
        List<ProblemGroup> groups = new ArrayList<>();
        for (Problem problem : ordered) {
            IntStream.range(0, groups.size())
                    .filter(index -> groups.get(index).explains(problem))
                    .findFirst()
                    .ifPresentOrElse(
                            index -> groups.set(index, groups.get(index).with(problem)),
                            () -> groups.add(new ProblemGroup(problem, List.of())));
        }
        return List.copyOf(groups);
    }

    /** Returns the highest severity in the group. */
    public Severity severity() {
        return all().map(problem -> problem.id().impact())
                .min(Comparator.naturalOrder())
                .orElseThrow()
                .severity();
    }

    private boolean explains(Problem problem) {
        boolean isSameHost =
                problem.subject().equals(cause.subject()) && !problem.subject().equals(Problem.CLUSTER);
        boolean follows =
                all().anyMatch(known -> ProblemOrder.causesOf(problem.id()).contains(known.id()));
        if (LACK_OF_NODES.contains(problem.id())) {
            return follows;
        }
        // A node cannot become ready while its port is blocked, and nothing more may be known about it.
        boolean isCutOff =
                problem.id() == STANDBY_NOT_READY && (cause.id() == REPORT_MISSING || cause.id() == MESSAGES_BLOCKED);
        return isSameHost && ((OF_THE_SAME_HOST.contains(problem.id()) && follows) || isCutOff);
    }

    private Stream<Problem> all() {
        return Stream.concat(Stream.of(cause), consequences.stream());
    }

    private ProblemGroup with(Problem consequence) {
        return new ProblemGroup(
                cause,
                Stream.concat(consequences.stream(), Stream.of(consequence)).toList());
    }
}
