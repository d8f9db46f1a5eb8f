package org.mfsha.cli.commands;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.mfsha.agent.hooks.HookType;
import org.mfsha.agent.hooks.HookVariable;
import org.mfsha.agent.monitoring.http.Metrics;
import org.mfsha.cli.doctor.FindingExamples;
import org.mfsha.cli.manual.CommandsPage;
import org.mfsha.cli.manual.ConfigPage;
import org.mfsha.cli.manual.Page;
import org.mfsha.node.control.ExitStatus;
import org.mfsha.node.status.GeneratedFile;
import org.mfsha.node.status.Severity;

/** Generates docs/reference/manual.md from the program and checks that the committed file is up to date. */
final class ReferenceTest {
    private static final Path ROOT = Path.of(System.getProperty("mfsha.root"));

    /** Rewrites the file unless the environment variable CI is set, just as the build reformats the code. */
    @Test
    void referenceMatchesGeneratedText() throws IOException {
        GeneratedFile.assertCurrent(ROOT.resolve("docs/reference/manual.md"), reference());
    }

    private static String reference() throws IOException {
        Page page = new MarkdownPage();
        CommandsPage.describe(Cli.withAllCommands(_ -> ExitStatus.OK).getCommandSpec(), page);
        ConfigPage.describe(Files.readString(ROOT.resolve("packaging/mfsha.cfg.dist")), page);

        new JsonReference().describe(page);
        page.section("Hooks")
                .paragraph("Hooks are programs that you install in `HOOKS_PATH/DIRECTORY`. "
                        + "The agent on a candidate runs them with one argument."
                        + " See [how to use hooks](../guide/setup.md#run-hooks-when-the-master-moves).")
                .subsection("Directories and arguments");
        for (HookType type : HookType.values()) {
            page.item(type.directory() + " " + type.argument(), type.description());
        }
        page.subsection("Environment");
        for (HookVariable variable : HookVariable.values()) {
            page.item(variable.name(), variable.description());
        }

        page.section("Metrics")
                .paragraph("The agent exports these metrics in Prometheus format at `http://NODE:9431/metrics`.");
        Metrics.ALL.forEach(metric -> page.item(metric.name(), metric.kind() + ". " + metric.help()));

        page.section("Doctor findings")
                .paragraph("Only `mfsha doctor` reports these findings, in addition to the [problems](problems.md)."
                        + " Names, addresses and sizes are examples.");
        for (Severity severity : Severity.values()) {
            page.subsection(severity.toString());
            FindingExamples.ofDoctor().stream()
                    .filter(finding -> finding.severity() == severity)
                    .forEach(finding -> page.item(
                            finding.id().label(),
                            finding.id()
                                    .local(
                                            finding.summary(),
                                            finding.detail().replaceFirst("(?s)\\n.*", " ..."),
                                            finding.remedy())
                                    .message()));
        }
        return """
                # Reference

                This file is generated from the program, like the manual pages `mfsha(8)` and `mfsha.cfg(5)`. Do not \
                edit it: `ReferenceTest` regenerates it.

                [Commands](#commands), [exit status](#exit-status), [files](#files), [configuration](#configuration), \
                [JSON output](#json-output), [hooks](#hooks),
                [metrics](#metrics), [doctor findings](#doctor-findings)

                """ + page;
    }
}
