package org.mfsha.cli.doctor;

import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.stream.Collectors;
import org.mfsha.linux.net.Listeners.Listener;
import org.mfsha.node.checks.Check;
import org.mfsha.node.status.Problem;
import org.mfsha.node.status.ProblemId;

/**
 * Checks that the ports needed by the agent and by its mfsmaster are free. Only meaningful while no agent is running on
 * this host.
 *
 * @param listeners the processes that listen on these ports
 * @param agentPort the agent's port
 * @param unmanagedMasterPid the PID of the unmanaged mfsmaster that runs in MASTER_DATA_PATH and is to be adopted; it
 *     is allowed to hold its ports
 */
public record PortsCheck(List<Listener> listeners, int agentPort, OptionalLong unmanagedMasterPid) implements Check {
    public PortsCheck {
        listeners = List.copyOf(listeners);
    }

    @Override
    public String subject() {
        return "ports";
    }

    @Override
    public List<Problem> findings() {
        List<Problem> findings = new ArrayList<>();
        listeners.stream()
                .filter(listener -> listener.port() == agentPort)
                .forEach(listener -> findings.add(ProblemId.PORT_IN_USE.local(
                        "port " + agentPort + " is already in use by " + listener,
                        "the agents need this port to communicate with each other",
                        "stop that process, or set a different AGENT_PORT on every node")));
        List<Listener> conflicting = listeners.stream()
                .filter(listener -> listener.port() != agentPort)
                .filter(listener -> listener.pid() != unmanagedMasterPid.orElse(-1))
                .toList();
        if (!conflicting.isEmpty()) {
            String ports = conflicting.stream()
                    .map(listener -> Integer.toString(listener.port()))
                    .collect(Collectors.joining(", "));
            findings.add(ProblemId.PORT_IN_USE.local(
                    "mfsmaster's ports " + ports + " are already in use by " + conflicting.getFirst(),
                    "mfsha needs these ports for its own mfsmaster, and it cannot adopt that "
                            + "process because it is not an mfsmaster running in MASTER_DATA_PATH",
                    remedy(conflicting.getFirst())));
        }
        return List.copyOf(findings);
    }

    /** The process may be the production master, so the command that stops it comes last. */
    private static String remedy(Listener listener) {
        boolean mayBeMaster = listener.program().isEmpty() || listener.program().equals("mfsmaster");
        return mayBeMaster
                ? "if it is the file system's current master, correct MASTER_DATA_PATH; otherwise stop it"
                        + " (`systemctl mask --now --no-reload moosefs-master`)"
                : "move that program to other ports, or stop it";
    }
}
