package org.mfsha.lab.safesetup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.mfsha.lab.RequiresLab;
import org.mfsha.lab.system.Await;
import org.mfsha.lab.system.Commands;

/** Tests {@code mfsha init HOST...} on machines with systemd and ssh, on which a plain MooseFS is running. */
@Tag("long")
@RequiresLab
@Timeout(900)
class SetupLabTest {
    private static final String INIT = "mfsha init m2 --witness w1 --address 10.77.0.11";
    private static final String READY = "The cluster is ready to adopt";

    /** Prints everything that the setup may change. */
    private static final String STATE = """
            find /etc/mfs /etc/network -type f -printf '%p %u %g %m ' -exec cksum {} ';' | sort
            ls -d /var/lib/mfsha /etc/systemd/system/*.wants/* 2>/dev/null || true
            hostname -I
            pgrep -f 'sbin/mfs.* -f start$' || true
            """;

    /** Kills the caller of a program before or after a call with the argument that a file in /run names. */
    private static final String INSTALL_WRAPPERS = """
            cat >/usr/local/sbin/systemctl <<'END'
            #!/bin/sh
            for word; do if rm "/run/kill-before-$word" 2>/dev/null; then kill -KILL $PPID; exit 1; fi; done
            PATH=/usr/sbin:/usr/bin "${0##*/}" "$@" || exit
            echo "$*" >>/run/calls
            for word; do if rm "/run/kill-after-$word" 2>/dev/null; then kill -KILL $PPID; fi; done
            END
            chmod +x /usr/local/sbin/systemctl
            ln /usr/local/sbin/systemctl /usr/local/sbin/mfschunkserver
            """;

    /** Makes ssh ask about the host key of m2 and for its password, and records the questions. */
    private static final String REQUIRE_PASSWORD = """
            cat >/root/.ssh/config <<'END'
            Host m2
            PubkeyAuthentication no
            StrictHostKeyChecking ask
            END
            cat >/root/answer <<'END'
            #!/bin/sh
            case $1 in *password*) echo secret ;; *) echo yes ;; esac | tee -a /run/answers
            END
            chmod +x /root/answer
            """;

    private Hosts hosts;
    private int directories;

    @BeforeEach
    void startPlainMooseFs(@TempDir Path directory) throws Exception {
        assumeTrue(
                Files.isExecutable(Path.of("/usr/sbin/dropbear")),
                "dropbear is not installed: run scripts/setup --ssh");
        hosts = Hosts.boot(directory, PackageFile.built(".deb"));
        hosts.startPlainMooseFs();
        install("m1");
        install("m2");
    }

    @AfterEach
    void shutDownHosts() throws Exception {
        if (hosts != null) {
            hosts.saveLogsAndClose();
        }
    }

