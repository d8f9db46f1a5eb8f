package org.mfsha.lab.failover;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.mfsha.lab.control.AgentStatus;
import org.mfsha.lab.watch.SplitBrainMonitor;

/** Base class for tests that inject faults into a shared cluster while the standard workload runs. */
abstract class WorkloadTests extends SharedClusterTests {
    @AutoClose
    ClientWorkload workload;

    @BeforeAll
    final void startWorkload() throws Exception {
        workload = new ClientWorkload(cluster);
    }

    /** A fault that must cause a takeover. */
    interface Fault {
        void inject() throws Exception;
    }

    final void assertStandbyTakesOver(Path directory, Fault failure) throws Exception {
        try (SplitBrainMonitor monitor = SplitBrainMonitor.start(cluster.lab(), directory.resolve("wire"))) {
            long faultNanos = System.nanoTime();
            failure.inject();
            assertThat(cluster.awaitLeaderAbove(epoch).node()).isEqualTo(standby);
            cluster.restoreSteadyState();
            workload.assertOnlyLastOperationsLostSince(faultNanos);
            if (cluster.lab().takeoverSince(epoch).orElseThrow().hasAllAcked()) {
                workload.assertNoFalseErrorsSince(faultNanos);
            }
            assertThat(monitor.servingSequence())
                    .isSubsetOf(leader, standby)
                    .endsWith(standby)
                    .hasSizeLessThanOrEqualTo(2);
            assertThat(monitor.overlaps()).as(Cluster.SAFETY_VIOLATION).isEmpty();
        }
        assertThat(cluster.leader()).returns(standby, AgentStatus::node);
        assertThat(cluster.leader().node(leader)).get().returns("standby", AgentStatus.Node::role);
    }
}
