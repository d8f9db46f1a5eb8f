package org.mfsha.cli.commands;

import java.io.PrintWriter;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.mfsha.node.checks.StartCheck;
import org.mfsha.node.config.Config;
import org.mfsha.node.config.ConfigException;
import org.mfsha.node.config.ConfigReader;
import org.mfsha.node.config.Host;
import org.mfsha.node.control.Api;
import org.mfsha.node.control.ExitStatus;
import org.mfsha.node.status.Disruption;
import org.mfsha.node.status.RecordJson;
import org.mfsha.node.status.Redundancy;
import org.mfsha.node.status.Risk;
import org.mfsha.node.status.RiskRule;
import org.mfsha.node.status.Status;
import org.mfsha.node.workers.Failures;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(
        name = "step-down",
        description = "Prepare this node for a restart of its agent or host. If the node is the leader, a "
                + "switchover is performed. The command waits for up to ten minutes while another node restarts, "
                + "or while chunks may depend on the chunkservers of this host. It fails if clients "
                + "would have to wait for this node, or if the agent would not start again with the current "
                + "configuration.")
final class StepDownCommand extends AgentCommand {
    private static final Duration PERMIT_REQUEST_TIMEOUT = Duration.ofSeconds(15);
    private static final Duration SWITCHOVER_TIMEOUT = Duration.ofSeconds(60);

    /** Long enough for several nodes to load their metadata one after another. */
    private static final Duration WAIT_TIMEOUT = Duration.ofMinutes(10);

    /**
     * How often the command checks again before it refuses to cause an outage. This node may learn a few heartbeats
     * later than the leader that another node has returned.
     */
    private static final int POLLS_BEFORE_REFUSAL = 2;

    @Mixin
    private OutageOption outage;

    @Option(
            names = "--agent-only",
            description = "only the agent will be restarted, so a chunkserver on this host keeps running")
    private boolean agentOnly;

    @Option(
            names = "--if-redundant",
            description = "also wait until the cluster can lose any one host; for unattended reboots")
    private boolean ifRedundant;

    @Option(
            names = "--leader-delay",
            paramLabel = "SECONDS",
            description = "on the leader, first wait this long, so that nodes on which the command is started "
                    + "at the same time restart first")
    private int leaderDelaySeconds;

    @Option(names = "--json", description = "print `node`, `switchedOver` and `risks` as JSON")
    private boolean json;

    /**
     * The JSON output.
     *
     * @param risks what the cluster lacks during the restart
     */
    private record Result(String node, boolean switchedOver, List<Risk> risks) {}

    /**
     * The status at the time when this node was allowed to restart, and what the cluster lacks during the restart, such
     * as a standby that can take over.
     */
    private record Clearance(Status status, List<Risk> risks) {
        boolean needsSwitchover() {
            return status.leader().equals(Optional.of(status.node()))
                    && risks.stream().noneMatch(risk -> risk.kind() == Risk.Kind.MASTER);
        }
    }

    @Override
    public Integer call() throws CommandException, ConfigException, InterruptedException {
        Config config = new ConfigReader().read(agent.configFile());
        requireStartable(config);
        letOthersStart();
        var polling = new Polling(progress(), WAIT_TIMEOUT);
        Clearance clearance = awaitClearance(polling, ifRedundant);
        boolean switchesOver = clearance.needsSwitchover();
        if (switchesOver) {
            agent.requireLoginAtOwnAddress();
            var request = new Api.Switchover(Optional.empty(), /* force= */ false, /* dryRun= */ false);
            progress()
                    .println(agent.request(Api.SWITCHOVER, request, SWITCHOVER_TIMEOUT)
                            .message());
            // The new leader has to grant the permit again. This node need not become a standby first.
            clearance = awaitClearance(polling, false);
        }
        if (clearance.needsSwitchover()) {
            throw new CommandException(ExitStatus.FAILED, "this node has become the leader again: repeat the command");
        }
        List<Risk> risks = clearance.risks();
        String node = clearance.status().node();
        String text = node + " can now be restarted"
                + (risks.isEmpty() ? " safely" : ". Until its agent runs again, " + Risk.describe(risks));
        out().println(json ? RecordJson.pretty(new Result(node, switchesOver, risks)) : text);
        return ExitStatus.OK;
    }