    @Test
    void unsuitableHostsAndDryRunChangeNothingAndLeaveUndoesTheSetup() throws Exception {
        assertRefused(INIT + " m3@10.77.0.13", "m3: could not log in", "w1: mfsha is not installed");
        install("w1");

        shell("m2", "mv /usr/sbin/mfsmaster /root/");
        shell("w1", "cp /etc/mfs/mfsha.cfg /root/; echo 'CANDIDATES = x1@10.77.0.31' >>/etc/mfs/mfsha.cfg");
        assertRefused(INIT, "install the moosefs-master package", "w1: /etc/mfs/mfsha.cfg already exists", "x1@");
        shell("m2", "cd /usr/sbin; printf '#!/bin/sh\\necho version: 3.0.99-1\\n' >mfsmaster; chmod +x mfsmaster");
        shell("w1", "cp /root/mfsha.cfg /etc/mfs/; mfsha keygen /etc/mfs/mfsha.key");
        assertRefused(INIT, "m2: MooseFS 3.0.99 is installed", "the key of another cluster");
        shell("w1", "rm /etc/mfs/mfsha.key");

        shell("m2", """
                mv /root/mfsmaster /usr/sbin/
                echo '* / rw' >/etc/mfs/mfsexports.cfg
                install -o mfs /var/lib/mfs/metadata.mfs.empty /var/lib/mfs/metadata.mfs
                mfsmaster start
                """);
        assertRefused(INIT, "m2: an mfsmaster is running");
        shell("m2", "mfsmaster stop");
        assertRefused(INIT, "m2: /var/lib/mfs has MooseFS metadata");
        shell("m2", "rm -f /etc/mfs/mfsexports.cfg /var/lib/mfs/metadata.mfs /var/lib/mfs/metadata.mfs.back*");

        List<String> before = state();
        assertThat(shell("m1", INIT + " --dry-run --yes"))
                .containsSubsequence("on m1", "add the address", "on m2", "disable the", "on w1", "DELAY = 1");
        assertThat(failure("echo no | " + INIT)).contains("cancelled");
        assertThat(state()).isEqualTo(before);

        shell("m2", "echo root:secret | chpasswd -c SHA512; echo 'printf Welcome' >/root/.bashrc");
        shell("m1", REQUIRE_PASSWORD);
        assertThat(shell("m1", "echo yes | SSH_ASKPASS=/root/answer SSH_ASKPASS_REQUIRE=force " + INIT))
                .contains(READY, "backup job");
        assertThat(shell("m1", "cat /run/answers")).isEqualTo("yes\nsecret");

        for (String name : hosts.names().reversed()) {
            assertThat(shell(name, "mfsha leave --yes")).doesNotContain("WARNING", "Kept");
        }
        Predicate<String> remains =
                Pattern.compile("mfsha\\.(cfg|key)|/var/lib/mfsha").asPredicate();
        assertThat(state().stream().filter(remains.negate()))
                .containsExactlyElementsOf(
                        before.stream().filter(remains.negate()).toList());
        assertServes();
    }

    @Test
    void setupContinuesAfterAnInterruptionAtEachStep() throws Exception {
        install("w1");
        for (String name : hosts.names()) {
            shell(name, INSTALL_WRAPPERS);
        }
        // A metalogger on the witness, and a metalogger and a chunkserver at an address that belongs to no node.
        shell("w1", """
                echo 'MASTER_RECONNECTION_DELAY = 7' >/etc/mfs/mfsmetalogger.cfg
                mfsmetalogger start
                ip address add 10.77.0.40/24 dev eth0
                install -d -o mfs /srv/logger
                printf 'DATA_PATH = /srv/logger\\nBIND_HOST = 10.77.0.40\\n' >/srv/logger.cfg
                mfsmetalogger -c /srv/logger.cfg start
                install -d -o mfs /srv/store /srv/disk
                echo /srv/disk >/srv/hdd.cfg
                printf '%s\\n' 'DATA_PATH = /srv/store' 'HDD_CONF_FILENAME = /srv/hdd.cfg' \\
                    'BIND_HOST = 10.77.0.40' 'CSSERV_LISTEN_PORT = 9522' >/srv/store.cfg
                mfschunkserver -c /srv/store.cfg start
                """);
        shell("m1", "touch /etc/mfs/mfshdd.cfg"); // A chunkserver that is stopped, and has no mfschunkserver.cfg.

        interrupt("m1", "before-is-enabled");
        failToWriteConfiguration("m1");
        interrupt("m1", "before-test");
        interrupt("m2", "before-disable");
        interrupt("m2", "after-disable");
        failToWriteConfiguration("m2");
        interrupt("m2", "before-reload");
        interrupt("w1", "after-reload");
        interrupt("m1", "before-enable");
        interrupt("m1", "after-enable");
        interrupt("m2", "after-enable");
        interrupt("w1", "after-enable");
        String output = shell("m1", INIT);

        assertThat(output).contains("on m1: none", "on m2: none", "on w1: none", READY, "chunkservers on 10.77.0.40:");
        for (String name : hosts.names()) {
            assertThat(shell(
                            name,
                            "grep -h '^MASTER_RECON\\|^METALOGGERS' /etc/mfs/mfschunkserver.cfg /etc/mfs/mfsha.cfg"))
                    .isEqualTo("MASTER_RECONNECTION_DELAY = 1\nMETALOGGERS = 10.77.0.21, 10.77.0.40");
        }
        assertThat(shell("w1", "grep ^MASTER /etc/mfs/mfsmetalogger.cfg"))
                .as("a reload would stop the metalogger of a newer MooseFS, so its file is not changed")
                .isEqualTo("MASTER_RECONNECTION_DELAY = 7");
        assertThat(shell("m2", "cat /run/calls")).containsOnlyOnce("mfschunkserver.cfg reload");
        shell("m1", printedEdit(output) + " && mfsha adopt");
        assertServes();
        assertThat(shell("m1", INIT)).contains("already set up");
    }

