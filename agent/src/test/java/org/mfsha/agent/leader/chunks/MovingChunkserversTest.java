package org.mfsha.agent.leader.chunks;

import static org.assertj.core.api.Assertions.assertThat;
import static org.mfsha.agent.leader.chunks.TestChunkservers.server;

import java.net.Inet4Address;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.mfsha.moosefs.wire.ChunkserverList;
import org.mfsha.moosefs.wire.ChunkserverList.Chunkserver;
import org.mfsha.node.status.Problem;

/** The leader is m2, and the virtual IP is 10.0.0.100. */
final class MovingChunkserversTest {
    private static final Inet4Address VIRTUAL_IP = Inet4Address.ofLiteral("10.0.0.100");
    private static final Inet4Address M1 = Inet4Address.ofLiteral("10.0.0.1");

    private final MovingChunkservers moving =
            new MovingChunkservers(List.of(VIRTUAL_IP), "m2", address -> address.replace("10.0.0.", "m"));

    private static ChunkserverList list(Chunkserver... servers) {
        return new ChunkserverList(List.of(servers));
    }

    @Test
    void refusalIsReportedUntilTheAttemptsHaveEnded() {
        moving.onRefused(M1, 0);

        Problem problem =
                moving.problem(list(), MovingChunkservers.MEMORY_NANOS).orElseThrow();
        assertThat(problem.subject()).isEqualTo("m1");
        assertThat(problem.remedy()).contains("CSSERV_LISTEN_HOST").doesNotContain("BIND_HOST");
        assertThat(moving.problem(list(), MovingChunkservers.MEMORY_NANOS + 1)).isEmpty();
    }

    @Test
    void connectionFromTheVirtualIpIsAttributedToTheLeadersHost() {
        moving.onRefused(VIRTUAL_IP, 0);

        Problem problem = moving.problem(list(), 0).orElseThrow();
        assertThat(problem.subject()).isEqualTo("m2");
        assertThat(problem.remedy()).contains("BIND_HOST");
    }

    @Test
    void chunkserverThatWasAcceptedAtTheVirtualIpMustBeStopped() {
        assertThat(moving.problem(list(server(100, 9422, false)), 0)).isEmpty();
        assertThat(moving.problem(list(server(100, 9422, true)), 0).map(Problem::remedy))
                .hasValueSatisfying(remedy -> assertThat(remedy).startsWith("stop it now"));
    }

    @Test
    void refusalDoesNotHideTheAbsenceOfAnotherChunkserver() {
        assertThat(moving.explainsAbsences(list(server(100, 9422, false)), 0)).isFalse();
        moving.onRefused(M1, 0);

        assertThat(moving.explainsAbsences(list(server(100, 9422, false)), 0)).isTrue();
        assertThat(moving.explainsAbsences(list(server(1, 9422, false)), 0)).isTrue();
        assertThat(moving.explainsAbsences(list(server(3, 9422, false)), 0)).isFalse();
        assertThat(moving.explainsAbsences(list(server(1, 9422, false), server(1, 9522, false)), 0))
                .isFalse();
    }
}
