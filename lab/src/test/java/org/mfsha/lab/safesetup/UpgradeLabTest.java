package org.mfsha.lab.safesetup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;
import static org.assertj.core.api.Assumptions.assumeThatCode;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.mfsha.lab.MooseFs;
import org.mfsha.lab.ProcessSelector;
import org.mfsha.lab.RequiresLab;
import org.mfsha.lab.control.AgentStatus;
import org.mfsha.lab.fixture.Advice;
import org.mfsha.lab.fixture.ClientWorkload;
import org.mfsha.lab.fixture.Cluster;
import org.mfsha.lab.system.Await;
import org.mfsha.lab.system.Commands;
import org.mfsha.lab.system.HostProcess;
import org.mfsha.linux.ProcessExit;
import org.mfsha.moosefs.takeover.clients.InheritedState;

/** Tests a rolling upgrade of MooseFS under client load, in the order that {@code mfsha doctor} recommends. */
@Tag("long")
@RequiresLab
@Timeout(600)
class UpgradeLabTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    private Cluster cluster;
    private String oldVersion;
    private String newVersion;

    @ParameterizedTest
    @CsvSource({"3, stable", "stable, testing"})
    void rollingUpgradeCausesNoOutage(String before, String after) throws Exception {
        if (after.equals("testing")) {
            assumeThatCode(() -> MooseFs.version(after))
                    .as("Debian testing is available")
                    .doesNotThrowAnyException();
        }
        MooseFs oldMooseFs = MooseFs.version(before);
        MooseFs newMooseFs = MooseFs.version(after);
        oldVersion = oldMooseFs.version().toString();
        newVersion = newMooseFs.version().toString();
        try (Cluster started = Cluster.start(Cluster.spec().withHosts(2, 1, 2, 3), prepared -> {
                    for (var host : prepared.lab().hosts()) {
                        prepared.lab().install(host.name(), oldMooseFs);
                    }
                });
                ClientWorkload workload = new ClientWorkload(started)) {
            cluster = started;
            String first = cluster.leader().node();
            String second = cluster.otherCandidate(first);
            long startNanos = System.nanoTime();

            cluster.lab().install(second, newMooseFs);
            awaitRunning(second, newVersion);
            cluster.awaitProblem(first, "moosefs-upgrade", oldVersion, newVersion, "`mfsha switchover " + second + "`");
            assertThat(cluster.mfsha(first, "doctor").output())
                    .contains("[moosefs-upgrade]", "`mfsha switchover " + second);

            assertThat(cluster.mfsha(second, "verify").output())
                    .as("verification must be skipped, because different MooseFS "
                            + "versions save the same metadata differently")
                    .contains(first + " runs MooseFS " + oldVersion);

            cluster.expectIncident("cannot replay"); // The older mfsmaster follows a newer leader.
            switchTo(second);
            workload.assertNothingLostSince(startNanos);
            if (oldMooseFs.version().major() < newMooseFs.version().major()) {
                cluster.awaitProblem(second, "standby-not-ready", first, newVersion);
                assertThat(cluster.mfsha(second, "switchover", first))
                        .as("a switchover to the node with the older mfsmaster must be refused")
                        .returns(false, result -> result.exit() == 0);
            }
            assertThat(cluster.leader().node()).isEqualTo(second);

            cluster.lab().install(first, newMooseFs);
            awaitRunning(first, newVersion);
            saveMetadata(second);
            rebuildReplica(first);
            cluster.lab().awaitSynchronous(Cluster.TIMEOUT);
            long fault = System.nanoTime();
            long epoch = cluster.leader().epoch();
            cluster.lab().powerOff(second);
            assertThat(cluster.awaitLeaderAbove(epoch).node()).isEqualTo(first);
            workload.assertNothingLostSince(fault);
            cluster.lab().powerOn(second);
            cluster.restoreSteadyState();

            long chunkserverUpgradeStart = System.nanoTime();
            for (String server : List.of("cs1", "cs2")) {
                upgrade(server, "mfschunkserver", newMooseFs);
                cluster.lab().start(server);
                Await.until(
                        "the reconnection of chunkserver " + server,
                        TIMEOUT,
                        () -> !cluster.mfsha(second, "doctor").output().contains("[chunkservers-disconnected]"));
                workload.awaitProgress();
            }
            upgrade("client3", "mfsmount", newMooseFs);
            Path oldMount = cluster.lab().mount("client1");
            Path newMount = cluster.lab().mount("client3");
            Files.writeString(newMount.resolve("written-by-new-client"), newVersion);
            assertThat(oldMount.resolve("written-by-new-client")).hasContent(newVersion);
            cluster.expectIncident("cannot replay"); // The older mfsmaster follows a newer leader.
            switchTo(second);
            Files.writeString(oldMount.resolve("written-by-old-client"), oldVersion);
            assertThat(newMount.resolve("written-by-old-client")).hasContent(oldVersion);
            workload.assertNothingLostSince(chunkserverUpgradeStart);
        }
    }

    @Test
    void olderStandbyWithSameFormatTakesOverFromPatchedLeaderAndServesPatchedPeers() throws Exception {
        assumeThatCode(() -> MooseFs.version("testing"))
                .as("Debian testing is available")
                .doesNotThrowAnyException();
        MooseFs unpatched = MooseFs.version("stable");
        MooseFs patched = MooseFs.version("testing");
        try (Cluster started = Cluster.start(Cluster.spec(), prepared -> {
                    for (var host : prepared.lab().hosts()) {
                        prepared.lab().install(host.name(), host.hasAgent() ? unpatched : patched);
                    }
                });
                ClientWorkload workload = new ClientWorkload(started)) {
            cluster = started;
            String older = cluster.leader().node();
            String newer = cluster.otherCandidate(older);
            long start = System.nanoTime();
            cluster.lab().install(newer, patched);
            awaitRunning(newer, patched.version().toString());
            assumeThat(Set.copyOf(awaitFormats(older)))
                    .as("the metadata formats")
                    .hasSize(1);
            switchTo(newer);
            awaitRunning(older, unpatched.version().toString());
            cluster.awaitProblem(older, "moosefs-upgrade", "install " + patched.version() + " on " + older);
            saveMetadata(newer);
            assertThat(cluster.mfsha(older, "reinit", "--yes")).returns(0, Commands.Result::exit);
            cluster.restoreSteadyState();
            workload.awaitProgress();

            long epoch = cluster.leader().epoch();
            cluster.lab().powerOff(newer);

            assertThat(cluster.awaitLeaderAbove(epoch).node()).isEqualTo(older);
            workload.assertNothingLostSince(start);
        }
    }

    @Test
    void failbackAvoidsVersionGapSwitchoverWarnsOfItAndInstallationClosesItWithoutLeader() throws Exception {
        MooseFs oldMooseFs = MooseFs.version("3");
        MooseFs newMooseFs = MooseFs.version("stable");
        try (Cluster started = Cluster.start(Cluster.spec().withHosts(2, 1, 0, 1), prepared -> {
            for (var host : prepared.lab().hosts()) {
                prepared.lab().install(host.name(), oldMooseFs);
            }
            prepared.setOnCandidates("FAILBACK_SECONDS", "1");
        })) {
            cluster = started;
            cluster.expectIncident(
                    "cannot replay"); // The former leader may load its replica before it knows the new one.
            cluster.awaitStatus("m1", "that it is the leader", AgentStatus::isLeader);
            cluster.lab().install("m2", newMooseFs);
            awaitRunning("m2", newMooseFs.version().toString());
            String gap = "until MooseFS " + newMooseFs.version() + " is installed on m1";

            assertThat(cluster.mfsha("m1", "member", "prefer", "m2")).returns(0, Commands.Result::exit);
            cluster.awaitLog("m1", gap);
            assertThat(cluster.leader().node()).isEqualTo("m1");
            assertThat(cluster.mfsha("w1", "switchover", "--dry-run", "--force").output())
                    .contains(gap)
                    .doesNotContain("could take over again");
            assertThat(cluster.mfsha("w1", "switchover", "--force").output()).contains("m2 is the leader", gap);
            Files.createDirectory(cluster.lab().mount("client1").resolve("kept"));
            long epoch = cluster.leader().epoch();
            cluster.lab().powerOff("m2");

            Advice.forCluster(cluster, "w1", "no-node-ready");
            cluster.awaitProblem("w1", "standby-not-ready", "m1", "install MooseFS " + newMooseFs.version());
            cluster.lab().install("m1", newMooseFs);

            assertThat(cluster.awaitLeaderAbove(epoch).node()).isEqualTo("m1");
            try (var mount = cluster.lab().mountTemporarily("client1")) {
                assertThat(mount.path().resolve("kept")).isDirectory();
            }
        }
    }

    /** Waits until both candidates report the format of their metadata. */
    private List<String> awaitFormats(String host) throws Exception {
        Pattern member = Pattern.compile("\"metadataFormat\" *: *\"(\\w+)");
        return Await.value(
                "the metadata formats",
                TIMEOUT,
                () -> Optional.of(member.matcher(
                                        cluster.mfsha(host, "status", "--json").output())
                                .results()
                                .map(match -> match.group(1))
                                .toList())
                        .filter(formats -> formats.size() == 2));
    }

    private void upgrade(String host, String program, MooseFs newMooseFs) throws Exception {
        cluster.lab().install(host, newMooseFs);
        // Stop the daemon cleanly, as systemd does, so that a chunkserver with the only copy of recently written data
        // still has it after the restart.
        for (HostProcess process : cluster.lab().processes(host, new ProcessSelector.Named(program))) {
            Commands.run("kill", Long.toString(process.pid()));
            // A chunkserver first completes the writes in progress. Killing it earlier would leave their chunks with
            // wrong
            // checksums. Version 4.57.5 can also hang after logging "terminating aux threads"; systemd then kills it
            // too.
            if (!ProcessExit.await(process.pid(), Duration.ofSeconds(InheritedState.MAX_WRITE_SECONDS + 10))) {
                cluster.lab().kill(host, new ProcessSelector.Named(program));
                assertThat(ProcessExit.await(process.pid(), TIMEOUT)).isTrue();
            }
        }
        Await.until(
                "the old " + program + " to exit on " + host,
                TIMEOUT,
                () -> cluster.lab().processes(host, ProcessSelector.ALL).isEmpty());
    }

    private void awaitRunning(String host, String version) throws Exception {
        cluster.awaitStatus(
                host,
                "that it runs " + version + " and is a hot standby",
                status -> status.node(host)
                        .filter(node -> node.hot() && node.moosefsVersion().equals(version))
                        .isPresent());
        cluster.awaitHot(host);
    }

    private void switchTo(String host) throws Exception {
        AgentStatus before = cluster.leader();
        cluster.lab().switchover(Optional.of(host));
        assertThat(cluster.awaitLeaderAbove(before.epoch()).node()).isEqualTo(host);
    }

    /** Makes the leader save its metadata, as it does every hour. */
    private void saveMetadata(String leader) throws Exception {
        Path replicas = cluster.lab().host(leader).var("mfsha").resolve("replicas");
        Commands.Result before = listCheckpoints(replicas);
        assertThat(before.exit()).as(before.output()).isZero();
        Commands.run(cluster.lab()
                .host(leader)
                .namespace()
                .inside(List.of(
                        cluster.lab()
                                .host(leader)
                                .moosefs()
                                .program("mfssupervisor")
                                .toString(),
                        "-s",
                        "-H",
                        cluster.lab().host(leader).address())));
        Await.until("the leader to save its metadata", TIMEOUT, () -> {
            // The file is missing between mfsmaster's two renames (metadata.c, meta_storeall).
            Commands.Result listed = listCheckpoints(replicas);
            return listed.exit() == 0 && !listed.equals(before);
        });
    }

    private static Commands.Result listCheckpoints(Path replicas) throws IOException, InterruptedException {
        return Commands.tryRun(List.of("sh", "-c", "ls -i --full-time " + replicas + "/*/metadata.mfs.back"));
    }

    /** Deletes the standby's replicas, so that it builds a new one from the leader's latest checkpoint. */
    private void rebuildReplica(String standby) throws Exception {
        cluster.stopAgent(standby);
        Commands.run(
                "rm",
                "-rf",
                cluster.lab().host(standby).var("mfsha").resolve("replicas").toString());
        cluster.lab().start(standby);
        cluster.awaitHot(standby);
        assertThat(Files.exists(cluster.lab().host(standby).var("mfsha").resolve("replicas")))
                .isTrue();
    }
}
