package org.mfsha.cli.commands;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Optional;
import org.mfsha.cli.setup.HostSetup;
import org.mfsha.cli.setup.JoinToken;
import org.mfsha.cli.setup.SetupException;
import org.mfsha.cli.setup.SetupReport;
import org.mfsha.moosefs.files.BoundedInput;
import org.mfsha.node.config.ConfigException;
import org.mfsha.node.config.SettingsFile;
import org.mfsha.node.control.ExitStatus;
import org.mfsha.node.key.KeyException;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "join",
        description = "Set up this host as a node of an existing cluster. Reads the join token printed by `mfsha "
                + "invite` on another node from standard input, for example: `ssh root@NODE mfsha invite | "
                + "mfsha join`. A candidate also receives the MooseFS configuration files that it lacks, and its "
                + "service moosefs-master is disabled. A chunkserver on this host gets a short "
                + "reconnection delay. The agent is not started. If the command is interrupted, run it again.")
final class JoinCommand extends BaseCommand {
    @Mixin
    private SetupOptions setupOptions;

    @Parameters(
            arity = "0..1",
            paramLabel = "NAME",
            description = "name of this node in the cluster (default: the node whose address belongs to this host)")
    private Optional<String> name = Optional.empty();

    @Option(
            names = "--from",
            paramLabel = "FILE",
            description = "read the join token from a file instead of standard input")
    private Optional<Path> file = Optional.empty();

    @Override
    public Integer call() throws CommandException, InterruptedException {
        try {
            HostSetup setup = HostSetup.ofJoiningNode(
                    setupOptions.configFile(), JoinToken.parse(readToken()), name, setupOptions.extraSettings());
            setup.requireNeverStarted();
            out().println(SetupReport.forJoinedNode(setup, setup.prepare()));
            out().flush();
            return ExitStatus.OK;
        } catch (ConfigException | KeyException e) {
            throw new CommandException(ExitStatus.CONFIGURATION, e);
        } catch (SetupException | IOException e) {
            throw new CommandException(ExitStatus.FAILED, e);
        }
    }

    private String readToken() throws IOException {
        byte[] token = file.isPresent()
                ? BoundedInput.read(file.get(), SettingsFile.MAX_MESSAGE_BYTES)
                : BoundedInput.read(System.in, "the join token", SettingsFile.MAX_MESSAGE_BYTES);
        return new String(token, StandardCharsets.UTF_8);
    }
}
