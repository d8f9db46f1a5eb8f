package org.mfsha.agent.cli;

import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import org.mfsha.agent.cluster.rpc.Api;
import org.mfsha.agent.cluster.status.RecordJson;
import org.mfsha.agent.cluster.status.Role;
import org.mfsha.agent.cluster.status.Status;
import org.mfsha.agent.config.Addresses;
import org.mfsha.agent.config.ConfigException;
import org.mfsha.agent.config.ConfigReader;
import org.mfsha.agent.config.Node;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

@Command(
        name = "member",
        description = "List the nodes, or add, remove or prefer a node without interrupting the service.",
        synopsisSubcommandLabel = "COMMAND",
        subcommands = {
            MemberCommand.ListNodes.class,
            MemberCommand.Add.class,
            MemberCommand.Remove.class,
            MemberCommand.Prefer.class
        })
final class MemberCommand {
    /**
     * One node of the cluster.
     *
     * @param kind {@code candidate}, {@code witness} or {@code remote}
     * @param addresses its IP addresses, as in {@code mfsha.cfg}
     */
    record Member(String name, String kind, List<String> addresses, Role role) {}

    @Command(name = "list", description = "List the nodes with their addresses and roles.")
    static final class ListNodes implements Callable<Integer> {
        @Mixin
        private AgentOptions agent;

        @Option(names = "--json", description = "print the output as JSON")
        private boolean json;

        @Spec
        private CommandSpec spec;

        @Override
        public Integer call() throws CommandException {
            Status status = agent.request(Api.STATUS, Api.THIS_RELEASE, Duration.ofSeconds(10));
            Map<String, List<String>> addresses = new HashMap<>();
            try {
                ConfigReader.nodes(new ConfigReader().readExplicitSettings(agent.configFile()))
                        .forEach(node -> addresses.put(
                                node.name(),
                                node.addresses().all().stream()
                                        .map(Addresses::format)
                                        .toList()));
            } catch (ConfigException e) {
                throw new CommandException(ExitStatus.CONFIGURATION, e);
            }
            List<Member> members = status.nodes().stream()
                    .map(node -> new Member(
                            node.name(), node.kind(), addresses.getOrDefault(node.name(), List.of()), node.role()))
                    .toList();
            var table = new TextTable("Node", "Kind", "Addresses", "Role");
            members.forEach(member -> table.add(
                    member.name(),
                    member.kind(),
                    String.join("+", member.addresses()),
                    RecordJson.label(member.role())));
            spec.commandLine().getOut().println(json ? RecordJson.pretty(members) : String.join("\n", table.lines()));
            spec.commandLine().getOut().flush();
            return ExitStatus.OK;
        }
    }

    @Command(
            name = "add",
            description = "Add a node to the cluster. Its agent must already be running; set up the host with "
                    + "`mfsha invite --for NAME=ADDRESS | ssh root@HOST mfsha join`. Clients are not "
                    + "affected. mfsha.cfg is updated on every node. If the command fails, it is safe to run "
                    + "it again. The same command adds or removes additional addresses of an existing node.")
    static final class Add implements Callable<Integer> {
        @Mixin
        private AgentOptions agent;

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

        @Spec
        private CommandSpec spec;

        @Override
        public Integer call() throws CommandException {
            Node added = MemberOptions.parseNode(spec, node, witness, remote);
            var request =
                    new Api.AddMember(added.name(), added.addresses().toString(), added.kind(), memberOptions.dryRun());
            agent.executeWithProgress(spec.commandLine().getOut(), Api.MEMBER_ADD, request, MemberOptions.TIMEOUT);
            return ExitStatus.OK;
        }
    }

    @Command(
            name = "remove",
            description = "Remove a node from the cluster. The node may be running or permanently lost. To "
                    + "remove the leader, run `mfsha switchover` first. Clients are not affected. If the "
                    + "command fails, it is safe to run it again.")
    static final class Remove implements Callable<Integer> {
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

    @Command(
            name = "prefer",
            description = "Give a candidate the highest priority, by moving it to the front of CANDIDATES on "
                    + "every node. The leader changes only if FAILBACK_SECONDS is set. Clients are not " + "affected.")
    static final class Prefer implements Callable<Integer> {
        @Mixin
        private AgentOptions agent;

        @Mixin
        private MemberOptions memberOptions;

        @Parameters(paramLabel = "NAME", description = "name of the candidate")
        private String node;

        @Spec
        private CommandSpec spec;

        @Override
        public Integer call() throws CommandException {
            var request = new Api.PreferMember(node, memberOptions.dryRun());
            agent.executeWithProgress(spec.commandLine().getOut(), Api.MEMBER_PREFER, request, MemberOptions.TIMEOUT);
            return ExitStatus.OK;
        }
    }
}
