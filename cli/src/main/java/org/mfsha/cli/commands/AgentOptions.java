package org.mfsha.cli.commands;

import java.io.IOException;
import java.io.PrintWriter;
import java.net.InetAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import org.mfsha.cli.setup.NodeLeave;
import org.mfsha.linux.net.SocketOwners;
import org.mfsha.node.config.ConfigException;
import org.mfsha.node.config.ConfigReader;
import org.mfsha.node.control.Api;
import org.mfsha.node.control.Caller;
import org.mfsha.node.control.ControlClient;
import org.mfsha.node.control.ControlException;
import org.mfsha.node.control.ExitStatus;
import org.mfsha.node.control.OperationException;
import org.mfsha.node.control.OperationType;
import org.mfsha.node.control.Outcome;
import org.mfsha.node.status.RecordJson;
import org.mfsha.node.status.RiskRule;
import org.mfsha.node.status.Status;
import picocli.CommandLine.Option;

/**
 * Provides the {@code --config} option and sends requests to the local agent through the control socket named in that
 * file.
 */
final class AgentOptions {
    private static final Duration STATUS_TIMEOUT = Duration.ofSeconds(10);

    @Option(
            names = {"-c", "--config"},
            paramLabel = "FILE",
            defaultValue = "/etc/mfs/mfsha.cfg",
            description = "configuration file (default: ${DEFAULT-VALUE})")
    private Path configFile;

    Path configFile() {
        return configFile;
    }

    /** Runs an operation on the agent and returns its result. */
    <Q extends Record, R> R request(OperationType<Q, R> type, Q request, Duration timeout) throws CommandException {
        return request(type, request, Caller.LOCAL, timeout);
    }

    /** Runs an operation on the agent for a caller, which may want its progress. */
    <Q extends Record, R> R request(OperationType<Q, R> type, Q request, Caller caller, Duration timeout)
            throws CommandException {
        try {
            Path socket = new ConfigReader().readControlSocket(configFile);
            return new ControlClient(socket, timeout).request(type, request, caller);
        } catch (ConfigException e) {
            if (NodeLeave.isCommitted(configFile)) {
                throw new CommandException(
                        ExitStatus.CONFIGURATION, "this host is leaving the cluster: run `mfsha leave` to complete it");
            }
            throw new CommandException(ExitStatus.CONFIGURATION, e);
        } catch (ControlException e) {
            throw new CommandException(
                    e.kind() == ControlException.Kind.UNREACHABLE ? ExitStatus.UNREACHABLE : ExitStatus.FAILED, e);
        }
    }

    /**
     * Requests the agent's current status, and returns a {@link RiskRule} for it. The rule predicts what the cluster
     * would lose through a planned change, such as the restart of a node.
     */
    RiskRule risks() throws CommandException {
        return risks(request(Api.STATUS, Api.EMPTY, STATUS_TIMEOUT));
    }

    /**
     * Returns a {@link RiskRule} for the given status of the agent. The rule predicts what the cluster would lose
     * through a planned change, such as the restart of a node.
     */
    RiskRule risks(Status status) throws CommandException {
        try {
            var reader = new ConfigReader();
            return new RiskRule(status, reader.readIsExternal(configFile), reader.readIsStrict(configFile));
        } catch (ConfigException e) {
            throw new CommandException(ExitStatus.CONFIGURATION, e);
        }
    }

    /** Fails if the operator is logged in at a virtual IP. A command calls this before it moves that address away. */
    void requireLoginAtOwnAddress() throws CommandException {
        Optional<InetAddress> address;
        try {
            address = SocketOwners.loginAddress(ProcessHandle.current(), new ConfigReader().readVirtualIps(configFile));
        } catch (ConfigException | IOException _) {
            return; // This check only protects the login, so its own failure must not prevent a switchover.
        }
        if (address.isPresent()) {
            throw new CommandException(
                    ExitStatus.FAILED,
                    "refused, because you are logged in at the virtual IP "
                            + address.get().getHostAddress()
                            + ", so your session would hang when that address moves: log in at this host's own"
                            + " address, and repeat the command");
        }
    }

    /** Runs a long operation on the agent and prints each progress message, followed by the result. */
    <Q extends Record> void executeWithProgress(
            PrintWriter out, OperationType<Q, Outcome> type, Q request, Duration timeout) throws CommandException {
        Caller caller = Caller.withProgress(step -> {
            out.println(step + " ...");
            out.flush();
        });
        out.println(request(type, request, caller, timeout).message());
        out.flush();
    }

    /** Runs an operation, and prints its outcome as JSON. A refusal is printed too, before it is thrown. */
    <Q extends Record> void executeAsJson(PrintWriter out, OperationType<Q, Outcome> type, Q request, Duration timeout)
            throws CommandException {
        try {
            printJson(out, request(type, request, timeout));
        } catch (CommandException e) {
            if (e.getCause() instanceof ControlException failure
                    && failure.getCause() instanceof OperationException refusal) {
                printJson(out, refusal.outcome());
            }
            throw e;
        }
    }

    private static void printJson(PrintWriter out, Outcome outcome) {
        Map<String, Object> members = new LinkedHashMap<>(outcome.facts());
        members.put("message", outcome.message());
        out.println(RecordJson.pretty(members));
    }
}
