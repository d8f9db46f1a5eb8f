package org.mfsha.agent.monitoring.readiness;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetSocketAddress;
import java.util.List;
import org.junit.jupiter.api.Test;

class LeaderProbeTest {
    private static final InetSocketAddress FIRST = new InetSocketAddress("10.77.0.100", 9421);
    private static final InetSocketAddress SECOND = new InetSocketAddress("110.77.0.100", 9421);

    private final LeaderProbe.Reached reached = new LeaderProbe.Reached("m1", List.of(FIRST));

    @Test
    void replyRefutesReportAboutTheSameEndpoint() {
        assertThat(reached.refutes(List.of(List.of("10.77.0.100:9421")))).isTrue();
        assertThat(reached.refutes(List.of())).isFalse();
    }

    @Test
    void replyDoesNotRefuteReportAboutAnUnknownVirtualIp() {
        var reports = List.of(List.of("10.77.0.100:9421"), List.of("110.77.0.100:9421"));

        assertThat(reached.refutes(reports)).isFalse();
    }

    @Test
    void replyMustCoverEveryEndpointOfAReport() {
        var reports = List.of(List.of("110.77.0.100:9421", "10.77.0.100:9421"));

        assertThat(reached.refutes(reports)).isFalse();
        assertThat(new LeaderProbe.Reached("m1", List.of(FIRST, SECOND)).refutes(reports))
                .isTrue();
    }

    @Test
    void replyDoesNotRefuteReportWhoseEndpointsAreUnknown() {
        assertThat(reached.refutes(List.of(List.of()))).isFalse();
    }
}
