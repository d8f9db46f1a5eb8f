package org.mfsha.agent.cli;

import java.time.Duration;
import java.util.concurrent.Callable;
import org.mfsha.agent.cluster.rpc.Api;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

@Command(
        name = "reinit",
        description = "Rebuild this standby from the leader's metadata. Its current "
                + "replica is moved to the archive. Requires a serving leader.")
final class ReinitCommand implements Callable<Integer> {
    private static final Duration TIMEOUT = Duration.ofSeconds(40);

    @Mixin
    private AgentOptions agent;

    @Mixin
    private DataLossOptions dataLoss;

    @Spec
    private CommandSpec spec;

    @Override
    public Integer call() throws CommandException {
        dataLoss.confirm(
                agent.request(Api.REINIT, new Api.Reinit(true), TIMEOUT),
                agent.request(Api.STATUS, Api.THIS_RELEASE, TIMEOUT).node());
        agent.executeWithProgress(spec.commandLine().getOut(), Api.REINIT, new Api.Reinit(false), TIMEOUT);
        return ExitStatus.OK;
    }
}
