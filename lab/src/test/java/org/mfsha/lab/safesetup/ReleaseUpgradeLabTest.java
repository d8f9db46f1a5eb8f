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
 * Creates a cluster with the package and the quick start of the previous release, and upgrades it under load with the
 * commands of the operations guide. The same commands then return the cluster to the previous release. While the
 * versions are mixed, each takes over from the other, both in a switchover and after a host loss.
 */
@Tag("long")
@RequiresLab
@Timeout(900)
class ReleaseUpgradeLabTest {
    private static final GuideDocument OPERATIONS = GuideDocument.read("docs/how-to/operations.md");
    private static final String CHAPTER = "Upgrade mfsha";

    /**
     * A mount gives up on a silent master after this time (mastercomm.c, 4.59.2). A longer stall means that a takeover
     * has not reached the mount, or that a request has waited for one of MooseFS's longer timeouts.
     */
    private static final Duration MOUNT_TIMEOUT = Duration.ofSeconds(10);

    /** Throttles the workload, because the test machine has few CPUs and throughput is not under test. */
    private static final Duration THINK_TIME = Duration.ofMillis(25);

    private static final int PROGRESS_OPERATIONS = 100;

    private static final int CHUNKSERVERS = 2;
    private static final int PLACEHOLDERS = 2;

    private Hosts hosts;
    private GuideRunner runner;
    private Workload workload;

    /** The start of the operations that have not been checked yet. */
    private long uncheckedSinceNanos;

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

        Machine client = hosts.machine("w1");
        client.run("sh", "-c", "mkdir /mnt/other && mfsmount /mnt/other >/dev/null 2>&1");
        uncheckedSinceNanos = System.nanoTime();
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
    void upgradesAndDowngradesNodeByNodeWithoutLossOrErrors() throws Exception {
        // Fails unless apt would accept the package as an upgrade.
        Commands.run(
                "dpkg",
                "--compare-versions",
                version(PackageFile.previousRelease()),
                "lt",
                version(PackageFile.built(".deb")));
        List<Step> steps = OPERATIONS.steps(CHAPTER);
        Step command = steps.getFirst();
        String previous = runningVersion("m1");
        checkPlannedStep("the start", "m1", 1);

        install("w1", command);
        checkPlannedStep("the upgrade of the witness", "m1", 1);
        install("m2", command);
        checkPlannedStep("the upgrade of the standby", "m1", 1);

        crashAndReboot("m1", "m2");
        check("the loss of the old leader's host", "m2", 2);
        assertThat(runningVersion("m1")).isEqualTo(previous);

        hosts.machine("m2").run("mfsha", "switchover");
        checkPlannedStep("the switchover to the old version", "m1", 3);
        install("m1", command);
        checkPlannedStep("the upgrade of the leader", "m2", 4);
        run(OPERATIONS, steps.subList(1, steps.size()));
        checkPlannedStep("the guide's last steps", "m1", 5);
        awaitListedChunkservers(CHUNKSERVERS + PLACEHOLDERS);

        hosts.replacePackageFile(PackageFile.previousRelease());
        install("m2", command);
        checkPlannedStep("the downgrade of the standby", "m1", 5);
        crashAndReboot("m1", "m2");
        check("the loss of the new leader's host", "m2", 6);
        hosts.machine("m2").run("mfsha", "switchover");
        checkPlannedStep("the switchover to the new version", "m1", 7);
        install("m1", command);
        checkPlannedStep("the downgrade of the leader", "m2", 8);
        install("w1", command);
        checkPlannedStep("the downgrade of the witness", "m2", 8);
        awaitListedChunkservers(CHUNKSERVERS);
        for (String host : Hosts.NAMES) {
            assertThat(runningVersion(host)).isEqualTo(previous);
        }

        assertThat(runner.alarms(CHAPTER)).isEmpty();
        assertThat(hosts.machine("w1").run("cat", "/mnt/other/existing")).isEqualTo("existing");
    }

    private void crashAndReboot(String leader, String standby) throws Exception {
        hosts.crash(leader);
        awaitLeader(standby);
        workload.awaitProgress(System.nanoTime(), PROGRESS_OPERATIONS, Hosts.TIMEOUT);
        hosts.awaitReboot(leader);
    }

