package org.mfsha.lab.shortpause;

import static org.assertj.core.api.Assertions.assertThat;
import static org.mfsha.lab.LockingService.FLOCK;
import static org.mfsha.lab.LockingService.QEMU;
import static org.mfsha.lab.LockingService.SQLITE;

import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.mfsha.lab.Lab;
import org.mfsha.lab.LockingService;
import org.mfsha.lab.ProcessSelector;
import org.mfsha.lab.fixture.Cluster;
import org.mfsha.lab.system.Await;
import org.mfsha.lab.system.Commands;

/** Tests that a node releases the locks of its own mounts after a reboot, and never those of a running mount. */
@Tag("long")
@Tag("moosefs")
class RebootedHostLabTest extends LockedFilesTests {
    @Test
    void servicesOfALeaderStartAgainAfterItsReboot() throws Exception {
        startServices(leader, FLOCK, SQLITE, QEMU);
        cluster.lab().powerOff(leader);
        cluster.awaitLeaderAbove(epoch);
        assertLocked(FLOCK, SQLITE, QEMU);

        boot(leader);

        startServices(leader, FLOCK, SQLITE, QEMU);
    }

    /** mfsmaster has not noticed the loss of the mount's connection yet. */
    @Test
    void servicesOfAStandbyStartAgainAfterAFastReboot() throws Exception {
        startServices(standby, FLOCK, SQLITE);
        cluster.lab().powerOff(standby);

        boot(standby);

        startServices(standby, FLOCK, SQLITE);
    }

    @Test
    void servicesStartAgainAfterAPowerFailureOfAllNodes() throws Exception {
        startServices("m1", FLOCK);
        startServices("m2", SQLITE);
        startServices("m3", QEMU);
        cluster.lab().powerOff("m1", "m2", "m3");

        boot("m1", "m2", "m3");

        startServices("m1", FLOCK);
        startServices("m2", SQLITE);
        startServices("m3", QEMU);
    }

    @Test
    void restartOfTheAgentKeepsTheLocksOfAMountThatIsCutOff() throws Exception {
        startServices(standby, FLOCK);
        cluster.dropOutput(standby, "tcp dport 9421");
        cluster.awaitProblem(leader, "absent-mount-holds-locks", standby);

        cluster.lab().kill(standby, ProcessSelector.AGENT);
        cluster.awaitProblem(leader, "node-unreachable", standby);
        cluster.lab().start(standby);
        assertThat(cluster.mfsha(standby, "status", "--wait")).returns(0, Commands.Result::exit);

        assertLocked(FLOCK);
    }

    @Test
    void bootOfACloneKeepsTheLocksOfTheOriginalThatIsCutOff() throws Exception {
        String clone = cluster.candidates().stream()
                .filter(node -> !node.equals(leader) && !node.equals(standby))
                .findFirst()
                .orElseThrow();
        startServices(standby, FLOCK);
        cluster.dropOutput(standby, "tcp dport 9421");
        cluster.lab().powerOff(clone);
        Files.copy(
                cluster.lab().host(standby).var("mfsha").resolve("local-mounts"),
                cluster.lab().host(clone).var("mfsha").resolve("local-mounts"),
                StandardCopyOption.REPLACE_EXISTING);
        cluster.awaitProblem(leader, "absent-mount-holds-locks", standby);

        boot(clone);

        assertLocked(FLOCK);
    }

    @Test
    void rebootKeepsTheLocksOfAnotherHostThatHasTheNodesAddressThroughATunnel() throws Exception {
        Path log = Files.createTempFile(directory, "tunnel", ".log");
        List<String> tunnel = List.of(
                "systemd-socket-activate",
                "--listen=" + address(standby) + ":19421",
                "/lib/systemd/systemd-socket-proxyd",
                Cluster.VIRTUAL_IP + ":9421");
        Commands.start(cluster.lab().host(standby).namespace().inside(tunnel), log);
        Await.until("the tunnel", Cluster.TIMEOUT, () -> Files.size(log) > 0);
        Lab.TemporaryMount tunnelled = cluster.lab().mountTemporarily("client2", "-H", address(standby), "-P", "19421");
        running.add(
                FLOCK.tryStart(cluster.lab().host("client2"), tunnelled.path().resolve(name))
                        .orElseThrow());
        // The node identifies this later mount while the tunnel has its connection.
        Lab.TemporaryMount own = cluster.lab().mountTemporarily(standby);
        running.add(SQLITE.tryStart(cluster.lab().host(standby), own.path().resolve(name))
                .orElseThrow());
        LockingService.awaitRecorded(cluster.lab().host(standby), own.path());
        cluster.lab().powerOff(standby);

        boot(standby);

        startServices(standby, SQLITE);
        assertLocked(FLOCK);
        Commands.start(cluster.lab().host(standby).namespace().inside(tunnel), log);
        cluster.awaitNoProblem(leader, "absent-mount-holds-locks");
    }

    /** Runs the hook script of the Proxmox guide, with the lab's paths. */
    @Test
    void hookScriptGivesARestartedMachineItsImage() throws Exception {
        name = "images/100";
        Files.createDirectories(mounted("client1"));
        startServices(leader, QEMU);
        assertThat(runHook("100", Set.of())).returns(0, Commands.Result::exit);
        assertLocked(QEMU);
        cluster.lab().powerOff(leader);
        cluster.awaitLeaderAbove(epoch);
        assertThat(runHook("10", Set.of(leader))).returns(0, Commands.Result::exit);
        assertLocked(QEMU);
        // To mfsha, a host that has lost only its storage network looks the same.
        assertThat(runHook("100", Set.of())).returns(1, Commands.Result::exit);
        assertLocked(QEMU);

        assertThat(runHook("100", Set.of(leader))).returns(0, Commands.Result::exit);

        startServices(standby, QEMU);
    }

    /** Writes the list of members as Proxmox does (pve-cluster, status.c), and shortens the script's wait. */
    private Commands.Result runHook(String machine, Set<String> offline) throws Exception {
        String guide = Files.readString(Path.of(System.getProperty("mfsha.root"), "docs/guide/proxmox.md"));
        String script = guide.replaceFirst("(?s).*```\n(#!/bin/sh\n[^`]*pre-start[^`]*)```.*", "$1");
        Path pve = Files.createTempDirectory(directory, "pve");
        List<String> members = new ArrayList<>();
        for (String node : cluster.candidates()) {
            Files.createDirectories(pve.resolve("nodes").resolve(node));
            members.add("  \"%s\": { \"id\": %d, \"online\": %d},"
                    .formatted(node, members.size() + 1, offline.contains(node) ? 0 : 1));
        }
        Files.write(pve.resolve(".members"), members);
        String mfsha = "mfsha() { " + cluster.lab().spec().agentProgram() + " \"$@\" -c "
                + cluster.lab().host(standby).etc("mfsha.cfg") + "; }\n";
        Path hook = Files.writeString(
                pve.resolve("hook"),
                mfsha + script.replace("/etc/pve", pve.toString()).replace("+ 60", "+ 5"));
        return cluster.on(standby, "sh", hook.toString(), machine, "pre-start");
    }
}
