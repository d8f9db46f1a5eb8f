package org.mfsha.cli.commands;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import org.mfsha.moosefs.files.BoundedInput;
import org.mfsha.node.config.ConfigException;
import org.mfsha.node.config.ConfigReader;
import org.mfsha.node.control.Api;
import org.mfsha.node.control.ExitStatus;
import org.mfsha.node.key.ClusterKey;
import org.mfsha.node.key.KeyException;
import org.mfsha.node.key.KeyFile;
import picocli.CommandLine.Command;

@Command(
        name = "rotate-key",
        description = "Replace the cluster key without interrupting the service. Create a key with `mfsha "
                + "keygen`, run `start` on every node, and then `finish` on every node.",
        synopsisSubcommandLabel = "COMMAND",
        subcommands = {RotateKeyCommand.Start.class, RotateKeyCommand.Finish.class})
final class RotateKeyCommand {
    private static final Duration TIMEOUT = Duration.ofSeconds(10);

    @Command(
            name = "start",
            description = "Read a new key from standard input, add it to this node's key file, and reload the "
                    + "agent. The node then accepts both keys, and uses the new one for every node that has "
                    + "it. It is safe to run the command again.")
    static final class Start extends AgentCommand {

        @Override
        public Integer call() throws CommandException {
            try {
                Path file = ConfigReader.keyFile(new ConfigReader().readExplicitSettings(agent.configFile()));
                String text = new String(
                        BoundedInput.read(System.in, "the supplied key", KeyFile.MAX_BYTES), StandardCharsets.UTF_8);
                ClusterKey added = KeyFile.addNewKey(file, text);
                out().println(file + " now contains the key " + added.fingerprint());
            } catch (ConfigException | KeyException | IOException e) {
                throw new CommandException(ExitStatus.CONFIGURATION, e);
            }
            agent.request(Api.RELOAD, Api.EMPTY, TIMEOUT);
            return ExitStatus.OK;
        }
    }

    @Command(
            name = "finish",
            description = "Delete the old key on this node. The command is refused until every node has reported "
                    + "the new key. The old key grants access until this has been done on every node.")
    static final class Finish extends SimpleCommand<Api.Empty> {
        Finish() {
            super(Api.FINISH_KEY_ROTATION, TIMEOUT);
        }

        @Override
        Api.Empty request() {
            return Api.EMPTY;
        }
    }
}
