package org.mfsha.lab.failover;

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
import org.mfsha.lab.control.Takeover;
import org.mfsha.lab.system.Await;
import org.mfsha.lab.system.Commands;
import org.mfsha.lab.system.Mounts;
import org.mfsha.lab.watch.Watch;

/** mfsha comes to a MooseFS whose one master serves, and goes on serving until somebody says that it may be relieved. */
@RequiresLab
class RunningMasterLabTest {
    private Cluster cluster;
    private Lab lab;
    private OldMaster old;
    private Applications applications;

    @BeforeEach
    void serveWithoutMfsha() throws Exception {
        cluster = Cluster.prepare(Cluster.spec().withHosts(2, 1, 2, 2));
        lab = cluster.lab();
        old = OldMaster.serving(lab.host("m1"));
        lab.start("cs1");
        lab.start("cs2");
        applications = new Applications(cluster);
    }

    @AfterEach
    void removeCluster() throws IOException {
        if (applications != null) {
            applications.close();
        }
        cluster.close();
    }

    @Test
    void itIsRelievedUnderLoadWhenAnAdministratorSaysSoAndNotBefore(@TempDir Path directory) throws Exception {
        try (Watch watch = Watch.begin(lab, directory.resolve("wire"))) {
            long begun = System.nanoTime();
            lab.start("m1");
            lab.start("m2");
            cluster.awaitProblem("m1", "ready to take over", "mfsha adopt");
            assertThatThrownBy(() -> lab.agent("m1").adopt())
                    .as("without every node")
                    .hasMessageContaining("missing: ")
                    .hasMessageContaining("w1");
            lab.start("w1");
            awaitEverybody();
            applications.awaitProgress();
            assertThat(old.runs()).isTrue();
            assertThat(lab.leader()).isEmpty();

            long asked = System.nanoTime();
            lab.agent("m1").adopt();

            applications.tellStalls("adoption of a master", asked);
            applications.assertNothingLostSince(begun);
            assertThat(old.runs()).isFalse();
            assertThat(lab.history()).singleElement().returns("adoption", Takeover::reason);
            assertThat(watch.servers()).containsExactly("m1");
            assertThat(watch.together()).as(Cluster.PROMISE_BROKEN).isEmpty();
        }
        cluster.calm();
        long lost = System.nanoTime();
        lab.powerOff("m1");
        assertThat(cluster.awaitLeaderAbove(1).node()).isEqualTo("m2");
        applications.assertOnlyLastMomentLostSince(lost);
    }

    @Tag("long")
    @Test
    void itServesOnWhenTheAgentDiesWhileItHoldsTheClients() throws Exception {
        startAgents();
        long begun = System.nanoTime();
        old.signal("STOP"); // Its last changes cannot be collected, so the clients stay held.
        Thread.ofPlatform().daemon().start(this::adoptInVain);
        Await.until(
                "the clients to be held",
                Cluster.LIMIT,
                () -> cluster.on("m1", "nft", "list", "set", "inet", "mfsha-" + Lab.SHARED_ADDRESS, "shut")
                        .output()
                        .contains("9421"));

        lab.kill("m1", ProcessSelector.AGENT);
        old.signal("CONT");

        applications.assertNothingLostSince(begun);
        assertThat(old.runs()).isTrue();
    }

    @Tag("long")
    @Test
    void whenTheNewMasterCannotListenItsFilesAreLoadedAndNothingIsMissing(@TempDir Path directory) throws Exception {
        Path broken = Files.createFile(directory.resolve("broken"));
        Path program = directory.resolve("mfsmaster");
        Files.writeString(
                program,
                "#!/bin/sh\nif [ -e " + broken + " ]; then\n"
                        + "    exec strace -D -o /dev/null -e trace=listen -e inject=listen:error=EADDRINUSE mfsmaster \"$@\"\n"
                        + "fi\nexec mfsmaster \"$@\"\n");
        Files.setPosixFilePermissions(program, PosixFilePermissions.fromString("rwxr-xr-x"));
        Files.setPosixFilePermissions(directory, PosixFilePermissions.fromString("rwxr-xr-x"));
        // It is looked for beside mfsmaster; MooseFS 3 has none.
        Files.createSymbolicLink(
                directory.resolve("mfssupervisor"), MooseFs.chosen().program("mfssupervisor"));
        cluster.set("m1", "MASTER_PROGRAM", program.toString());
        startAgents();
        long begun = System.nanoTime();

        assertThatThrownBy(() -> lab.agent("m1").adopt()).hasMessageContaining("not adopted");
        assertThat(old.runs()).isFalse();
        Files.delete(broken);

        cluster.calm();
        applications.assertNothingLostSince(begun);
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
        Await.until("the mount", Cluster.LIMIT, () -> Mounts.isMountPoint(mountPoint));
        String stranded = "client " + client.address() + " connects to " + masterHost;

        assertThat(cluster.mfsha("m1", "doctor").output()).contains(stranded);
        Commands.Result refused = cluster.mfsha("m1", "adopt");
        assertThat(refused.exit()).isNotZero();
        assertThat(refused.output()).contains(stranded, "--force");
        assertThat(old.runs()).isTrue();

        assertThat(cluster.mfsha("m1", "adopt", "--force").exit()).isZero();
        assertThat(old.runs()).isFalse();
    }

    private void startAgents() throws Exception {
        for (String name : new String[] {"m1", "m2", "w1"}) {
            lab.start(name);
        }
        cluster.awaitProblem("m1", "ready to take over");
        awaitEverybody();
    }

    private void awaitEverybody() throws Exception {
        cluster.awaitStatus(
                "m1", "that all are there", status -> status.nodes().stream().allMatch(AgentStatus.Node::reachable));
    }

    private void adoptInVain() {
        try {
            lab.agent("m1").adopt();
        } catch (IOException expected) {
            // Its agent is killed before it can answer.
        }
    }
}
