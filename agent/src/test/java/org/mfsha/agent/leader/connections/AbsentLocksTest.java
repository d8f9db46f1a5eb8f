package org.mfsha.agent.leader.connections;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.mfsha.moosefs.wire.SessionList.Session;
import org.mfsha.node.status.Problem;

final class AbsentLocksTest {
    private static final Session ABSENT = session(1, 1, false);

    private final AbsentLocks locks = new AbsentLocks(address -> address.replace("10.0.0.", "web"));

    private static Session session(long id, int host, boolean connected) {
        return new Session(id, "10.0.0." + host, "/mnt/mfs", connected);
    }

    private void list(Session... sessions) {
        locks.update(List.of(sessions), _ -> false);
    }

    private Problem problemIfAllHoldALock(Session... sessions) {
        list(sessions);
        list(sessions);
        locks.unexamined().forEach(session -> locks.onFound(session, 1, true));
        return locks.problem().orElseThrow();
    }

    @Test
    void examinesASessionOnceForEachAbsenceThatLastsForTwoLists() {
        list(ABSENT);
        assertThat(locks.unexamined()).isEmpty();
        list(ABSENT);
        assertThat(locks.unexamined()).containsExactly(1L);
        locks.onFound(1, 0, true);
        list(ABSENT);
        assertThat(locks.unexamined()).isEmpty();
        assertThat(locks.problem()).isEmpty();

        list(session(1, 1, true));
        list(ABSENT);
        list(ABSENT);
        assertThat(locks.unexamined()).containsExactly(1L);
    }

    @Test
    void namesTheMountAndTheCommandUntilTheSessionIsRemoved() {
        Problem problem = problemIfAllHoldALock(ABSENT, session(2, 2, true));

        assertThat(problem.headline()).isEqualTo("web1: the absent mount web1:/mnt/mfs holds locks on 1 file");
        assertThat(problem.remedy()).contains("if web1 is off, run `mfsha evict web1`");
        list(session(2, 2, true));
        assertThat(locks.problem()).isEmpty();
    }

    @Test
    void namesTheSessionIfItsHostHasAConnectedMount() {
        assertThat(problemIfAllHoldALock(ABSENT, session(2, 1, true)).remedy())
                .contains("`mfsha evict web1 --session 1`");
    }

    @Test
    void listsSeveralHostsInOneProblem() {
        assertThat(problemIfAllHoldALock(ABSENT, session(2, 2, false)).headline())
                .isEqualTo("the absent mounts web1:/mnt/mfs, web2:/mnt/mfs hold locks on 2 files");
    }

    @Test
    void marksTheCountAsPartialUntilEveryDisconnectedSessionIsExamined() {
        problemIfAllHoldALock(ABSENT);
        list(ABSENT, session(2, 1, false));
        assertThat(locks.problem().orElseThrow().headline()).contains("at least 1 file");
        list(ABSENT, session(2, 1, false));
        locks.onFound(2, 5, false);
        assertThat(locks.problem().orElseThrow().headline()).contains("at least 6 files");

        locks.onFound(2, 7, true);

        assertThat(locks.problem().orElseThrow().headline()).endsWith("locks on 8 files");
    }

    @Test
    void ignoresAMountThatTriesToReconnect() {
        problemIfAllHoldALock(ABSENT);

        locks.update(List.of(ABSENT), _ -> true);

        assertThat(locks.problem()).isEmpty();
    }
}