    @Test
    void rebootStartsThePlainMasterBeforeTheAdoptionAndNeverAfterIt() throws Exception {
        install("w1");
        shell("m1", INSTALL_WRAPPERS);
        interrupt("m1", "before-enable");
        reboot("m1");
        assertServes();
        shell("m1", "sed -i 's/^.* m1$/127.0.1.1 m1/' /etc/hosts");
        assertThat(shell("m1", INIT + " --yes"))
                .contains("add the address", "Point the name m1 to 10.77.0.11", READY)
                .doesNotContain("disable");

        shell("m1", "systemctl stop moosefs-master");
        awaitStatus("the mfsmaster that is to be adopted is not running");
        assertThat(failure("mfsha adopt")).contains("is not running: start it");
        reboot("m2");
        reboot("m1");
        assertPlainMasterServes();

        shell("m1", printedEdit(failure("mfsha adopt")));
        reboot("m1");
        assertPlainMasterServes();
        shell("m1", "systemctl restart lab-network");
        assertPlainMasterServes();

        shell("m1", INIT); // Waits until the other agents are reachable again.
        shell(
                "m1",
                "nft add table inet test; nft add chain inet test incoming '{ type filter hook input priority 0; }'");
        shell("m1", "nft add rule inet test incoming tcp dport 9419 drop"); // This makes the drain fail.
        assertThat(failure("mfsha adopt")).contains("it is still serving");
        shell("m1", "nft delete table inet test; systemctl restart moosefs-master");
        assertPlainMasterServes();

        assertThat(shell("m1", "mfsha adopt")).containsSubsequence("Replacing", "this node is the leader");
        hosts.awaitSteadyState();
        reboot("m1");
        assertThat(shell("m1", "systemctl show --value --property=ExecMainPID moosefs-master"))
                .isEqualTo("0");
        awaitStatus("Leader:     m2");
        assertThat(shell("m1", "hostname -I")).isEqualTo("10.77.0.11");
        assertServes();
    }

    /** MooseFS 4 writes entries by itself, so its agent notices the restore even without the check that this tests. */
    @Test
    @Tag("only-moosefs3")
    void mistakesBeforeTheAdoptionDoNotChangeWhichMetadataIsServed() throws Exception {
        install("w1");
        shell("m2", "cd /usr/share/doc/moosefs-master/examples; cp mfsmaster.cfg mfsexports.cfg /etc/mfs/");
        assertThat(shell("m2", "! mfsha init w1 --witness m1@10.77.0.100 --virtual-ip 10.77.0.101 --yes"))
                .contains("m2: a master serves at the name mfsmaster");
        shell("m1", printedEdit(shell("m1", INIT + " --yes")));

        assertThat(shell("m1", "systemctl stop mfsha; cp -p /etc/mfs/mfsha.key /root/; dpkg --purge mfsha"))
                .contains("before this host reboots");
        PackageFile.restoreCache(hosts.machine("m1"));
        install("m1");
        restartMaster("cp -p metadata.mfs /root/");
        shell("m1", "mv /var/lib/mfsha /root/; mv /root/mfsha.key /etc/mfs/; " + INIT + " --yes");
        assertThat(failure("mfsha leave --master --force --yes")).contains("no restorable data");

        // Without a client, MooseFS 3 writes no entry that would differ from those that the restore has undone.
        shell("w1", "cd /mnt/mfs; mv existing renamed; mkdir $(seq 50); cd /; umount /mnt/mfs");
        restartMaster("cp -p /root/metadata.mfs .");
        Pattern conflict = Pattern.compile("restored older metadata|differs between");
        Await.until(
                "the agent to reject the changelogs",
                Hosts.TIMEOUT,
                () -> conflict.matcher(shell("m1", "mfsha status || true")).find());
        assertThat(failure("mfsha adopt")).contains("not ready");

        restartMaster("mv changelog.*.mfs /root/");
        shell("m1", INIT + " && mfsha adopt");
        hosts.awaitSteadyState();
        shell("m1", "mfsha leave --master --yes");
        assertThat(shell("w1", "mfsmount /mnt/mfs >/dev/null 2>&1; ls /mnt/mfs"))
                .isEqualTo("existing");
    }

