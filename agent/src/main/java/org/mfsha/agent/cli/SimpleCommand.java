package org.mfsha.agent.cli;

import java.time.Duration;
import java.util.Map;
import java.util.concurrent.Callable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

/** Base class for commands that run the agent operation of the same name and print its result. */
abstract class SimpleCommand implements Callable<Integer> {
    private final Duration timeout;

    @Mixin
    private AgentOptions agent;

    @Spec
    private CommandSpec spec;

    /** @param timeout the maximum time to wait for the agent's reply */
    SimpleCommand(Duration timeout) {
        this.timeout = timeout;
    }

    final CommandSpec spec() {
        return spec;
    }

    /** Returns the arguments of the operation. The default is none. */
    Map<String, ?> arguments() {
        return Map.of();
    }

    @Override
    public final Integer call() throws CommandException {
        agent.execute(spec.commandLine().getOut(), spec.name(), arguments(), timeout);
        return ExitStatus.OK;
    }
}
