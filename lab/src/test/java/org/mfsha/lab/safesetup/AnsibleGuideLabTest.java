package org.mfsha.lab.safesetup;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.mfsha.lab.RequiresLab;
import org.mfsha.lab.system.Commands;

/**
 * Runs the commands of the Ansible guide on a site that is not prepared for mfsha. It then applies the doctor's
 * remedies, and boots the former master's host while there is no leader.
 */
@Tag("long")
@RequiresLab
@Timeout(1_800)
class AnsibleGuideLabTest {
    private static final GuideDocument GUIDE = GuideDocument.read("docs/guide/ansible.md");
    private static final String OPTIONS = "nofail,mfsdelayedinit,x-systemd.after=mfsha-online.service";

    /** A mount in MooseFS's own notation, a service that would also start without it, and a file with one copy. */
    private static final String INSTALL_APPLICATION = """
            mkdir -p /mnt/mfs
            echo 'mfsmaster: /mnt/mfs moosefs _netdev 0 0' >/etc/fstab
            cat >/etc/systemd/system/app.service <<END
            [Service]
            ExecStartPre=sh -c 'echo started | dd of=/mnt/mfs/starts oflag=append conv=notrunc,fsync'
            ExecStart=sh -c 'exec sleep infinity </mnt/mfs/starts'
            [Install]
            WantedBy=multi-user.target
            END
            systemctl daemon-reload; systemctl start /mnt/mfs; systemctl enable --now app
            cd /mnt/mfs
            mfscreatesclass -M /mnt/mfs -K 1 scratch
            touch single; mfssetsclass scratch single; echo data >single
            """;

    private Hosts hosts;

    @AfterEach
    void shutDownHosts() throws Exception {
        if (hosts != null) {
            hosts.saveLogsAndClose();
        }
    }

    @Test
    void guideLeadsFromAnUnpreparedSiteToAHostThatBootsSafely(@TempDir Path directory) throws Exception {
        startSite(directory);

        follow("1. Write the inventory");
        Files.write(
                hosts.machine("w1").file("/root/ansible/inventory.yml"),
                GUIDE.section("1. Write the inventory").getLast().text());
        assertThat(lastTask(follow("2. Prepare the cluster")))
                .contains("[boot-config] on m1:", "[single-copy] on m1, m2:", "has not been adopted");
        shell("m1", "systemctl is-active moosefs-master");

        follow("3. Change the address of the master's host");
        assertThat(lastTask(follow("4. Adopt the running mfsmaster")))
                .contains("Change your backup jobs", "[service-before-mount] on m1: app.service")
                .contains("change the type moosefs to fuse.mfsmount, and add the options " + OPTIONS)
                .doesNotContain("[boot-config]", "[config-problem]", "[check-failed]", "has not been adopted");
        assertThat(attempt("m2", "systemctl is-enabled moosefs-master").output())
                .endsWith("disabled");

        refuseConnectionToVirtualIp();
        applyRemedies();
        bootWithoutLeader();
    }

    private void refuseConnectionToVirtualIp() throws Exception {
        String run = "cd ansible; rm host_vars/m1.yml; ansible-playbook -i inventory.yml site.yml";

        assertThat(lastTask(attempt("w1", run).output())).contains("Ansible reaches m1 at the virtual IP");
    }

    private void startSite(Path directory) throws Exception {
        hosts = Hosts.boot(directory, PackageFile.built(".deb"));
        hosts.startPlainMooseFs();
        shell("m1", INSTALL_APPLICATION);
        for (String name : Hosts.NAMES) {
            shell(name, "sed -i 's/.* m1$/10.77.0.100 m1/' /etc/hosts");
            shell(name, "rm -rf /var/lib/apt/lists/*"); // The apt module would parse them in every task.
        }
        Files.writeString(hosts.machine("w1").file("/root/.ansible.cfg"), Playbook.CONFIGURATION);
    }

    private void applyRemedies() throws Exception {
        shell("m1", "sed -i 's/moosefs _netdev/fuse.mfsmount _netdev," + OPTIONS + "/' /etc/fstab");
        Path dropIns = Files.createDirectory(hosts.machine("m1").file("/etc/systemd/system/app.service.d"));
        Files.write(
                dropIns.resolve("override.conf"),
                GuideDocument.page("setup")
                        .chapter("Make mounts and services wait for a leader")
                        .blocks()
                        .getLast()
                        .text());
        shell("m1", "echo 'SILENCED_FINDINGS = single-copy' >>/etc/mfs/mfsha.cfg; mfsha reload");

        assertThat(attempt("m1", "systemctl daemon-reload; mfsha doctor -v").output())
                .contains("Silenced: [single-copy]")
                .containsPattern("(?s)Passed:.*the mount /mnt/mfs at boot");
    }

    private void bootWithoutLeader() throws Exception {
        shell("w1", "systemctl stop mfsha");
        shell("m2", "systemctl stop mfsha");
        hosts.crash("m1");
        hosts.awaitReboot("m1", "true");
        assertThat(shell("m1", "systemctl start mfsha; systemctl list-jobs")).contains("mnt-mfs.mount", "app.service");
        assertThat(shell("m1", "ls /mnt/mfs")).isEmpty();

        shell("w1", "systemctl start mfsha");
        shell("m2", "systemctl start mfsha");
        assertThat(shell("m1", "systemctl start app; cat /mnt/mfs/starts")).isEqualTo("started\nstarted");
    }

    /** Runs the commands of a section, and returns the output of the last one. */
    private String follow(String section) throws Exception {
        List<Step> steps = GUIDE.section(section).stream()
                .flatMap(block -> block.steps(Hosts.NAMES).stream())
                .toList();
        assertThat(steps).as(section).isNotEmpty();
        String output = "";
        for (Step step : steps) {
            for (String host : step.hosts()) {
                output = shell(host, step.command());
            }
        }
        return output;
    }

    private static String lastTask(String output) {
        return output.substring(output.lastIndexOf("TASK ["));
    }

    private String shell(String host, String script) throws Exception {
        Commands.Result result = attempt(host, script);
        assertThat(result.exit())
                .as("%s: %s%n%s", host, script, result.output())
                .isZero();
        return result.output();
    }

    private Commands.Result attempt(String host, String script) throws Exception {
        Commands.Result result = hosts.machine(host)
                .execute(Duration.ofMinutes(10), "", List.of("bash", "-ec", "cd; export LC_ALL=C.UTF-8; " + script));
        System.out.println("[root@" + host + " ~]# " + script + "\n" + result.output());
        return result;
    }
}
