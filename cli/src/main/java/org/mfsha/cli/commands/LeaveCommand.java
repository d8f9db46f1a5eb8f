package org.mfsha.cli.commands;

import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.mfsha.cli.setup.LeaveRules;
import org.mfsha.cli.setup.NodeLeave;
import org.mfsha.core.replica.Eligibility.Reason;
import org.mfsha.node.config.Config;
import org.mfsha.node.config.ConfigException;
import org.mfsha.node.control.Api;
import org.mfsha.node.control.ExitStatus;
import org.mfsha.node.status.NodeStatus;
import org.mfsha.node.status.Risk;
import org.mfsha.node.status.Status;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(
        name = "leave",
        description = "Stop using mfsha on this host: stop and disable the agent, remove its firewall rules, and "
                + "archive its data and configuration. To return to plain MooseFS, run the command with "
                + "--master on the leader, and then without it on all other nodes. If it is interrupted, run "
                + "it again.")
@SuppressWarnings("OptionalUsedAsFieldOrParameterType") // picocli leaves the Optional empty if the option is absent
final class LeaveCommand extends AgentCommand {
    private static final Duration TIMEOUT = Duration.ofSeconds(50);
    private static final Duration POLL_INTERVAL = Duration.ofMillis(100);

    @Mixin
    private DataLossOptions dataLoss;

    @Mixin
    private OutageOption outage;

    @Option(names = "--master", description = "continue with a plain mfsmaster on this host")
    private boolean master;

    @Option(
            names = "--force",
            description = "with --master, if there is no leader: continue even if this host may lack the newest"
                    + " metadata, or another candidate could still take over")
    private boolean force;

    @Option(
            names = "--metadata",
            paramLabel = "FILE",
            description = "with --force: serve this result of `mfsha restore` instead of this node's newest metadata")
    private Optional<Path> metadata = Optional.empty();

    @Option(
            names = "--skip-entry",
            paramLabel = "V",
            description = "with --master: skip the changelog entry with this version; may be repeated")
    private Set<Long> skipped = new HashSet<>();

    @Option(
            names = "--cancel",
            description = "undo an interrupted `mfsha leave --master` on this host, so that the other nodes can "
                    + "take over again; start the agent first")
    private boolean cancel;

    @Override
    public Integer call() throws CommandException, InterruptedException, IOException, ConfigException {
        var rules = new LeaveRules(master, force, metadata, skipped);
        Optional<String> usageError = rules.usageError();
        if (usageError.isPresent()) {
            throw usageError(usageError.get());
        }
        if (cancel && master) {
            throw usageError("--cancel cannot be combined with --master");
        }
        var leave = new NodeLeave(agent.configFile(), rules, this::print);
        if (cancel) {
            cancel(leave);
            return ExitStatus.OK;
        }
        if (NodeLeave.isCommitted(agent.configFile())) {
            print("Completing an interrupted run of this command.");
        } else {
            confirm(leave, consequence(leave, checkedStatus(leave)));
            try (Closeable _ = leave.excludeOtherRuns()) {
                // Checked again, because the operator may have taken minutes to confirm.
                Optional<Status> status = checkedStatus(leave);
                leave.commit(master && status.isPresent() ? Optional.of(dissolve(leave, status.get())) : status);
            }
        }
        leave.finish();
        return ExitStatus.OK;
    }

    private Optional<Status> checkedStatus(NodeLeave leave) throws CommandException, IOException {
        Optional<Status> status = status();
        leave.check(status);
        outage.check(risks(leave, status));
        return status;
    }

    /**
     * Returns what the cluster would lack if this node left it, such as a quorum or a standby that can take over.
     * Returns none with {@code --master}, because the cluster is then not meant to continue.
     */
    private List<Risk> risks(NodeLeave leave, Optional<Status> status) throws CommandException {
        if (master) {
            return List.of();
        }
        return status.isEmpty()
                ? leave.risksWithoutAgent()
                : agent.risks(status.get()).risksOfLeaving(status.get().node(), leave::isServedElsewhere);
    }

