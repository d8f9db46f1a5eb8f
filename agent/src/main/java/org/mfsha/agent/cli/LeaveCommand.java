package org.mfsha.agent.cli;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import org.mfsha.agent.cli.setup.NodeLeave;
import org.mfsha.agent.cluster.rpc.Api;
import org.mfsha.agent.cluster.status.NodeStatus;
import org.mfsha.agent.cluster.status.Status;
import org.mfsha.agent.config.Config;
import org.mfsha.agent.config.ConfigException;
import org.mfsha.core.NodeKind;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

@Command(
        name = "leave",
        description =
                "Stop using mfsha on this host: stop and disable the agent, remove its firewall rules, and archive its data and configuration. To return to plain MooseFS, run the command with --master on the leader, and then without it on all other nodes. If it is interrupted, run it again.")
@SuppressWarnings("OptionalUsedAsFieldOrParameterType") // picocli leaves the Optional empty if the option is absent
final class LeaveCommand implements Callable<Integer> {
    private static final Duration TIMEOUT = Duration.ofSeconds(50);

    @Mixin
    private AgentOptions agent;

    @Mixin
    private DataLossOptions dataLoss;

    @Option(names = "--master", description = "continue with a plain mfsmaster on this host")
    private boolean master;

    @Option(
            names = "--force",
            description =
                    "with --master: do not check that this host has the newest metadata, and do not keep the other nodes from taking over; stop all agents first")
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

    @Spec
    private CommandSpec spec;

    @Override
    public Integer call() throws CommandException, InterruptedException {
        if ((!master && (force || !skipped.isEmpty())) || (metadata.isPresent() && !force)) {
            throw new ParameterException(
                    spec.commandLine(), "--force and --skip-entry require --master, and --metadata requires --force");
        }
        try {
            var leave = new NodeLeave(agent.configFile(), this::print);
            if (leave.isCommitted()) {
                print("Completing an interrupted run of this command.");
            } else if (master) {
                leaveAsMaster(leave);
            } else {
                leaveWithoutMaster(leave);
            }
            leave.finish();
            return ExitStatus.OK;
        } catch (ConfigException e) {
            throw new CommandException(ExitStatus.CONFIGURATION, e);
        } catch (IOException e) {
            throw new CommandException(ExitStatus.FAILED, e);
        }
    }

    private void leaveWithoutMaster(NodeLeave leave) throws CommandException, IOException, InterruptedException {
        Optional<Status> status = status();
        if (status.filter(LeaveCommand::isLeader).isPresent() || (leave.isLastLeader() && !leave.isVirtualIpServed())) {
            throw new IOException("this node has the newest metadata: add --master to serve it with plain MooseFS, or"
                    + " run `mfsha switchover` first");
        }
        confirm(
                leave,
                status.flatMap(Status::leader)
                        .map(leader -> leader + " is still the leader. Its cluster loses this node's vote, and stops"
                                + " serving if no quorum remains.")
                        .orElse("This command will not start an mfsmaster on this host."));
        leave.commit(Optional.empty());
    }

    private void leaveAsMaster(NodeLeave leave) throws CommandException, IOException, InterruptedException {
        if (!leave.config().cluster().self().kind().hasReplica()) {
            throw new IOException("a witness has no metadata: use --master on the leader");
        }
        var export = new NodeLeave.Export(metadata, skipped, force);
        export.check();
        Optional<Status> status = status();
        if (force && status.isPresent()) {
            throw new IOException("--force requires that the agents of all nodes are stopped, but this one is running");
        }
        if (!force && !(status.isPresent() ? isLeader(status.get()) : leave.isLastLeader())) {
            throw notLeader();
        }
        if (!force) {
            leave.readableCatalogue(false); // A refusal must come while the cluster still serves.
        }
        confirm(
                leave,
                "Clients will wait until a plain mfsmaster on this host has loaded "
                        + (metadata.isPresent() ? metadata.get() : "the metadata at position " + leave.position())
                        + (force
                                ? ".\nNewer changes on other nodes will be LOST. If there are any, unmount all clients first,"
                                        + " or they can overwrite other files. Do not start the other agents again."
                                : ".\nThe other candidates will be put into maintenance mode, so that they cannot take over."));
        if (status.isPresent()) {
            preventTakeovers(status.get());
            leave.recordLastLeader(status().filter(LeaveCommand::isLeader)
                    .orElseThrow(LeaveCommand::notLeader)
                    .epoch());
        }
        leave.commit(Optional.of(export));
    }

    private void preventTakeovers(Status status) throws CommandException, IOException {
        List<NodeStatus> others = status.nodes().stream()
                .filter(node -> node.kind().equals(NodeKind.CANDIDATE.label())
                        && !node.name().equals(status.node()))
                .toList();
        for (NodeStatus node : others) {
            if (!node.reachable()) {
                throw new IOException(node.name() + " is unreachable and could take over later: start it, or remove it"
                        + " with `mfsha member remove`");
            }
        }
        for (NodeStatus node : others) {
            String reason = "mfsha leave: do NOT end this while a plain mfsmaster serves";
            agent.request(
                    Api.MAINTENANCE, new Api.SetMaintenance(node.name(), true, CurrentUser.name(), reason), TIMEOUT);
        }
    }

    private void confirm(NodeLeave leave, String consequence) throws CommandException {
        Config config = leave.config();
        dataLoss.confirm(
                "The agent will be stopped and disabled. Its data and configuration, and outdated metadata in "
                        + config.master().dataPath() + ", will be archived.\n" + consequence,
                config.cluster().self().name());
    }

    private static boolean isLeader(Status status) {
        return status.leader().equals(Optional.of(status.node()));
    }

    private static IOException notLeader() {
        return new IOException("this node is not the leader, so another node may have newer metadata: run this command"
                + " on the leader; if no node can become the leader, see --force");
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
        spec.commandLine().getOut().println(line);
        spec.commandLine().getOut().flush();
    }
}
