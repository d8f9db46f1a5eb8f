package org.mfsha.lab.safeoperations;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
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

    @Test
    void promisesNoTakeoverWithoutASpareVote() throws Exception {
        open(cluster.lab().host(leader).address());
        awaitText("#subline", "takes over automatically");

        cluster.lab().powerOff("w1");

        awaitText("#risk", "w1 is unreachable");
        assertThat(browser.text("#subline")).contains("no spare vote").doesNotContain("takes over");
    }

    @Test
    void pageLoadedFromFailedLeaderKeepsUpdatingAndShowsNewLeader() throws Exception {
        open(cluster.lab().host(leader).address());
        awaitText("h1", leader + " is the leader.");
        awaitText("#candidates", "hot standby");
        awaitText("#witnesses", "witness");
        awaitText("#file-system", "connected");
        awaitText(".address", Cluster.VIRTUAL_IP);

        cluster.lab().powerOff(leader);

        awaitText("h1", standby + " is the leader.");
        awaitText("#notice", "is not responding");
        awaitText("#problems", "no-hot-standby");
        awaitText("#risk", leader + " is unreachable");
        assertThat(browser.run("return document.title").toString()).contains(leader + " is unreachable");
        assertThat(colorOf("#risk")).isEqualTo(colorOf("#problems b.critical")).isNotEqualTo(colorOf("h1"));
        awaitText("#takeovers", standby + ": " + leader + " became unreachable");
        assertThat(cluster.lab().takeoverSince(epoch).orElseThrow().phaseMicros())
                .containsKey("detection");
        browser.saveScreenshot(SCREENSHOTS.resolve("trouble.png"), 1200, false, "light");

        cluster.restoreSteadyState();
        Await.until(
                "the page to reconnect to the agent that served it",
                Cluster.TIMEOUT,
                () -> browser.text("#notice").isEmpty());
        awaitText("#source", leader);
        assertNoReloadAndNoConsoleErrors();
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

        cluster.lab().switchover(Optional.of(standby));

        awaitText("h1", standby + " is the leader.");
        awaitText("#source", standby);
        awaitText("#candidates", "hot standby");
        awaitText("#candidates", cluster.lab().host(standby).address());
        awaitText("#candidates", "MooseFS");
        Await.until(
                "a title without a warning",
                Cluster.TIMEOUT,
                () -> browser.run("return document.title").toString().startsWith(standby));
        browser.saveScreenshot(SCREENSHOTS.resolve("light.png"), 1200, false, "light");
        browser.saveScreenshot(SCREENSHOTS.resolve("dark.png"), 1200, false, "dark");
        browser.saveScreenshot(SCREENSHOTS.resolve("phone.png"), 390, true, "light");
        assertNoReloadAndNoConsoleErrors();
    }

    /** Each script renders a state and reads the result, before the next poll can replace it. */
    @Test
    void marksAPossibleLossAndShowsTheRecoveryBarOnlyForTheRegistration() throws Exception {
        open(cluster.lab().host(leader).address());
        awaitText("#takeovers", leader);

        assertThat(browser.run("""
                return ["registration", "clients"].map(phase => {
                  renderRecovery({ active: true, phase, copiesRegistered: 1, copiesExpected: 2 });
                  return document.querySelector("#recovery progress").checkVisibility();
                })""")).isEqualTo(List.of(true, false));
        assertThat(browser.run("""
                return [true, false].map(mayHaveLoss => {
                  latest.takeoverNotes.forEach(notes => notes.mayHaveLoss = mayHaveLoss);
                  renderTakeovers();
                  return document.querySelector("#takeovers").innerText.includes("Changes may be lost");
                })""")).isEqualTo(List.of(true, false));
    }
}
