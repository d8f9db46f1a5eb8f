package org.mfsha.agent.cli;

import java.io.PrintWriter;
import java.nio.file.Path;
import java.time.DateTimeException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.mfsha.agent.cluster.rpc.ControlClient;
import org.mfsha.agent.cluster.rpc.ControlException;
import org.mfsha.agent.cluster.status.RecordJson;
import org.mfsha.agent.config.ConfigException;
import org.mfsha.agent.config.ConfigReader;
import picocli.CommandLine.Option;

/**
 * Provides the {@code --config} option and sends requests to the local agent through the control socket named in that
 * file.
 */
final class AgentOptions {
    @Option(
            names = {"-c", "--config"},
            paramLabel = "FILE",
            defaultValue = "/etc/mfs/mfsha.cfg",
            description = "configuration file (default: ${DEFAULT-VALUE})")
    private Path configFile;

    Path configFile() {
        return configFile;
    }

    Object request(String operation, Map<String, ?> arguments, Duration timeout) throws CommandException {
        return call(timeout, client -> client.request(operation, arguments));
    }

    /** Sends a request and parses the reply as a record of the given type. */
    <R extends Record> R request(Class<R> type, String operation, Map<String, ?> arguments, Duration timeout)
            throws CommandException {
        return read(type, request(operation, arguments, timeout));
    }

    /** Sends a request without arguments and parses the reply as a list of records. */
    <R extends Record> List<R> requestList(Class<R> type, String operation, Duration timeout) throws CommandException {
        if (!(request(operation, Map.of(), timeout) instanceof List<?> reply)) {
            throw new CommandException(
                    ExitStatus.FAILED,
                    "invalid reply from the agent to operation '" + operation + "': expected a list");
        }
        List<R> records = new ArrayList<>();
        for (Object each : reply) {
            records.add(read(type, each));
        }
        return records;
    }

    private static <R extends Record> R read(Class<R> type, Object reply) throws CommandException {
        try {
            return RecordJson.read(type, reply);
        } catch (IllegalArgumentException | DateTimeException e) {
            throw new CommandException(ExitStatus.FAILED, e);
        }
    }

    /** Runs an operation on the agent and prints its result. */
    void execute(PrintWriter out, String operation, Map<String, ?> arguments, Duration timeout)
            throws CommandException {
        out.println(request(operation, arguments, timeout));
        out.flush();
    }

    /** Runs a long operation on the agent and prints each progress message, followed by the result. */
    void executeWithProgress(PrintWriter out, String operation, Map<String, ?> arguments, Duration timeout)
            throws CommandException {
        out.println(call(
                timeout,
                client -> client.requestWithProgress(operation, arguments, step -> {
                    out.println(step + " ...");
                    out.flush();
                })));
        out.flush();
    }

    private interface ControlCall {
        Object invoke(ControlClient client) throws ControlException;
    }

    private Object call(Duration timeout, ControlCall call) throws CommandException {
        try {
            Path socket = new ConfigReader().readControlSocket(configFile);
            return call.invoke(new ControlClient(socket, timeout));
        } catch (ConfigException e) {
            throw new CommandException(ExitStatus.CONFIGURATION, e);
        } catch (ControlException e) {
            throw new CommandException(
                    e.kind() == ControlException.Kind.UNREACHABLE ? ExitStatus.UNREACHABLE : ExitStatus.FAILED, e);
        }
    }
}
