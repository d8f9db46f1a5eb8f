package org.mfsha.cli.commands;

import java.time.Duration;
import java.time.Instant;
import org.mfsha.node.control.Api;
import org.mfsha.node.control.ExitStatus;
import org.mfsha.node.status.FailoverPreview;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

@Command(
        name = "failover",
        description = "Force this node to become the leader, ACCEPTING DATA LOSS. Use this when the cluster has "
                + "no leader because the nodes that have the most recent changes will not come back. The "
                + "command first shows what would be lost. A quorum is still required. Changes that a "
                + "reachable node can send are preserved.")
final class FailoverCommand extends AgentCommand {
    private static final Duration TIMEOUT = Duration.ofSeconds(70);

    @Mixin
    private DataLossOptions dataLoss;

    @Override
    public Integer call() throws CommandException {
        FailoverPreview preview = agent.request(Api.FAILOVER_PREVIEW, Api.EMPTY, TIMEOUT);
        dataLoss.confirm(preview.format(Instant.now()), preview.node());
        agent.executeWithProgress(out(), Api.FAILOVER, new Api.Failover(preview.reason()), TIMEOUT);
        return ExitStatus.OK;
    }
}
