package org.mfsha.lab.safesetup;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.mfsha.lab.RequiresLab;
import org.mfsha.lab.TestLabs;

/**
 * Runs the lab commands of docs/guide/quick-start.md in the source checkout, as a new user would.
 */
@Tag("long")
@RequiresLab
@Timeout(120)
class DemoPageLabTest {
    private final String lab = TestLabs.uniqueName();

    /** Runs a command with a unique lab name, because a lab with the default name may already exist. */
    private String runCommand(String line) throws Exception {
        String command = line.replaceAll("bin/lab (\\w+)", "bin/lab $1 --name " + lab);
        Process shell = new ProcessBuilder("bash", "-c", command)
                .directory(Path.of(System.getProperty("mfsha.root")).toFile())
                .redirectErrorStream(true)
                .start();
        String output = new String(shell.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(shell.waitFor()).as(line + "\n" + output).isZero();
        return output;
    }

    @Test
    void commandsCreateAndRemoveDemoCluster() throws Exception {
        List<Step> steps = GuideDocument.read("docs/guide/quick-start.md").blocks().stream()
                .flatMap(block -> block.steps(List.of()).stream())
                .filter(step -> step.hosts().contains(CodeBlock.CHECKOUT) && !step.isMakeTarget())
                .toList();
        assertThat(steps).extracting(Step::command).first().asString().startsWith("bin/lab up");
        assertThat(steps).extracting(Step::command).last().asString().startsWith("bin/lab down");
        try {
            for (Step step : steps) {
                runCommand(step.command());
            }
        } finally {
            runCommand("bin/lab down"); // Succeeds even if the lab is already removed.
        }
    }
}
