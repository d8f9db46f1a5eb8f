package org.mfsha.lab.safesetup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.mfsha.lab.RequiresLab;
import org.mfsha.lab.control.AgentStatus;
import org.mfsha.lab.load.Workload;
import org.mfsha.lab.system.Await;
import org.mfsha.lab.system.Commands;

/**
 * Creates a cluster with the package and the quick start of the previous release, and upgrades it under load with the
 * commands of the upgrade note. Agents of the two releases cannot form one cluster.
 */
@Tag("long")
@RequiresLab
@Timeout(900)
class ReleaseUpgradeLabTest {
    private static final GuideDocument UPGRADE = GuideDocument.read("docs/guide/upgrade-to-0.7.md");
    private static final String CHAPTER = "Stop, install and start";

    /** Throttles the workload, because the test machine has few CPUs and throughput is not under test. */
    private static final Duration THINK_TIME = Duration.ofMillis(25);

    private static final int PROGRESS_OPERATIONS = 100;

    /** What the commands of the note have printed on each host. */
    private final Map<String, String> outputs = new HashMap<>();

    private Hosts hosts;
    private GuideRunner runner;
    private Workload workload;

    @BeforeEach
    void createClusterWithPreviousRelease(@TempDir Path directory) throws Exception {
        assumeTrue(
                Files.isExecutable(Path.of("/usr/sbin/dropbear")),
                "dropbear is not installed: run scripts/setup --ssh");
        Path previous = PackageFile.previousRelease();
        hosts = Hosts.boot(directory, PackageFile.built(".deb"));
        hosts.startPlainMooseFs();
        runner = new GuideRunner(hosts);
        hosts.replacePackageFile(previous);
        var quickStart = GuideDocument.quickStartWithWitness(
                previous.resolveSibling("quick-start.md").toString());
        run(quickStart, quickStart.steps("Create the cluster"));
        hosts.replacePackageFile(PackageFile.built(".deb"));

        Commands.prepare();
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
            hosts.saveLogs();
            hosts.close();
        }
    }

    @Test
    void upgradesWithOneStopAndReturnsWithoutLoss() throws Exception {
        // Fails unless apt would accept the package as an upgrade.
        Commands.run(
                "dpkg",
                "--compare-versions",
                version(PackageFile.previousRelease()),
                "lt",
                version(PackageFile.built(".deb")));
        long start = System.nanoTime();
        String previous = runningVersion("m2");
        awaitProtectedCluster();

        Commands.Result refusal = hosts.machine("m2").attempt("sh", "-c", "dpkg --install /root/mfsha_*.deb");
        assertThat(refusal.exit()).isNotZero();
        assertThat(refusal.output()).contains("systemctl stop mfsha");
        assertThat(hosts.machine("m2").run("mfsha", "--version")).startsWith("mfsha " + previous + ",");

        upgradeAll();
        assertThat(outputs.get("w1"))
                .as("a host with a mount, at which a reload would block systemd")
                .contains("the cluster may have no leader");
        awaitProtectedCluster();
        for (String host : Hosts.NAMES) {
            assertThat(runningVersion(host)).isNotEqualTo(previous);
        }
        hosts.machine("w1").run("mfsha", "switchover");
        awaitProtectedCluster();

        hosts.replacePackageFile(PackageFile.previousRelease());
        upgradeAll();
        awaitProtectedCluster();
        assertThat(runningVersion("m2")).isEqualTo(previous);

        long end = System.nanoTime();
        assertThat(workload.metadataStats(start, end)
                        .merge(workload.dataStats(start, end))
                        .errors())
                .isEmpty();
        assertThat(hosts.machine("w1").run("cat", "/mnt/other/existing")).isEqualTo("existing");
    }

    @Test
    void mixedClusterNamesTheCauseAndNeverHasTwoMasters() throws Exception {
        awaitProtectedCluster();

        upgrade(List.of("m2"));
        awaitStatus("m2", "the problem", status -> status.hasProblem("release-incompatible", "m1"));
        workload.awaitProgress(System.nanoTime(), PROGRESS_OPERATIONS, Hosts.TIMEOUT);
        assertThat(hosts.leader().map(AgentStatus::node)).contains("m1");
        assertThat(hosts.machine("m1").run("journalctl", "--unit=mfsha")).contains("unsupported protocol version");

        // The new agents now have the quorum, but m2 lacks the changes that m1 has made meanwhile.
        upgrade(List.of("w1"));
        awaitStatus("m2", "its refusal", status -> status.isNotReady("m2", "entries-missing"));
        awaitStatus("m1", "the end of its lease", status -> status.leaseRemainingMillis() <= 0);
        assertThat(hosts.machine("m2").attempt("mfsha", "force-new-cluster").output())
                .contains("m1 last ran an incompatible release");
        assertThat(hosts.machine("m2").run("ss", "--no-header", "--listening", "--tcp", "sport = :9421"))
                .isEmpty();

        upgrade(List.of("m1"));
        awaitProtectedCluster();
        awaitStatus("m2", "the end of the problem", status -> !status.hasProblem("release-incompatible"));
    }

    /** Stops the leader last, and starts it first, as the note advises. */
    private void upgradeAll() throws Exception {
        String leader = hosts.leader().orElseThrow().node();
        upgrade(Hosts.NAMES.stream()
                .sorted(Comparator.comparing(leader::equals))
                .toList());
    }

    /** Runs the commands of the note. A {@link GuideRunner} would wait for a healthy cluster before each. */
    private void upgrade(List<String> names) throws Exception {
        assertThat(UPGRADE.steps(CHAPTER)).isNotEmpty();
        for (Step step : UPGRADE.steps(CHAPTER)) {
            for (String host : step.command().startsWith("systemctl start") ? names.reversed() : names) {
                String output = hosts.machine(host).run("bash", "-c", "cd /root && " + step.command());
                outputs.merge(host, output, String::concat);
            }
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

    private void awaitStatus(String host, String subject, Predicate<AgentStatus> condition) throws Exception {
        Await.until(
                subject + " in the status of " + host,
                Hosts.TIMEOUT,
                () -> hosts.machine(host).status().filter(condition).isPresent());
    }

    /** Waits until the cluster is fully protected and the workload continues, and asserts that it has lost nothing. */
    private void awaitProtectedCluster() throws Exception {
        Await.until(
                "a synchronous hot standby and the end of the recovery",
                Hosts.TIMEOUT,
                () -> hosts.leader().filter(ReleaseUpgradeLabTest::isProtected).isPresent());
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
