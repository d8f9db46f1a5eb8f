package org.mfsha.cli.commands;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.mfsha.moosefs.files.BoundedInput;
import org.mfsha.node.config.Config;
import org.mfsha.node.config.ConfigException;
import org.mfsha.node.config.ConfigReader;
import org.mfsha.node.control.ExitStatus;
import org.mfsha.node.workers.Failures;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

@Command(
        name = "paths",
        description = "Print the paths of files that mfsha's messages name only by their inode numbers. Without "
                + "arguments, copy the standard input, such as the output of `journalctl -u mfsha`, and add the "
                + "path to each `inode N`. A path starts at the root of MooseFS, and is the current one: MooseFS "
                + "gives the inode number of a deleted file to a new file, usually a day later or more. The "
                + "command needs root and a leader.")
final class PathsCommand extends AgentCommand {
    @Parameters(paramLabel = "INODE", arity = "0..*", description = "inode number from a message")
    private List<Long> inodes = List.of();

    @Override
    public Integer call() throws CommandException, ConfigException {
        for (long inode : inodes) {
            if (inode < 1 || inode > FileNames.MAX_INODE) {
                throw usageError(inode + " is not an inode number from 1 to " + FileNames.MAX_INODE);
            }
        }
        try {
            if ((int) Files.getAttribute(Path.of("/proc/self"), "unix:uid") != 0) {
                throw new CommandException(ExitStatus.FAILED, "run this command as root");
            }
            print(new ConfigReader().read(agent.configFile()));
        } catch (IOException e) {
            throw new CommandException(ExitStatus.FAILED, "could not look up the paths: " + Failures.message(e));
        }
        return ExitStatus.OK;
    }

    private void print(Config config) throws IOException {
        if (inodes.isEmpty()) {
            var in = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
            for (Optional<String> line = nextLine(in); line.isPresent(); line = nextLine(in)) {
                out().println(FileNames.addPaths(line.get(), config));
            }
        }
        for (long inode : inodes) {
            out().println(FileNames.addPaths("inode " + inode, config));
        }
    }

    private static Optional<String> nextLine(BufferedReader in) throws IOException {
        return BoundedInput.readLine(in, "the standard input", BoundedInput.MIB);
    }
}
