package org.mfsha.lab.safesetup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.mfsha.lab.safesetup.GuideDocument.page;
import static org.mfsha.lab.safesetup.Hosts.CLIENT;
import static org.mfsha.lab.safesetup.MonthSite.ALL_HOSTS;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.mfsha.lab.system.Await;
import org.mfsha.lab.system.Commands;
import org.mfsha.lab.system.Json;

/** Does the work of an ordinary day: it undeletes a tree, changes a setting, runs the doctor, and reads the page. */
final class MonthRoutine {
    private static final String TREE = "python3 /root/random_tree.py ";
    private static final String PAGE = "http://mfsmaster:9431/";
    private static final Pattern LINK = Pattern.compile("<a href=\"([^\"]+)\"");

    /** Prints the page after its script has run. Chromium's sandbox does not run as root. */
    private static final String BROWSER = """
            chromium --headless --no-sandbox --disable-gpu --disable-quic --no-first-run --disable-sync \
                --disable-background-networking --disable-component-update --user-data-dir=/root/browser \
                --virtual-time-budget=2000 --dump-dom %s 2>/dev/null
            """.formatted(PAGE);

    private final MonthSite site;
    private final Hosts hosts;

    MonthRoutine(MonthSite site) {
        this.site = site;
        hosts = site.hosts();
    }

    void removeAndUndeleteTree() throws Exception {
        Files.copy(
                Path.of(System.getProperty("mfsha.root"), "moosefs/src/test/python/random_tree.py"),
                hosts.machine(CLIENT).file("/root/random_tree.py"));
        // The script would create this storage class with one copy, which the doctor reports.
        site.shell(CLIENT, "cd /mnt/mfs; mfsscadmin create -K '2*' other; " + TREE + "create projects 7 143 data");
        List<String> original =
                site.throughNewMount(TREE + "describe projects").lines().toList();
        assertThat(original).hasSize(144);
        long epoch = site.leader().epoch();
        site.shell(CLIENT, "rm -rf /mnt/mfs/projects");
        site.awaitWrites(ALL_HOSTS); // A rollback would undo these.
        int writes = site.confirmed(ALL_HOSTS).size();

        site.runFirstBlock("undelete", "Undelete files");

        assertThat(site.confirmed(ALL_HOSTS)).hasSizeGreaterThan(writes);
        assertThat(site.throughNewMount(TREE + "describe projects").lines()).containsExactlyElementsOf(original);
        assertThat(site.leader().epoch()).isEqualTo(epoch);
        site.assertHealthy("an undeletion");
        site.assertNothingLost();
    }

    void changeSetting() throws Exception {
        GuideDocument page = page("change-settings");
        site.runWithAnyHostFor(
                "w1", page, page.section("mfsha's settings").getFirst().steps(Hosts.TRIO));
        assertEveryNodeKeepsItsArchiveFor60Days();

        site.shell("m3", "systemctl stop mfsha");
        Commands.Result refused = hosts.machine("m2").attempt("mfsha", "set", "ARCHIVE_KEEP_DAYS=90");
        site.shell("m3", "systemctl start mfsha");

        assertThat(refused.exit()).as(refused.output()).isOne();
        assertThat(refused.output()).contains("m3");
        assertEveryNodeKeepsItsArchiveFor60Days();
        site.assertHealthy("mfsha set");
    }

    private void assertEveryNodeKeepsItsArchiveFor60Days() throws Exception {
        for (String name : Hosts.TRIO) {
            assertThat(site.shell(name, "grep ^ARCHIVE_KEEP_DAYS /etc/mfs/mfsha.cfg"))
                    .isEqualTo("ARCHIVE_KEEP_DAYS = 60");
        }
    }

    void runDoctorOnAllNodes() throws Exception {
        assertThat(site.shell("m1", "mfsha doctor --all")).containsSubsequence("== m1 ==", "== m2 ==", "== m3 ==");

        site.shell("m3", "cp /etc/fstab /root/; echo 'mfsmount /mnt/mfs fuse _netdev 0 0' >/etc/fstab");
        Commands.Result finding = hosts.machine("m1").attempt("mfsha", "doctor", "--all", "--json");
        site.shell("m3", "cp /root/fstab /etc/; systemctl daemon-reload; systemctl stop ssh-server");
        Commands.Result incomplete = hosts.machine("m1").attempt("mfsha", "doctor", "--all");
        site.shell("m3", "systemctl reset-failed ssh-server; systemctl start ssh-server");

        assertThat(finding.exit()).as(finding.output()).isEqualTo(9);
        Map<String, Object> reports = Json.parseObject(finding.output());
        assertThat(reports).containsOnlyKeys(Hosts.TRIO);
        assertThat(Hosts.TRIO)
                .filteredOn(name -> String.valueOf(reports.get(name)).contains("mount-at-boot"))
                .containsExactly("m3");
        assertThat(incomplete.exit()).as(incomplete.output()).isOne();
        assertThat(incomplete.output()).containsOnlyOnce("NOT CHECKED").containsSubsequence("== m3 ==", "NOT CHECKED");
        site.assertHealthy("mfsha doctor");
    }

    void readPage() throws Exception {
        String healthy = awaitHeadline("The site is healthy.");
        assertThat(healthy)
                .containsSubsequence("Capacity", " free", "Chunkservers", "3 connected", "Mounts", "4 connected")
                .containsSubsequence("Last backup", "Hosts with chunkservers", "Recent events", "adopted");
        assertThat(openLinks(healthy)).contains("metrics", "docs/guide/backup.md#back-up-the-metadata");

        site.shell("m3", "systemctl stop mfsha");
        String troubled = awaitHeadline("m3 is unreachable.");
        site.shell("m3", "systemctl start mfsha");

        assertThat(openLinks(troubled)).contains("docs/guide/troubleshooting.md#a-host-is-down");
        site.assertHealthy("a stop of an agent");
    }

    /** Returns the content of the page, without its script. */
    private String awaitHeadline(String text) throws Exception {
        String headline = ">" + text + "</h1>";
        String content = Await.lastValue(
                Hosts.TIMEOUT,
                () -> site.shell(CLIENT, BROWSER).replaceAll("(?s)<(script|style)>.*?</\\1>", ""),
                page -> page.contains(headline));
        assertThat(content).contains(headline);
        return content;
    }

    /** Asserts that the agent serves the target of each link, with the section that it names. Returns the links. */
    private List<String> openLinks(String page) throws Exception {
        List<String> links =
                LINK.matcher(page).results().map(link -> link.group(1)).toList();
        for (String link : links) {
            String target = hosts.machine(CLIENT).run("curl", "-fsS", PAGE + link);
            assertThat(target).as(link).isNotEmpty();
            if (link.contains("#")) {
                assertThat(target).as(link).contains("id=\"" + link.replaceFirst(".*#", "") + "\"");
            }
        }
        return links;
    }
}
