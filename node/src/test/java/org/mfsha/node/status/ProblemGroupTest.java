package org.mfsha.node.status;

import static org.assertj.core.api.Assertions.assertThat;
import static org.mfsha.node.status.ProblemId.ABSENT_MOUNT_HOLDS_LOCKS;
import static org.mfsha.node.status.ProblemId.CHANGES_LOST;
import static org.mfsha.node.status.ProblemId.CHUNKSERVERS_DISCONNECTED;
import static org.mfsha.node.status.ProblemId.CHUNKS_ENDANGERED;
import static org.mfsha.node.status.ProblemId.CHUNKS_MISSING;
import static org.mfsha.node.status.ProblemId.CHUNKS_REVERTED;
import static org.mfsha.node.status.ProblemId.MASTER_HUNG;
import static org.mfsha.node.status.ProblemId.NODE_UNREACHABLE;
import static org.mfsha.node.status.ProblemId.NO_SPARE_VOTE;

import java.util.List;
import org.junit.jupiter.api.Test;

final class ProblemGroupTest {
    private static final Problem HOST_DOWN = on("m3", NODE_UNREACHABLE);

    private static Problem on(String subject, ProblemId id) {
        return id.problem(subject, "summary", "remedy");
    }

    private static List<ProblemGroup> groups(Problem... problems) {
        return ProblemGroup.of(ProblemOrder.causesFirst(List.of(problems)));
    }

    @Test
    void deadHostWithAllRolesIsOneCriticalProblem() {
        assertThat(groups(
                        on(Problem.CLUSTER, NO_SPARE_VOTE),
                        on("m3", CHUNKS_ENDANGERED),
                        on("m3", CHUNKSERVERS_DISCONNECTED),
                        HOST_DOWN))
                .singleElement()
                .returns(HOST_DOWN, ProblemGroup::cause)
                .returns(3, group -> group.consequences().size())
                .returns(Severity.CRITICAL, ProblemGroup::severity);
    }

    @Test
    void chunkserverOfAnotherHostIsAProblemOfItsOwn() {
        assertThat(groups(HOST_DOWN, on("cs1", CHUNKSERVERS_DISCONNECTED), on("cs1", CHUNKS_ENDANGERED)))
                .map(group -> group.cause().id())
                .containsExactly(NODE_UNREACHABLE, CHUNKSERVERS_DISCONNECTED);
    }

    @Test
    void consequenceThatNeedsItsOwnActionKeepsItsRemedy() {
        assertThat(groups(HOST_DOWN, on("m3", ABSENT_MOUNT_HOLDS_LOCKS), on("m3", CHUNKS_MISSING)))
                .hasSize(3);
    }

    @Test
    void lostOrWrongDataComesFirst() {
        assertThat(groups(
                        on("m1", MASTER_HUNG),
                        HOST_DOWN,
                        on(Problem.CLUSTER, CHANGES_LOST),
                        on(Problem.CLUSTER, CHUNKS_REVERTED)))
                .map(group -> group.cause().id())
                .startsWith(CHANGES_LOST, CHUNKS_REVERTED);
    }
}
