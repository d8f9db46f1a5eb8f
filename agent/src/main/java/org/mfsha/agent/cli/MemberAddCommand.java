package org.mfsha.agent.cli;

import java.util.concurrent.Callable;
import org.mfsha.agent.cluster.rpc.Api;
import org.mfsha.agent.config.Node;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

@Command(
        name = "add",
        description =
                "Add a node to the cluster. Its agent must already be running; set up the host with `mfsha invite --for NAME=ADDRESS | ssh root@HOST mfsha join`. Clients are not affected. mfsha.cfg is updated on every node. If the command fails, it is safe to run it again. The same command adds or removes additional addresses of an existing node.")
final class MemberAddCommand implements Callable<Integer> {
    @Mixin
    private AgentOptions agent;

    @Mixin
    private MemberOptions memberOptions;

    @Parameters(
            paramLabel = "NAME=ADDRESS",
            description =
                    "name and address of the new node (NAME@ADDRESS is also accepted); separate multiple addresses with +")
    private String node;

    @Option(names = "--witness", description = "add the node as a witness, which only votes, instead of as a candidate")
    private boolean witness;

    @Spec
    private CommandSpec spec;

    @Override
    public Integer call() throws CommandException {
        Node added = MemberOptions.parseNode(spec, node, witness);
        var request = new Api.AddMember(added.name(), added.addresses().toString(), witness, memberOptions.dryRun());
        agent.executeWithProgress(spec.commandLine().getOut(), Api.MEMBER_ADD, request, MemberOptions.TIMEOUT);
        return ExitStatus.OK;
    }
}
