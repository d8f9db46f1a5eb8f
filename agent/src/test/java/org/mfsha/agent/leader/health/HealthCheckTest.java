package org.mfsha.agent.leader.health;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.Inet4Address;
import java.net.ServerSocket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.mfsha.agent.vip.MasterEndpoint;
import org.mfsha.moosefs.config.MasterPorts;

/** Probes a port that accepts connections but never replies, like that of a stopped mfsmaster. */
final class HealthCheckTest {
    private static final Inet4Address LOOPBACK = Inet4Address.ofLiteral("127.0.0.1");

    /** Also the timeout of a probe, and longer than the interval between two. */
    private static final Duration HANG_TIMEOUT = Duration.ofMillis(600);

    private final List<Duration> hangs = new ArrayList<>();

    @AutoClose
    private final ServerSocket master = new ServerSocket(0, 1, LOOPBACK);

    private Duration cpuTime = Duration.ofSeconds(5);

    HealthCheckTest() throws IOException {}

    private HealthCheck checkWith(Supplier<Duration> cpu) {
        return new HealthCheck(
                new MasterEndpoint(LOOPBACK, new MasterPorts(1, 2, master.getLocalPort())),
                cpu,
                () -> HANG_TIMEOUT,
                0,
                (_, lasted) -> {
                    hangs.add(lasted);
                    return Optional.empty();
                },
                () -> {},
                () -> false,
                _ -> {});
    }

    @Test
    void cpuTimeFromBeforeTheUnansweredProbeDoesNotDelayTheDetection() {
        var _ = checkWith(() -> cpuTime).runRound();

        assertThat(hangs).hasSize(1);
    }

    @Test
    void masterThatUsesTheCpuDuringTheProbeIsOnlyBusyAndIsProbedAgainAtOnce() {
        HealthCheck check = checkWith(() -> {
            cpuTime = cpuTime.plusMillis(10);
            return cpuTime;
        });

        assertThat(check.runRound()).hasValue(Duration.ZERO);

        assertThat(hangs).isEmpty();
    }
}
