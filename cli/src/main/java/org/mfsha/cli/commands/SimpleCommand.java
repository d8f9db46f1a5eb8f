package org.mfsha.cli.commands;

import java.time.Duration;
import org.mfsha.node.control.ExitStatus;
import org.mfsha.node.control.OperationType;
import org.mfsha.node.control.Outcome;

/**
 * Base class for commands that run one agent operation and print its result.
 *
 * @param <Q> the type of the request
 */
abstract class SimpleCommand<Q extends Record> extends AgentCommand {
    private final OperationType<Q, Outcome> type;
    private final Duration timeout;

    /** @param timeout the maximum time to wait for the agent's reply */
    SimpleCommand(OperationType<Q, Outcome> type, Duration timeout) {
        this.type = type;
        this.timeout = timeout;
    }

    /** Builds the request from the command line. */
    abstract Q request();

    @Override
    public final Integer call() throws CommandException {
        out().println(agent.request(type, request(), timeout).message());
        return ExitStatus.OK;
    }
}
