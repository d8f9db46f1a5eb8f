package org.mfsha.cli.commands;

import java.time.Duration;
import java.time.Instant;
import org.mfsha.node.control.Api;
import org.mfsha.node.control.ExitStatus;
import org.mfsha.node.status.NewClusterPreview;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

@Command(
        name = "force-new-cluster",
        description = "Make this node the only member of a new cluster and its leader, ACCEPTING DATA LOSS. Use "
                + "this on a remote standby or a surviving candidate when the quorum is permanently lost. "
                + "The command first shows what would be lost. All other nodes are excluded permanently, and "
                + "stop serving as soon as they can reach this node. Make sure that they are not serving now.")
final class ForceNewClusterCommand extends AgentCommand {
    private static final Duration TIMEOUT = Duration.ofSeconds(50);

    @Mixin
    private DataLossOptions dataLoss;

    @Override
    public Integer call() throws CommandException {
        NewClusterPreview preview = agent.request(Api.NEW_CLUSTER_PREVIEW, Api.EMPTY, TIMEOUT);
        dataLoss.confirm(preview.format(Instant.now()), preview.node());
        agent.executeWithProgress(out(), Api.NEW_CLUSTER, new Api.NewCluster(preview.position()), TIMEOUT);
        return ExitStatus.OK;
    }
}
