package org.mfsha.cli.commands;

import org.mfsha.node.config.Node;
import org.mfsha.node.control.Api;
import org.mfsha.node.control.ExitStatus;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "member",
        description = "Add, remove or prefer a node without interrupting the service.",
        synopsisSubcommandLabel = "COMMAND",
        subcommands = {MemberCommand.Add.class, MemberCommand.Remove.class, MemberCommand.Prefer.class})
final class MemberCommand {

    @Command(
            name = "add",
            description = "Add a node to the cluster. Its agent must already be running; set up the host with "
                    + "`mfsha invite --for NAME=ADDRESS | ssh root@HOST mfsha join`. Clients are not "
                    + "affected. mfsha.cfg is updated on every node. If the command fails, it is safe to run "
                    + "it again. The same command adds or removes additional addresses of an existing node.")
    static final class Add extends AgentCommand {

        @Mixin
        private MemberOptions memberOptions;

        @Parameters(
                paramLabel = "NAME=ADDRESS",
                description = "name and address of the new node (NAME@ADDRESS is also "
                        + "accepted); separate multiple addresses with +")
        private String node;

        @Option(
                names = "--witness",
                description = "add the node as a witness, which only votes, instead of as a candidate")
        private boolean witness;

        @Option(
                names = "--remote",
                description = "add the node as a remote standby, which only replicates, instead of as a candidate")
        private boolean remote;

        @Option(
                names = "--json",
                description = "print the result or the refusal as JSON, with `message`; `awaitsHeartbeat` is "
                        + "true if the leader has not heard from the new agent yet")
        private boolean json;

        @Override
        public Integer call() throws CommandException {
            Node added = MemberOptions.parseNode(spec, node, witness, remote);
            var request =
                    new Api.AddMember(added.name(), added.addresses().toString(), added.kind(), memberOptions.dryRun());
            if (json) {
                agent.executeAsJson(out(), Api.MEMBER_ADD, request, MemberOptions.TIMEOUT);
            } else {
                agent.executeWithProgress(out(), Api.MEMBER_ADD, request, MemberOptions.TIMEOUT);
            }
            return ExitStatus.OK;
        }
    }

    @Command(
            name = "remove",
            description = "Remove a node from the cluster. The node may be running or permanently lost. To "
                    + "remove the leader, run `mfsha switchover` first. Clients are not affected. If the "
                    + "command fails, it is safe to run it again.")
    static final class Remove extends AgentCommand {

        @Mixin
        private MemberOptions memberOptions;

        @Parameters(paramLabel = "NAME", description = "name of the node to remove")
        private String node;

        @Override
        public Integer call() throws CommandException {
            var request = new Api.RemoveMember(node, memberOptions.dryRun());
            agent.executeWithProgress(out(), Api.MEMBER_REMOVE, request, MemberOptions.TIMEOUT);
            return ExitStatus.OK;
        }
    }

    @Command(
            name = "prefer",
            description = "Give a candidate the highest priority, by moving it to the front of CANDIDATES on "
                    + "every node. The leader changes only if FAILBACK_SECONDS is set. Clients are not " + "affected.")
    static final class Prefer extends AgentCommand {

        @Mixin
        private MemberOptions memberOptions;

        @Parameters(paramLabel = "NAME", description = "name of the candidate")
        private String node;

        @Override
        public Integer call() throws CommandException {
            var request = new Api.PreferMember(node, memberOptions.dryRun());
            agent.executeWithProgress(out(), Api.MEMBER_PREFER, request, MemberOptions.TIMEOUT);
            return ExitStatus.OK;
        }
    }
}
