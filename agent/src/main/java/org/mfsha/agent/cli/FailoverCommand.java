package org.mfsha.agent.cli;

import java.io.Console;
import java.io.PrintWriter;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.concurrent.Callable;
import org.mfsha.agent.cluster.rpc.Api;
import org.mfsha.agent.cluster.status.FailoverPreview;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

@Command(
        name = "failover",
        description =
                "Force this node to become the leader, ACCEPTING DATA LOSS. Use this when the cluster has no leader because the nodes that have the most recent changes will not come back. The command first shows what would be lost. A quorum is still required. Changes that any reachable node has are preserved.")
final class FailoverCommand implements Callable<Integer> {
    private static final Duration TIMEOUT = Duration.ofSeconds(50);

    @Mixin
    private AgentOptions agent;

    @Option(names = "--yes", description = "accept the data loss without asking for confirmation")
    private boolean yes;

    @Spec
    private CommandSpec spec;

    @Override
    public Integer call() throws CommandException {
        PrintWriter out = spec.commandLine().getOut();
        FailoverPreview preview = agent.request(Api.FAILOVER_PREVIEW, Api.EMPTY, TIMEOUT);
        out.println(preview.format(Instant.now()));
        out.flush();
        if (!yes) {
            confirmDataLoss(spec.name(), preview.node());
        }
        agent.executeWithProgress(out, Api.FAILOVER, new Api.Failover(preview.reason()), TIMEOUT);
        return ExitStatus.OK;
    }

    /** Asks the operator to type the name of the node, and fails unless they do. */
    static void confirmDataLoss(String command, String node) throws CommandException {
        Console console = Optional.ofNullable(System.console())
                .filter(Console::isTerminal)
                .orElseThrow(
                        () -> new CommandException(
                                ExitStatus.FAILED,
                                command
                                        + " cancelled: there is no terminal to ask for confirmation; use --yes to accept the data loss"));
        String typed = Optional.ofNullable(console.readLine("Type %s to accept the data loss: ", node))
                .orElse("");
        if (!typed.strip().equals(node)) {
            throw new CommandException(ExitStatus.FAILED, command + " cancelled: the data loss was not confirmed");
        }
    }
}
