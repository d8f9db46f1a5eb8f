package org.mfsha.lab.experiment;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.mfsha.lab.Lab;
import org.mfsha.lab.Layout;
import org.mfsha.lab.ProcessSelector;
import org.mfsha.lab.RequiresLab;
import org.mfsha.lab.SmallSite;
import org.mfsha.lab.experiment.Topology.Role;
import org.mfsha.lab.fixture.Cluster;
import org.mfsha.lab.fixture.SmallCluster;
import org.mfsha.lab.load.MixedJobs;

/** Runs unrelated jobs on the mounts of a trio's hosts, and checks their results through a new mount. */
@Tag("moosefs")
@RequiresLab
@Timeout(400)
class MixedJobsLabTest {
    /** Longer than the time for which appends wait for an absent mount. */
    private static final Duration MAX_ABSENCE = Duration.ofSeconds(20);

    @Tag("guarantee")
    @Test
    void survivingHostsKeepCorrectDataAfterAHostLossAndACrash() throws Exception {
        try (var trio = startTrio()) {
            runThrough(trio.lab(), 1, untilTakeover(Fault.powerLoss(Role.LEADER)));
            runThrough(trio.lab(), 2, untilTakeover(Fault.kill(Role.LEADER, ProcessSelector.MFSMASTER)));
        }
    }

    /** mfsmaster 4.56.5 to 4.58.0 can crash when it disconnects a mount that waits in flock (flock_disconnected). */
    @Tag("long")
    @Tag("only-moosefs3")
    @Test
    void hostsKeepCorrectDataWhenChangedExportsDisconnectTheirMounts() throws Exception {
        try (var trio = startTrio()) {
            for (int number = 1; number <= 3; number++) {
                Fault apply = OperatorCommand.APPLY.start(number);
                runThrough(trio.lab(), number, apply.and(new Fault("it ends", apply.revert(), _ -> {})));
            }
        }
    }

    private static SmallCluster startTrio() throws Exception {
        var spec = Cluster.spec().withHosts(Layout.TRIO.candidates(), 0, 0, 2);
        return SmallCluster.start(spec, new SmallSite(2, 1, false, false, 0), List.of());
    }

    private static Fault untilTakeover(Fault fault) {
        return fault.and(new Fault(
                "a takeover", topology -> topology.lab().awaitLeader(topology.epoch(), Cluster.TIMEOUT), _ -> {}));
    }

    private static void runThrough(Lab lab, int number, Fault fault) throws Exception {
        Topology topology = Topology.awaitSteadyState(lab, Cluster.TIMEOUT);
        long seed = ThreadLocalRandom.current().nextLong();
        var survivors = new JobRecorder();
        try (var round =
                new MixedRound(lab, topology.leader(), number, seed, MixedJobs.SAFE_COMMIT_GAP, survivors, _ -> {})) {
            lab.awaitSynchronous(Cluster.TIMEOUT);
            fault.inject().apply(topology);
            round.awaitResumption(MAX_ABSENCE);
            fault.revert().apply(topology);
            MixedJobs.Report report = round.verify();

            String context = Cluster.SAFETY_VIOLATION + "; " + fault + "; seed " + seed;
            assertThat(report.models().violations()).as(context).isEmpty();
            assertThat(MixedRound.violations(report)).as(context).isEmpty();
            assertThat(survivors.take().withoutInterruptedSnapshots().errors())
                    .as("errors after %s", fault)
                    .isEmpty();
            assertThat(report.rows().committed()).isPositive();
            assertThat(report.lines().acknowledged()).isPositive();
        }
    }
}
