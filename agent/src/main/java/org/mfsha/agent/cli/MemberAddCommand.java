package org.mfsha.agent.cli;

import java.util.Map;
import java.util.concurrent.Callable;
import org.mfsha.agent.config.Node;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

@Command(
        name = "add",
        description = "Add a node. Its agent must run already: `mfsha invite --for NODE | ssh root@HOST mfsha join`"
                + " prepares the host. Clients notice nothing. Every node's mfsha.cfg is changed. If it fails,"
                + " it can be repeated. A node of the cluster gets or loses further addresses in the same way.")
final class MemberAddCommand implements Callable<Integer> {
    @Mixin
    private Asking asking;

    @Mixin
    private Change change;

    @Parameters(
            paramLabel = "NAME=ADDRESS",
            description = "the new node (NAME@ADDRESS is the same); + stands between several addresses")
    private String node;

    @Option(names = "--witness", description = "it only votes; otherwise it can be the master, too")
    private boolean witness;

    @Spec
    private CommandSpec spec;

    @Override
    public Integer call() throws CommandException {
        Node added = Change.node(spec, node, witness);
        return change.make(
                spec,
                asking,
                Map.of(
                        "change",
                        "add",
                        "node",
                        added.name(),
                        "address",
                        added.addresses().toString(),
                        "witness",
                        witness));
    }
}
