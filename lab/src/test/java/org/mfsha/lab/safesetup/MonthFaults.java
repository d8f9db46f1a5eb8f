package org.mfsha.lab.safesetup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.mfsha.lab.safesetup.MonthSite.ALL_HOSTS;

import java.util.List;

/** Replaces a leader that is lost with its disks, and then cuts the power of all nodes. */
final class MonthFaults {
    private static final String REINSTALL = """
            systemctl disable --now app mfsha
            mv /var/lib/mfsha /root/old-disk
            rm /etc/mfs/mfsha.cfg /etc/mfs/mfsha.key /etc/mfs/mfsmaster.cfg /etc/mfs/mfsexports.cfg
            find /srv/chunks /var/lib/mfs -mindepth 1 -delete
            """;

    private static final String SWAP_DISKS = """
            systemctl stop mfsha
            mv /var/lib/mfsha /root/disk; mv /root/old-disk /var/lib/mfsha; mv /root/disk /root/old-disk
            systemctl start --no-block mfsha
            """;

    private final MonthSite site;
    private final Hosts hosts;

    MonthFaults(MonthSite site) {
        this.site = site;
        hosts = site.hosts();
    }

    void replaceLeaderAndCutPower() throws Exception {
        loseAndReplaceLeader();
        cutPowerAndBootTheOldDisk();

        site.assertNothingLost();
    }

    private void loseAndReplaceLeader() throws Exception {
        site.makeLeader("m2");
        site.shell("m2", "systemd-run --service-type=exec -p StandardInput=file:/mnt/mfs/app/m1.log sleep infinity");
        hosts.crash("m2");
        site.awaitWrites(List.of("m1", "m3", Hosts.CLIENT));
        site.awaitStatus("m1", "(?s)appends-at-risk.*/app/m1.log \\(inode \\d+, open on m2\\)");

        site.awaitStatus("m1", "(?s)absent-mount-holds-locks.*mfsha evict m2");
        assertThat(site.shell("m1", "mfsha evict m2 --yes")).contains("/app/m2.lock");

        assertThat(site.shell("m1", "cat /var/lib/mfsha/peer-sessions")).containsPattern("m2 \\d{13}");
        hosts.awaitReboot("m2", REINSTALL);
        site.runner().acceptFindings("single-copy"); // The chunks of m2 are lost too.
        site.runFirstBlock("nodes", "Replace a host");
        site.shell("m2", "systemctl enable --now app");
        hosts.awaitSteadyState();
        site.shell("m1", "mfsha switchover m2"); // It must not report the dead mount again.
        site.assertHealthy("the replacement");
    }

    /** No agent remembers the replacement's messages now, and the old disk's vote would give m1 a quorum. */
    private void cutPowerAndBootTheOldDisk() throws Exception {
        for (String name : ALL_HOSTS) {
            hosts.crash(name);
        }
        hosts.awaitReboot(Hosts.CLIENT, "true");
        hosts.awaitReboot("m1", "true");
        hosts.awaitReboot("m2", SWAP_DISKS);
        site.awaitStatus("m1", "(?s)Leader: +NONE.*no-voter-state] m2: ignoring messages from 10.77.0.12");
        for (String name : List.of("m1", Hosts.CLIENT)) {
            assertThat(site.shell(name, "systemctl list-jobs")).contains("mnt-mfs.mount", "app.service");
        }
        hosts.crash("m2");

        hosts.awaitReboot("m2", SWAP_DISKS);
        hosts.awaitReboot("m3", "true");
        site.awaitWrites(ALL_HOSTS);
        site.awaitRedundancy();
        // No node can prove that the entries in its page cache have survived. The caller compares the files.
        site.awaitStatus("m1", "(?s)changes-lost.*mfsha history --acknowledge");
        site.on(Hosts.TRIO, "mfsha history --acknowledge");
        assertThat(site.leader().problems()).allMatch(problem -> problem.id().equals("appends-at-risk"));
        site.shell("m1", "mfsha switchover");
        site.assertHealthy("a power cut");
    }
}