    private PrintWriter progress() {
        return json ? spec.commandLine().getErr() : out();
    }

    /** The leader gets no permit while another node asks for one, but it cannot know of a node that has yet to ask. */
    private void letOthersStart() throws CommandException, InterruptedException {
        if (leaderDelaySeconds > 0) {
            Status status = agent.risks().status();
            if (status.leader().equals(Optional.of(status.node()))) {
                var polling = new Polling(progress(), WAIT_TIMEOUT.plusSeconds(leaderDelaySeconds));
                long start = System.nanoTime();
                while (Duration.ofNanos(System.nanoTime() - start).toSeconds() < leaderDelaySeconds) {
                    polling.pause(
                            "waiting " + leaderDelaySeconds + " s, so that the other nodes restart before the leader");
                }
            }
        }
    }

    /** Runs the check in this process, because after an upgrade the running agent is still the old version. */
    private static void requireStartable(Config config) throws CommandException {
        List<String> blockers = StartCheck.blockers(config);
        if (!blockers.isEmpty()) {
            throw new CommandException(
                    ExitStatus.FAILED,
                    "do not restart this node, because the next start of its agent would fail: "
                            + String.join("; ", blockers));
        }
    }

    /** Polls until this node has the restart permit, and its restart causes no outage that was not accepted. */
    private Clearance awaitClearance(Polling polling, boolean needsRedundancy)
            throws CommandException, InterruptedException {
        int refusals = 0;
        while (true) {
            Api.PermitDecision permit = requestPermit(needsRedundancy);
            if (!permit.granted()) {
                polling.pause("waiting for a restart permit: " + permit.waitReason());
                continue;
            }
            Clearance clearance = assess();
            Optional<Redundancy> redundancy = clearance.status().redundancy();
            if (needsRedundancy && redundancy.filter(Redundancy::canLoseHost).isEmpty()) {
                polling.pause("waiting until the cluster can lose a host: "
                        + redundancy.map(Redundancy::reason).orElse("unknown"));
                continue;
            }
            List<Risk> outages = outage.unaccepted(clearance.risks());
            if (outages.isEmpty()) {
                return clearance;
            }
            if (outages.stream().allMatch(risk -> risk.kind() == Risk.Kind.CHUNK_COPIES)) {
                polling.pause("waiting for MooseFS: " + Risk.describe(outages)
                        + ". Add --agent-only if the host keeps running, or --allow-outage");
            } else if (refusals++ < POLLS_BEFORE_REFUSAL) {
                polling.pause();
            } else {
                outage.check(outages);
            }
        }
    }

    /** The leader refuses while another node is down. An unattended restart waits for that node instead. */
    private Api.PermitDecision requestPermit(boolean waitsAtRefusal) throws CommandException {
        var request = new Api.Restart(Optional.of(outage.isAllowed()));
        try {
            return agent.request(Api.RESTART_PERMIT, request, PERMIT_REQUEST_TIMEOUT);
        } catch (CommandException e) {
            if (waitsAtRefusal && e.exitStatus() == ExitStatus.FAILED) {
                return Api.PermitDecision.deferred(Failures.message(e));
            }
            throw e;
        }
    }

    private Clearance assess() throws CommandException {
        RiskRule rule = agent.risks();
        Status status = rule.status();
        // No node grants restart permits during a pause, so several nodes could restart at once.
        if (status.pause().isPresent()) {
            throw new CommandException(
                    ExitStatus.FAILED,
                    "failover is paused, so no agent should be restarted; run `mfsha resume` to end the pause");
        }
        Set<String> addresses = agentOnly
                ? Set.of()
                : Host.local().addresses().stream()
                        .map(own -> own.address().getHostAddress())
                        .collect(Collectors.toSet());
        return new Clearance(status, rule.risksOf(new Disruption.Stop(status.node(), addresses)));
    }
}
