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
import org.mfsha.lab.system.Await;
import org.mfsha.lab.system.Commands;

/** Sets up mfsha at sites that differ from the quick start's, while their file system is in use. */
@Tag("long")
@RequiresLab
@Timeout(1_500)
class ExistingSitesLabTest {
    private static final String INIT = "mfsha init m2 --witness w1 --yes";

    /** Gives m1 its own address, and leaves mfsmaster and the virtual IP to a failover manager. */
    private static final String FREE_THE_MASTER = """
            systemctl disable --now moosefs-master
            sed -i s/10.77.0.100/10.77.0.11/ /etc/network/interfaces
            systemctl restart lab-network
            """;

    /** The scripts of a classic site, which record their calls. */
    private static final String SCRIPTS = """
            printf '#!/bin/sh\\necho up >>/run/events; exec mfsmaster start\\n' >/usr/local/sbin/up
            printf '#!/bin/sh\\necho down >>/run/events; exec mfsmaster stop\\n' >/usr/local/sbin/down
            chmod +x /usr/local/sbin/up /usr/local/sbin/down
            """;

    /** Without a prefix length, keepalived adds the address as /32. */
    private static final String START_KEEPALIVED = """
            cat >/etc/keepalived/keepalived.conf <<END
            global_defs {
                script_user root
            }
            vrrp_instance mfs {
                state BACKUP
                nopreempt
                interface eth0
                virtual_router_id 10
                advert_int 3
                virtual_ipaddress {
                    10.77.0.100
                }
                notify_master /usr/local/sbin/up
                notify_stop /usr/local/sbin/down
            }
            END
            systemctl enable --now keepalived
            """;

    /** Debian's scripts for ucarp add the address as /32 with a label. */
    private static final String START_UCARP = """
            sed -i '1a ip address add 10.77.0.100/32 dev eth0 label eth0:ucarp' /usr/local/sbin/up
            sed -i '1a ip address delete 10.77.0.100/32 dev eth0' /usr/local/sbin/down
            echo '    ucarp-vip 10.77.0.100' >>/etc/network/interfaces
            setsid ucarp -z -n -i eth0 -s $(hostname -I) -v 10 -b 3 -p secret -a 10.77.0.100 \\
                -u /usr/local/sbin/up -d /usr/local/sbin/down </dev/null >/dev/null 2>&1 &
            echo $! >/run/ucarp.pid
            """;

