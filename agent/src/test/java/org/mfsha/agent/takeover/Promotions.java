package org.mfsha.agent.takeover;

import java.io.IOException;
import org.mfsha.moosefs.files.ChangelogFile;

/** Completes promotions in tests. */
public final class Promotions {
    private Promotions() {}

    /**
     * Opens the gate, and returns the leader log, which the caller must close.
     *
     * @throws IOException if the outcome permits to undo the epoch
     */
    public static ChangelogFile complete(GateOpening gate) throws IOException, InterruptedException {
        return switch (gate.open()) {
            case GateOpening.Irrevocable promoted -> promoted.leaderLog();
            case GateOpening.NeverServed(IOException cause) -> throw cause;
        };
    }
}
