package org.mfsha.cli.commands;

import java.io.PrintWriter;
import java.time.Duration;
import java.time.LocalTime;
import java.time.ZoneId;
import java.time.temporal.ChronoUnit;
import java.util.Optional;
import org.mfsha.cli.text.AnsiStyle;
import org.mfsha.cli.text.LineWrapper;
import org.mfsha.cli.text.StatusText;
import org.mfsha.linux.Terminal;
import org.mfsha.moosefs.wire.MasterProbe;
import org.mfsha.node.config.ConfigException;
import org.mfsha.node.config.ConfigReader;
import org.mfsha.node.control.Api;
import org.mfsha.node.control.ExitStatus;
import org.mfsha.node.status.RecordJson;
import org.mfsha.node.status.Status;
import org.mfsha.node.workers.Workers;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
        name = "status",
        description = {
            "Show the leader, the file system, every node and any problems that need attention, as "
                            + "seen from this node. The exit status is 5 if the cluster has no leader.",
                    "",
            "Columns: Ready shows whether the node is a hot standby that can take over "
                            + "immediately. Position is the node's log position, as epoch:version. Lag is the number "
                            + "of changelog entries by which the node is behind the leader. Last seen is the time "
                            + "since the last message from the node. Clock offset is how far the node's clock is "
                            + "ahead of the local clock.",
                    "",
            "Roles: leader; standby; rebuilding (has not loaded the metadata yet); preparing "
                            + "(about to start or stop serving); suspended (a leader that has lost its quorum and is "
                            + "not serving); down (a leader whose mfsmaster exited during a pause); maintenance; "
                            + "witness; unreachable.",
                    ""
        })
final class StatusCommand extends AgentCommand {
    private static final Duration TIMEOUT = Duration.ofSeconds(5);
    private static final Duration RELEASE_TIMEOUT = Duration.ofSeconds(30);
    private static final Duration RELEASE_POLL_INTERVAL = Duration.ofMillis(50);

    @Option(names = "--json", description = "print the output as JSON")
    private boolean json;

    @Option(
            names = {"-w", "--watch"},
            description = "refresh the status every second until interrupted with Ctrl-C")
    private boolean watch;

    @Option(
            names = "--wait",
            description = "first wait for up to a day until a master serves, and then until it has released"
                    + " the locks that this host held before its last reboot")
    private boolean wait;

    @Override
    public Integer call() throws CommandException, InterruptedException, ConfigException {
        PrintWriter out = out();
        Optional<Terminal> terminal = Terminal.ofOutput();
        AnsiStyle style = AnsiStyle.detect(terminal.isPresent(), System.getenv());
        if (watch) {
            return watch(out, terminal, style);
        }
        var polling = new Polling(spec.commandLine().getErr(), Duration.ofDays(1));
        while (wait && !hasMaster()) {
            polling.pause("waiting for a leader");
        }
        if (wait) {
            awaitFormerMounts();
        }
        Status status = status();
        if (json) {
            out.println(RecordJson.pretty(status));
        } else {
            String text = FileNames.addTo(StatusText.render(status, style), agent.configFile());
            // In a pipe, grep must find whole messages.
            out.print(terminal.isPresent() ? LineWrapper.wrap(text) : text);
        }
        out.flush();
        return wait || status.leader().isPresent() ? ExitStatus.OK : ExitStatus.NO_LEADER;
    }

    /**
     * The agent knows no leader before the adoption, or after this node has been removed. It does not even start while
     * its network interface is missing, or with an error in its configuration, which must not keep services down.
     */
    private boolean hasMaster() throws ConfigException {
        return knowsLeader()
                || new ConfigReader()
                        .readClientEndpoints(agent.configFile()).stream().anyMatch(MasterProbe::acceptsConnections);
    }

    private boolean knowsLeader() {
        try {
            return status().leader().isPresent();
        } catch (CommandException _) {
            return false; // The agent may be starting.
        }
    }

    /** Services start after this, and would fail on their own old locks. The wait has a limit, so that others start. */
    private void awaitFormerMounts() throws InterruptedException {
        long deadline = System.nanoTime() + RELEASE_TIMEOUT.toNanos();
        while (mayHaveFormerMounts()) {
            if (System.nanoTime() - deadline >= 0) {
                spec.commandLine()
                        .getErr()
                        .println("the locks that this host held before its reboot may not have been released");
                return;
            }
            Thread.sleep(RELEASE_POLL_INTERVAL);
        }
    }

    private boolean mayHaveFormerMounts() {
        try {
            return !agent.request(Api.FORMER_MOUNTS, Api.EMPTY, TIMEOUT)
                    .mounts()
                    .isEmpty();
        } catch (CommandException _) {
            return true; // The agent may be starting. If it is not, the request for the status reports that.
        }
    }

    private Status status() throws CommandException {
        return agent.request(Api.STATUS, Api.EMPTY, TIMEOUT);
    }

    private int watch(PrintWriter out, Optional<Terminal> terminal, AnsiStyle style) throws InterruptedException {
        if (json || terminal.isEmpty()) {
            throw usageError("--watch requires a terminal and cannot be combined with "
                    + "--json; in scripts, poll with --json instead");
        }
        var view = new LiveView(out, Terminal::ofOutput);
        var watched = new WatchedStatus(
                this::status, () -> LocalTime.now(ZoneId.systemDefault()).truncatedTo(ChronoUnit.SECONDS), style);
        Runtime.getRuntime().addShutdownHook(Workers.unstarted("shutdown", view::stop));
        view.run(() -> LineWrapper.wrap(watched.render()));
        return ExitStatus.OK;
    }
}
