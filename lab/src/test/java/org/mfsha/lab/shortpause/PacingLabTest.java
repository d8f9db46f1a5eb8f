package org.mfsha.lab.shortpause;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.util.Optional;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.mfsha.lab.MooseFs;
import org.mfsha.lab.control.AgentStatus;
import org.mfsha.lab.fixture.Cluster;
import org.mfsha.lab.fixture.TwoMountsTests;
import org.mfsha.lab.system.Await;

/** Tests the pacing of chunk registration with enough chunks for it to last a few seconds. */
@Tag("long")
class PacingLabTest extends TwoMountsTests {
    @Override
    protected Cluster startCluster() throws Exception {
        return Cluster.start(Cluster.spec().withHosts(2, 1, 3, 2).withFiles(1_000_000));
    }

    @Test
    @Tag("moosefs")
    void pacesForABusyClientUnlessItIsMooseFs3() throws Throwable {
        assertThat(isPacedAfter(() -> cluster.lab().switchover(Optional.empty())))
                .isEqualTo(MooseFs.selected().version().major() > 3);
    }

    @Test
    void doesNotPaceWhenAChunkserverWasLostWithTheLeader() throws Throwable {
        cluster.lab().addChunkserver(leader, 1);
        Await.until(
                "the leader to announce the new chunkserver",
                Cluster.TIMEOUT,
                () -> cluster.on(leader, "nft", "list", "ruleset")
                        .output()
                        .contains(cluster.lab().host(leader).address() + " . "));
        assertThat(isPacedAfter(() -> cluster.lab().powerOff(leader))).isFalse();
    }

    /**
     * Returns whether the status shows pacing during the recovery from a fault. The client starts before the fault and
     * has its own thread, because a registration at full speed could end during a pause of one second.
     */
    private boolean isPacedAfter(Executable fault) throws Throwable {
        var isBusy = new AtomicBoolean(true);
        var client = new FutureTask<>(() -> {
            while (isBusy.get()) {
                Files.delete(Files.createDirectory(first.resolve("busy")));
            }
            return null;
        });
        var paced = new AtomicBoolean();
        Thread.ofPlatform().daemon().name("busy-client").start(client);
        try {
            fault.execute();
            cluster.awaitLeaderAbove(epoch);
            Await.until("the end of the recovery", Cluster.TIMEOUT, () -> {
                AgentStatus.Recovery recovery = cluster.recovery();
                paced.compareAndSet(false, recovery.paced());
                return !recovery.active();
            });
        } finally {
            isBusy.set(false);
        }
        client.get(Cluster.TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
        assertThat(cluster.recovery().copiesRegistered()).isGreaterThanOrEqualTo(2_000_000);
        return paced.get();
    }
}
