package org.mfsha.agent.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.mfsha.agent.runtime.LoopbackCluster.await;
import static org.mfsha.agent.runtime.LoopbackCluster.nodeIn;
import static org.mfsha.agent.runtime.LoopbackCluster.other;

import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.mfsha.agent.leader.RawMount;
import org.mfsha.moosefs.wire.MasterProbe;
import org.mfsha.moosefs.wire.SessionList;
import org.mfsha.node.config.ConfigReader;
import org.mfsha.node.control.Api;
import org.mfsha.node.control.ControlException;
import org.mfsha.node.key.KeyFile;
import org.mfsha.node.status.BackupStatus;
import org.mfsha.node.status.Eviction;
import org.mfsha.node.status.Problem;
import org.mfsha.node.status.ProblemId;
import org.mfsha.node.status.Role;
import org.mfsha.node.status.TakeoverRecord;
import org.mfsha.node.status.Verification;

/** Tests the operator's routine requests on whole agents, through their control sockets. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class OperationsIT {
    private static final List<String> ALL = List.of("m1", "m2", "w1");

    @AutoClose
    private LoopbackCluster cluster;

    private String leader;
    private String standby;
    private long epoch;

    @BeforeAll
    void configure() throws Exception {
        cluster = LoopbackCluster.withWitness();
    }

    @BeforeEach
    void awaitSteady() throws Exception {
        leader = cluster.awaitSteady();
        standby = other(leader);
        epoch = cluster.status(leader).epoch();
    }

    /** Returns the next takeover. After a failure, the previous leader can load its few files in time to win again. */
    private TakeoverRecord awaitTakeover(String reason) throws Exception {
        cluster.awaitStatus("w1", status -> {
            assertThat(status.lastTakeover().map(TakeoverRecord::epoch).orElse(0L))
                    .isGreaterThan(epoch);
            assertThat(status.leader()).isEqualTo(status.lastTakeover().map(TakeoverRecord::leader));
        });
        TakeoverRecord takeover = cluster.request("w1", Api.HISTORY, Api.EMPTY).getLast();
        assertThat(takeover.reason()).isEqualTo(reason);
        assertThat(takeover.hasAllAcked()).isTrue();
        return takeover;
    }

    private void set(String key, String value) throws Exception {
        assertThat(cluster.request("w1", Api.SET, new Api.SetKey(key, value, false))
                        .nodes())
                .isEqualTo(ALL);
    }

    private Map<String, String> settingsOf(String node) throws Exception {
        return new ConfigReader().readExplicitSettings(cluster.file(node, "mfsha.cfg"));
    }

    @Test
    void onlyTheLeaderPassesItsHealthCheck() {
        await("the health checks", () -> {
            assertThat(cluster.get(leader, "/leader")).startsWith("HTTP/1.1 200");
            assertThat(cluster.get(standby, "/leader")).startsWith("HTTP/1.1 503");
            assertThat(cluster.get("w1", "/leader")).startsWith("HTTP/1.1 503");
            assertThat(cluster.get(standby, "/standby")).startsWith("HTTP/1.1 200");
        });
    }

    @Test
    void switchoverFromTheWitnessKeepsTheFilesAndTheOffsetOfAnAppend() throws Exception {
        RawMount mount = cluster.mount();
        int inode = mount.create("log");
        assertThat(mount.reserve(inode, 100)).isZero();

        cluster.request("w1", Api.SWITCHOVER, new Api.Switchover(Optional.of(standby), true, false));

        assertThat(awaitTakeover("switchover").leader()).isEqualTo(standby);
        mount.disconnect();
        assertThat(cluster.pathOf(inode)).isEqualTo("/log");
        RawMount next = cluster.mount();
        assertThat(next.reserve(inode, 1)).isEqualTo(100);
        next.disconnect();
    }

    @Test
    void nextMasterHasEveryConfirmedFileAfterACrash() throws Exception {
        int inode = cluster.create("before-crash");

        cluster.signalMaster(leader, "KILL");

        awaitTakeover("master-lost");
        assertThat(cluster.pathOf(inode)).isEqualTo("/before-crash");
    }

    @Test
    void recordOfATakeoverAfterAHangStartsWithItsDetection() throws Exception {
        Duration hang = Duration.ofSeconds(4);
        await("the setting", () -> set("MASTER_HANG_MILLIS", String.valueOf(hang.toMillis())));

        cluster.signalMaster(leader, "STOP");

        TakeoverRecord.Phase first;
        try {
            first = awaitTakeover("master-lost").phases().getFirst();
        } finally {
            await("the setting", () -> set("MASTER_HANG_MILLIS", "60000"));
        }
        assertThat(first.name()).isEqualTo("detection");
        // mfsmaster is not killed before the configured time, however fast the machine is.
        assertThat(Duration.of(first.micros(), ChronoUnit.MICROS)).isGreaterThan(hang.dividedBy(2));
    }

    @Test
    void stoppingLeaderHandsOverAndTheOthersListItAsUnreachable() throws Exception {
        cluster.stop(leader);

        assertThat(awaitTakeover("switchover").leader()).isEqualTo(standby);
        cluster.awaitStatus(
                "w1",
                status -> assertThat(status.hasProblem(ProblemId.NODE_UNREACHABLE, leader))
                        .isTrue());
        Map<String, String> before = settingsOf("w1");
        assertThatThrownBy(() -> set("VERIFY_HOURS", "7"))
                .hasMessageContaining("nothing was changed, because of " + leader);
        assertThat(settingsOf("w1")).isEqualTo(before);
    }

    @Test
    void pauseIsShownEverywhereAndRefusesAReinitUntilItEnds() throws Exception {
        cluster.request("w1", Api.PAUSE, new Api.Pause(600_000, "ann", "new switch"));

        for (String node : ALL) {
            cluster.awaitStatus(node, status -> assertThat(status.pause()).isPresent());
        }
        assertThatThrownBy(() -> cluster.request(standby, Api.REINIT, new Api.Reinit(true)))
                .hasMessageContaining("during a pause");
        assertThatThrownBy(() -> cluster.request(leader, Api.ROLLBACK_PREVIEW, Api.EMPTY))
                .hasMessageContaining("mfsha resume");

        cluster.request(standby, Api.RESUME, Api.EMPTY);

        for (String node : ALL) {
            cluster.awaitStatus(node, status -> assertThat(status.pause()).isEmpty());
        }
        assertThat(cluster.awaitSteady()).isEqualTo(leader);
    }

    @Test
    void standbyInMaintenanceIsNoSuccessor() throws Exception {
        cluster.request("w1", Api.MAINTENANCE, new Api.SetMaintenance(standby, true, "ann", "new disk"));

        cluster.awaitStatus(
                leader, status -> assertThat(nodeIn(status, standby).role()).isEqualTo(Role.MAINTENANCE));
        assertThatThrownBy(() ->
                        cluster.request(leader, Api.SWITCHOVER, new Api.Switchover(Optional.of(standby), false, false)))
                .hasMessageContaining(standby);
        assertThatThrownBy(() -> cluster.request("w1", Api.MAINTENANCE, new Api.SetMaintenance("w1", true, "ann", "")))
                .hasMessageContaining("does not apply");

        cluster.request(leader, Api.MAINTENANCE, new Api.SetMaintenance(standby, false, "ann", ""));
        assertThat(cluster.awaitSteady()).isEqualTo(leader);
    }

    @Test
    void setChangesTheFileOfEveryNodeAndAnEmptyValueRemovesTheKey() throws Exception {
        cluster.request(leader, Api.SET, new Api.SetKey("ARCHIVE_KEEP_DAYS", "9", true));
        assertThat(settingsOf(leader)).doesNotContainKey("ARCHIVE_KEEP_DAYS");

        set("ARCHIVE_KEEP_DAYS", "9");
        for (String node : ALL) {
            assertThat(settingsOf(node)).containsEntry("ARCHIVE_KEEP_DAYS", "9");
            assertThat(cluster.request(node, Api.RELOAD, Api.EMPTY).facts()).containsEntry("changed", false);
        }

        set("ARCHIVE_KEEP_DAYS", "");
        for (String node : ALL) {
            assertThat(settingsOf(node)).doesNotContainKey("ARCHIVE_KEEP_DAYS");
        }
    }

    @Test
    void setChangesNothingIfTheKeyOrTheValueIsUnsuitable() throws Exception {
        Map<String, String> before = settingsOf("w1");

        assertThatThrownBy(() -> set("VERIFY_HOURS", "soon")).hasMessageContaining("nothing was changed");
        assertThatThrownBy(() -> set("VERIFY_HOUR", "1")).hasMessageContaining("did you mean VERIFY_HOURS");
        assertThatThrownBy(() -> set("HTTP_PORT", "0")).hasMessageContaining("restart its agent");

        assertThat(settingsOf("w1")).isEqualTo(before);
    }

    @Test
    void reloadRefusesAKeyThatNeedsARestart() throws Exception {
        Path file = cluster.file(standby, "mfsha.cfg");
        String before = Files.readString(file);
        Files.writeString(file, before.replace("DETECTION_MILLIS = ", "DETECTION_MILLIS = 1"));
        try {
            assertThatThrownBy(() -> cluster.request(standby, Api.RELOAD, Api.EMPTY))
                    .hasMessageContaining("DETECTION_MILLIS has changed");
        } finally {
            Files.writeString(file, before);
        }
    }

    @Test
    void applyOnTheStandbyInstallsItsExportsOnTheLeader() throws Exception {
        String line = "192.0.2.0/24 / ro\n";
        Files.writeString(cluster.file(standby, "mfsexports.cfg"), line, StandardOpenOption.APPEND);

        String preview = cluster.request(standby, Api.APPLY, new Api.Apply(true, Optional.empty(), Optional.empty()))
                .message();
        assertThat(preview).contains("192.0.2.0/24");
        assertThat(cluster.file(leader, "mfsexports.cfg")).content().doesNotContain(line);

        cluster.request(standby, Api.APPLY, new Api.Apply(false, Optional.empty(), Optional.empty()));

        assertThat(cluster.file(leader, "mfsexports.cfg")).content().contains(line);
        assertThat(cluster.request("w1", Api.SETTINGS, new Api.ReadSettings(leader))
                        .files())
                .anyMatch(file -> file.text().contains("192.0.2.0/24"));
    }

    @Test
    void applyRefusesExportsThatLockAConnectedMountOut() throws Exception {
        Path exports = cluster.file(leader, "mfsexports.cfg");
        String before = Files.readString(exports);
        RawMount mount = cluster.mount();
        Files.writeString(exports, "192.0.2.0/24 / rw\n");
        try {
            assertThatThrownBy(() -> cluster.request(
                            leader, Api.APPLY, new Api.Apply(false, Optional.empty(), Optional.empty())))
                    .hasMessageContainingAll(
                            "nothing was changed", cluster.clientAddress().getHostAddress());
            assertThat(cluster.file(standby, "mfsexports.cfg")).hasContent(before);
        } finally {
            Files.writeString(exports, before);
            mount.disconnect();
        }
    }

    @Test
    void keyRotationCannotFinishBeforeEveryNodeHasTheNewKey() throws Exception {
        String text = KeyFile.generate(new SecureRandom());
        for (String node : List.of("m1", "m2")) {
            var _ = KeyFile.addNewKey(cluster.file(node, "key"), text);
            cluster.request(node, Api.RELOAD, Api.EMPTY);
        }
        assertThatThrownBy(() -> cluster.request("m1", Api.FINISH_KEY_ROTATION, Api.EMPTY))
                .hasMessageContaining("w1 did not report the key");
        assertThat(KeyFile.read(cluster.file("m1", "key"))).hasSize(2);

        var _ = KeyFile.addNewKey(cluster.file("w1", "key"), text);
        cluster.request("w1", Api.RELOAD, Api.EMPTY);
        for (String node : ALL) {
            cluster.request(node, Api.FINISH_KEY_ROTATION, Api.EMPTY);
            assertThat(KeyFile.export(cluster.file(node, "key"))).isEqualTo(text);
        }
    }

    @Test
    void reinitReplacesTheReplicaOfAStandbyOnly() throws Exception {
        int inode = cluster.create("before-reinit");
        assertThatThrownBy(() -> cluster.request(leader, Api.REINIT, new Api.Reinit(false)))
                .hasMessageContaining("is the leader");
        assertThatThrownBy(() -> cluster.request("w1", Api.REINIT, new Api.Reinit(false)))
                .hasMessageContaining("a witness has no metadata");
        List<Path> before = replicasOf(standby);

        cluster.request(standby, Api.REINIT, new Api.Reinit(false));

        await(
                "the new replica",
                () -> assertThat(cluster.request(standby, Api.REINIT_PROGRESS, Api.EMPTY)
                                .done())
                        .isTrue());
        assertThat(before).doesNotContain(replicasOf(standby).getLast());
        cluster.awaitSteady();
        cluster.request(leader, Api.SWITCHOVER, new Api.Switchover(Optional.empty(), true, false));
        assertThat(awaitTakeover("switchover").leader()).isEqualTo(standby);
        assertThat(cluster.pathOf(inode)).isEqualTo("/before-reinit");
    }

    private List<Path> replicasOf(String node) throws Exception {
        try (var replicas = Files.list(cluster.file(node, "data/replicas"))) {
            return replicas.sorted().toList();
        }
    }

    @Test
    void verificationFindsTheStandbyEqualToTheLeader() throws Exception {
        cluster.create("verified");
        assertThatThrownBy(
                        () -> cluster.request("w1", Api.VERIFY, new Api.Verify(Optional.of(leader), Optional.empty())))
                .hasMessageContaining("is not a hot standby");

        long run = cluster.request("w1", Api.VERIFY, new Api.Verify(Optional.of(standby), Optional.empty()))
                .run();

        var poll = new Api.Verify(Optional.of(standby), Optional.of(run));
        await(
                "the verification",
                () -> assertThat(cluster.request("w1", Api.VERIFY, poll).outcome())
                        .isPresent());
        Verification stored =
                cluster.request(standby, Api.VERIFICATIONS, Api.EMPTY).getLast();
        assertThat(stored.result()).as(stored.text()).isEqualTo(Verification.Result.EQUAL);
    }

    @Test
    void evictionRemovesASessionOnlyAfterItHasDisconnected() throws Exception {
        RawMount mount = cluster.mount();
        mount.create("evicted");
        String host = cluster.clientAddress().getHostAddress();
        var request = new Api.Evict(host, List.of(host), List.of(mount.session()), false);

        Eviction refused = cluster.request("w1", Api.EVICT, request);
        assertThat(refused.evicted()).isFalse();
        assertThat(sessions()).contains(mount.session());

        mount.disconnect();
        await(
                "the eviction",
                () -> assertThat(cluster.request("w1", Api.EVICT, request).evicted())
                        .isTrue());
        assertThat(sessions()).doesNotContain(mount.session());
    }

    private List<Long> sessions() throws Exception {
        try (MasterProbe master = cluster.probe()) {
            return master.sessions().sessions().stream()
                    .map(SessionList.Session::id)
                    .toList();
        }
    }

    @Test
    void newestBackupOfAnyNodeDecidesTheMetricAndWhetherABackupIsOverdue() throws Exception {
        Instant now = Instant.now().truncatedTo(ChronoUnit.SECONDS);
        assertThat(cluster.get("w1", "/metrics")).doesNotContain("\nmfsha_backup_timestamp_seconds ");

        awaitBackup(standby, now.minus(Duration.ofHours(27)));
        assertThat(cluster.status("w1").problems())
                .filteredOn(problem -> problem.id() == ProblemId.BACKUP_OVERDUE)
                .singleElement()
                .extracting(Problem::message)
                .asString()
                .contains("27 hours old", "`mfsha backup /backup` on " + standby);

        awaitBackup(leader, now.minus(Duration.ofHours(25)));
        assertThat(cluster.status("w1").hasProblem(ProblemId.BACKUP_OVERDUE, Problem.CLUSTER))
                .isFalse();
    }

    private void awaitBackup(String node, Instant at) throws Exception {
        new BackupStatus(node, at, 5, "/backup").write(cluster.file(node, "data"));
        await(
                "the metric",
                () -> assertThat(cluster.get("w1", "/metrics")
                                .lines()
                                .filter(line -> line.startsWith("mfsha_backup_timestamp_seconds "))
                                .map(line -> Double.valueOf(line.substring(line.indexOf(' ')))))
                        .containsExactly((double) at.getEpochSecond()));
    }

    @Test
    void emergencyCommandsAreRefusedWhileALeaderServes() throws Exception {
        assertThatThrownBy(() -> cluster.request(standby, Api.FAILOVER_PREVIEW, Api.EMPTY))
                .hasMessageContaining("failover refused");
        assertThatThrownBy(() -> cluster.request(standby, Api.NEW_CLUSTER_PREVIEW, Api.EMPTY))
                .hasMessageContaining(leader + " is the leader");
        assertThatThrownBy(() -> cluster.request(standby, Api.SKIP_ENTRY, new Api.SkipEntry(1)))
                .hasMessageContaining("nothing was skipped");
        assertThatThrownBy(() -> cluster.request(standby, Api.ADOPT, new Api.Adopt(false)))
                .isInstanceOf(ControlException.class);

        assertThat(cluster.awaitSteady()).isEqualTo(leader);
    }
}
