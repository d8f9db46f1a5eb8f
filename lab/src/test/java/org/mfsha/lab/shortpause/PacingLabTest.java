package org.mfsha.lab.shortpause;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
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
    void pacesForABusyClientUnlessItIsMooseFs3() throws Exception {
        assertThat(switchOverAndObservePacing())
                .isEqualTo(MooseFs.selected().version().major() > 3);
    }

    @Test
    void doesNotPaceWhenAChunkserverWasLostWithTheLeader() throws Exception {
        cluster.lab().addChunkserver(leader, 1);
        Await.until(
                "the leader to announce the new chunkserver",
                Cluster.TIMEOUT,
                () -> cluster.on(leader, "nft", "list", "ruleset")
                        .output()
                        .contains(cluster.lab().host(leader).address() + " . "));
        cluster.lab().powerOff(leader);
        assertThat(observePacing()).isFalse();
    }

    private boolean switchOverAndObservePacing() throws Exception {
        cluster.lab().switchover(Optional.empty());
        return observePacing();
    }

    /** Keeps a client busy until the recovery has ended, and returns whether the status showed pacing meanwhile. */
    private boolean observePacing() throws Exception {
        cluster.awaitLeaderAbove(epoch);
        var paced = new AtomicBoolean();
        Await.until("the end of the recovery", Cluster.TIMEOUT, () -> {
            for (int i = 0; i < 20; i++) {
                Files.delete(Files.createDirectory(first.resolve("busy")));
            }
            AgentStatus.Recovery recovery = cluster.recovery();
            paced.compareAndSet(false, recovery.paced());
            return !recovery.active();
        });
        assertThat(cluster.recovery().copiesRegistered()).isGreaterThanOrEqualTo(2_000_000);
        return paced.get();
    }
}
