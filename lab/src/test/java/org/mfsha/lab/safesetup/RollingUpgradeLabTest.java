package org.mfsha.lab.safesetup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.mfsha.lab.RequiresLab;
import org.mfsha.lab.control.AgentStatus;
import org.mfsha.lab.load.LoadStats;
import org.mfsha.lab.load.Workload;
import org.mfsha.lab.system.Await;
import org.mfsha.lab.system.Commands;

/**
 * Upgrades a cluster from the previous release, one node at a time and under load, with the commands of the guide. The
 * same commands then return it to that release. While the releases are mixed, each takes over from the other, both in
 * a switchover and after a host loss.
 */
@Tag("long")
@RequiresLab
@Timeout(1800) // Each of the nine installations builds the AOT cache, which takes a minute on a busy machine.
class RollingUpgradeLabTest {
    private static final GuideDocument UPGRADE = GuideDocument.page("upgrade");
    private static final GuideDocument SETUP = GuideDocument.quickStartWithWitness("docs/guide/setup.md");
    private static final String CHAPTER = "Upgrade mfsha";

    /** Throttles the workload, because the test machine has few CPUs and throughput is not under test. */
    private static final Duration THINK_TIME = Duration.ofMillis(25);

    private static final int PROGRESS_OPERATIONS = 100;

    private Hosts hosts;
    private GuideRunner runner;
    private Workload workload;

    @BeforeEach
    void createClusterWithPreviousRelease(@TempDir Path directory) throws Exception {
        assumeTrue(
                Files.isExecutable(Path.of("/usr/sbin/dropbear")),
                "dropbear is not installed: run scripts/setup --ssh");
        Path previous = PackageFile.previousRelease();
        // Fails unless apt would accept the current package as an upgrade.
        Commands.run("dpkg", "--compare-versions", version(previous), "lt", version(PackageFile.built(".deb")));
        hosts = Hosts.boot(directory, PackageFile.built(".deb"));
        hosts.startPlainMooseFs();
        runner = new GuideRunner(hosts);
        hosts.replacePackageFile(previous);
        var quickStart = GuideDocument.quickStartWithWitness(
                previous.resolveSibling("quick-start.md").toString());
        run(quickStart, quickStart.steps("Create the cluster"));
        hosts.replacePackageFile(PackageFile.built(".deb"));

        Machine client = hosts.machine("w1");
        client.run("sh", "-c", "mkdir /mnt/other && mfsmount /mnt/other >/dev/null 2>&1");
        workload = new Workload(client.file("/mnt/mfs"), client.file("/mnt/other"), "upgrade", 1, THINK_TIME);
    }

    @AfterEach
    void shutDownHosts() throws Exception {
        if (workload != null) {
            workload.close();
        }
        if (hosts != null) {
            hosts.saveLogsAndClose();
        }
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

        hosts.replacePackageFile(PackageFile.previousRelease());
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

    private void run(GuideDocument document, List<Step> steps) throws Exception {
        assertThat(steps).isNotEmpty();
        for (Step step : steps) {
            assertThat(runner.run(document, step)).isEmpty();
        }
    }

    private static String version(Path debianPackage) throws Exception {
        return Commands.run("dpkg-deb", "--field", debianPackage.toString(), "Version")
                .strip();
    }

    /** Returns the version of the agent's process, which can differ from that of the installed package. */
    private String runningVersion(String host) throws Exception {
        return hosts.machine(host).run("bash", "-c", """
                curl -sf --retry 30 --retry-delay 1 --retry-all-errors -o /tmp/metrics localhost:9431/metrics
                grep -oP '^mfsha_info.*version="\\K[^"]+' /tmp/metrics
                """);
    }

    /** Waits until the cluster is fully protected and the workload continues, and asserts that it has lost nothing. */
    private void awaitProtectedCluster() throws Exception {
        Await.until(
                "a synchronous hot standby and the end of the recovery",
                Hosts.TIMEOUT,
                () -> hosts.leader().filter(RollingUpgradeLabTest::isProtected).isPresent());
        workload.awaitProgress(System.nanoTime(), PROGRESS_OPERATIONS, Hosts.TIMEOUT);
        assertThat(workload.verify()).as("lost operations").isEmpty();
    }

    private static boolean isProtected(AgentStatus leader) {
        return !leader.recovering()
                && leader.nodes().stream().allMatch(AgentStatus.Node::reachable)
                && leader.nodes().stream()
                        .anyMatch(node -> node.hot() && leader.synchronous().contains(node.name()));
    }
}
