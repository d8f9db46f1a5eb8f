package org.mfsha.cli.commands;

import java.time.Duration;
import java.util.stream.Collectors;
import org.mfsha.moosefs.files.Printable;
import org.mfsha.node.control.Api;
import org.mfsha.node.control.ExitStatus;
import org.mfsha.node.status.RecordJson;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
        name = "shutdown",
        description = "Stop the file system before the hosts are switched off. The command names the clients that are "
                + "still mounted, and asks for confirmation. The master then stops without a handover, and the agents "
                + "of all candidates exit. They start again at the next boot, or with `systemctl start mfsha`.")
final class ShutdownCommand extends AgentCommand {
    private static final Duration TIMEOUT = Duration.ofSeconds(30);
    private static final Duration STOP_TIMEOUT = Duration.ofMinutes(2);

    @Option(names = "--yes", description = "do not ask for confirmation")
    private boolean yes;

    @Option(
            names = {"-n", "--dry-run"},
            description = "only show the nodes that would stop, and the mounts")
    private boolean dryRun;

    @Option(
            names = "--json",
            description = "print `stopping`, `unreachable` and `mounts` as JSON; needs --yes or --dry-run")
    private boolean json;

    @Override
    public Integer call() throws CommandException, InterruptedException {
        if (json && !yes && !dryRun) {
            throw usageError("--json needs --yes or --dry-run");
        }
        Api.SiteStop plan = agent.request(Api.SHUTDOWN, new Api.Shutdown(true), TIMEOUT);
        if (dryRun) {
            out().println(json ? RecordJson.pretty(plan) : describe(plan) + "\nNothing was changed");
            return ExitStatus.OK;
        }
        agent.requireLoginAtOwnAddress();
        if (!json) {
            DataLossOptions.confirm(
                    spec,
                    yes,
                    describe(plan),
                    agent.request(Api.STATUS, Api.EMPTY, TIMEOUT).node());
        }
        Api.SiteStop result = agent.request(Api.SHUTDOWN, new Api.Shutdown(false), TIMEOUT);
        awaitStop();
        out().println(
                        json
                                ? RecordJson.pretty(result)
                                : "The master has stopped. Switch the hosts off with `systemctl poweroff`."
                                        + warning(result));
        return ExitStatus.OK;
    }

    private static String describe(Api.SiteStop plan) {
        String mounts = plan.mounts().stream()
                .map(mount -> "\n  " + mount.address() + ":" + Printable.of(mount.mountPoint()))
                .sorted()
                .collect(Collectors.joining());
        return "The file system stops, and the agents exit on " + String.join(", ", plan.stopping()) + ".\n"
                + (mounts.isEmpty()
                        ? "No client is mounted."
                        : "These clients are still mounted, and their programs will hang:" + mounts)
                + warning(plan);
    }

    private static String warning(Api.SiteStop result) {
        return result.unreachable().isEmpty()
                ? ""
                : "\nWARNING: the command cannot stop the agent on " + String.join(", ", result.unreachable())
                        + ", which may take over if it returns";
    }

    /** The agent of a candidate exits after the leader's. That of a witness reports that the leader is gone. */
    private void awaitStop() throws CommandException, InterruptedException {
        var polling = new Polling(spec.commandLine().getErr(), STOP_TIMEOUT);
        while (hasLeader()) {
            polling.pause("waiting for the master to stop ...");
        }
    }

    private boolean hasLeader() {
        try {
            return agent.request(Api.STATUS, Api.EMPTY, TIMEOUT).leader().isPresent();
        } catch (CommandException e) {
            return e.exitStatus() != ExitStatus.UNREACHABLE; // An exiting agent can cut its reply off.
        }
    }
}
