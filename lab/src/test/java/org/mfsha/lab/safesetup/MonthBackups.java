package org.mfsha.lab.safesetup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.mfsha.lab.safesetup.GuideDocument.page;
import static org.mfsha.lab.safesetup.Hosts.CLIENT;
import static org.mfsha.lab.safesetup.MonthSite.ALL_HOSTS;

import java.nio.file.Files;
import java.time.Instant;
import java.util.List;
import org.mfsha.lab.system.Await;
import org.mfsha.lab.system.Commands;

/** Carries backups to the client's host, and rebuilds the site from one. */
final class MonthBackups {
    private static final GuideDocument GUIDE = page("backup");
    private static final String TIMER = "mfsha-backup.timer";
    private static final String METRIC = "mfsha_backup_timestamp_seconds";

    /** Leaves only the chunkserver's settings and its disk for the chunks. */
    private static final String REINSTALL = """
            systemctl disable --now app mfsha moosefs-master
            systemctl stop /mnt/mfs mfsha-online
            rm -rf /var/lib/mfsha /var/backups/mfsha /etc/mfs/mfsha* /etc/mfs/mfsmaster.cfg /etc/mfs/mfsexports.cfg
            find /var/lib/mfs -mindepth 1 -delete
            dpkg --purge mfsha
            """;

    private final MonthSite site;
    private final Hosts hosts;

    MonthBackups(MonthSite site) {
        this.site = site;
        hosts = site.hosts();
    }

    void backUpByTimer() throws Exception {
        assertThat(site.unitProperty("m2", TIMER, "UnitFileState")).isEqualTo("disabled");
        site.editUnit("m2", "mfsha-backup.service", """
                [Service]
                ExecStartPost=rsync -a --delete /var/backups/mfsha/ backup:mfsha-%H/""");
        site.shell("m1", "mfsha maintenance m2 on");
        site.shell("m1", "mkdir /mnt/mfs/before-the-timer");
        double start = Instant.now().toEpochMilli() / 1e3;

        site.runFirstBlock("backup", "Back up every hour");
        assertThat(site.unitProperty("m2", TIMER, "NextElapseUSecRealtime")).isNotEmpty();
        site.shell("m1", "systemctl disable --now " + TIMER);
        site.editUnit("m2", TIMER, "[Timer]\nOnActiveSec=1\nAccuracySec=1\nRandomizedDelaySec=0");
        site.awaitOutput("m2", "journalctl --quiet --unit=mfsha-backup", "Finished|Failed");
        site.shell("m2", "systemctl disable --now " + TIMER + "; mfsha maintenance m2 off");

        assertThat(site.shell("m2", "journalctl --quiet --unit=mfsha-backup"))
                .contains("is current and verified")
                .doesNotContain("Failed", "WARNING");
        assertThat(site.shell("m3", """
                rsync -a backup:mfsha-m2/ /root/copy
                mfsha restore --from /root/copy --latest --into /var/lib/mfs.trial >/dev/null
                mfsmetadump /var/lib/mfs.trial/metadata.mfs | grep before-the-timer
                """)).contains("before-the-timer");
        for (String name : Hosts.TRIO) {
            site.awaitStatus(name, "Backup: +\\d+ min ago, in /var/backups/mfsha on m2");
            String metrics = "curl -fsS http://" + name + ":9431/metrics | awk '/^" + METRIC + "/ { print $2 }'";
            String seconds = Await.lastValue(Hosts.TIMEOUT, () -> site.shell(CLIENT, metrics), text -> !text.isEmpty());
            assertThat(Double.parseDouble(seconds))
                    .isBetween(start, Instant.now().toEpochMilli() / 1e3);
        }
        site.assertHealthy("a backup by the timer");
    }

    void loseAllCandidatesAndRebuild() throws Exception {
        List<CodeBlock> backUp = GUIDE.section("Back up the metadata");
        site.shell("m1", "mfsha backup /var/backups/mfsha"); // The next one is incremental.
        site.awaitWrites(ALL_HOSTS);
        site.shell(CLIENT, "mkdir /mnt/mfs/just-before");
        List<String> confirmed = site.confirmed(ALL_HOSTS);
        site.run(GUIDE, backUp.getFirst());
        site.shell(CLIENT, "mkdir /mnt/mfs/too-late");
        site.run(GUIDE, backUp.getLast());

        loseAllCandidates();
        restore();

        assertThat(site.throughNewMount("ls").lines()).contains("just-before").doesNotContain("too-late");
        site.assertStored(confirmed);
        System.out.println("the backup has all " + confirmed.size() + " files from before the command");

        createClusterAndStartServices();
        site.assertHealthy("the rebuild");
        site.assertStored(confirmed);
        site.assertNothingLost();
    }

    private void loseAllCandidates() throws Exception {
        site.on(Hosts.TRIO, "systemctl enable mfsha-reboot.timer"); // The removal of the package must undo this.
        for (String name : Hosts.TRIO) {
            hosts.crash(name);
        }
        for (String name : Hosts.TRIO) {
            hosts.awaitReboot(name, REINSTALL);
            assertThat(site.shell(name, "find /etc/systemd/system -name 'mfsha*.timer'"))
                    .isEmpty();
            PackageFile.restoreCache(hosts.machine(name));
        }
    }

    /** The client takes the part of the guide's witness, but has no cluster to leave. */
    private void restore() throws Exception {
        site.shell(CLIENT, "systemctl stop --no-block app");
        String mount = site.shell(CLIENT, "pgrep --oldest --exact mfsmount");
        site.shell("m1", "rsync -a backup:mfsha-m1/ /root/backup");
        List<Step> steps = GUIDE.section("Restore from a backup").stream()
                .flatMap(block -> block.steps(Hosts.TRIO).stream())
                .filter(step -> !step.command().startsWith("mfsha leave"))
                .map(step -> step.hosts().equals(List.of("w1")) ? step.on(CLIENT) : step)
                .toList();
        for (Step step : steps) {
            site.run(GUIDE, List.of(step));
            if (step.command().startsWith("umount")) {
                site.shell(CLIENT, "kill -KILL " + mount + " || [ ! -e /proc/" + mount + " ]");
            } else if (step.command().startsWith("mfscli -SCS")) {
                site.awaitOutput(CLIENT, step.command(), "(?s)(\\s9422\\s.*){3}");
                assertThat(site.throughNewMount("flock --nonblock app/m1.lock echo free || echo locked"))
                        .as("the lock in the backup, which a later step must release")
                        .isEqualTo("locked");
            }
        }
    }

    /** m1 already has two addresses. The services forget the writes and the errors that have followed the backup. */
    private void createClusterAndStartServices() throws Exception {
        site.runFirstBlock("quick-start", "1. Install the package");
        Commands.Result init = hosts.machine("m1").runWithInput("yes\n", "mfsha", "init", "m2", "m3");
        System.out.println(init.output());
        assertThat(init.exit()).as(init.output()).isZero();
        site.runFirstBlock("quick-start", "4. Adopt the running mfsmaster");

        site.shell(CLIENT, "systemctl stop app; systemctl reset-failed app");
        for (String name : ALL_HOSTS) {
            Files.writeString(hosts.machine(name).file("/root/confirmed"), "");
            Files.writeString(hosts.machine(name).file("/root/errors"), "");
            site.shell(name, "systemctl enable --now app");
        }
    }
}
