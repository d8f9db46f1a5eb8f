package org.mfsha.cli.setup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.mfsha.agent.master.standby.PrivateHost;
import org.mfsha.core.history.Lineage;
import org.mfsha.moosefs.files.ReplicaDir;
import org.mfsha.node.archive.ArchiveFixtures;
import org.mfsha.node.config.Config;
import org.mfsha.node.key.KeyFile;
import org.mfsha.node.status.Status;
import org.mfsha.node.status.StatusExamples;
import org.mfsha.node.storage.FileTrees;
import org.mfsha.node.storage.ReplicaDirStore;
import org.mfsha.node.storage.VoterStateFile;

/** Interrupts {@code mfsha leave --master} at each step. The files and the restore are real, and systemd is not. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class NodeLeaveIT {
    private static final String ENTRY = "1700000000|CREATE(1,newest-name,2,511,18,0,0,0):2";
    private static final Status LEADER = StatusExamples.of("a", Optional.of("a"), "", 0, List.of(), List.of());

    private final List<String> output = new ArrayList<>();
    private PrivateHost files;
    private Config config;
    private Path file;
    private Path installation;
    private ReplicaDir replica;
    private FakeLeavingHost host;

    @BeforeAll
    void createHost() throws Exception {
        files = new PrivateHost();
        config = files.config();
        KeyFile.create(config.local().keyFile(), new SecureRandom());
        installation = config.master().dataPath();
        file = config.local().keyFile().resolveSibling("etc/mfsha.cfg");
    }

    @AfterAll
    void removeHost() throws IOException {
        files.close();
    }

    @BeforeEach
    void reset() throws Exception {
        output.clear();
        Path data = config.local().dataPath();
        for (Path directory : List.of(file.getParent(), installation, data)) {
            FileTrees.delete(directory);
            Files.createDirectories(directory);
        }
        var store = new ReplicaDirStore(data, files.launcher().ownership());
        new VoterStateFile(data.resolve("voter-state")).initialize();
        Files.writeString(installation.resolve("outdated-metadata.mfs.back-1"), "outdated");
        Files.createDirectory(installation.resolve(".mfsmaster.lock"));
        Files.writeString(file, files.configText());
        replica = files.createReplica(ENTRY);
        store.saveLineage(replica.directory(), ArchiveFixtures.lineage(replica.checkpointVersion()));
        host = new FakeLeavingHost(file, config);
    }

    /** Does what {@code LeaveCommand} does. */
    private void leave(boolean force) throws Exception {
        var rules = new LeaveRules(true, force && !host.agentServes, Optional.empty(), Set.of());
        files.run(() -> {
            var leave = new NodeLeave(file, rules, output::add, (_, _) -> host);
            if (!NodeLeave.isCommitted(file)) {
                Optional<Status> status = host.agentServes ? Optional.of(LEADER) : Optional.empty();
                leave.check(status);
                if (status.isPresent()) {
                    leave.recordLastLeader(LEADER.epoch());
                }
                leave.commit(status);
            }
            leave.finish();
        });
    }

    private void leaveUntil(String step) {
        host.interruptedName = step;
        assertThatThrownBy(() -> leave(false)).isInstanceOf(FakeLeavingHost.Interruption.class);
        host.interruptedName = "";
    }

    private void assertPlainMasterServes() throws IOException {
        String steps = String.join("\n", host.steps);
        assertThat(host.masterUnit).as(steps).isPresent();
        assertThat(List.of(host.hasAddress, host.masterEnabled, !host.masked, !host.agentEnabled))
                .as(steps)
                .containsOnly(true);
        assertThat(installation.toFile().list()).as(steps).containsExactly("metadata.mfs");
        assertThat(Files.readString(installation.resolve("metadata.mfs"), StandardCharsets.ISO_8859_1))
                .contains("newest-name");
        assertThat(file.getParent().toFile().list()).singleElement().asString().startsWith("mfsha.cfg.left-");
    }

    /** The unit is masked, because that needs the most steps. It is also enabled, so a reboot may start it. */
    @Tag("long")
    @ParameterizedTest
    @CsvSource({"false, false", "false, true", "true, false"})
    void secondRunCompletesAfterAnInterruptionAtAnyStep(boolean outage, boolean reboot) throws Exception {
        for (int step = 0; ; step++) {
            reset();
            host.agentServes = !outage;
            host.masked = true;
            host.loadedAsMasked = true;
            host.masterEnabled = reboot;
            host.interruptedStep = step;
            try {
                leave(outage);
                assertPlainMasterServes();
                assertThat(step).as("the number of steps").isGreaterThan(10);
                assertThat(host.masterUnit).hasValue(outage ? "mfsmaster-after-mfsha" : "moosefs-master");
                return;
            } catch (FakeLeavingHost.Interruption _) {
                if (reboot) {
                    host.reboot();
                }
                leave(outage);
                assertPlainMasterServes();
            }
        }
    }

    @Test
    @Tag("moosefs")
    void secondRunCompletesAfterAnInterruptionBetweenTheExportAndTheCommit() throws Exception {
        leaveUntil("systemctl disable");
        Files.move(Path.of(file + ".leaving-as-master"), file);

        leave(false);
        assertPlainMasterServes();
    }

    @Test
    @Tag("moosefs")
    void replicaFromBeforeTheAdoptionIsNoObstacle() throws Exception {
        Path data = config.local().dataPath();
        var store = new ReplicaDirStore(data, files.launcher().ownership());
        Path retired = Files.createDirectories(data.resolve("archive/000000-20260101-000000-replaced"));
        Files.copy(replica.checkpoint(), retired.resolve(ReplicaDir.CHECKPOINT_NAME));
        store.saveLineage(retired, Lineage.EMPTY);
        assertThat(ReplicaDirStore.isComplete(retired)).isTrue();

        leave(false);
        assertPlainMasterServes();
    }

    @Test
    @Tag("moosefs")
    void startsNoMasterWhileAnotherHostHasTheAddressOrServes() throws Exception {
        leaveUntil("probe");
        host.otherHostHasAddress = true;
        assertThatThrownBy(() -> leave(false)).hasMessageContaining("unless an mfsmaster is loading there");

        host.otherHostServes = true;
        assertThatThrownBy(() -> leave(false)).hasMessageContaining("do NOT start an mfsmaster");
        host.masterEnabled = true;
        host.reboot();
        assertThat(host.masterUnit).isEmpty();
    }

    @Test
    @Tag("moosefs")
    void failsIfMfsmasterExitsAndCompletesAfterTheRepair() throws Exception {
        host.startFails = true;
        assertThatThrownBy(() -> leave(false)).hasMessageContaining("journalctl -u moosefs-master");

        host.startFails = false;
        leave(false);
        assertPlainMasterServes();
    }

    @Test
    @Tag("moosefs")
    void doesNotUseASavedFileThatLacksTheLastEntry() throws Exception {
        Files.move(
                replica.directory().resolve(ReplicaDir.CHECKPOINT_NAME),
                replica.directory().resolve("metadata.mfs"));

        leave(false);
        assertPlainMasterServes();
    }
}
