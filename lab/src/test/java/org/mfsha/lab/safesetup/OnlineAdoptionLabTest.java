package org.mfsha.lab.safesetup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.mfsha.lab.Host;
import org.mfsha.lab.Lab;
import org.mfsha.lab.MooseFs;
import org.mfsha.lab.ProcessSelector;
import org.mfsha.lab.RequiresLab;
import org.mfsha.lab.control.AgentStatus;
import org.mfsha.lab.control.TakeoverInfo;
import org.mfsha.lab.fixture.AbsentAppender;
import org.mfsha.lab.fixture.Advice;
import org.mfsha.lab.fixture.ClientWorkload;
import org.mfsha.lab.fixture.Cluster;
import org.mfsha.lab.fixture.StandaloneMaster;
import org.mfsha.lab.system.Await;
import org.mfsha.lab.system.Commands;
import org.mfsha.lab.system.Mounts;
import org.mfsha.lab.watch.SplitBrainMonitor;

/**
 * Tests the adoption of a running, unmanaged mfsmaster, which must keep serving until the operator runs {@code mfsha
 * adopt}.
 */
@RequiresLab
class OnlineAdoptionLabTest {
    private Cluster cluster;
    private Lab lab;
    private StandaloneMaster unmanaged;
    private ClientWorkload workload;

    @BeforeEach
    void startMooseFsWithoutMfsha() throws Exception {
        cluster = Cluster.prepare(Cluster.spec().withHosts(2, 1, 2, 2));
        lab = cluster.lab();
        unmanaged = StandaloneMaster.startOnVirtualIp(lab.host("m1"));
        lab.start("cs1");
        lab.start("cs2");
        workload = new ClientWorkload(cluster);
    }

    @AfterEach
    void removeCluster() throws IOException {
        if (workload != null) {
            workload.close();
        }
        cluster.close();
    }

    @Test
    void adoptsUnmanagedMasterUnderLoadOnlyWhenOperatorRequestsIt(@TempDir Path directory) throws Exception {
        try (SplitBrainMonitor monitor = SplitBrainMonitor.start(lab, directory.resolve("wire"))) {
            long startNanos = System.nanoTime();
            lab.start("m1");
            lab.start("m2");
            cluster.awaitNotReady("m1", "m1", "awaiting-adoption");
            assertThatThrownBy(() -> lab.agent("m1").adopt())
                    .as("adoption while a node is unreachable")
                    .hasMessageContaining("requires all nodes; unreachable: ")
                    .hasMessageContaining("w1");
            lab.start("w1");
            awaitAllNodesReachable();
            workload.awaitProgress();
            assertThat(unmanaged.isRunning()).isTrue();
            assertThat(lab.leader()).isEmpty();

            Path checkpoint = lab.host("m1").var("mfs/metadata.mfs.back");
            assertThat(checkpoint).exists();

            Advice advice = Advice.forNode(cluster, "m1", "m1", "awaiting-adoption");
            long adoptionStart = System.nanoTime();
            String output = advice.follow("m1", "adopt");

            assertThat(checkpoint).as("the source of the operator's backups").doesNotExist();
            assertThat(output).contains("is the leader", "were renamed", "Change your backup jobs");
            workload.printStalls("adoption of an unmanaged mfsmaster", adoptionStart);
            workload.assertNothingLostSince(startNanos);
            assertThat(unmanaged.isRunning()).isFalse();
            assertThat(lab.history()).singleElement().returns("adoption", TakeoverInfo::reason);
            assertThat(monitor.servingSequence()).containsExactly("m1");
            assertThat(monitor.overlaps()).as(Cluster.SAFETY_VIOLATION).isEmpty();
        }
        cluster.restoreSteadyState();
        StandaloneMaster.awaitDirectoryOutOfUse(lab.host("m1"));
        lab.awaitSynchronous(Cluster.TIMEOUT);
        long fault = System.nanoTime();
        lab.powerOff("m1");
        assertThat(cluster.awaitLeaderAbove(1).node()).isEqualTo("m2");
        workload.assertNothingLostSince(fault);
    }

    @Tag("long")
    @Test
    void unmanagedMasterKeepsServingIfAgentDiesWhileClientsAreBlocked() throws Exception {
        startAgents();
        long startNanos = System.nanoTime();
        unmanaged.signal("STOP"); // The agent cannot drain mfsmaster now, so the clients stay blocked.
        Thread.ofPlatform().daemon().start(this::adoptIgnoringFailure);
        Await.until(
                "the clients to be blocked",
                Cluster.TIMEOUT,
                () -> cluster.on("m1", "nft", "list", "set", "inet", "mfsha-" + Lab.VIRTUAL_IP, "blocked")
                        .output()
                        .contains("9421"));

        lab.kill("m1", ProcessSelector.AGENT);
        unmanaged.signal("CONT");

        workload.assertNothingLostSince(startNanos);
        assertThat(unmanaged.isRunning()).isTrue();
    }

