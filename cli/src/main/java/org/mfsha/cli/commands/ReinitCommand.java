package org.mfsha.cli.commands;

import java.time.Duration;
import org.mfsha.node.control.Api;
import org.mfsha.node.control.ExitStatus;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

@Command(
        name = "reinit",
        description = "Rebuild this standby from the leader's metadata. Its current replica stays in use until the "
                + "new one is loaded, and is then moved to the archive. Requires a serving leader, and memory for a "
                + "second mfsmaster.")
final class ReinitCommand extends AgentCommand {
    private static final Duration TIMEOUT = Duration.ofSeconds(40);
    private static final Duration REBUILD_TIMEOUT = Duration.ofHours(6);

    @Mixin
    private DataLossOptions dataLoss;

    @Override
    public Integer call() throws CommandException, InterruptedException {
        dataLoss.confirm(
                agent.request(Api.REINIT, new Api.Reinit(true), TIMEOUT).message(),
                agent.request(Api.STATUS, Api.EMPTY, TIMEOUT).node());
        var polling = new Polling(out(), REBUILD_TIMEOUT);
        var progress = new Api.ReinitProgress(
                false, agent.request(Api.REINIT, new Api.Reinit(false), TIMEOUT).message());
        while (!progress.done()) {
            polling.pause(progress.message() + " ...");
            progress = agent.request(Api.REINIT_PROGRESS, Api.EMPTY, TIMEOUT);
        }
        out().println(progress.message());
        return ExitStatus.OK;
    }
}
