package org.mfsha.lab.safeoperations;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.mfsha.lab.ProcessSelector;
import org.mfsha.lab.fixture.ClientWorkload;
import org.mfsha.lab.fixture.Cluster;
import org.mfsha.lab.fixture.SharedClusterTests;
import org.mfsha.lab.system.Await;
import org.mfsha.lab.system.Commands;

/**
 * Tests the status page in a real browser during a takeover and a switchover, and the metrics with a real Prometheus.
 * Screenshots are saved in {@code build/page}.
 */
@Tag("long")
class StatusPageLabTest extends SharedClusterTests {
    private static final Path SCREENSHOTS = Path.of(System.getProperty("mfsha.root", ""), "build", "page");
    private static final int PHONE_PIXELS = 390;

    @AutoClose
    private ClientWorkload workload;

    @AutoClose
    private Browser browser;

    @Override
    protected Cluster startCluster() throws Exception {
        assumeTrue(Files.isExecutable(Browser.DRIVER), "scripts/setup --browser installs " + Browser.DRIVER);
        return super.startCluster();
    }

    @BeforeAll
    void openBrowser() throws Exception {
        cluster.lab().awaitChunkserverDisks(Cluster.TIMEOUT); // Otherwise the page warns about the first chunks.
        workload = new ClientWorkload(cluster);
        browser = Browser.start(cluster.lab().host("client1").namespace(), directory);
    }

    @BeforeEach
    void awaitProgress() throws Exception {
        workload.awaitProgress();
    }

    /** Opens the status page and sets a JavaScript variable that a reload would clear. */
    private void open(String address) throws Exception {
        browser.open("http://" + address + ":9431/");
        browser.run("window.opened = 'once'");
    }

    private void awaitText(String selector, String text) throws Exception {
        Await.until(
                selector + " to contain: " + text,
                Cluster.TIMEOUT,
                () -> browser.text(selector).contains(text));
    }

    private Object colorOf(String selector) throws Exception {
        return browser.run("return getComputedStyle(document.querySelector('" + selector + "')).color");
    }

    private void assertNoReloadAndNoConsoleErrors() throws Exception {
        assertThat(browser.run("return window.opened")).isEqualTo("once");
        assertThat(browser.consoleMessages()).isEmpty();
    }

    private void assertFitsOnAPhone(String screenshot) throws Exception {
        browser.saveScreenshot(SCREENSHOTS.resolve(screenshot), PHONE_PIXELS, true, "light");
        assertThat(((Number) browser.run("return document.documentElement.scrollWidth")).intValue())
                .isEqualTo(PHONE_PIXELS);
    }

    /** The page's figure is an estimate. It also covers the appends, whose stalls the workload does not measure. */
    private void assertPauseCoversTheStall(long faultNanos) throws Exception {
        Pattern pause = Pattern.compile("Applications paused for about ([0-9.]+) s");
        double shown = Await.value(
                "the end of the recovery",
                Duration.ofMinutes(3),
                () -> pause.matcher(browser.text("#events li"))
                        .results()
                        .findFirst()
                        .map(match -> Double.parseDouble(match.group(1))));
        double measured = workload.longestStallSince(faultNanos).toMillis() / 1e3;
        assertThat(shown).isBetween(measured / 3, (System.nanoTime() - faultNanos) / 1e9);
    }

    @Test
    void linkOfAProblemOpensItsSectionOfTheManual() throws Exception {
        open(cluster.lab().host(leader).address());
        cluster.lab().powerOff(standby);
        awaitText("#problems", "no-hot-standby");
        String section = browser.text("#problems a");

        browser.run("document.querySelector('#problems a').click()");

        assertThat(section).isNotEmpty();
        awaitText("article :target", section);
        assertThat(browser.consoleMessages()).isEmpty();
        browser.saveScreenshot(SCREENSHOTS.resolve("manual.png"), 1200, false, "light");
        assertFitsOnAPhone("manual-phone.png");
    }

    @Test
    void showsMarkupInNamesAsTextAndAnOverdueBackupAsAWarning() throws Exception {
        open(cluster.lab().host(leader).address());
        awaitText("#storage", " used");
        String name = "<img src=x>`rm`/usr/share/doc/mfsha/docs/a.md";

        Object shown = browser.run("""
                const name = "%s", { status } = latest, since = new Date(Date.now() - 3 * 86400000).toISOString();
                status.fileSystem.mounts = { connected: 1, absent: 1, refused: 0,
                  unavailable: [{ host: "web1", instance: name, state: "absent", since }] };
                status.fileSystem.storageHosts[0].host = name;
                status.lastBackup = { node: "m2", at: since };
                status.problems.push({ id: "backup-overdue" });
                render();
                const parts = ["#file-system", "#storage", "#events"].map($);
                const isText = part => part.innerText.includes(name) && !part.querySelector("img, a[href*='a.md']");
                const backup = $("#file-system > :last-child .unusual").innerText;
                return [...parts.map(isText), backup]""".formatted(name));

        assertThat(shown).isEqualTo(List.of(true, true, true, "3 days ago"));
    }

    @Test
    void promisesNoTakeoverWithoutASpareVote() throws Exception {
        open(cluster.lab().host(leader).address());
        awaitText("#subline", "takes over automatically");

        cluster.lab().powerOff("w1");

        awaitText("h1", "w1 is unreachable");
        assertThat(browser.text("#subline")).contains("no spare vote").doesNotContain("takes over");
    }

