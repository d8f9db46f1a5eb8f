package org.mfsha.cli.manual;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.mfsha.cli.commands.Cli;
import org.mfsha.node.control.ExitStatus;
import picocli.CommandLine.Model.CommandSpec;

/**
 * Writes the manual pages and the bash completion script. {@code packaging/build} runs this file with Java's source
 * launcher, so it may use only its own package and the classes that are shipped.
 */
final class ManualPages {
    private ManualPages() {}

    /** Takes the path of mfsha.cfg.dist, the version and date for the footer, and an existing output directory. */
    public static void main(String[] arguments) throws IOException {
        write(Path.of(arguments[0]), new ManFooter(arguments[1], arguments[2]), Path.of(arguments[3]));
    }

    static void write(Path example, ManFooter footer, Path directory) throws IOException {
        CommandSpec root = Cli.withAllCommands(_ -> ExitStatus.OK).getCommandSpec();
        Files.writeString(directory.resolve("mfsha.8"), CommandsPage.render(root, footer));
        Files.writeString(directory.resolve("mfsha.cfg.5"), ConfigPage.render(Files.readString(example), footer));
        Files.writeString(directory.resolve("mfsha.bash"), Completion.render(root));
    }
}