    @Tag("long")
    @Test
    void recoversWithoutDataLossIfNewMfsmasterCannotListenDuringAdoption(@TempDir Path directory) throws Exception {
        cluster.expectIncident("EADDRINUSE");
        Path broken = Files.createFile(directory.resolve("broken"));
        Path program = directory.resolve("mfsmaster");
        // Only a standby has -a. A failed self-test would prevent the adoption.
        Files.writeString(
                program,
                "#!/bin/sh\nif [ -e " + broken + " ] && [ \"$2\" = -a ]; then\n"
                        + "    exec strace -D -o /dev/null -e trace=listen -e "
                        + "inject=listen:error=EADDRINUSE mfsmaster \"$@\"\n"
                        + "fi\nexec mfsmaster \"$@\"\n");
        Files.setPosixFilePermissions(program, PosixFilePermissions.fromString("rwxr-xr-x"));
        Files.setPosixFilePermissions(directory, PosixFilePermissions.fromString("rwxr-xr-x"));
        // The agent expects mfssupervisor in the same directory as mfsmaster. MooseFS 3 does not have it.
        Files.createSymbolicLink(
                directory.resolve("mfssupervisor"), MooseFs.selected().program("mfssupervisor"));
        cluster.set("m1", "MASTER_PROGRAM", program.toString());
        startAgents();
        long startNanos = System.nanoTime();

        assertThatThrownBy(() -> lab.agent("m1").adopt()).hasMessageContaining("could not adopt mfsmaster");
        assertThat(unmanaged.isRunning()).isFalse();
        Files.delete(broken);

        cluster.restoreSteadyState();
        workload.assertNothingLostSince(startNanos);
    }

    @Tag("long")
    @Test
    void adoptionNeedsConfirmationIfAClientUsesAnotherAddress(@TempDir Path directory) throws Exception {
        startAgents();
        Host client = lab.host("client1");
        String masterHost = lab.host("m1").address();
        Path mountPoint = Files.createDirectory(client.directory().resolve("stranded"));
        List<String> mount =
                List.of(client.moosefs().program("mfsmount").toString(), mountPoint.toString(), "-f", "-H", masterHost);
        Commands.start(client.namespace().inside(mount), directory.resolve("mfsmount.log"));
        Await.until("the mount", Cluster.TIMEOUT, () -> Mounts.isMountPoint(mountPoint));

        assertThat(cluster.mfsha("m1", "doctor").output()).contains("[wrong-address]", client.address());
        Commands.Result refused = cluster.mfsha("m1", "adopt");
        assertThat(refused.exit()).isNotZero();
        assertThat(refused.output()).contains(client.address(), masterHost, "--force");
        assertThat(unmanaged.isRunning()).isTrue();

        assertThat(cluster.mfsha("m1", "adopt", "--force").exit()).isZero();
        assertThat(unmanaged.isRunning()).isFalse();
    }

    @Tag("long")
    @Tag("moosefs")
    @Test
    void absentMountsFileIsReportedAfterTheAdoption() throws Exception {
        workload.close();
        workload = null;
        startAgents();

        AbsentAppender.appendAcross(cluster, "absent.log", () -> {
            lab.agent("m1").adopt();
            return cluster.leader();
        });

        Object inode = Files.getAttribute(lab.mount("client2").resolve("absent.log"), "unix:ino");
        cluster.awaitProblem("w1", "appends-at-risk", "inode " + inode);
    }

    private void startAgents() throws Exception {
        for (String name : new String[] {"m1", "m2", "w1"}) {
            lab.start(name);
        }
        cluster.awaitNotReady("m1", "m1", "awaiting-adoption");
        awaitAllNodesReachable();
    }

    private void awaitAllNodesReachable() throws Exception {
        cluster.awaitStatus(
                "m1",
                "that all nodes are reachable",
                status -> status.nodes().stream().allMatch(AgentStatus.Node::reachable));
    }

    private void adoptIgnoringFailure() {
        try {
            lab.agent("m1").adopt();
        } catch (IOException expected) {
            // The test kills the agent before it can reply.
        }
    }
}