    private void run(GuideDocument document, List<Step> steps) throws Exception {
        assertThat(steps).isNotEmpty();
        for (Step step : steps) {
            assertThat(runner.run(document, step)).isEmpty();
        }
    }

    /** Runs the guide's command on one host, and asserts that its agent then runs the installed version. */
    private void install(String host, Step step) throws Exception {
        String previous = runningVersion(host);
        run(OPERATIONS, List.of(new Step(step.line(), List.of(host), step.command(), step.expectedOutput())));
        String running = runningVersion(host);
        assertThat(running).as("the version of the agent on " + host).isNotEqualTo(previous);
        assertThat(hosts.machine(host).run("mfsha", "--version")).startsWith("mfsha " + running + ",");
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

    /** Sends CLTOMA_CSERV_LIST, whose reply has 73 bytes for each entry with MooseFS 4 (csdb.c, csdb_servlist_data). */
    private void awaitListedChunkservers(int count) throws Exception {
        String script = """
                exec 3<>/dev/tcp/mfsmaster/9421
                printf '\\0\\0\\1\\364\\0\\0\\0\\0' >&3
                head -c 8 <&3 | od -An -j 4 -t u4 --endian=big
                """;
        Await.until(
                count + " entries in the list of chunkservers",
                Hosts.TIMEOUT,
                () -> hosts.machine("w1").run("bash", "-c", script).strip().equals(Integer.toString(73 * count)));
    }

    private void awaitLeader(String leader) throws Exception {
        Await.until(
                leader + " to be the leader",
                Hosts.TIMEOUT,
                () -> hosts.leader()
                        .map(AgentStatus::node)
                        .filter(leader::equals)
                        .isPresent());
    }

    /** Like {@link #check}, but also rejects the false errors of resent requests, which only a host loss may cause. */
    private void checkPlannedStep(String step, String leader, long epoch) throws Exception {
        assertThat(check(step, leader, epoch).repeated())
                .as("false errors during " + step)
                .isZero();
    }

    /**
     * Waits until the cluster is fully protected again, and asserts that the applications have noticed nothing but a
     * short stall since the previous check.
     *
     * @param epoch the expected epoch, which shows that there was no additional takeover
     */
    private LoadStats check(String step, String leader, long epoch) throws Exception {
        Await.until(
                "a synchronous hot standby and the end of the recovery after " + step,
                Hosts.TIMEOUT,
                () -> hosts.leader().filter(ReleaseUpgradeLabTest::isProtected).isPresent());
        workload.awaitProgress(System.nanoTime(), PROGRESS_OPERATIONS, Hosts.TIMEOUT);
        long now = System.nanoTime();
        LoadStats stats =
                workload.metadataStats(uncheckedSinceNanos, now).merge(workload.dataStats(uncheckedSinceNanos, now));
        uncheckedSinceNanos = now;
        System.out.printf(
                "%s: %d operations, the slowest took %.0f ms%n", step, stats.acknowledged(), stats.slowestMillis());

        assertThat(workload.verify()).as("operations lost during " + step).isEmpty();
        assertThat(stats.errors()).as("errors during " + step).isEmpty();
        assertThat(Duration.ofNanos(stats.slowestNanos()))
                .as(stats.slowestOperation() + " during " + step)
                .isLessThan(MOUNT_TIMEOUT);
        assertThat(hosts.leader().orElseThrow())
                .as("the leader after " + step)
                .extracting(AgentStatus::node, AgentStatus::epoch)
                .containsExactly(leader, epoch);
        for (String host : Hosts.NAMES) {
            // An agent only logs this, and the cluster may work without that kind of message for a long time.
            assertThat(hosts.machine(host).run("journalctl", "--unit=mfsha").lines())
                    .as("messages that " + host + " could not decode during " + step)
                    .noneMatch(line -> line.contains("ignoring invalid message"));
        }
        return stats;
    }

    private static boolean isProtected(AgentStatus leader) {
        return !leader.recovering()
                && leader.nodes().stream().allMatch(AgentStatus.Node::reachable)
                && leader.nodes().stream()
                        .anyMatch(node -> node.hot() && leader.synchronous().contains(node.name()));
    }
}
