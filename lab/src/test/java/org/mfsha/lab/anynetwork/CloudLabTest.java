package org.mfsha.lab.anynetwork;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Optional;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.mfsha.lab.Host;
import org.mfsha.lab.HostKind;
import org.mfsha.lab.fixture.ClientWorkload;
import org.mfsha.lab.fixture.Cluster;
import org.mfsha.lab.fixture.Router;
import org.mfsha.lab.fixture.SharedClusterTests;
import org.mfsha.lab.watch.SplitBrainMonitor;

/**
 * Tests failover in a cloud-like network, where the virtual IP is reachable only through a router whose route is
 * updated by a hook.
 */
@Tag("long")
class CloudLabTest extends SharedClusterTests {
    /** Simulated duration of the cloud API call that updates the route. */
    private static final int API_DELAY_SECONDS = 2;

    @AutoClose
    private ClientWorkload workload;

    @Override
    protected Cluster startCluster() throws Exception {
        return Cluster.start(Cluster.spec(), CloudLabTest::addHooks);
    }

    private static void addHooks(Cluster cluster) throws IOException, InterruptedException {
        Router router = Router.addTo(cluster);
        for (Host host : cluster.lab().hosts(HostKind.CANDIDATE)) {
            Path hook =
                    Files.createDirectory(host.etc("mfsha.d").resolve("leader")).resolve("10-address");
            Files.writeString(
                    hook, """
                    #!/bin/sh -e
                    [ "$1" = start ] || exit 0
                    sleep %d
                    ip -n %s route replace "$MFSHA_VIRTUAL_IP" via %s
                    """.formatted(API_DELAY_SECONDS, router.namespace().name(), host.address()));
            Files.setPosixFilePermissions(hook, PosixFilePermissions.fromString("rwxr-xr-x"));
        }
    }

    private Router router() {
        return new Router(cluster.lab().bridgeNamespace());
    }

    @BeforeAll
    void startWorkload() throws Exception {
        workload = new ClientWorkload(cluster);
    }

    @Test
    void clientsContinueWhenHookReroutesVirtualIp(@TempDir Path temporary) throws Exception {
        try (SplitBrainMonitor monitor = SplitBrainMonitor.start(cluster.lab(), temporary.resolve("wire"))) {
            cluster.lab().awaitSynchronous(Cluster.TIMEOUT);
            long fault = System.nanoTime();
            cluster.lab().powerOff(leader);
            assertThat(cluster.awaitLeaderAbove(epoch).node()).isEqualTo(standby);
            workload.printStalls("host failure, virtual IP moved by a hook in " + API_DELAY_SECONDS + " s", fault);
            workload.assertNothingLostSince(fault);
            assertThat(router().nextHops())
                    .containsExactly(cluster.lab().host(standby).address());

            cluster.restoreSteadyState();
            long switchoverStart = System.nanoTime();
            cluster.lab().agent(standby).switchover(Optional.empty());
            workload.printStalls(
                    "switchover, virtual IP moved by a hook in " + API_DELAY_SECONDS + " s", switchoverStart);
            workload.assertNothingLostSince(switchoverStart);
            assertThat(monitor.overlaps()).as(Cluster.SAFETY_VIOLATION).isEmpty();
        }
    }

    @Test
    void leaderCorrectsDelayedRouteUpdateOfFormerLeader() throws Exception {
        long fault = System.nanoTime();
        String wrongNextHop = cluster.lab().host(standby).address();
        router().namespace().ip("route", "replace", Router.VIRTUAL_IP_CIDR, "via", wrongNextHop);

        workload.printStalls("virtual IP routed to the wrong host", fault);
        workload.assertNothingLostSince(fault);
        assertThat(router().nextHops())
                .containsExactly(cluster.lab().host(leader).address());
        assertThat(cluster.leader().epoch()).isEqualTo(epoch);
    }
}