    /** Changes the paths that are built into mfsmaster, as a build for another prefix does. */
    private static final String INSTALL_IN_PREFIX = """
            systemctl disable --now moosefs-master
            mkdir -p /opt/sbin /opt/var /opt/mfs
            sed 's:/etc/mfs/:/opt/mfs/:g; s:/var/lib/mfs:/opt/var/mfs:g' /usr/sbin/mfsmaster >/opt/sbin/mfsmaster
            chmod +x /opt/sbin/mfsmaster
            rm /usr/sbin/mfsmaster
            mv /var/lib/mfs /opt/var/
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
        for (String name : hosts.names()) {
            shell(name, "dpkg --install /root/mfsha_*.deb");
        }
    }

    @AfterEach
    void shutDownHosts() throws Exception {
        if (hosts != null) {
            hosts.saveLogsAndClose();
        }
    }

    @Test
    void migratesFromKeepalived() throws Exception {
        startFailoverManager(START_KEEPALIVED);
        String master = shell("m1", "pgrep -o -x mfsmaster");
        assertThat(failure(INIT))
                .contains("keepalived controls the virtual IP 10.77.0.100 (/etc/keepalived/keepalived.conf)");

        shell("m2", """
                systemctl disable --now keepalived
                mv /etc/keepalived/keepalived.conf /etc/keepalived/keepalived.conf.old
                """);
        shell("m1", "mv /etc/keepalived/keepalived.conf /etc/keepalived/keepalived.conf.old");
        assertThat(failure(INIT)).contains("it still runs");
        shell("m1", """
                mkdir -p /run/systemd/system/keepalived.service.d
                printf '[Service]\\nKillMode=process\\nRestart=no\\n' >/run/systemd/system/keepalived.service.d/end.conf
                systemctl disable keepalived
                pids=$(cat /run/keepalived.pid /run/vrrp.pid); kill -STOP $pids; kill -KILL $pids
                """);
        shell("m1", INIT);
        assertThat(shell("m1", "pgrep -o -x mfsmaster; cat /run/events")).isEqualTo(master + "\nup");

        shell("m1", "cp /etc/keepalived/keepalived.conf.old /etc/keepalived/keepalived.conf");
        assertThat(failure("mfsha adopt --force")).contains("keepalived controls");
        shell("m1", "rm /etc/keepalived/keepalived.conf");
        adoptAndSwitchOver();
    }

    @Test
    void migratesFromUcarp() throws Exception {
        startFailoverManager(START_UCARP);
        String master = shell("m1", "pgrep -o -x mfsmaster");
        assertThat(failure(INIT))
                .contains("ucarp controls the virtual IP 10.77.0.100 (/etc/network/interfaces)")
                .contains("process " + shell("m1", "cat /run/ucarp.pid"))
                .doesNotContain("secret");

        for (String name : List.of("m2", "m1")) {
            shell(name, "kill -KILL $(cat /run/ucarp.pid)");
        }
        shell("m1", "sed -i /ucarp-/d /etc/network/interfaces");
        assertThat(failure(INIT)).contains("m2: ucarp controls", "no host was changed");
        shell("m2", "sed -i /ucarp-/d /etc/network/interfaces");
        shell("m1", INIT);
        assertThat(shell("m1", "pgrep -o -x mfsmaster; cat /run/events")).isEqualTo(master + "\nup");

        adoptAndSwitchOver();
    }

    @Test
    void adoptsMasterInItsOwnPrefixOnAHostNamedMfsmasterWithTwoCards() throws Exception {
        shell("m2", INSTALL_IN_PREFIX);
        shell("m1", INSTALL_IN_PREFIX + """
                mv /etc/mfs/mfsmaster.cfg /etc/mfs/mfsexports.cfg /opt/mfs/
                /opt/sbin/mfsmaster start </dev/null >/dev/null 2>&1
                hostname mfsmaster
                """);
        hosts.addSecondCard("m1");
        assertServes();

        String output = shell("m1", INIT + " --name m1 --address 10.77.0.11");

        assertThat(output).contains("Keep the name mfsmaster at the virtual IP").doesNotContain("Point the name");
        assertThat(shell("m1", "grep ^MASTER_ /etc/mfs/mfsha.cfg").lines())
                .containsOnly(
                        "MASTER_PROGRAM = /opt/sbin/mfsmaster",
                        "MASTER_CFG = /opt/mfs/mfsmaster.cfg",
                        "MASTER_DATA_PATH = /opt/var/mfs");
        assertThat(shell("m2", "grep ^MASTER_DATA /etc/mfs/mfsha.cfg; ls /opt/mfs")
                        .lines())
                .contains("MASTER_DATA_PATH = /opt/var/mfs", "mfsmaster.cfg", "mfsexports.cfg");
        shell(
                "m1",
                output.lines()
                        .filter(line -> line.contains("sed -i"))
                        .findFirst()
                        .orElseThrow());
        adoptAndSwitchOver();
    }

    private void startFailoverManager(String start) throws Exception {
        shell("m1", FREE_THE_MASTER + SCRIPTS + start);
        Await.until(
                "mfsmaster to listen",
                Hosts.TIMEOUT,
                () -> shell("m1", "ss -ltn").contains(":9421"));
        shell("m2", SCRIPTS + start);
        assertServes();
    }

    private void adoptAndSwitchOver() throws Exception {
        assertServes();
        shell("m1", "mfsha adopt");
        assertServes();
        hosts.awaitSteadyState();
        Await.until(
                "a switchover to be accepted",
                Hosts.TIMEOUT,
                () -> hosts.machine("m1").attempt("mfsha", "switchover", "m2").exit() == 0);
        assertServes();
        assertThat(shell("m1", "hostname -I")).isEqualTo("10.77.0.11");
        assertThat(shell("m2", "hostname -I")).isEqualTo("10.77.0.12 10.77.0.100");
        assertThat(shell("m2", "touch /run/events; cat /run/events")).doesNotContain("up");
    }

    /** Creates a directory, and checks that all earlier ones and the first file still exist. */
    private void assertServes() throws Exception {
        directories++;
        assertThat(shell("w1", "mkdir -p /mnt/mfs/steps/" + directories + "; ls /mnt/mfs/steps")
                        .lines())
                .hasSize(directories);
        assertThat(shell("w1", "cat /mnt/mfs/existing")).isEqualTo("existing");
    }

    /** Runs a command on m1 that must fail, and returns its output. */
    private String failure(String script) throws Exception {
        Commands.Result result = hosts.machine("m1").attempt("sh", "-c", script);
        assertThat(result.exit()).as(result.output()).isNotZero();
        return result.output();
    }

    private String shell(String host, String script) throws IOException, InterruptedException {
        return hosts.machine(host).run("sh", "-ec", script);
    }
}
