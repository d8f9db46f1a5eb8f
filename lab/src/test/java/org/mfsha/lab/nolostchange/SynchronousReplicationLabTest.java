package org.mfsha.lab.nolostchange;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.mfsha.lab.ProcessSelector;
import org.mfsha.lab.fixture.Cluster;
import org.mfsha.lab.fixture.WorkloadTests;
import org.mfsha.lab.system.Await;

/**
 * Tests synchronous replication with two standbys: no operation is acknowledged to a client before every synchronous
 * standby has it.
 */
@Timeout(400)
class SynchronousReplicationLabTest extends WorkloadTests {
    private Set<String> standbys;

    @Override
    protected Cluster startCluster() throws Exception {
        return Cluster.start(Cluster.spec().withHosts(3, 0, 2, 2));
    }

    @BeforeEach
    void awaitSynchronousStandbys() throws Exception {
        standbys = new HashSet<>(cluster.candidates());
        standbys.remove(leader);
        workload.awaitProgress();
        awaitSynchronous(standbys);
    }

    private void awaitSynchronous(Set<String> expected) throws IOException, InterruptedException, TimeoutException {
        cluster.awaitStatus(
                leader,
                "the synchronous standbys " + expected,
                status -> Set.copyOf(status.synchronous()).equals(expected));
    }

    private void awaitSynchronousWithoutFirstStandby() throws IOException, InterruptedException, TimeoutException {
        Set<String> others = new HashSet<>(standbys);
        others.remove(standby);
        awaitSynchronous(others);
    }

    /** An event that occurs shortly before the leader's host fails. */
    enum PrecedingEvent {
        NOTHING,
        STANDBY_REPLACED,
        /** In strict mode, the next leader blocks its clients from the start until it has a synchronous standby. */
        STRICT_MODE_ENABLED
    }

    @Test
    void losesNothingWhenLeaderHostFails() throws Exception {
        assertHostFailureLosesNothing(PrecedingEvent.NOTHING);
    }

    @Tag("long")
    @ParameterizedTest
    @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "NOTHING")
    void losesNothingWhenLeaderHostFailsAfterAnotherEvent(PrecedingEvent event) throws Exception {
        assertHostFailureLosesNothing(event);
    }

    private void assertHostFailureLosesNothing(PrecedingEvent event) throws Exception {
        switch (event) {
            case NOTHING -> {}
            case STANDBY_REPLACED -> {
                int logged = cluster.log(standby).length();
                cluster.lab().kill(standby, ProcessSelector.MFSMASTER);
                Await.until(
                        "the new standby",
                        Cluster.TIMEOUT,
                        () -> cluster.log(standby).indexOf("hot standby is loaded", logged) >= 0);
            }
            case STRICT_MODE_ENABLED -> cluster.setSynchronousMode("strict", cluster.candidates());
        }
        workload.awaitProgress();
        awaitSynchronous(standbys);

        long fault = System.nanoTime();
        cluster.lab().powerOff(leader);
        assertThat(cluster.awaitLeaderAbove(epoch).node()).isIn(standbys);
        workload.assertNothingLostSince(fault);
        workload.assertNoFalseErrorsSince(fault);
        cluster.setSynchronousMode("on", standbys);
    }

    @Test
    void clientsDoNotWaitForFrozenStandby() throws Exception {
        long fault = System.nanoTime();
        cluster.lab().freeze(standby, ProcessSelector.AGENT);
        awaitSynchronousWithoutFirstStandby();
        workload.awaitProgress();
        cluster.lab().thaw(standby, ProcessSelector.AGENT);
        awaitSynchronous(standbys);
        workload.assertNothingLostSince(fault);
        assertThat(cluster.leader().epoch()).isEqualTo(epoch);
    }

    @Test
    void deliversAllRepliesWhileSynchronousModeIsChanged() throws Exception {
        long fault = System.nanoTime();
        for (String mode : new String[] {"off", "on", "strict", "on"}) {
            cluster.setSynchronousMode(mode, List.of(leader));
            workload.awaitProgress();
        }
        awaitSynchronous(standbys);
        workload.assertNothingLostSince(fault);
    }
}
