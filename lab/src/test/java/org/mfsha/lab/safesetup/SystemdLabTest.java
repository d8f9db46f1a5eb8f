package org.mfsha.lab.safesetup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.mfsha.lab.RequiresLab;
import org.mfsha.lab.control.AgentStatus;
import org.mfsha.lab.system.Await;
import org.mfsha.lab.system.Commands;

/**
 * Tests {@code mfsha leave --master} and a reboot on machines with systemd, whose candidates have a MooseFS mount in
 * their fstab. The tests print how long a client has waited. {@code -Dmfsha.files=N} sets the size of the file system.
 */
@Tag("long")
@RequiresLab
@Timeout(600)
class SystemdLabTest {
    private static final List<String> CANDIDATES = List.of("m1", "m2");
    private static final String DISSOLVED = "the cluster was dissolved by `mfsha leave --master` on m1";

    /** Adds the mount, counts the reloads of systemd, and lets {@link #interrupt} kill the caller of systemctl. */
    private static final String PREPARE_CANDIDATE = """
            mkdir -p /mnt/mfs /etc/systemd/system-generators
            echo 'mfsmount /mnt/mfs fuse _netdev 0 0' >>/etc/fstab
            printf '#!/bin/sh\\necho >>/run/reloads\\n' >/etc/systemd/system-generators/count
            cat >/usr/local/sbin/systemctl <<'END'
            #!/bin/sh
            if [ -e "/run/kill-before-$1" ]; then rm /run/kill-*; kill -KILL $PPID; exit 1; fi
            /usr/bin/systemctl "$@" || exit
            if [ -e "/run/kill-after-$1" ]; then rm /run/kill-*; kill -KILL $PPID; fi
            END
            chmod +x /etc/systemd/system-generators/count /usr/local/sbin/systemctl
            systemctl daemon-reload
            systemctl start mnt-mfs.mount
            """;

    /** Doubles a thousand files until there are at least $0. */
    private static final String CREATE_FILES = """
            [ "$0" -gt 0 ] || exit 0
            cd /mnt/mfs && mkdir tree && (cd tree && seq 1000 | xargs touch)
            count=1000
            while [ $count -lt "$0" ]; do
                mfsmakesnapshot tree copy && mv copy tree/copy$count
                count=$((count * 2))
            done
            """;

    private Hosts hosts;
    private ClientProbe client;

    @BeforeEach
    void createCluster(@TempDir Path directory) throws Exception {
        assumeTrue(
                Files.isExecutable(Path.of("/usr/sbin/dropbear")),
                "dropbear is not installed: run scripts/setup --ssh");
        hosts = Hosts.boot(directory, PackageFile.built(".deb"));
        hosts.startPlainMooseFs();
        hosts.machine("w1").run("sh", "-ec", CREATE_FILES, System.getProperty("mfsha.files", "0"));
        var runner = new GuideRunner(hosts);
        GuideDocument quickStart = GuideDocument.quickStartWithWitness();
        for (Step step : quickStart.steps("Create the cluster")) {
            assertThat(runner.run(quickStart, step)).isEmpty();
        }
        awaitProtectedLeader("m1");
        for (String name : CANDIDATES) {
            shell(name, PREPARE_CANDIDATE);
        }
        client = new ClientProbe(hosts.machine("w1").file("/mnt/mfs"));
        client.longestWaits();
    }

    @AfterEach
    void shutDownHosts() throws Exception {
        if (client != null) {
            client.close();
        }
        if (hosts != null) {
            hosts.saveLogsAndClose();
        }
    }

    @Test
    void leaveIsLikeARestartOfPlainMasterAndNoAdviceStartsASecondOne() throws Exception {
        shell("m1", "systemctl mask moosefs-master && rm /run/reloads");
        shell("m1", """
                mkdir -p /etc/mfs/mfsha.d/leader
                printf '#!/bin/sh\\ntouch /run/stopped; ls /mnt/mfs/absent\\n' >/etc/mfs/mfsha.d/leader/50-list
                chmod 755 /etc/mfs/mfsha.d/leader/50-list
                """);

        String output = shell("m1", "cd /mnt/mfs && mfsha leave --master --yes");
        System.out.println("mfsha leave --master: " + client.longestWaits());

        assertThat(output)
                .contains("Started and enabled the service moosefs-master")
                .doesNotContain("Restoring");
        assertThat(reloads("m1"))
                .as("the reload for the unmasking, while the cluster serves")
                .isOne();
        assertThat(hosts.machine("m1").file("/run/stopped"))
                .as("the trace of a stop hook")
                .doesNotExist();
        assertThat(shell("m1", "systemctl is-enabled moosefs-master mfsha || true"))
                .isEqualTo("enabled\ndisabled");
        assertDissolvedWithoutLeader();
        shell("m2", "mfsha leave --yes");
        assertThat(firstLineOfStatus("w1")).contains(DISSOLVED);
        shell("w1", "mfsha leave --yes");
        assertAcknowledgedLinesAreServed("m2");

        for (int i = 0; i < 3; i++) {
            shell("m1", "systemctl restart moosefs-master");
            System.out.println("restart of plain mfsmaster: " + client.longestWaits());
        }
    }

