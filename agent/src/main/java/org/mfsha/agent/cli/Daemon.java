package org.mfsha.agent.cli;

import java.io.IOException;
import org.mfsha.agent.config.Config;

/** The interface through which the command line runs the agent. */
@FunctionalInterface
public interface Daemon {
    /**
     * Runs the agent until it is asked to stop.
     *
     * @return the exit status
     */
    int run(Config config);

    /** Loads and runs the takeover code to train the AOT cache. Has no effects outside this process. */
    default void warmUp() throws IOException {}
}
