package org.mfsha.agent.cli;

import java.util.concurrent.Callable;
import org.mfsha.agent.cluster.rpc.Api;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

@Command(
        name = "remove",
        description =
                "Remove a node from the cluster. The node may be running or permanently lost. To remove the leader, run `mfsha switchover` first. Clients are not affected. If the command fails, it is safe to run it again.")
final class MemberRemoveCommand implements Callable<Integer> {
    @Mixin
    private AgentOptions agent;

    @Mixin
    private MemberOptions memberOptions;

    @Parameters(paramLabel = "NAME", description = "name of the node to remove")
    private String node;

    @Spec
    private CommandSpec spec;

    @Override
    public Integer call() throws CommandException {
        var request = new Api.RemoveMember(node, memberOptions.dryRun());
        agent.executeWithProgress(spec.commandLine().getOut(), Api.MEMBER_REMOVE, request, MemberOptions.TIMEOUT);
        return ExitStatus.OK;
    }
}
