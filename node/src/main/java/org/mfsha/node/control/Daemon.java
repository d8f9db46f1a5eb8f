package org.mfsha.node.control;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ServiceLoader;
import org.mfsha.node.config.Config;
import org.mfsha.node.key.KeyException;

/** The daemon's code, as the commands call it. The module {@code agent} provides it as a service. */
public interface Daemon {
    /** Loads the daemon. Searching the class path takes time, so only the commands that need it call this. */
    static Daemon installed() {
        return ServiceLoader.load(Daemon.class)
                .findFirst()
                .orElseThrow(() -> new IllegalStateException("the mfsha installation lacks the agent"));
    }

    /**
     * Runs the agent until it is asked to stop.
     *
     * @return the exit status
     */
    int run(Config config);

    /**
     * Loads and runs the daemon's code to train the AOT cache. Uses only the loopback interface.
     *
     * @param keyFile a key that no cluster uses
     */
    void warmUp(Path keyFile) throws IOException, InterruptedException, KeyException;

    /**
     * Waits until the mfsmaster of an agent that has ended has exited, and removes the agent's firewall and routing
     * rules.
     *
     * @param keepAddress whether the virtual IP stays on this host
     */
    void cleanUp(Config config, boolean keepAddress) throws IOException, InterruptedException;
}