    @Test
    void interruptedLeaveCanBeUndoneOrCompleted() throws Exception {
        interrupt("m1", "before-stop", "--master");
        assertThat(firstLineOfStatus("m1")).contains(DISSOLVED);
        shell("m1", "mfsha leave --cancel");
        awaitProtectedLeader("m1");

        interrupt("m1", "after-stop", "--master");
        assertDissolvedWithoutLeader();
        shell("m1", "systemctl start mfsha && mfsha leave --cancel");
        awaitProtectedLeader("m1");
        client.longestWaits();

        interrupt("m1", "before-disable", "--master");
        hosts.crash("m1");
        hosts.awaitReboot("m1");
        assertThat(hosts.machine("m1").attempt("mfsha", "leave", "--cancel").output())
                .contains("run `mfsha leave` to complete it");
        assertDissolvedWithoutLeader();
        interrupt("m1", "after-start", "");
        assertThat(shell("m1", "mfsha leave")).contains("Started and enabled the service moosefs-master");
        client.longestWaits();
        assertAcknowledgedLinesAreServed("m2");
    }

    @Test
    void forcedLeaveEndsAnOutageWithoutReloadingSystemd() throws Exception {
        shell("m2", "systemctl mask moosefs-master && rm /run/reloads");
        shell("w1", "systemctl stop mfsha");
        hosts.crash("m1");
        Await.until(
                "m2 to lose its leader",
                Hosts.TIMEOUT,
                () -> firstLineOfStatus("m2").contains("NONE"));

        assertThat(shell("m2", "dpkg --install /root/mfsha_*.deb")).contains("run: systemctl daemon-reload");
        shell("m2", "mfsha leave --master --force --yes");

        assertThat(reloads("m2")).isZero();
        System.out.println("outage that mfsha leave --master --force ends: " + client.longestWaits());
        assertThat(shell("m2", "systemctl is-enabled moosefs-master")).isEqualTo("enabled");
        assertAcknowledgedLinesAreServed("m2");
    }

    @Test
    void chunkserverOfRebootingLeaderStopsAfterItHasJoinedTheSuccessor() throws Exception {
        shell("m1", "mfsha switchover");
        awaitProtectedLeader("m2");
        System.out.println("mfsha switchover: " + client.longestWaits());

        hosts.machine("m2").attempt("systemctl", "reboot"); // The shutdown may kill the command.
        hosts.machine("m2").awaitShutdown();
        System.out.println("shutdown of a leader with a chunkserver and a mount: " + client.longestWaits());
        hosts.awaitReboot("m2");
        awaitProtectedLeader("m1");
        System.out.println("return of that host: " + client.longestWaits());

        // The entry turns on the temporary maintenance mode (csdb.c, CSDB_OP_MAINTENANCETMP).
        String epoch = "%06d".formatted(hosts.leader().orElseThrow().epoch());
        assertThat(shell("m1", "cat /var/lib/mfsha/leader-log/*" + epoch + "* | grep CSDBOP || true"))
                .contains("CSDBOP(6,");
        assertThat(shell("m2", "journalctl --unit=mfsha --unit=moosefs-chunkserver --output=cat"))
                .containsSubsequence("Stopped mfsha", "Stopping moosefs-chunkserver");
        assertAcknowledgedLinesAreServed("m1");
    }

    /** Kills {@code mfsha leave} before or after it runs systemctl with a verb, such as {@code before-stop}. */
    private void interrupt(String host, String step, String options) throws Exception {
        Commands.Result result = hosts.machine(host)
                .attempt("sh", "-c", "touch /run/kill-" + step + "; mfsha leave --yes " + options + "; echo exit $?");
        assertThat(result.output()).endsWith("exit 137");
    }

    private void assertDissolvedWithoutLeader() throws Exception {
        Await.until(
                "the loss of the leader",
                Hosts.TIMEOUT,
                () -> firstLineOfStatus("m2").startsWith("Leader:     NONE"));
        for (String command :
                List.of("maintenance m2 off", "leave --cancel", "failover --yes", "force-new-cluster --yes")) {
            Commands.Result result = hosts.machine("m2").attempt("sh", "-c", "mfsha " + command);
            assertThat(result.exit()).as("%s: %s", command, result.output()).isOne();
        }
        for (String host : List.of("m2", "w1")) {
            assertThat(firstLineOfStatus(host)).contains(DISSOLVED);
            assertThat(hosts.machine(host).attempt("mfsha", "status").output()).doesNotContain("maintenance");
        }
        assertThat(shell("m2", "ip address")).doesNotContain("10.77.0.100");
    }

    /** Reads through a new mount, which has no cache. */
    private void assertAcknowledgedLinesAreServed(String host) throws Exception {
        List<String> acknowledged = client.acknowledgedLines();
        shell(host, "mkdir /mnt/new && mfsmount /mnt/new >/dev/null 2>&1");
        // An interrupted append can leave zero bytes; see moosefs-defects.md.
        assertThat(shell(host, "tr -d '\\000' </mnt/new/log").lines()).containsSubsequence(acknowledged);
    }

    private void awaitProtectedLeader(String name) throws Exception {
        Await.until(
                name + " to lead with a hot standby, after its recovery",
                Hosts.TIMEOUT,
                () -> hosts.leader()
                        .filter(status -> status.node().equals(name) && !status.recovering())
                        .filter(status -> !status.synchronous().isEmpty())
                        // The sandbox must also permit the interposer's self-test.
                        .filter(status -> !status.hasProblem("interposer-unverified"))
                        .filter(status -> status.nodes().stream().anyMatch(AgentStatus.Node::hot))
                        .isPresent());
    }

    private String firstLineOfStatus(String host) throws IOException, InterruptedException {
        return hosts.machine(host)
                .attempt("mfsha", "status")
                .output()
                .lines()
                .findFirst()
                .orElse("");
    }

    private int reloads(String host) throws Exception {
        Path file = hosts.machine(host).file("/run/reloads");
        return Files.exists(file) ? Files.readAllLines(file).size() : 0;
    }

    private String shell(String host, String script) throws Exception {
        return hosts.machine(host).run("sh", "-ec", script);
    }
}
