package org.mfsha.agent.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.mfsha.agent.cluster.HostSilence.State;

final class HostSilenceTest {
    private final HostSilence silence = new HostSilence();

    private State probeAt(long millis, boolean answered) {
        return silence.record(answered, Duration.ofMillis(millis).toNanos());
    }

    @Test
    void hostIsSilentOnlyWhenProbesHaveFailedForLongerThanAPause() {
        assertThat(probeAt(5_000, false)).isEqualTo(State.UNCERTAIN);
        assertThat(probeAt(6_000, false)).isEqualTo(State.UNCERTAIN);
        assertThat(probeAt(6_001, false)).isEqualTo(State.SILENT);
    }

    @Test
    void pausesDoNotAddUp() {
        assertThat(probeAt(0, false)).isEqualTo(State.UNCERTAIN);
        assertThat(probeAt(900, true)).isEqualTo(State.RESPONDS);
        assertThat(probeAt(1_000, false)).isEqualTo(State.UNCERTAIN);
        assertThat(probeAt(1_900, false)).isEqualTo(State.UNCERTAIN);
    }

    @Test
    void hostRespondsWhetherItAcceptsOrRefuses() throws IOException {
        InetSocketAddress agent;
        try (var listener = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            agent = new InetSocketAddress(listener.getInetAddress(), listener.getLocalPort());
            assertThat(silence.probe(List.of(agent))).isEqualTo(State.RESPONDS);
        }
        assertThat(silence.probe(List.of(agent))).isEqualTo(State.RESPONDS);
    }
}
