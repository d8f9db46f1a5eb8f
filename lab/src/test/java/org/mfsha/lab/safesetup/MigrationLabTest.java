package org.mfsha.lab.safesetup;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Instant;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.mfsha.lab.Lab;
import org.mfsha.lab.RequiresLab;
import org.mfsha.lab.bench.LegacyUcarpSetup;
import org.mfsha.lab.control.AgentStatus;
import org.mfsha.lab.fixture.ClientWorkload;
import org.mfsha.lab.fixture.Cluster;
import org.mfsha.lab.fixture.StandaloneMaster;
import org.mfsha.lab.system.Await;
import org.mfsha.lab.watch.ServingHosts;
import org.mfsha.lab.watch.SplitBrainMonitor;

/**
 * Tests the online migration to mfsha of three hosts that use the real ucarp, metaloggers and the scripts from the
 * MooseFS how-to. The hosts are migrated one at a time, as described under "Online migration" in
 * docs/guide/external-election.md.
 */
@Tag("long")
@RequiresLab
@Timeout(240)
class MigrationLabTest {
    /**
     * The ucarp advertisement skew of the first host. Each further host has a larger skew and therefore waits longer.
     */
    private static final int FIRST_SKEW = 50;

    @AutoClose
    private Cluster cluster;

    private Lab lab;
    private LegacyUcarpSetup classic;

    @BeforeEach
    void startClassicSystem(@TempDir Path directory) throws Exception {
        cluster = Cluster.prepare(Cluster.spec().withHosts(3, 0, 2, 2));
        lab = cluster.lab();
        for (String name : cluster.candidates()) {
            cluster.set(name, "ELECTION", "external");
        }
        StandaloneMaster.startNewInstallation(lab.host("m1")).stop();
        Path metadata = Files.copy(lab.host("m1").var("mfs").resolve("metadata.mfs"), directory.resolve("saved"));
        try (Stream<Path> used = Files.list(lab.host("m1").var("mfs"))) {
            for (Path file : used.toList()) {
                Files.delete(file);
            }
        }
        classic = LegacyUcarpSetup.start(lab, metadata);
    }

    @Test
    void migratesHostsOneAtATimeUnderClientLoad(@TempDir Path directory) throws Exception {
        try (ClientWorkload workload = new ClientWorkload(cluster);
                SplitBrainMonitor monitor = SplitBrainMonitor.start(lab, directory.resolve("wire"))) {
            long startNanos = System.nanoTime();

            startAgent("m1");
            long adoptionStart = System.nanoTime();
            lab.agent("m1").adopt();
            workload.printStalls("adoption while ucarp is running", adoptionStart);
            replaceUcarpOnMaster("m1");

            for (String name : List.of("m2", "m3")) {
                startAgent(name); // The old ucarp and the metalogger keep running in case m1 fails now.
                classic.killUcarp(lab.host(name));
                LegacyUcarpSetup.startUcarpWithMfshaHooks(
                        lab.host(name), name.equals("m2") ? 2 * FIRST_SKEW : 3 * FIRST_SKEW);
                classic.stopMetalogger(lab.host(name));
            }
            workload.printStalls("entire migration", startNanos);
            workload.assertNothingLostSince(startNanos);
            assertThat(monitor.servingSequence()).containsExactly("m1");
            assertThat(monitor.overlaps()).as(Cluster.SAFETY_VIOLATION).isEmpty();

            long fault = System.nanoTime();
            lab.powerOff("m1");
            Await.until(
                    "a successor",
                    Cluster.TIMEOUT,
                    () -> servingHosts().stream().anyMatch(name -> !name.equals("m1")));
            workload.assertOnlyLastOperationsLostSince(fault);
        }
    }

    @Test
    void classicSystemTakesOverFromMfshaOnPartlyMigratedHost() throws Exception {
        startAgent("m1");
        lab.agent("m1").adopt();
        FileTime adopted = FileTime.from(Instant.now());
        replaceUcarpOnMaster("m1");
        startAgent("m2");
        Path mount = lab.mount("client1");
        awaitNewCheckpoint("m2", adopted, mount);
        Files.writeString(mount.resolve("kept"), "kept");
        Files.writeString(
                mount.resolve("later"), "later"); // Acknowledged after the first file was sent to the metaloggers.

        classic.killUcarp(lab.host("m3")); // forces the takeover onto m2, which also runs an agent
        lab.powerOff("m1");

        Await.until(
                "the classic system to take over",
                Cluster.TIMEOUT,
                () -> classic.leader().equals(List.of("m2")));
        assertThat(lab.mount("client2").resolve("kept")).hasContent("kept");
        Files.writeString(mount.resolve("new"), "new");
    }

    /**
     * Replaces ucarp on the master's host. The new ucarp is started first, because no other host claims the virtual IP
     * while one of the two is advertising.
     */
    private void replaceUcarpOnMaster(String name) throws Exception {
        // Without --neutral, ucarp would run its down script at startup.
        Path log = LegacyUcarpSetup.startUcarpWithMfshaHooks(lab.host(name), FIRST_SKEW, "--neutral");
        Await.until(
                "the new ucarp to enter the MASTER state",
                Cluster.TIMEOUT,
                () -> Files.readString(log).contains("Switching to state: MASTER"));
        classic.killUcarp(lab.host(name));
    }

    /**
     * Waits until a stock metalogger has downloaded a new checkpoint. After mfsmaster has been replaced, it does so as
     * soon as it receives a changelog entry.
     */
    private void awaitNewCheckpoint(String metalogger, FileTime since, Path mount) throws Exception {
        Path checkpoint = lab.host(metalogger).var("mfs").resolve("metadata_ml.mfs.back");
        Await.until("a new checkpoint on " + metalogger, Cluster.TIMEOUT, () -> {
            Files.delete(Files.createFile(mount.resolve("change")));
            return Files.getLastModifiedTime(checkpoint).compareTo(since) > 0;
        });
    }

    /** Starts an agent and waits until its node is a hot standby. */
    private void startAgent(String name) throws Exception {
        lab.start(name);
        cluster.awaitStatus(
                name,
                "that it is a hot standby",
                status -> status.node(name).filter(AgentStatus.Node::hot).isPresent());
    }

    private List<String> servingHosts() throws IOException {
        return ServingHosts.among(lab, cluster.candidates());
    }
}