    @Test
    void pageLoadedFromFailedLeaderKeepsUpdatingAndShowsNewLeader() throws Exception {
        open(cluster.lab().host(leader).address());
        awaitText("#leader", leader + " is the leader.");
        awaitText("#candidates", "hot standby");
        awaitText("#witnesses", "witness");
        awaitText("#file-system", "connected");
        awaitText(".address", Cluster.VIRTUAL_IP);

        long fault = System.nanoTime();
        cluster.lab().powerOff(leader);

        awaitText("#leader", standby + " is the leader.");
        awaitText("#notice", "is not responding");
        awaitText("#problems", "no-hot-standby");
        awaitText("h1", leader + " is unreachable");
        assertThat(browser.run("return document.title").toString()).contains(leader + " is unreachable");
        assertThat(colorOf("h1")).isEqualTo(colorOf("#problems b.critical")).isNotEqualTo(colorOf("#leader"));
        awaitText("#events", standby + " became the leader: " + leader + " became unreachable");
        assertPauseCoversTheStall(fault);
        assertThat(cluster.lab().takeoverSince(epoch).orElseThrow().phaseMicros())
                .containsKey("detection");
        browser.saveScreenshot(SCREENSHOTS.resolve("trouble.png"), 1200, false, "light");
        assertFitsOnAPhone("trouble-phone.png");

        cluster.restoreSteadyState();
        Await.until(
                "the page to reconnect to the agent that served it",
                Cluster.TIMEOUT,
                () -> browser.text("#notice").isEmpty());
        awaitText("#source", leader);
        assertNoReloadAndNoConsoleErrors();
    }

    @Test
    void pauseAfterAHangIncludesItsDetection() throws Exception {
        open(cluster.lab().host(standby).address());

        long fault = System.nanoTime();
        cluster.lab().freeze(leader, ProcessSelector.MFSMASTER);

        awaitText("#events li", standby + " became the leader: mfsmaster on " + leader + " exited or hung");
        assertPauseCoversTheStall(fault);
        assertThat(cluster.lab().takeoverSince(epoch).orElseThrow().phaseMicros())
                .containsKey("detection");
    }

    @Test
    void metricsOfEveryAgentPassPromtoolCheck() throws Exception {
        for (String node : List.of("m1", "m2", "w1")) {
            String address = cluster.lab().host(node).address();
            Commands.Result result = cluster.on(
                    "client1",
                    "bash",
                    "-c",
                    "set -o pipefail; curl -sSf http://" + address + ":9431/metrics | promtool check metrics");
            assertThat(result.exit()).as(result.toString()).isZero();
        }
    }

    @Test
    void everyDashboardPanelHasData() throws Exception {
        Path root = Path.of(System.getProperty("mfsha.root", ""));
        Prometheus prometheus = Prometheus.start(cluster);
        cluster.lab().switchover(Optional.empty()); // One panel shows takeovers, so it needs one to have data.

        List<String> expressions = Prometheus.expressions(root.resolve("packaging/grafana/mfsha.json"));
        assertThat(expressions).hasSizeGreaterThan(10);
        for (String expression : expressions) {
            prometheus.await(expression, true, Cluster.TIMEOUT);
        }
    }

    @Test
    void pageAtVirtualIpIsAlwaysServedByCurrentLeader() throws Exception {
        open(Cluster.VIRTUAL_IP);
        awaitText("#source", leader);

        long requested = System.nanoTime();
        cluster.lab().switchover(Optional.of(standby));

        awaitText("#leader", standby + " is the leader.");
        awaitText("#events li", standby + " became the leader: requested switchover");
        assertPauseCoversTheStall(requested);
        awaitText("#source", standby);
        awaitText("#candidates", "hot standby");
        awaitText("#candidates", cluster.lab().host(standby).address());
        awaitText("#candidates", "MooseFS");
        awaitText("h1", "The site is healthy.");
        assertThat(browser.run("return document.title")).isEqualTo("The site is healthy · mfsha");
        awaitText("#candidates", "has every acknowledged change");
        awaitText("#file-system", " free");
        awaitText("#storage", " used");
        browser.saveScreenshot(SCREENSHOTS.resolve("light.png"), 1200, false, "light");
        browser.saveScreenshot(SCREENSHOTS.resolve("dark.png"), 1200, false, "dark");
        assertFitsOnAPhone("phone.png");
        assertNoReloadAndNoConsoleErrors();
    }

    /** Each script renders a state and reads the result, before the next poll can replace it. */
    @Test
    void marksAPossibleLossAndShowsTheRecoveryBarOnlyForTheRegistration() throws Exception {
        open(cluster.lab().host(leader).address());
        awaitText("#events", leader);

        assertThat(browser.run("""
                return ["registration", "clients"].map(phase => {
                  renderRecovery({ active: true, phase, copiesRegistered: 1, copiesExpected: 2 });
                  return document.querySelector("#recovery progress").checkVisibility();
                })""")).isEqualTo(List.of(true, false));
        assertThat(browser.run("""
                return [true, false].map(mayHaveLoss => {
                  latest.takeoverNotes.forEach(notes => notes.mayHaveLoss = mayHaveLoss);
                  renderEvents();
                  return document.querySelector("#events").innerText.includes("Changes may be lost");
                })""")).isEqualTo(List.of(true, false));
    }
}
