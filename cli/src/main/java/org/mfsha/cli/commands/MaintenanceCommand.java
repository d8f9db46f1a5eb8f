package org.mfsha.cli.commands;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.mfsha.node.control.Api;
import org.mfsha.node.control.ExitStatus;
import org.mfsha.node.status.Disruption;
import org.mfsha.node.status.Risk;
import org.mfsha.node.status.RiskRule;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "maintenance",
        description = "Turn maintenance mode on or off for a node. A node in maintenance mode never becomes the "
                + "leader, even if no other candidate is available, but it still replicates from the leader "
                + "and votes. If the node is the leader, a switchover is performed first. The mode persists "
                + "across restarts.")
final class MaintenanceCommand extends AgentCommand {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final List<String> STATES = List.of("on", "off");

    @Mixin
    private OutageOption outage;

    @Parameters(index = "0", paramLabel = "NODE", description = "name of the node")
    private String node;

    @Parameters(
            index = "1",
            paramLabel = "on|off",
            description = "whether maintenance mode is turned on or off; persists across agent restarts")
    private String state;

    @Option(
            names = "--reason",
            paramLabel = "TEXT",
            defaultValue = "",
            description = "reason for the maintenance, shown to other operators")
    private String reason;

    @Override
    public Integer call() throws CommandException {
        if (!STATES.contains(state)) {
            throw usageError("invalid state '" + state + "': expected on or off");
        }
        var request = new Api.SetMaintenance(node, state.equals("on"), CurrentUser.name(), reason);
        var disruption = new Disruption.Maintenance(node);
        if (request.enabled()) {
            RiskRule rule = agent.risks();
            outage.check(rule.risksOf(disruption));
            if (rule.status().leader().equals(Optional.of(node))) {
                agent.requireLoginAtOwnAddress();
            }
        }
        agent.executeWithProgress(out(), Api.MAINTENANCE, request, TIMEOUT);
        List<Risk> risks = request.enabled() ? agent.risks().risksOf(disruption) : List.of();
        if (!risks.isEmpty()) {
            out().println("WARNING: " + Risk.describe(risks));
        }
        return ExitStatus.OK;
    }
}
