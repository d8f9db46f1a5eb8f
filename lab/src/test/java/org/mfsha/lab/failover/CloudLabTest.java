package org.mfsha.lab.failover;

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
import org.mfsha.lab.watch.Watch;

/** A network in which only a router knows where the shared address is, and a hook tells it, as in a cloud. */
@Tag("long")
class CloudLabTest extends SharedClusterTests {
    /** What a cloud may take for an order. */
    private static final int ORDER_SECONDS = 2;

    @AutoClose
    private Applications applications;

    @Override
    protected Cluster startCluster() throws Exception {
        return Cluster.start(Cluster.spec(), CloudLabTest::addHooks);
    }

    private static void addHooks(Cluster cluster) throws IOException, InterruptedException {
        Router router = Router.putInto(cluster);
        for (Host host : cluster.lab().hosts(HostKind.CANDIDATE)) {
            Path hook =
                    Files.createDirectory(host.etc("mfsha.d").resolve("leader")).resolve("10-address");
            Files.writeString(
                    hook, """
                    #!/bin/sh -e
                    [ "$1" = start ] || exit 0
                    sleep %d
                    ip -n %s route replace "$MFSHA_SHARED_ADDRESS" via %s
                    """.formatted(ORDER_SECONDS, router.namespace().name(), host.address()));
            Files.setPosixFilePermissions(hook, PosixFilePermissions.fromString("rwxr-xr-x"));
        }
    }

    private Router router() {
        return new Router(cluster.lab().wire());
    }

    @BeforeAll
    void startWork() throws Exception {
        applications = new Applications(cluster);
    }

    @Test
    void clientsGoOnWhereTheHookSendsThem(@TempDir Path temporary) throws Exception {
        try (Watch watch = Watch.begin(cluster.lab(), temporary.resolve("wire"))) {
            long fault = System.nanoTime();
            cluster.lab().powerOff(leader);
            assertThat(cluster.awaitLeaderAbove(epoch).node()).isEqualTo(standby);
            applications.tellStalls("host lost, address moved by a hook in " + ORDER_SECONDS + " s", fault);
            applications.assertOnlyLastMomentLostSince(fault);
            assertThat(router().wayToMaster())
                    .containsExactly(cluster.lab().host(standby).address());

            cluster.calm();
            long handover = System.nanoTime();
            cluster.lab().agent(standby).switchover(Optional.empty());
            applications.tellStalls("switchover, address moved by a hook in " + ORDER_SECONDS + " s", handover);
            applications.assertNothingLostSince(handover);
            assertThat(watch.together()).as(Cluster.PROMISE_BROKEN).isEmpty();
        }
    }

    @Test
    void anOrderOfAFormerLeaderThatTheCloudCarriesOutLateIsCorrected() throws Exception {
        long fault = System.nanoTime();
        String wrong = cluster.lab().host(standby).address();
        router().namespace().ip("route", "replace", Router.SHARED, "via", wrong);

        applications.tellStalls("address moved away", fault);
        applications.assertNothingLostSince(fault);
        assertThat(router().wayToMaster())
                .containsExactly(cluster.lab().host(leader).address());
        assertThat(cluster.leader().epoch()).isEqualTo(epoch);
    }
}
