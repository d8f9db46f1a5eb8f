package org.mfsha.lab.experiment;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.TimeoutException;
import org.mfsha.lab.Host;
import org.mfsha.lab.HostKind;
import org.mfsha.lab.ProcessSelector;
import org.mfsha.lab.experiment.Topology.Role;
import org.mfsha.lab.system.Await;
import org.mfsha.lab.system.Commands;
import org.mfsha.lab.system.ProcFs;

/**
 * Runs an operator's command on the leader in the background, for another fault to interrupt. Afterwards, a command
 * that reported success must still have its effect, and the operator must be able to complete or undo the command.
 */
enum OperatorCommand {
    SWITCHOVER,
    STEP_DOWN,
    MAINTENANCE,
    PAUSE,
    APPLY,
    MEMBER_PREFER;

    private static final Duration TIMEOUT = Duration.ofMillis(OutageBounds.STEADY_STATE_MILLIS);

    /**
     * Returns a fault that starts the command, and waits until it has reached the agent.
     *
     * @param id 0 to 65535; makes the applied configuration differ from earlier ones
     */
    Fault start(int id) {
        String export = "10.9." + id / 256 + "." + id % 256 + " / ro";
        return new Fault(
                "the command " + name().toLowerCase(Locale.ROOT).replace('_', '-') + " starts on LEADER",
                topology -> start(topology, export),
                topology -> finish(topology, export));
    }

    private void start(Topology topology, String export) throws IOException, InterruptedException, TimeoutException {
        Host host = topology.host(Role.LEADER);
        if (this == APPLY) {
            Files.writeString(host.etc("mfsexports.cfg"), export + "\n", StandardOpenOption.APPEND);
        }
        Files.deleteIfExists(exitStatus(topology));
        List<String> command = new ArrayList<>(List.of(
                "sh", "-c", "\"$@\"; echo $? >\"$0\"", exitStatus(topology).toString()));
        command.addAll(topology.lab().mfshaCommand(host, arguments(topology)));
        long agent = topology.lab()
                .processes(host.name(), ProcessSelector.AGENT)
                .getFirst()
                .pid();
        Commands.start(host.namespace().inside(command), host.logDirectory().resolve("commands.log"));
        // The table lists the listening socket, and the connections that were made from the same network namespace.
        Await.until(
                "the command to connect to the agent",
                TIMEOUT,
                () -> Files.exists(exitStatus(topology))
                        || ProcFs.text(agent, "net/unix").stream()
                                        .flatMap(String::lines)
                                        .filter(line -> line.endsWith(" " + host.controlSocket()))
                                        .count()
                                > 1);
    }

    private List<String> arguments(Topology topology) {
        return switch (this) {
            case SWITCHOVER -> List.of("switchover", "--force");
            case STEP_DOWN -> List.of("step-down", "--agent-only");
            case MAINTENANCE -> List.of("maintenance", topology.leader(), "on");
            case PAUSE -> List.of("pause");
            case APPLY -> List.of("apply");
            case MEMBER_PREFER -> List.of("member", "prefer", topology.standby());
        };
    }

    private void finish(Topology topology, String export) throws IOException, InterruptedException, TimeoutException {
        Host host = topology.host(Role.LEADER);
        String script = exitStatus(topology).toString();
        Await.until(
                "the command to exit",
                TIMEOUT,
                () -> topology.lab().processes(host.name(), ProcessSelector.ALL).stream()
                        .noneMatch(process -> process.arguments().contains(script)));
        boolean succeeded = Files.exists(exitStatus(topology))
                && Files.readString(exitStatus(topology)).equals("0\n");
        if (succeeded) {
            Await.until("the effect of the successful command " + this, TIMEOUT, () -> hasEffect(topology, export));
        }
        List<String> completion = switch (this) {
            case SWITCHOVER, STEP_DOWN -> List.of();
            case MAINTENANCE -> List.of("maintenance", topology.leader(), "off");
            case PAUSE -> List.of("resume");
            case APPLY, MEMBER_PREFER -> succeeded ? List.of() : arguments(topology);
        };
        if (!completion.isEmpty()) {
            repeatUntilAccepted(host.namespace().inside(topology.lab().mfshaCommand(host, completion)));
        }
    }

    private boolean hasEffect(Topology topology, String export) throws IOException {
        boolean everywhere = true;
        for (Host host : topology.lab().hosts(HostKind.CANDIDATE)) {
            everywhere &= switch (this) {
                case SWITCHOVER, STEP_DOWN, PAUSE -> true; // The restart of the leader may end their effect.
                case MAINTENANCE ->
                    !host.name().equals(topology.leader())
                            || Files.exists(host.var("mfsha").resolve("maintenance"));
                case APPLY -> Files.readString(host.etc("mfsexports.cfg")).contains(export);
                case MEMBER_PREFER ->
                    Files.readString(host.etc("mfsha.cfg")).contains("CANDIDATES = " + topology.standby() + "@");
            };
        }
        return everywhere;
    }

    /** The agents may still be starting, and an interrupted pause may never have begun. */
    private static void repeatUntilAccepted(List<String> command)
            throws IOException, InterruptedException, TimeoutException {
        List<Commands.Result> results = new ArrayList<>();
        try {
            Await.until("`" + String.join(" ", command) + "` to succeed", TIMEOUT, () -> {
                results.add(Commands.tryRun(command));
                return results.getLast().exit() == 0
                        || results.getLast().output().contains("the cluster is not paused");
            });
        } catch (TimeoutException timeout) {
            throw new TimeoutException(
                    timeout.getMessage() + ": " + results.getLast().output());
        }
    }

    private static Path exitStatus(Topology topology) {
        return topology.lab().spec().directory().resolve("command-status");
    }
}
