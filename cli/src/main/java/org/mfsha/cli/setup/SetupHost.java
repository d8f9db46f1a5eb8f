package org.mfsha.cli.setup;

import java.util.List;
import java.util.Optional;
import org.mfsha.node.status.Problem;

/** One of the hosts that {@link ClusterSetup} sets up. Every step can be repeated by a later run. Not thread-safe. */
interface SetupHost {
    /** The steps of the setup. Each is complete on all hosts before the next begins. */
    enum Stage {
        /** Plans the changes without making any. */
        CHECK,
        /** Makes all changes except for the start of the agent. */
        PREPARE,
        START
    }

    /**
     * The result of a stage.
     *
     * @param changes the changes that the later stages will make
     * @param moosefs the version of mfsmaster; empty for a witness, and after the check
     * @param findings the doctor's findings about the prepared host
     */
    record Outcome(List<String> changes, Optional<String> moosefs, List<Problem> findings) {
        static Outcome of(List<Problem> findings) {
            return new Outcome(List.of(), Optional.empty(), findings);
        }
    }

    /** Returns the name of the node. */
    String name();

    /** Executes a stage on the host. */
    Outcome execute(Stage stage) throws SetupException, InterruptedException;
}
