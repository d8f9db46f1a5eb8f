package org.mfsha.lab.anynetwork;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.mfsha.lab.Host;
import org.mfsha.lab.HostKind;
import org.mfsha.lab.fixture.ClientWorkload;
import org.mfsha.lab.fixture.Cluster;
import org.mfsha.lab.fixture.Router;
import org.mfsha.lab.fixture.SharedClusterTests;
import org.mfsha.lab.system.Await;
import org.mfsha.lab.system.Commands;
import org.mfsha.lab.system.NetworkNamespace;

/**
 * Tests failover in a network where BIRD announces the virtual IP to the router through BGP, without any involvement of
 * the agent.
 */
@Tag("long")
class RoutingProtocolLabTest extends SharedClusterTests {
    private static final Path BIRD = Path.of("/usr/sbin/bird");

    /**
     * BIRD configuration common to the router and the candidates. BFD (RFC 5880) detects a host failure after 300 ms.
     */
    private static final String COMMON_CONFIG = """
            router id %s;
            protocol device {}
            protocol bfd { interface "*" { interval 100 ms; multiplier 3; }; }
            """;

    @Override
    protected Cluster startCluster() throws Exception {
        Assumptions.assumeTrue(Files.exists(BIRD), "BIRD is not installed: scripts/setup --routing");
        return Cluster.start(Cluster.spec(), this::setUpBgp);
    }

    private void setUpBgp(Cluster cluster) throws IOException, InterruptedException {
        Router router = Router.addTo(cluster);
        String neighbours = cluster.lab().hosts(HostKind.CANDIDATE).stream()
                .map(host -> "protocol bgp { local as 65000; neighbor " + host.address()
                        + " as 65001; bfd; error wait time 1, 10; ipv4 { import all; export none; }; }\n")
                .collect(Collectors.joining());
        startBird(
                "router",
                router.namespace(),
                COMMON_CONFIG.formatted(Router.ADDRESS) + "protocol kernel { ipv4 { export all; }; }\n" + neighbours);
        for (Host host : cluster.lab().hosts(HostKind.CANDIDATE)) {
            startBird(host);
        }
    }

    /** Starts BIRD on a candidate with the configuration from the guide. */
    private void startBird(Host host) throws IOException {
        startBird(
                host.name(), host.namespace(), COMMON_CONFIG.formatted(host.address()) + """
                protocol direct { ipv4; interface "lo"; }
                protocol bgp { local as 65001; connect delay time 1; neighbor %s as 65000; bfd; ipv4 { import none; \
                export all; }; }
                """.formatted(Router.ADDRESS));
    }

    private void startBird(String name, NetworkNamespace namespace, String configuration) throws IOException {
        Path file = Files.writeString(directory.resolve(name + ".conf"), configuration);
        Path socket = directory.resolve(name + ".ctl");
        Commands.start(
                namespace.inside(List.of(BIRD.toString(), "-f", "-c", file.toString(), "-s", socket.toString())),
                directory.resolve(name + ".log"));
    }

    private void awaitBgpSessions(Router router) throws Exception {
        List<String> showProtocols =
                List.of("/usr/sbin/birdc", "-s", directory.resolve("router.ctl").toString(), "show", "protocols");
        Await.until(
                "BGP sessions with both candidates",
                Cluster.TIMEOUT,
                () -> Commands.tryRun(router.namespace().inside(showProtocols))
                                .output()
                                .split("Established", -1)
                                .length
                        > 2);
    }

    @Test
    void routeFollowsLeaderAfterTakeoverAndSwitchover() throws Exception {
        var router = new Router(cluster.lab().bridgeNamespace());
        String first = cluster.lab().host(leader).address();
        String second = cluster.lab().host(standby).address();
        awaitBgpSessions(router);
        Await.until(
                "the route to the leader",
                Cluster.TIMEOUT,
                () -> router.nextHops().equals(List.of(first)));
        try (ClientWorkload workload = new ClientWorkload(cluster)) {
            cluster.lab().awaitSynchronous(Cluster.TIMEOUT);
            long fault = System.nanoTime();
            cluster.lab().powerOff(leader);
            assertThat(cluster.awaitLeaderAbove(epoch).node()).isEqualTo(standby);
            workload.printStalls("host failure, BGP and BFD", fault);
            workload.assertNothingLostSince(fault);
            assertThat(router.nextHops()).containsExactly(second);

            cluster.lab().powerOn(leader);
            startBird(cluster.lab().host(leader));
            awaitBgpSessions(router);
            cluster.restoreSteadyState();
            long switchoverStart = System.nanoTime();
            cluster.lab().agent(standby).switchover(Optional.empty());
            workload.printStalls("switchover, BGP", switchoverStart);
            workload.assertNothingLostSince(switchoverStart);
            assertThat(router.nextHops()).containsExactly(first);
        }
    }
}
