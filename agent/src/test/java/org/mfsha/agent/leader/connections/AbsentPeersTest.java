package org.mfsha.agent.leader.connections;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.Inet4Address;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.mfsha.agent.leader.connections.AbsentPeers.Peer;
import org.mfsha.node.config.Host.AssignedAddress;
import org.mfsha.node.status.Problem;

/** The previous leader has the address 10.0.0.11. */
final class AbsentPeersTest {
    private static final List<AssignedAddress> NEW_LEADER = List.of(
            new AssignedAddress("eth0", Inet4Address.ofLiteral("10.0.0.12"), 24),
            new AssignedAddress("docker0", Inet4Address.ofLiteral("172.17.0.1"), 16));

    private final List<Peer> connected = new ArrayList<>();

    private AbsentPeers expecting(List<Peer> expected) {
        return new AbsentPeers(
                expected,
                address -> AbsentPeers.mayChange(address, Inet4Address.ofLiteral("10.0.0.100"), NEW_LEADER),
                address -> address);
    }

    private Optional<Problem> update(AbsentPeers peers) {
        return peers.update(connected, Duration.ofMinutes(1));
    }

    private static List<Peer> clients(String addresses) {
        return Stream.of(addresses.split(" ", -1))
                .map(address -> new Peer("client", address))
                .toList();
    }

    @Test
    void reportsPeersUntilEachHasReconnectedOnce() {
        var client = new Peer("client", "10.0.0.1");
        var chunkserver = new Peer("chunkserver", "10.0.0.2");
        connected.add(chunkserver);
        AbsentPeers peers = expecting(List.of(client, chunkserver));

        assertThat(peers.update(connected, Duration.ZERO)).isEmpty();
        assertThat(update(peers)).map(Problem::subject).contains("10.0.0.1");

        connected.set(0, client);
        assertThat(update(peers)).isEmpty();
        assertThat(peers.awaitsPeers()).isFalse();
    }

    @Test
    void awaitsAChunkserverForAnHourWithoutReportingIt() {
        AbsentPeers peers = expecting(List.of(new Peer("chunkserver", "10.0.0.2")));

        assertThat(update(peers)).isEmpty();
        assertThat(peers.awaitsPeers()).isTrue();
        assertThat(peers.update(connected, Duration.ofHours(1))).isEmpty();
        assertThat(peers.awaitsPeers()).isFalse();
    }

    @ParameterizedTest
    @CsvSource({
        "172.17.0.2, 10.0.0.11",
        "10.0.0.12, 172.17.0.2",
        "172.17.0.2 10.0.0.12, 10.0.0.11 172.17.0.2",
        "172.17.0.2 172.17.0.3 10.0.0.11, 10.0.0.11 10.0.0.11 10.0.0.11"
    })
    void recognizesContainersOnCandidatesAtTheirNewAddresses(String before, String after) {
        connected.addAll(clients(after));

        assertThat(update(expecting(clients(before)))).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"172.17.0.2 10.0.0.7, 10.0.0.11 10.0.0.8, 10.0.0.7", "172.17.0.2 10.0.0.11, 10.0.0.11, 172.17.0.2"})
    void reportsAbsentClientBesideContainersAndNewClients(String before, String after, String absent) {
        connected.addAll(clients(after));
        connected.add(new Peer("chunkserver", "10.0.0.9"));
        AbsentPeers peers = expecting(clients(before));

        assertThat(update(peers)).map(Problem::subject).contains(absent);
    }
}
