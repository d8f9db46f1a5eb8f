package org.mfsha.agent.cli;

import java.io.PrintWriter;
import java.time.Duration;
import java.util.concurrent.Callable;
import org.mfsha.agent.cluster.rpc.OperationType;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

/**
 * Base class for commands that run one agent operation and print its result.
 *
 * @param <Q> the type of the request
 */
abstract class SimpleCommand<Q extends Record> implements Callable<Integer> {
    private final OperationType<Q, String> type;
    private final Duration timeout;

    @Mixin
    private AgentOptions agent;

    @Spec
    private CommandSpec spec;

    /** @param timeout the maximum time to wait for the agent's reply */
    SimpleCommand(OperationType<Q, String> type, Duration timeout) {
        this.type = type;
        this.timeout = timeout;
    }

    final CommandSpec spec() {
        return spec;
    }

    /** Builds the request from the command line. */
    abstract Q request();

    @Override
    public final Integer call() throws CommandException {
        PrintWriter out = spec.commandLine().getOut();
        out.println(agent.request(type, request(), timeout));
        out.flush();
        return ExitStatus.OK;
    }
}
