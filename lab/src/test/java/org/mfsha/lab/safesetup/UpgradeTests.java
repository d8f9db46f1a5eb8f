package org.mfsha.lab.safesetup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.io.TempDir;
import org.mfsha.lab.control.AgentStatus;
import org.mfsha.lab.load.Workload;
import org.mfsha.lab.system.Await;
import org.mfsha.lab.system.Commands;

/** Creates a cluster with the package and the quick start of an earlier release, and runs a workload on it. */
abstract class UpgradeTests {
    /** Throttles the workload, because the test machine has few CPUs and throughput is not under test. */
    private static final Duration THINK_TIME = Duration.ofMillis(25);

    static final int PROGRESS_OPERATIONS = 100;

    Hosts hosts;
    GuideRunner runner;
    Workload workload;

    /** Returns the Debian package with which the cluster starts. */
    abstract Path earlierPackage() throws IOException;

    @BeforeEach
    void createClusterWithEarlierRelease(@TempDir Path directory) throws Exception {
        assumeTrue(
                Files.isExecutable(Path.of("/usr/sbin/dropbear")),
                "dropbear is not installed: run scripts/setup --ssh");
        Path previous = earlierPackage();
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

    final void run(GuideDocument document, List<Step> steps) throws Exception {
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
    final String runningVersion(String host) throws Exception {
        return hosts.machine(host).run("bash", "-c", """
                curl -sf --retry 30 --retry-delay 1 --retry-all-errors -o /tmp/metrics localhost:9431/metrics
                grep -oP '^mfsha_info.*version="\\K[^"]+' /tmp/metrics
                """);
    }

    /** Waits until the cluster is fully protected and the workload continues, and asserts that it has lost nothing. */
    final void awaitProtectedCluster() throws Exception {
        Await.until(
                "a synchronous hot standby and the end of the recovery",
                Hosts.TIMEOUT,
                () -> hosts.leader().filter(UpgradeTests::isProtected).isPresent());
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
