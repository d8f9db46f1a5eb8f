package org.mfsha.cli.commands;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import org.mfsha.cli.setup.JoinToken;
import org.mfsha.cli.setup.SetupException;
import org.mfsha.moosefs.files.DurableFile;
import org.mfsha.moosefs.files.DurableFile.Content;
import org.mfsha.node.config.ConfigException;
import org.mfsha.node.control.ExitStatus;
import org.mfsha.node.key.KeyException;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
        name = "invite",
        description = "Print a join token, which `mfsha join` uses to set up another host as a node, for "
                + "example: `mfsha invite | ssh root@NODE mfsha join`. The token contains the cluster key "
                + "and must be kept secret.")
final class InviteCommand extends AgentCommand {
    private static final Path STDOUT = Path.of("/proc/self/fd/1");

    @Option(
            names = "--into",
            paramLabel = "FILE",
            description = "write the token to a new file that only its owner can read; copy the file with scp -p")
    private Optional<Path> file = Optional.empty();

    @Option(
            names = "--for",
            paramLabel = "NAME=ADDRESS",
            description =
                    "create the token for a host that is not a member yet and will be added with `mfsha member add`")
    private Optional<String> newNode = Optional.empty();

    @Option(names = "--witness", description = "with --for: the new node is a witness instead of a candidate")
    private boolean witness;

    @Option(names = "--remote", description = "with --for: the new node is a remote standby instead of a candidate")
    private boolean remote;

    @Override
    public Integer call() throws CommandException {
        try {
            JoinToken current = JoinToken.from(agent.configFile());
            String token = newNode.map(node -> current.including(MemberOptions.parseNode(spec, node, witness, remote)))
                    .orElse(current)
                    .text();
            if (file.isPresent()) {
                write(file.get(), token);
            } else {
                requirePrivateOutput();
                out().print(token);
                out().flush();
            }
            return ExitStatus.OK;
        } catch (ConfigException | KeyException e) {
            throw new CommandException(ExitStatus.CONFIGURATION, e);
        } catch (SetupException | IOException e) {
            throw new CommandException(ExitStatus.FAILED, e);
        }
    }

    private static void write(Path target, String token) throws IOException, SetupException {
        try {
            DurableFile.create(target, DurableFile.OWNER_ONLY, Content.of(token, StandardCharsets.UTF_8));
        } catch (FileAlreadyExistsException e) {
            throw new SetupException(target + " already exists and will not be overwritten", e);
        }
    }

    /**
     * Refuses to write the token, which contains the cluster key, to a terminal or to a file that other users can
     * access.
     */
    private static void requirePrivateOutput() throws IOException, SetupException {
        String output = Files.readSymbolicLink(STDOUT).toString();
        boolean terminal = output.startsWith("/dev/pts/") || output.startsWith("/dev/tty");
        boolean accessibleToOthers = Files.isRegularFile(STDOUT)
                && !DurableFile.OWNER_ONLY.containsAll(Files.getPosixFilePermissions(STDOUT));
        if (terminal || accessibleToOthers) {
            throw new SetupException("the join token contains the cluster key, which other users could read "
                    + (terminal ? "on the terminal" : "in " + output)
                    + "; use a pipe (mfsha invite | ssh root@NODE mfsha join) or --into FILE");
        }
    }
}
