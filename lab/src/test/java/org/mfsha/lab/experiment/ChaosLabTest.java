package org.mfsha.lab.experiment;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ThreadLocalRandom;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.mfsha.lab.Lab;
import org.mfsha.lab.LabSpec;
import org.mfsha.lab.Layout;
import org.mfsha.lab.MooseFs;
import org.mfsha.lab.RequiresLab;
import org.mfsha.lab.SlowPeers;
import org.mfsha.lab.TestLabs;
import org.mfsha.lab.experiment.Violation.Rule;
import org.mfsha.lab.fixture.Cluster;

/**
 * Runs short chaos experiments of about 35 s each, with a new random seed every time. The output is written to
 * {@code build/chaos-test-*}.
 */
@Tag("long")
@RequiresLab
@Timeout(400)
class ChaosLabTest {
    private static final Duration DURATION = Duration.ofSeconds(35);
    private static final int MAX_ROUNDS = 20;

    /**
     * Excludes faults that only suit longer runs: after a refused connection or the absence of a mount, a write may
     * wait for two minutes ({@link OutageBounds}).
     */
    private static final Set<FaultKind> KINDS = EnumSet.complementOf(EnumSet.of(
            FaultKind.ADDRESS_STOLEN,
            FaultKind.MASTER_BUSY,
            FaultKind.CLIENT_CUT,
            FaultKind.CLIENT_MISSES_HOST_LOSS,
            FaultKind.CLIENT_MISSES_CRASH,
            FaultKind.CLIENT_MISSES_SWITCHOVER,
            FaultKind.HOST_LOST_WITH_SERVICE,
            FaultKind.SWITCHOVER_AFTER_CLIENT_DIED));

    /** Safety invariants. A violation is a real defect and must not be dismissed because a second run passes. */
    private static final Set<Rule> SAFETY_RULES =
            EnumSet.of(Rule.SINGLE_MASTER, Rule.NO_ACKNOWLEDGED_LOSS, Rule.CHUNKS_ARE_INTACT);

    @Test
    void randomFaultsViolateNoInvariant() throws Exception {
        run("default", KINDS, "on");
    }

    @Test
    void randomFaultsViolateNoInvariantWithAsynchronousReplication() throws Exception {
        run("asynchronous", KINDS, "off");
    }

    /** The successor holds all replies until the lost host is back, while its recovery proxy is running. */
    @Test
    void hostLossesViolateNoInvariantWithStrictReplication() throws Exception {
        run("strict", EnumSet.of(FaultKind.HOST_LOST), "strict");
    }

    /**
     * mfsmaster acknowledges operations even if it could not write their changelog entries (changelog.c, changelog_mr).
     */
    @Test
    void fullDisksViolateNoInvariantWithSynchronousReplication() throws Exception {
        run("full-disks", EnumSet.of(FaultKind.DISK_FULL, FaultKind.STANDBY_DISK_FULL), "on");
    }

    private static void run(String name, Set<FaultKind> selected, String synchronous) throws Exception {
        List<FaultKind> kinds =
                selected.stream().filter(kind -> kind.suits(Layout.DEDICATED)).toList();
        long seed = ThreadLocalRandom.current().nextLong(1_000_000_000);
        Path output =
                Path.of(System.getProperty("mfsha.root", "")).resolve("build").resolve("chaos-test-" + name);
        System.out.println(Chaos.reproductionCommand(seed, 1, Layout.DEDICATED, kinds, synchronous, ""));
        List<RoundResult> results = new ArrayList<>();
        try (Lab lab = Lab.up(
                        LabSpec.named(TestLabs.uniqueName())
                                .withHosts(2, 1, 2, Observer.CLIENTS)
                                .withMetaloggers(1),
                        created -> Chaos.prepare(created, seed, synchronous, false));
                ChaosRun run = new ChaosRun(lab, output, seed, false)) {
            try {
                run.run(Schedule.generate(seed, MAX_ROUNDS, kinds), DURATION, result -> {
                    results.add(result);
                    System.out.println(result);
                });

                assertThat(results).isNotEmpty();
                assertThat(results.stream()
                                .flatMap(result -> result.violations().stream())
                                .filter(violation -> SAFETY_RULES.contains(violation.rule())))
                        .as("%s; seed %d; see %s", Cluster.SAFETY_VIOLATION, seed, output)
                        .isEmpty();
                assertThat(new Summary(Map.of(), results, List.of()).violations())
                        .as("seed %d; see %s", seed, output)
                        .isEmpty();
                Control control = Control.read(Control.settings(
                        MooseFs.selected().version().major(),
                        SlowPeers.random(seed).contains(SlowPeers.Activity.INVALIDATIONS)));
                assertThat(control.excesses(results.stream()
                                .map(result -> RoundLog.row(Map.of(), result))
                                .toList()))
                        .as("seed %d; see %s", seed, output)
                        .isEmpty();
            } finally {
                lab.copyLogs(output.resolve("logs"));
            }
        }
    }
}
