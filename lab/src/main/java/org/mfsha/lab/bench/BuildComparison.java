package org.mfsha.lab.bench;

import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.mfsha.lab.Lab;
import org.mfsha.lab.RecoveryWait;
import org.mfsha.lab.experiment.Footprint;

/**
 * Compares the steady state of two builds of mfsha. Both clusters run at the same time, and the load alternates between
 * them ({@link OverheadTrial}).
 *
 * @param baseline a running cluster of the other build
 * @param current a running cluster of this build, configured in the same way
 * @param synchronous whether both have {@code SYNCHRONOUS = on}
 */
record BuildComparison(Lab baseline, Lab current, boolean synchronous) {
    private static final List<Integer> THREADS = List.of(1, 16);
    private static final long SETTLE_SECONDS = 5;
    private static final long IDLE_SECONDS = 60;

    /** Returns an entry for {@code comparison.json}: for each build, its loads followed by an idle period (0 threads). */
    Map<String, Object> run() throws IOException, InterruptedException, TimeoutException {
        awaitSteadyState(baseline);
        awaitSteadyState(current);
        Map<String, Lab> clusters = new LinkedHashMap<>();
        clusters.put("baseline", baseline);
        clusters.put("current", current);
        Map<String, List<Map<String, Object>>> loads = new OverheadTrial(clusters, THREADS).run();
        // Otherwise the idle period would include the work that remains from the last turn, which is always the same
        // cluster's.
        TimeUnit.SECONDS.sleep(SETTLE_SECONDS);
        Footprint baselineBefore = Footprint.of(baseline);
        Footprint currentBefore = Footprint.of(current);
        TimeUnit.SECONDS.sleep(IDLE_SECONDS);
        loads.get("baseline").add(OverheadTrial.idleUsageSince(baseline, baselineBefore));
        loads.get("current").add(OverheadTrial.idleUsageSince(current, currentBefore));
        if (synchronous) {
            OverheadTrial.requireSynchronous(baseline);
            OverheadTrial.requireSynchronous(current);
        }
        Map<String, Object> entry = new LinkedHashMap<>(loads);
        entry.put("synchronous", synchronous);
        return entry;
    }

    private void awaitSteadyState(Lab lab) throws IOException, InterruptedException, TimeoutException {
        lab.awaitHot(lab.otherCandidate(SystemUnderTest.FIRST_LEADER), Bench.START_TIMEOUT);
        RecoveryWait.awaitAgent(lab, Bench.START_TIMEOUT);
        if (synchronous) {
            lab.awaitSynchronous(Bench.START_TIMEOUT);
        }
    }
}
