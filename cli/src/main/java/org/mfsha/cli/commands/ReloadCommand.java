package org.mfsha.cli.commands;

import java.time.Duration;
import org.mfsha.node.control.Api;
import picocli.CommandLine.Command;

@Command(
        name = "reload",
        description = "Reload this node's mfsha.cfg. Sending SIGHUP to the agent has the same effect. Only keys "
                + "marked [reload] can be changed this way. If any other key has changed or the file is "
                + "invalid, all errors are listed and no change is applied. To change cluster-wide keys or "
                + "the MooseFS configuration files on all nodes, use `mfsha apply`.")
final class ReloadCommand extends SimpleCommand<Api.Empty> {
    ReloadCommand() {
        super(Api.RELOAD, Duration.ofSeconds(10));
    }

    @Override
    Api.Empty request() {
        return Api.EMPTY;
    }
}
