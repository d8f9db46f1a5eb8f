package org.mfsha.cli.commands;

import java.time.Duration;
import org.mfsha.node.control.Api;
import org.mfsha.node.control.ExitStatus;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
        name = "reload",
        description = "Reload this node's mfsha.cfg. Sending SIGHUP to the agent has the same effect. Only keys "
                + "marked [reload] can be changed this way. If any other key has changed or the file is "
                + "invalid, all errors are listed and no change is applied. To change cluster-wide keys or "
                + "the MooseFS configuration files on all nodes, use `mfsha apply`.")
final class ReloadCommand extends AgentCommand {
    private static final Duration TIMEOUT = Duration.ofSeconds(10);

    @Option(
            names = "--json",
            description = "print the result or the refusal as JSON, with `message`, `changed` (boolean), "
                    + "`restartRequired` (the edited keys that need a restart) and `portsChanged` (boolean)")
    private boolean json;

    @Override
    public Integer call() throws CommandException {
        if (json) {
            agent.executeAsJson(out(), Api.RELOAD, Api.EMPTY, TIMEOUT);
        } else {
            out().println(agent.request(Api.RELOAD, Api.EMPTY, TIMEOUT).message());
        }
        return ExitStatus.OK;
    }
}
