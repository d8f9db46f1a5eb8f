package org.mfsha.lab.safesetup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.mfsha.lab.safesetup.GuideDocument.page;
import static org.mfsha.lab.safesetup.Hosts.CLIENT;
import static org.mfsha.lab.safesetup.MonthSite.ALL_HOSTS;

import java.util.List;
import org.mfsha.lab.control.TakeoverInfo;
import org.mfsha.lab.system.Await;

/** Stops and starts the whole site, and its client alone. */
final class MonthShutdowns {
    private final MonthSite site;
    private final Hosts hosts;

    MonthShutdowns(MonthSite site) {
        this.site = site;
        hosts = site.hosts();
    }

    /** The operator forgets to unmount the client. */
    void shutDownByCommand() throws Exception {
        site.makeLeader("m1");
        long epoch = site.leader().epoch();
        GuideDocument page = page("maintenance");
        List<CodeBlock> blocks = page.section("Shut down");
        site.shell(CLIENT, "systemctl stop app");
        site.run(page, blocks.getFirst());
        // mfsmount ends its session only a moment after the unmount (mastercomm.c, fs_nop_thread; 4.59.3).
        assertThat(Await.lastValue(
                        Hosts.TIMEOUT,
                        () -> site.shell("m3", "mfsha shutdown --dry-run | grep /mnt/"),
                        mounts -> mounts.lines().count() == 1))
                .isEqualTo("10.77.0.31:/mnt/mfs");

        site.run(page, blocks.getLast());

        for (String name : Hosts.TRIO) {
            // A unit that systemd is going to restart is "activating" instead.
            site.awaitOutput(name, "systemctl is-active mfsha || true", "^(inactive|failed|activating)$");
            assertThat(site.unitProperty(name, "mfsha", "ActiveState")).isEqualTo("inactive");
            assertThat(site.shell(name, "ps -e -o comm; ip address")).doesNotContain("mfsmaster", "10.77.0.100");
        }
        hosts.powerOff(ALL_HOSTS);

        assertThat(startAndAssertNoAlarm("mfsha shutdown"))
                .filteredOn(takeover -> takeover.epoch() > epoch)
                .hasSize(1);
    }

    void shutDownFromUps() throws Exception {
        hosts.powerOff(ALL_HOSTS);

        startAndAssertNoAlarm("a shutdown from a UPS");
    }

    void cutPowerOfClient() throws Exception {
        hosts.crash(CLIENT);
        assertThat(site.shell("m1", "flock --nonblock /mnt/mfs/app/c1.lock echo free || echo locked"))
                .isEqualTo("locked");

        hosts.awaitReboot(CLIENT);

        site.assertHealthy("a power cut of the client"); // Its service fails unless it gets the lock at once.
        site.assertNothingLost();
    }

    /** Switches the hosts on, the client first, and returns the history of takeovers. */
    private List<TakeoverInfo> startAndAssertNoAlarm(String stop) throws Exception {
        hosts.awaitReboot(CLIENT, "true");
        site.awaitOutput(CLIENT, "systemctl is-active mfsmaster-online || true", "^(?!inactive)");
        hosts.awaitReboot("m3", "true");
        site.awaitStatus("m3", "Leader: +NONE");
        for (String name : List.of(CLIENT, "m3")) {
            assertThat(site.shell(name, "systemctl list-jobs")).contains("mnt-mfs.mount", "app.service");
        }
        hosts.awaitReboot("m2", "true");
        hosts.awaitReboot("m1", "true");

        site.assertHealthy(stop);
        site.assertNothingLost();
        String leader = site.leader().node();
        String report = site.shell(leader, "mfsha history");
        System.out.println(report);
        assertThat(report).doesNotContain("LOST", "RISK", "unknown", "may be missing");
        List<TakeoverInfo> history = hosts.machine(leader).agent().history();
        assertThat(history.getLast().reason()).isEqualTo("planned-stop");
        return history;
    }
}
