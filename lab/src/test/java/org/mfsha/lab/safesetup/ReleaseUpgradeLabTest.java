package org.mfsha.lab.safesetup;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.mfsha.lab.RequiresLab;
import org.mfsha.lab.control.AgentStatus;
import org.mfsha.lab.system.Await;
import org.mfsha.lab.system.Commands;

/**
 * Upgrades a cluster under load with the commands of the upgrade note, from a release whose agents cannot form one
 * cluster with the current ones.
 */
@Tag("long")
@RequiresLab
@Timeout(900)
class ReleaseUpgradeLabTest extends UpgradeTests {
    private static final GuideDocument UPGRADE = GuideDocument.page("upgrade");
    private static final String CHAPTER = "Upgrade from a release before 0.7";

    /** What the commands of the note have printed on each host. */
    private final Map<String, String> outputs = new HashMap<>();

    @Override
    Path earlierPackage() throws IOException {
        return PackageFile.incompatibleRelease();
    }

    @Test
    void upgradesWithOneStopAndReturnsWithoutLoss() throws Exception {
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

        hosts.replacePackageFile(earlierPackage());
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

    private void awaitStatus(String host, String subject, Predicate<AgentStatus> condition) throws Exception {
        Await.until(
                subject + " in the status of " + host,
                Hosts.TIMEOUT,
                () -> hosts.machine(host).status().filter(condition).isPresent());
    }
}
