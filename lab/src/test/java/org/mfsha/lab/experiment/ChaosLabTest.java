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
import org.mfsha.lab.RequiresLab;
import org.mfsha.lab.TestLabs;
import org.mfsha.lab.experiment.Violation.Rule;
import org.mfsha.lab.failover.Cluster;

/** Little more than half a minute of chaos each, another one each time. What it leaves is in {@code build/chaos-test} and {@code build/chaos-test-synchronous}. */
@Tag("long")
@RequiresLab
@Timeout(400)
class ChaosLabTest {
    private static final Duration LENGTH = Duration.ofSeconds(35);
    private static final int MOST_ROUNDS = 20;

    /** Left to longer runs: after a refusal MooseFS may let a write wait for two minutes ({@link Bounds}). */
    private static final Set<Kind> KINDS = EnumSet.complementOf(EnumSet.of(Kind.ADDRESS_STOLEN, Kind.MASTER_BUSY));

    /** What no second try excuses. */
    private static final Set<Rule> PROMISES = EnumSet.of(Rule.ONE_MASTER, Rule.ACKNOWLEDGED_STAYS);

    @Test
    void chaosViolatesNothing() throws Exception {
        run(KINDS, false);
    }

    /** mfsmaster answers for changes that it could not write down (changelog.c, changelog_mr). */
    @Test
    void fullDisksViolateNothingWhileClientsWaitForTheStandby() throws Exception {
        run(EnumSet.of(Kind.DISK_FULL, Kind.STANDBY_DISK_FULL), true);
    }

    private static void run(Set<Kind> kinds, boolean synchronous) throws Exception {
        long seed = ThreadLocalRandom.current().nextLong(1_000_000_000);
        Path output = Path.of(System.getProperty("mfsha.root", ""))
                .resolve("build")
                .resolve(synchronous ? "chaos-test-synchronous" : "chaos-test");
        List<Kind> possible = DiskFaults.possible(kinds);
        System.out.println(Chaos.again(seed, 1, possible, synchronous, false, 0));
        List<Result> results = new ArrayList<>();
        try (Lab lab = Lab.up(
                        LabSpec.named(TestLabs.freshName()).withMetaloggers(1),
                        made -> Chaos.prepare(made, synchronous, false));
                ChaosRun run = new ChaosRun(lab, output, seed, false)) {
            try {
                run.run(Schedule.draw(seed, MOST_ROUNDS, possible), LENGTH, result -> {
                    results.add(result);
                    System.out.println(result);
                });

                assertThat(results).isNotEmpty();
                assertThat(results.stream()
                                .flatMap(result -> result.violations().stream())
                                .filter(violation -> PROMISES.contains(violation.rule())))
                        .as("%s; seed %d; see %s", Cluster.PROMISE_BROKEN, seed, output)
                        .isEmpty();
                assertThat(new Summary(Map.of(), results, List.of()).violations())
                        .as("seed %d; see %s", seed, output)
                        .isEmpty();
            } finally {
                lab.copyLogs(output.resolve("logs"));
            }
        }
    }
}
