package org.mfsha.lab.safesetup;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.mfsha.lab.RequiresLab;
import org.mfsha.lab.control.AgentStatus;
import org.mfsha.lab.load.LoadStats;
import org.mfsha.lab.system.Await;

/**
 * Upgrades a cluster from the previous release, one node at a time and under load, with the commands of the guide. The
 * same commands then return it to that release. While the releases are mixed, each takes over from the other, both in
 * a switchover and after a host loss.
 */
@Tag("long")
@RequiresLab
@Timeout(1800) // Each of the nine installations builds the AOT cache, which takes a minute on a busy machine.
class RollingUpgradeLabTest extends UpgradeTests {
    private static final GuideDocument UPGRADE = GuideDocument.page("upgrade");
    private static final GuideDocument SETUP = GuideDocument.quickStartWithWitness("docs/guide/setup.md");
    private static final String CHAPTER = "Upgrade mfsha";

    @Override
    Path earlierPackage() throws IOException {
        return PackageFile.previousRelease();
    }

    @Test
    void upgradesAndDowngradesNodeByNodeWithoutLossOrErrors() throws Exception {
        // Otherwise the doctor would recommend this setting at the end.
        run(SETUP, SETUP.section("Enable fsync on the chunkservers").getFirst().steps(Hosts.NAMES));
        long start = System.nanoTime();
        String previous = runningVersion("m1");
        assertProtectedBy("m1", 1);

        install("w1");
        assertProtectedBy("m1", 1);
        install("m2");
        assertProtectedBy("m1", 1);
        crashAndReboot("m1");
        assertProtectedBy("m2", 2);
        assertThat(runningVersion("m1")).isEqualTo(previous);
        hosts.machine("m2").run("mfsha", "switchover");
        assertProtectedBy("m1", 3);
        install("m1");
        assertProtectedBy("m2", 4);
        List<Step> steps = UPGRADE.steps(CHAPTER);
        run(UPGRADE, steps.subList(1, steps.size()));
        assertProtectedBy("m1", 5);

        hosts.replacePackageFile(earlierPackage());
        install("m2");
        assertProtectedBy("m1", 5);
        crashAndReboot("m1");
        assertProtectedBy("m2", 6);
        hosts.machine("m2").run("mfsha", "switchover");
        assertProtectedBy("m1", 7);
        install("m1");
        assertProtectedBy("m2", 8);
        install("w1");
        assertProtectedBy("m2", 8);

        for (String host : Hosts.NAMES) {
            assertThat(runningVersion(host)).isEqualTo(previous);
        }
        long end = System.nanoTime();
        LoadStats stats = workload.metadataStats(start, end).merge(workload.dataStats(start, end));
        assertThat(stats.errors()).isEmpty();
        assertThat(stats.repeated()).as("false errors").isZero();
        assertThat(runner.alarms(CHAPTER)).isEmpty();
        assertThat(hosts.machine("w1").run("cat", "/mnt/other/existing")).isEqualTo("existing");
    }

    /** Runs the guide's first command on one host, and asserts that its agent then runs the installed version. */
    private void install(String host) throws Exception {
        String before = runningVersion(host);
        Step step = UPGRADE.steps(CHAPTER).getFirst();
        run(UPGRADE, List.of(new Step(step.line(), List.of(host), step.command(), step.expectedOutput())));
        String running = runningVersion(host);
        assertThat(running).as("the version of the agent on " + host).isNotEqualTo(before);
        assertThat(hosts.machine(host).run("mfsha", "--version")).startsWith("mfsha " + running + ",");
    }

    private void crashAndReboot(String leader) throws Exception {
        hosts.crash(leader);
        Await.until("another leader", Hosts.TIMEOUT, () -> hosts.leader().isPresent());
        workload.awaitProgress(System.nanoTime(), PROGRESS_OPERATIONS, Hosts.TIMEOUT);
        hosts.awaitReboot(leader);
    }

    /** The epoch shows that there was no additional takeover. */
    private void assertProtectedBy(String leader, long epoch) throws Exception {
        awaitProtectedCluster();
        assertThat(hosts.leader().orElseThrow())
                .extracting(AgentStatus::node, AgentStatus::epoch)
                .containsExactly(leader, epoch);
        for (String host : Hosts.NAMES) {
            // An agent only logs this, and the cluster may work without that kind of message for a long time.
            assertThat(hosts.machine(host).run("journalctl", "--unit=mfsha").lines())
                    .as("messages that " + host + " could not decode")
                    .noneMatch(line -> line.contains("ignoring invalid message"));
        }
    }
}
