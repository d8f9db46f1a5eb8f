package org.mfsha.agent.cli;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.mfsha.agent.cli.setup.HostNetwork;
import org.mfsha.agent.cli.setup.JoinToken;
import org.mfsha.agent.cli.setup.NewNode;
import org.mfsha.agent.cli.setup.NodeJoin;
import org.mfsha.agent.cli.setup.SetupException;
import org.mfsha.agent.cli.setup.SetupReport;
import org.mfsha.agent.cluster.crypto.ClusterKey;
import org.mfsha.agent.cluster.crypto.KeyException;
import org.mfsha.agent.cluster.crypto.KeyFile;
import org.mfsha.agent.config.ConfigException;
import org.mfsha.agent.config.SettingsFile;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "join",
        description = "Set up this host as a node of an existing cluster. Reads the join token printed by `mfsha "
                + "invite` on another node from standard input, for example: `ssh root@NODE mfsha invite | "
                + "mfsha join`. A candidate also receives the MooseFS configuration files that it lacks. It "
                + "does not start any service or overwrite existing settings.")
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
    public Integer call() throws CommandException {
        try {
            NewNode.requireUnconfigured(setupOptions.configFile());
            JoinToken token = JoinToken.parse(readToken());
            List<Path> created = new ArrayList<>();
            NewNode node = write(token, created);
            created.forEach(path -> out().println("Copied " + path + " from the cluster."));
            out().print(SetupReport.forJoinedNode(node, setupOptions.configFile()));
            out().flush();
            return ExitStatus.OK;
        } catch (ConfigException | KeyException e) {
            throw new CommandException(ExitStatus.CONFIGURATION, e);
        } catch (SetupException | IOException e) {
            throw new CommandException(ExitStatus.FAILED, e);
        }
    }

    private NewNode write(JoinToken token, List<Path> created)
            throws SetupException, ConfigException, KeyException, IOException {
        Map<String, String> settings =
                NodeJoin.settings(HostNetwork.ofThisHost(), token, name, setupOptions.extraSettings());
        try {
            NodeJoin.createMooseFsFiles(token, settings, created);
            return NewNode.write(
                    setupOptions.configFile(),
                    settings,
                    keyFile -> readMatchingKey(keyFile, token),
                    keyFile -> KeyFile.copy(keyFile, token.key()));
        } catch (SetupException | ConfigException | KeyException | IOException e) {
            for (Path path : created) {
                Files.delete(path);
            }
            throw e;
        }
    }

    private String readToken() throws IOException {
        if (file.isPresent()) {
            try (InputStream in = Files.newInputStream(file.get())) {
                return new String(in.readNBytes(SettingsFile.MAX_MESSAGE_BYTES), StandardCharsets.UTF_8);
            }
        }
        return new String(System.in.readNBytes(SettingsFile.MAX_MESSAGE_BYTES), StandardCharsets.UTF_8);
    }

    private static ClusterKey readMatchingKey(Path file, JoinToken token) throws KeyException {
        if (KeyFile.export(file).equals(token.key())) {
            return KeyFile.read(file).getFirst();
        }
        throw new KeyException(file
                + " already exists and contains the key of another cluster; move it away if it is no longer needed");
    }
}
