package org.mfsha.lab.packaging;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.LocalDateTime;
import java.time.format.DateTimeFormatter;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.mfsha.lab.RequiresLab;

/**
 * Runs every command of the operator's guide, in order, on realistic hosts and compares the output with the guide.
 * {@link CodeBlock} describes how the code blocks are annotated for this test.
 */
@Tag("long")
@RequiresLab
@Timeout(1200)
class GuideLabTest {
    /**
     * The documents of the guide. Each starts from the state that the previous one leaves, and the last ends with mfsha
     * disabled.
     */
    static final List<GuideDocument> GUIDE = Stream.of(
                    "docs/quick-start.md", "docs/how-to/operations.md", "docs/how-to/troubleshooting.md")
            .map(GuideDocument::read)
            .toList();

    /** The test stops after this many failed commands, because further failures would be of little use. */
    private static final int MAX_FAILURES = 5;

    private static final String TREE = "/mnt/mfs/projects";

    private static final DateTimeFormatter TIME = DateTimeFormatter.ofPattern("uuuu-MM-dd HH:mm:ss", Locale.ROOT);

    private final List<String> failures = new ArrayList<>();
    private Hosts hosts;

    @BeforeEach
    void boot(@TempDir Path directory) throws Exception {
        assumeTrue(
                Files.isExecutable(Path.of("/usr/sbin/dropbear")),
                "dropbear is not installed: run scripts/setup --ssh");
        hosts = Hosts.boot(directory, PackageFile.built(".deb"));
    }

    @AfterEach
    void shutDownHosts() throws Exception {
        if (hosts != null) {
            hosts.saveLogs();
            hosts.close();
        }
    }

    @Test
    void everyCommandInGuideProducesDocumentedOutput() throws Exception {
        hosts.startPlainMooseFs();
        var runner = new GuideRunner(hosts);
        String chapter = "";
        boolean changed = false;
        for (GuideDocument document : GUIDE) {
            for (CodeBlock block : document.blocks()) {
                if (!block.chapter().equals(chapter)) {
                    if (changed) {
                        failures.addAll(runner.alarms(chapter));
                        changed = false;
                    }
                    chapter = block.chapter();
                    prepare(chapter, runner);
                }
                for (Step step : block.steps(Hosts.NAMES)) {
                    assertThat(failures)
                            .as("commands that do not behave as documented")
                            .hasSizeLessThan(MAX_FAILURES);
                    failures.addAll(runner.run(document, step));
                    changed |= !GuideRunner.isReadOnly(step);
                }
            }
        }
        assertThat(failures).as("commands that do not behave as documented").isEmpty();
        assertThat(hosts.machine("w1").run("ls", "/mnt/mfs")).isEqualTo("projects");
    }

    /** Sets up the situation that the given chapter assumes. */
    private void prepare(String chapter, GuideRunner runner) throws Exception {
        switch (chapter) {
            case "Start with an empty file system" -> {
                assertThat(hosts.machine("w1").run("cat", "/mnt/mfs/existing")).isEqualTo("existing");
                for (String leader : List.of("m1", "m2")) {
                    assertThat(hosts.machine(leader).run("journalctl", "--unit=mfsha"))
                            .contains("stats file has been loaded");
                }
                hosts.resetToFreshInstall();
            }
            case "Check the cluster status" -> hosts.machine("m2").run("systemctl", "stop", "mfsha");
            case "Files were deleted by mistake" -> {
                hosts.machine("m2").run("systemctl", "start", "mfsha");
                runner.substitute("2026-11-25 14:03:05", createAndRemoveDirectory());
            }
            case "Serve without mfsha" ->
                assertThat(hosts.machine("w1").run("ls", "/mnt/mfs")).isEqualTo("projects");
            default -> {}
        }
    }

    /** Creates and removes a directory, and returns a time at which it existed. */
    private String createAndRemoveDirectory() throws Exception {
        Machine client = hosts.machine("w1");
        client.run("mkdir", TREE);
        String before = awaitNextSecond();
        awaitNextSecond();
        client.run("rmdir", TREE);
        return before;
    }

    /**
     * Sleeps until the next whole second and returns that time. Changelog timestamps have a resolution of one second.
     */
    private static String awaitNextSecond() throws InterruptedException {
        LocalDateTime now = LocalDateTime.now(GuideRunner.ZONE);
        LocalDateTime next = now.truncatedTo(ChronoUnit.SECONDS).plusSeconds(1);
        TimeUnit.MILLISECONDS.sleep(now.until(next, ChronoUnit.MILLIS) + 1);
        return TIME.format(next);
    }
}