    /** Runs a script in the data directory of the plain mfsmaster while that is stopped. */
    private void restartMaster(String script) throws Exception {
        shell("m1", "systemctl stop moosefs-master; cd /var/lib/mfs; " + script + "; systemctl start moosefs-master");
        Await.until(
                "mfsmaster to listen",
                Hosts.TIMEOUT,
                () -> shell("m1", "ss -ltn").contains(":9421"));
    }

    private void install(String host) throws Exception {
        shell(host, "dpkg --install /root/mfsha_*.deb");
    }

    private void assertRefused(String command, String... reasons) throws Exception {
        List<String> before = state();
        assertThat(failure(command + " --yes")).contains("no host was changed").contains(reasons);
        assertThat(state()).isEqualTo(before);
    }

    /** Kills the process that sets up a host, at a step such as {@code before-enable}. */
    private void interrupt(String host, String step) throws Exception {
        shell(host, "touch /run/kill-" + step);
        String output = failure(INIT + " --yes");
        assertThat(hosts.machine(host).file("/run/kill-" + step)).as(output).doesNotExist();
        if (!host.equals("m1")) {
            assertThat(output).contains(host + ": the ssh connection has ended", "Repeat this command");
        }
        assertServes();
    }

    /** A mount point cannot be replaced. */
    private void failToWriteConfiguration(String host) throws Exception {
        shell(host, "mount --bind /etc/mfs/mfsha.cfg /etc/mfs/mfsha.cfg");
        assertThat(failure(INIT + " --yes")).contains(host + ": could not write /etc/mfs/mfsha.cfg");
        assertThat(shell(host, "ls /etc/mfs; systemctl is-enabled moosefs-master"))
                .doesNotContain("mfsha.key", "awaiting-adoption");
        shell(host, "umount /etc/mfs/mfsha.cfg");
    }

    private void reboot(String host) throws Exception {
        hosts.machine(host).attempt("systemctl", "reboot"); // The shutdown may kill the command.
        hosts.awaitReboot(host);
        for (String name : hosts.names()) {
            shell(name, "ip neighbour flush all"); // Unlike a real host, the machine has a new hardware address.
        }
    }

    private void assertPlainMasterServes() throws Exception {
        assertServes();
        awaitStatus("the unmanaged mfsmaster on m1 serves");
        assertThat(shell("m1", "systemctl is-active moosefs-master; hostname -I"))
                .contains("10.77.0.100", "10.77.0.11");
        assertThat(shell("m2", "systemctl is-active moosefs-master || true")).isEqualTo("inactive");
    }

    /** Creates a directory, and checks that all earlier ones still exist. */
    private void assertServes() throws Exception {
        directories++;
        assertThat(shell("w1", "mkdir -p /mnt/mfs/steps/" + directories + "; ls /mnt/mfs/steps")
                        .lines())
                .hasSize(directories);
    }

    private void awaitStatus(String text) throws Exception {
        Await.until(
                "the status to show: " + text,
                Hosts.TIMEOUT,
                () -> shell("m1", "mfsha status || true").contains(text));
    }

    private static String printedEdit(String output) {
        assertThat(output).contains("sed -i");
        return output.lines()
                .filter(line -> line.contains("sed -i"))
                .findFirst()
                .orElseThrow();
    }

    private List<String> state() throws Exception {
        List<String> lines = new ArrayList<>();
        for (String name : hosts.names()) {
            shell(name, STATE).lines().forEach(line -> lines.add(name + ": " + line.strip()));
        }
        return lines;
    }

    /** Runs a command on m1 that must fail, and returns its output. */
    private String failure(String script) throws Exception {
        Commands.Result result = hosts.machine("m1").attempt("sh", "-c", script);
        System.out.println(result.output());
        assertThat(result.exit()).as(result.output()).isNotZero();
        return result.output();
    }

    private String shell(String host, String script) throws IOException, InterruptedException {
        return hosts.machine(host).run("sh", "-ec", script);
    }
}
