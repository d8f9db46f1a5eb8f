package org.mfsha.lab.safesetup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.mfsha.lab.safesetup.GuideDocument.page;
import static org.mfsha.lab.safesetup.MonthSite.ALL_HOSTS;
import static org.mfsha.lab.safesetup.MonthSite.QUICK_START;

import java.util.List;

/** Follows a new site from the failover of the quick start through its first reboots, and then leaves mfsha. */
final class MonthSetup {
    private final MonthSite site;
    private final Hosts hosts;

    MonthSetup(MonthSite site) {
        this.site = site;
        hosts = site.hosts();
    }

    void testFailover() throws Exception {
        assertThat(site.shell("m1", "ss -Htnp src 10.77.0.100 dport '<=' :9422"))
                .doesNotContain("mfsmount", "mfschunkserver");

        site.runWithAnyHostFor("m2", QUICK_START, QUICK_START.steps("Test a failover", Hosts.TRIO));

        assertThat(site.shell("m3", "ls -A /mnt/mfs").lines()).containsExactly("app", "existing");
        assertThat(site.runner().takeNewErrors("m1").lines())
                .as("only a subprocess of the killed mfsmaster may report an error")
                .allMatch(line -> line.contains("background data writer - HUP/ERR detected on data pipe"));
        site.assertHealthy("the test of a failover");
    }

    void rebootLeaders() throws Exception {
        site.makeLeader("m2");
        GuideDocument page = page("maintenance");
        site.runWithAnyHostFor(
                "m1", page, page.section("Reboot a host").getFirst().steps(Hosts.TRIO));
        site.assertHealthy("a reboot with step-down");
        site.makeLeader("m1");
        for (String leader : List.of("m1", "m2")) {
            assertThat(site.shell(leader, "journalctl --unit=mfsha")).contains("stats file has been loaded");
        }

        hosts.machine("m1").attempt("systemctl", "reboot"); // The shutdown may kill the command.
        hosts.awaitReboot("m1");

        site.assertHealthy("a reboot without step-down");
        site.assertNothingLost();
    }

    void renumberAndLeave() throws Exception {
        shutDownAndRenumber();

        String leader = site.leader().node();
        site.shell(leader, "mfsha leave --master --yes");
        site.on(Hosts.TRIO, "[ $(hostname) = " + leader + " ] || mfsha leave --yes");

        site.awaitWrites(ALL_HOSTS);
        site.assertNothingLost();
        for (String name : ALL_HOSTS) {
            assertThat(site.shell(name, "systemctl --failed --no-legend"))
                    .as(name)
                    .isEmpty();
        }
    }

    /** The stored membership has the old addresses, and the pause would last for an hour. */
    private void shutDownAndRenumber() throws Exception {
        site.shell("m1", "mfsha member prefer m3");
        GuideDocument page = page("networks");
        List<CodeBlock> blocks = page.section("Move the site to other addresses");
        site.run(page, blocks.get(0));
        GuideDocument shutdown = page("maintenance");
        site.run(shutdown, shutdown.section("Shut down").getFirst().steps(ALL_HOSTS));
        site.run(page, blocks.get(1));
        site.shell("m1", "mfsha pause");
        site.on(ALL_HOSTS, "sed -i 's/10[.]77[.]0[.]/10.78.0./' /etc/hosts /etc/network/interfaces");
        hosts.powerOff(ALL_HOSTS);

        for (String name : ALL_HOSTS.reversed()) {
            hosts.awaitReboot(name, "true");
        }

        site.assertHealthy("a shutdown and a renumbering");
        assertThat(site.shell("m2", "cat /etc/mfs/mfsha.cfg")).contains("CANDIDATES = m3@10.78.0.13");
    }
}
