package org.mfsha.agent.leader.connections;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.SocketTimeoutException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;
import org.mfsha.moosefs.wire.ProtocolException;

final class UnmountedSessionsTest {
    private final Set<Long> sessions = new TreeSet<>(Set.of(1L, 2L, 3L));
    private final List<Long> requested = new ArrayList<>();

    @Test
    void continuesWithTheSessionWhoseRequestHasFailed() {
        var task = new UnmountedSessions(sessions, session -> {
            requested.add(session);
            if (requested.size() == 2) {
                throw new SocketTimeoutException();
            }
            return true;
        });

        assertThat(task.runRound()).isPresent();
        assertThat(task.runRound()).isEmpty();
        assertThat(requested).containsExactly(1L, 2L, 2L, 3L);
    }

    /** A later attempt could meet that client during a short disconnection, and release its locks. */
    @Test
    void neverAsksAgainForASessionThatIsConnected() {
        var task = new UnmountedSessions(sessions, session -> {
            requested.add(session);
            return session != 2;
        });

        assertThat(task.runRound()).isEmpty();
        assertThat(requested).containsExactly(1L, 2L, 3L);
    }

    @Test
    void endsIfItDoesNotUnderstandTheReply() {
        var task = new UnmountedSessions(sessions, _ -> {
            throw new ProtocolException("unknown status");
        });

        assertThat(task.runRound()).isEmpty();
    }
}
