package org.mfsha.lab.safesetup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.mfsha.lab.safesetup.GuideDocument.page;
import static org.mfsha.lab.safesetup.MonthSite.ALL_HOSTS;

import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.mfsha.lab.control.TakeoverInfo;
import org.mfsha.lab.system.Await;

/** Lets {@code mfsha-reboot.timer} reboot all nodes. */
final class MonthPatchDay {
    private static final String TIMER = "mfsha-reboot.timer";
    private static final String SERVICE = "mfsha-reboot.service";
    private static final String JOURNAL = "journalctl --quiet --output=cat --unit=" + SERVICE;

    private final MonthSite site;
    private final Hosts hosts;

    MonthPatchDay(MonthSite site) {
        this.site = site;
        hosts = site.hosts();
    }

    void rebootAllNodes() throws Exception {
        site.makeLeader("m1");
        long epoch = site.leader().epoch();
        enableTimers();
        site.on(Hosts.TRIO, "touch /run/reboot-required");

        site.shell("m3", "systemctl stop mfsha");
        site.awaitStatus("m2", "Redundant: +NO");
        fireTimers(List.of("m1", "m2"));
        site.awaitOutput("m2", JOURNAL, "waiting .*(quorum|can lose a host)|Failed");
        assertThat(site.shell("m2", JOURNAL)).doesNotContain("Failed", "can now be restarted");
        site.shell("m3", "systemctl start mfsha");
        fireTimers(List.of("m3"));

        List<String> order = new ArrayList<>();
        while (order.size() < Hosts.TRIO.size()) {
            order.add(awaitNextReboot());
        }

        System.out.println("rebooted: " + order);
        assertThat(order).containsExactlyInAnyOrderElementsOf(Hosts.TRIO).endsWith("m1");
        site.assertHealthy("the patch day");
        site.assertNothingLost();
        assertThat(hosts.machine(site.leader().node()).agent().history())
                .filteredOn(takeover -> takeover.epoch() > epoch)
                .map(TakeoverInfo::reason)
                .containsExactly("switchover");
        assertNextNightRebootsNoHost();
    }

    private void enableTimers() throws Exception {
        for (String name : Hosts.TRIO) {
            assertThat(site.unitProperty(name, TIMER, "UnitFileState")).isEqualTo("disabled");
            assertThat(site.unitProperty(name, TIMER, "ActiveState")).isEqualTo("inactive");
        }
        GuideDocument page = page("maintenance");
        site.run(page, page.section("Reboot automatically after updates").getFirst());
        for (String name : Hosts.TRIO) {
            assertThat(site.unitProperty(name, TIMER, "NextElapseUSecRealtime")).contains(" 03:30:00 ");
        }
    }

    /** Chooses another time as the guide describes. It is the next start of a period of five seconds. */
    private void fireTimers(List<String> names) throws Exception {
        for (String name : names) {
            String before = site.unitProperty(name, TIMER, "LastTriggerUSec");
            site.editUnit(name, TIMER, "[Timer]\nOnCalendar=\nOnCalendar=*:*:0/5");
            Await.until(
                    "the timer on " + name,
                    Hosts.TIMEOUT,
                    () -> !site.unitProperty(name, TIMER, "LastTriggerUSec").equals(before));
            site.editUnit(name, TIMER, "");
        }
    }

    /** Keeps the host off until the others have shown that they work, and have all files, without it. */
    private String awaitNextReboot() throws Exception {
        String name = Await.value(
                "the next reboot",
                MonthSite.REPLICATION_TIMEOUT,
                () -> stoppedHosts().stream().findFirst());
        System.out.println(Instant.now() + ": " + name + " is down");
        List<String> others =
                ALL_HOSTS.stream().filter(other -> !other.equals(name)).toList();
        site.awaitWrites(others);
        site.assertStored(site.confirmed(others));
        assertThat(stoppedHosts()).containsExactly(name);

        hosts.awaitReboot(name);
        System.out.println(site.shell(name, JOURNAL));
        return name;
    }

    private List<String> stoppedHosts() {
        return Hosts.TRIO.stream()
                .filter(name -> !hosts.machine(name).isRunning())
                .toList();
    }

    private void assertNextNightRebootsNoHost() throws Exception {
        fireTimers(Hosts.TRIO);
        for (String name : Hosts.TRIO) {
            site.awaitOutput(name, "systemctl show -p ConditionTimestampMonotonic " + SERVICE, "=[1-9]");
            assertThat(site.unitProperty(name, SERVICE, "ConditionResult")).isEqualTo("no");
        }
    }
}
