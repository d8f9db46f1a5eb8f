package org.mfsha.lab.failover;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.mfsha.lab.ProcessSelector;

/** Clients are told of nothing that one of two standbys lacks. */
@Timeout(400)
class SynchronousLabTest extends SharedClusterTests {
    @AutoClose
    private Applications applications;

    private Set<String> standbys;

    @Override
    protected Cluster startCluster() throws Exception {
        return Cluster.start(
                Cluster.spec().withHosts(3, 0, 2, 2), prepared -> prepared.setOnCandidates("SYNCHRONOUS", "on"));
    }

    @BeforeAll
    void beginToWork() throws Exception {
        applications = new Applications(cluster);
    }

    @BeforeEach
    void awaitSynchronousStandbys() throws Exception {
        standbys = new HashSet<>(cluster.candidates());
        standbys.remove(leader);
        applications.awaitProgress();
        awaitSynchronous(standbys);
    }

    private void awaitSynchronous(Set<String> wanted) throws IOException, InterruptedException, TimeoutException {
        cluster.awaitStatus(
                leader,
                "that these have everything: " + wanted,
                status -> Set.copyOf(status.synchronous()).equals(wanted));
    }

    private void awaitSynchronousWithoutTheFirst() throws IOException, InterruptedException, TimeoutException {
        Set<String> others = new HashSet<>(standbys);
        others.remove(standby);
        awaitSynchronous(others);
    }

    /** Something that may have happened a moment ago. */
    enum Past {
        NOTHING,
        PACKET_FILTER_FLUSHED,
        STANDBY_REPLACED,
        /** Then the next leader's clients wait from the first moment on until somebody follows it. */
        MADE_STRICT
    }

    @Test
    void losesNothingWithTheLeadersHost() throws Exception {
        assertHostLossLosesNothing(Past.NOTHING);
    }

    @Tag("long")
    @ParameterizedTest
    @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "NOTHING")
    void losesNothingWithTheLeadersHostAfterAnotherEvent(Past past) throws Exception {
        assertHostLossLosesNothing(past);
    }

    private void assertHostLossLosesNothing(Past past) throws Exception {
        switch (past) {
            case NOTHING -> {}
            case PACKET_FILTER_FLUSHED ->
                assertThat(cluster.on(leader, "nft", "flush", "ruleset")).returns(0, result -> result.exit());
            case STANDBY_REPLACED -> {
                cluster.lab().kill(standby, ProcessSelector.MFSMASTER);
                awaitSynchronousWithoutTheFirst();
            }
            case MADE_STRICT -> replicate("strict", cluster.candidates());
        }
        applications.awaitProgress();
        awaitSynchronous(standbys);

        long fault = System.nanoTime();
        cluster.lab().powerOff(leader);
        assertThat(cluster.awaitLeaderAbove(epoch).node()).isIn(standbys);
        applications.assertNothingLostSince(fault);
        replicate("on", standbys);
    }

    private void replicate(String mode, Collection<String> nodes) throws Exception {
        cluster.setOnCandidates("SYNCHRONOUS", mode);
        for (String node : nodes) {
            assertThat(cluster.mfsha(node, "reload")).returns(0, result -> result.exit());
        }
    }

    @Test
    void clientsDoNotWaitForAStandbyThatStandsStill() throws Exception {
        long fault = System.nanoTime();
        cluster.lab().freeze(standby, ProcessSelector.AGENT);
        awaitSynchronousWithoutTheFirst();
        applications.awaitProgress();
        cluster.lab().thaw(standby, ProcessSelector.AGENT);
        awaitSynchronous(standbys);
        applications.assertNothingLostSince(fault);
        assertThat(cluster.leader().epoch()).isEqualTo(epoch);
    }

    @Test
    void whatIsSaidWhileTheModeIsChangedArrives() throws Exception {
        long fault = System.nanoTime();
        for (String mode : new String[] {"off", "on", "strict", "on"}) {
            replicate(mode, List.of(leader));
            applications.awaitProgress();
        }
        awaitSynchronous(standbys);
        applications.assertNothingLostSince(fault);
    }
}
