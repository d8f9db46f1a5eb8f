package org.mfsha.lab.safeoperations;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeoutException;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.mfsha.lab.Host;
import org.mfsha.lab.Lab;
import org.mfsha.lab.LabSpec;
import org.mfsha.lab.control.AgentStatus;
import org.mfsha.lab.load.Workload;
import org.mfsha.lab.system.Await;
import org.mfsha.lab.system.Commands;

/**
 * Records the README's output of {@code mfsha status} and its pictures of the status page. {@code
 * scripts/readme-samples} runs this source file without the test libraries.
 */
final class ReadmeSamples {
    private static final String MARKER = "<!-- scripts/readme-samples writes this block. -->";
    private static final Pattern STATUS_BLOCK =
            Pattern.compile(Pattern.quote(MARKER) + "\n```\n(.*?)```", Pattern.DOTALL);
    private static final Duration TIMEOUT = Duration.ofSeconds(90);
    private static final Duration THINK_TIME = Duration.ofMillis(100);
    private static final int OPERATIONS_BEFORE_FAULT = 100;
    private static final int PAGE_WIDTH_PIXELS = 1100;

    /** Is true if the page shows no warning, and knows all counts. */
    private static final String PAGE_IS_COMPLETE = """
            return latest !== null && document.documentElement.className === "" && !latest.status.recovery?.active
              && Boolean(latest.status.fileSystem?.mounts && latest.status.fileSystem.chunks)""";

    private ReadmeSamples() {}

    /**
     * Runs a cluster through the loss and the return of its leader, and then records it.
     *
     * @param arguments the README, and an empty directory for its new version and the pictures
     */
    public static void main(String[] arguments) throws Exception {
        String readme = Files.readString(Path.of(arguments[0]));
        Path output = Path.of(arguments[1]);
        Matcher block = STATUS_BLOCK.matcher(readme);
        if (!block.find()) {
            throw new IOException(arguments[0] + " has no code block directly after " + MARKER + "; restore it");
        }
        LabSpec spec = LabSpec.named("readme" + ProcessHandle.current().pid())
                .withHosts(3, 0, 3, 2)
                .withFiles(20_000);
        try (Lab lab = Lab.up(spec);
                Browser browser = Browser.start(lab.host("client1").namespace(), output)) {
            Host leader;
            try (Workload workload = Workload.standard(lab, "load", 1, THINK_TIME)) {
                workload.awaitProgress(System.nanoTime(), OPERATIONS_BEFORE_FAULT, TIMEOUT);
                leader = replaceLeader(lab);
                openCompletePage(browser);
                for (String scheme : List.of("light", "dark")) {
                    Path picture = output.resolve("page-" + scheme + ".png");
                    browser.saveScreenshot(picture, PAGE_WIDTH_PIXELS, false, scheme);
                }
            }
            // The lag of a busy cluster is harmless, but would need an explanation.
            String status = Await.lastValue(TIMEOUT, () -> status(lab, leader), text -> !text.contains("to replay"));
            Files.writeString(
                    output.resolve("README.md"),
                    readme.substring(0, block.start(1)) + status + "\n" + readme.substring(block.end(1)));
        }
    }

    private static Host replaceLeader(Lab lab) throws Exception {
        lab.awaitSynchronous(TIMEOUT);
        AgentStatus first = lab.awaitLeader(0, TIMEOUT);
        lab.powerOff(first.node());
        AgentStatus second = lab.awaitLeader(first.epoch(), TIMEOUT);
        lab.powerOn(first.node());
        lab.awaitHot(first.node(), TIMEOUT);
        return lab.host(second.node());
    }

    private static void openCompletePage(Browser browser) throws Exception {
        browser.open("http://" + Lab.VIRTUAL_IP + ":9431/");
        browser.command("Emulation.setScrollbarsHidden", Map.of("hidden", true));
        // The version number would soon be outdated.
        browser.run("document.querySelector('#source').style.visibility = 'hidden'");
        try {
            Await.until("a healthy cluster", TIMEOUT, () -> (Boolean) browser.run(PAGE_IS_COMPLETE));
        } catch (TimeoutException e) {
            throw new IOException("the cluster has not become healthy; its page shows:\n" + browser.text("main"), e);
        }
    }

    private static String status(Lab lab, Host node) throws IOException, InterruptedException {
        return Commands.run(node.namespace().inside(lab.mfshaCommand(node, List.of("status"))));
    }
}