    /**
     * Returns the description of the consequences that the operator must confirm. With {@code --master}, it also checks
     * the metadata, so that a problem is reported while the cluster is still serving.
     */
    private String consequence(NodeLeave leave, Optional<Status> status) throws CommandException, IOException {
        if (!master) {
            List<Risk> risks = risks(leave, status);
            return status.flatMap(Status::leader)
                            .map(leader -> leader + " is still the leader.")
                            .orElse("This command will not start an mfsmaster on this host.")
                    + (risks.isEmpty() ? "" : "\nWARNING: without this node, " + Risk.describe(risks) + ".");
        }
        String load = "Clients will wait until a plain mfsmaster on this host has loaded " + leave.describeMetadata();
        if (force) {
            return load + ".\nNewer changes on any node will be LOST. If there are any, unmount all clients first, or"
                    + " they can overwrite other files. "
                    + (status.isPresent() ? "Nodes that are unreachable now" : "The other nodes")
                    + " could still take over: stop their agents first, and do not start them again.";
        }
        return load + ".\nThe cluster will be dissolved, so that no other node can take over.";
    }

    /**
     * Records the dissolution of the cluster on the other reachable nodes that have metadata, which keeps them from
     * taking over. Waits for a status in which no other node is a hot standby, and returns that status.
     */
    private Status dissolve(NodeLeave leave, Status before) throws CommandException, IOException, InterruptedException {
        for (NodeStatus node : LeaveRules.otherReplicas(before)) {
            if (node.reachable()) {
                setDissolved(node, true);
            }
        }
        long deadline = System.nanoTime() + TIMEOUT.toNanos();
        while (true) {
            Status status = checkedStatus(leave)
                    .orElseThrow(() -> new IOException("the agent has stopped: start it, and run this command again"));
            if (status.nodes().stream()
                    .noneMatch(node -> node.hot() && !node.name().equals(status.node()))) {
                if (status.leader().isPresent()) {
                    leave.recordLastLeader(status.epoch());
                } else if (!force) { // The rules have found that this node has the newest metadata.
                    leave.recordLastLeader(leave.acceptedEpoch());
                }
                return status;
            }
            if (System.nanoTime() - deadline > 0) {
                throw new IOException("another node could still take over: run this command again");
            }
            Thread.sleep(POLL_INTERVAL); // The agent learns of the change with the next heartbeat.
        }
    }

    private void cancel(NodeLeave leave) throws CommandException, IOException {
        // This request fails unless the agent is running. Only a running agent proves that no plain mfsmaster has been
        // started on this host.
        Status status = agent.request(Api.STATUS, Api.EMPTY, TIMEOUT);
        try (Closeable _ = leave.excludeOtherRuns()) {
            leave.forgetLastLeader();
            for (NodeStatus node : LeaveRules.otherReplicas(status)) {
                if (node.isBlockedBy(Reason.DISSOLVED)) {
                    print(setDissolved(node, false));
                } else if (!node.reachable()) {
                    print(node.name() + " is unreachable: run this command again when it has returned");
                }
            }
            Optional<String> lastLeader = leave.dissolvedBy();
            if (lastLeader.isPresent()) {
                throw new IOException(lastLeader.get() + " has dissolved the cluster, and a plain mfsmaster may be"
                        + " serving there: run this command on that node");
            }
            print("This node stays in the cluster.");
        }
    }

    private String setDissolved(NodeStatus node, boolean dissolved) throws CommandException {
        var request = Api.SetMaintenance.ofDissolution(node.name(), dissolved, CurrentUser.name());
        return agent.request(Api.MAINTENANCE, request, TIMEOUT).message();
    }

    private void confirm(NodeLeave leave, String consequence) throws CommandException {
        Config config = leave.config();
        dataLoss.confirm(
                "The agent will be stopped and disabled. Its data and configuration, and outdated metadata in "
                        + config.master().dataPath() + ", will be archived.\n" + consequence,
                config.cluster().self().name());
    }

    /** Returns the status, or empty if the agent is not running. */
    private Optional<Status> status() throws CommandException {
        try {
            return Optional.of(agent.request(Api.STATUS, Api.EMPTY, TIMEOUT));
        } catch (CommandException e) {
            if (e.exitStatus() != ExitStatus.UNREACHABLE) {
                throw e;
            }
            return Optional.empty();
        }
    }

    private void print(String line) {
        out().println(line);
    }
}
