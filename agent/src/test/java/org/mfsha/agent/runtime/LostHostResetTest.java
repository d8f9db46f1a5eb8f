package org.mfsha.agent.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.mfsha.linux.net.TcpConnections;

/** Tests which connections {@link LostHostReset} selects. */
final class LostHostResetTest {
    private static final Set<InetAddress> LOST = Set.of(InetAddress.ofLiteral("10.0.0.2"));

    private final LostHostReset reset = new LostHostReset(9420);

    private static TcpConnections.Entry entry(
            int localPort, String peer, int port, boolean connecting, int unanswered) {
        var connection = new TcpConnections.Connection(
                new InetSocketAddress("10.0.0.1", localPort), new InetSocketAddress(peer, port));
        return new TcpConnections.Entry(connection, connecting, false, unanswered);
    }

    @Test
    void selectsOnlyUnansweredConnectionsWithTheLostChunkserver() {
        var data = entry(50_000, "10.0.0.2", 9422, false, 2);
        var master = entry(9420, "10.0.0.2", 50_000, false, 3);
        var alive = entry(50_001, "10.0.0.2", 9422, false, 1);
        var ssh = entry(50_002, "10.0.0.2", 22, false, 5);
        var otherHost = entry(50_003, "10.0.0.3", 9422, false, 5);
        passRoundsOfMaster();

        assertThat(round(LOST, List.of(data, master, alive, ssh, otherHost))).containsExactly(data, master);
    }

    private List<TcpConnections.Entry> round(Set<InetAddress> lost, List<TcpConnections.Entry> entries) {
        reset.startRound(lost, LOST);
        return reset.select(entries);
    }

    @Test
    void selectsMastersConnectionAfterItsFirstRetransmission() {
        var retransmitted = entry(9420, "10.0.0.2", 50_000, false, 1);
        var answered = entry(9420, "10.0.0.2", 50_001, false, 0);

        assertThat(round(LOST, List.of(retransmitted, answered))).containsExactly(retransmitted);
    }

    @Test
    void selectsWritesAtOnceIfTheLeaderHasNoConnectionWithTheChunkserver() {
        var data = entry(50_000, "10.0.0.2", 9422, false, 2);

        reset.startRound(LOST, Set.of());

        assertThat(reset.select(List.of(data))).containsExactly(data);
    }

    private void passRoundsOfMaster() {
        assertThat(round(LOST, List.of())).isEmpty();
        assertThat(round(LOST, List.of())).isEmpty();
    }

    @Test
    void selectsMastersConnectionBeforeThoseOfWritesEachTimeThatTheHostIsLost() {
        var data = entry(50_000, "10.0.0.2", 9422, false, 2);
        var master = entry(9420, "10.0.0.2", 50_000, false, 2);
        for (int loss = 0; loss < 2; loss++) {
            assertThat(round(LOST, List.of(data, master))).containsExactly(master);
            assertThat(round(LOST, List.of(data))).isEmpty();
            assertThat(round(LOST, List.of(data))).containsExactly(data);
            assertThat(round(Set.of(), List.of())).isEmpty();
        }
    }

    @Test
    void givesANewConnectionOneIntervalToBeEstablished() {
        var attempt = List.of(entry(50_000, "10.0.0.2", 9422, true, 0));
        passRoundsOfMaster();

        assertThat(round(LOST, attempt)).isEmpty();
        assertThat(round(LOST, attempt)).isEqualTo(attempt);
    }
}
