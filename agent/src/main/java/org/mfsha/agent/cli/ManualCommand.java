package org.mfsha.agent.cli;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.Callable;
import java.util.function.Supplier;
import org.mfsha.agent.cli.manual.CommandsPage;
import org.mfsha.agent.cli.manual.Completion;
import org.mfsha.agent.cli.manual.ConfigPage;
import org.mfsha.agent.cli.manual.ManFooter;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "manual",
        hidden = true,
        description = "Generate the manual pages and the bash completion script. Used when building packages.")
final class ManualCommand implements Callable<Integer> {
    @Option(
            names = "--config",
            required = true,
            paramLabel = "FILE",
            description = "path of the commented sample configuration, mfsha.cfg.dist")
    private Path example;

    @Option(
            names = "--date",
            required = true,
            paramLabel = "YYYY-MM-DD",
            description = "date shown in the footer of each page")
    private String date;

    @Parameters(paramLabel = "DIR", description = "output directory, which must exist")
    private Path directory;

    private final Supplier<CommandLine> commandLine;

    /** @param commandLine supplies the command line model with all subcommands registered */
    ManualCommand(Supplier<CommandLine> commandLine) {
        this.commandLine = commandLine;
    }

    @Override
    public Integer call() throws IOException {
        CommandSpec root = commandLine.get().getCommandSpec();
        var footer = new ManFooter(VersionCommand.version(), date);
        Files.writeString(directory.resolve("mfsha.8"), CommandsPage.render(root, footer));
        Files.writeString(directory.resolve("mfsha.cfg.5"), ConfigPage.render(Files.readString(example), footer));
        Files.writeString(directory.resolve("mfsha.bash"), Completion.render(root));
        return ExitStatus.OK;
    }
}
