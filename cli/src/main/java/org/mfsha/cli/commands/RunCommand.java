package org.mfsha.cli.commands;

import java.io.IOException;
import java.util.function.ToIntFunction;
import org.mfsha.node.config.Config;
import org.mfsha.node.config.ConfigException;
import org.mfsha.node.config.ConfigReader;
import org.mfsha.node.control.ExitStatus;
import org.mfsha.node.storage.DataFormat;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

@Command(
        name = "run",
        description = "Run this node's agent in the foreground. Normally systemd runs this command as mfsha.service.")
final class RunCommand extends BaseCommand {
    private final ToIntFunction<Config> daemon;

    @Mixin
    private AgentOptions agentOptions;

    RunCommand(ToIntFunction<Config> daemon) {
        this.daemon = daemon;
    }

    @Override
    public Integer call() throws CommandException, ConfigException, IOException {
        Config config = new ConfigReader().read(agentOptions.configFile());
        try {
            DataFormat.requireReadableNode(config.local().dataPath());
        } catch (DataFormat.UnsupportedException e) {
            throw new CommandException(ExitStatus.UNSUPPORTED_FORMAT, e);
        }
        config.warnings().forEach(warning -> spec.commandLine().getErr().println("mfsha: warning: " + warning));
        spec.commandLine().getErr().flush();
        return daemon.applyAsInt(config);
    }
}
