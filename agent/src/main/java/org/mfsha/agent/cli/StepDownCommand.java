package org.mfsha.agent.cli;

import java.io.PrintWriter;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import org.mfsha.agent.cluster.rpc.Api;
import org.mfsha.agent.cluster.status.NodeStatus;
import org.mfsha.agent.cluster.status.Role;
import org.mfsha.agent.cluster.status.Status;
import org.mfsha.agent.cluster.status.SynchronousStatus;
import org.mfsha.agent.config.Config;
import org.mfsha.agent.config.ConfigException;
import org.mfsha.agent.config.ConfigReader;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

@Command(
        name = "step-down",
        description = "Prepare this node for a restart of its agent or host. If the node is the leader, a "
                + "switchover is performed. Only one node may restart at a time, so the command may wait up "
                + "to ten minutes for other nodes. It fails if the cluster currently depends on this node, "
                + "or if the agent would not start again with the current configuration.")
final class StepDownCommand implements Callable<Integer> {
    private static final Duration STATUS_TIMEOUT = Duration.ofSeconds(5);
    private static final Duration PERMIT_REQUEST_TIMEOUT = Duration.ofSeconds(15);
    private static final Duration SWITCHOVER_TIMEOUT = Duration.ofSeconds(60);
    /** Long enough for several nodes to load their metadata one after another. */
    private static final Duration PERMIT_WAIT_TIMEOUT = Duration.ofMinutes(10);

    private static final Duration POLL_INTERVAL = Duration.ofSeconds(1);

    /**
     * The roles in which a node only follows the leader. In every other role its mfsmaster is serving, is about to
     * serve, or may resume serving.
     */
    private static final List<Role> PASSIVE_ROLES =
            List.of(Role.STANDBY, Role.REBUILDING, Role.MAINTENANCE, Role.WITNESS, Role.REMOTE, Role.SUPERSEDED);

    @Mixin
    private AgentOptions agent;

    @Spec
    private CommandSpec spec;

    @Override
    public Integer call() throws CommandException {
        Config config = requireValidConfiguration();
        PrintWriter out = spec.commandLine().getOut();
        long deadline = System.nanoTime() + PERMIT_WAIT_TIMEOUT.toNanos();
        awaitRestartPermit(out, deadline);
        Status status = status();
        if (status.leader().equals(Optional.of(status.node())) && status.pause().isEmpty()) {
            var request = new Api.Switchover(Optional.empty(), /* force= */ false, /* dryRun= */ false);
            out.println(agent.request(Api.SWITCHOVER, request, SWITCHOVER_TIMEOUT));
            awaitRestartPermit(out, deadline); // The new leader has to grant the permit again.
            status = status();
        }
        Optional<String> blocker = blocker(status);
        if (blocker.isPresent()) {
            throw new CommandException(ExitStatus.FAILED, blocker.get());
        }
        boolean isOnlyStandby =
                status.synchronous().map(SynchronousStatus::standbys).equals(Optional.of(List.of(status.node())));
        out.println(status.node() + " can now be restarted"
                + (isOnlyStandby
                        ? ". Until its agent runs again, " + SynchronousStatus.withoutStandby(config.synchronous())
                        : " safely"));
        out.flush();
        return ExitStatus.OK;
    }

    /**
     * Polls until the leader grants this node a restart permit. Only one node holds a permit at a time, so the wait
     * depends on other hosts.
     */
    private void awaitRestartPermit(PrintWriter out, long deadline) throws CommandException {
        String lastPrinted = "";
        for (var decision = requestRestartPermit(); !decision.granted(); decision = requestRestartPermit()) {
            String reason = decision.waitReason();
            if (System.nanoTime() - deadline > 0) {
                throw new CommandException(
                        ExitStatus.FAILED,
                        "could not obtain a restart permit within " + PERMIT_WAIT_TIMEOUT.toMinutes() + " minutes: "
                                + reason);
            }
            if (!reason.equals(lastPrinted)) {
                out.println("waiting for a restart permit: " + reason);
                out.flush();
                lastPrinted = reason;
            }
            try {
                Thread.sleep(POLL_INTERVAL);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                throw new CommandException(ExitStatus.FAILED, "interrupted while waiting for a restart permit");
            }
        }
    }

    private Api.PermitDecision requestRestartPermit() throws CommandException {
        return agent.request(Api.RESTART_PERMIT, Api.EMPTY, PERMIT_REQUEST_TIMEOUT);
    }

    private Config requireValidConfiguration() throws CommandException {
        try {
            return new ConfigReader().read(agent.configFile());
        } catch (ConfigException e) {
            throw new CommandException(ExitStatus.CONFIGURATION, e);
        }
    }

    private Status status() throws CommandException {
        return agent.request(Api.STATUS, Api.THIS_RELEASE, STATUS_TIMEOUT);
    }

    /**
     * Returns the reason why the agent must not be stopped now. It can be stopped if its node is not serving and is not
     * needed for an imminent takeover.
     */
    private static Optional<String> blocker(Status status) {
        NodeStatus self = status.nodes().stream()
                .filter(node -> node.name().equals(status.node()))
                .findFirst()
                .orElseThrow(
                        () -> new IllegalArgumentException("the status reply does not include the node that sent it"));
        if (status.pause().isPresent()) {
            return Optional.of(
                    "failover is paused, so no agent should be restarted; run `mfsha resume` to end the pause");
        }
        if (!PASSIVE_ROLES.contains(self.role())) {
            return Optional.of(self.name() + " cannot be restarted safely while its role is "
                    + self.role().label());
        }
        return status.leader().isEmpty() && self.hot()
                ? Optional.of("the cluster has no leader, and " + self.name()
                        + " is a hot standby that may have to take over")
                : Optional.empty();
    }
}
