package org.mfsha.agent.leader.chunks;

import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.util.Optional;
import org.mfsha.agent.leader.tasks.RetryUntilDone;
import org.mfsha.node.status.Problem;
import org.mfsha.node.status.ProblemId;
import org.mfsha.node.workers.Failures;

/** Enables mfsmaster's chunk jobs once after a takeover, and reports a failure to do so. Not thread-safe. */
final class ChunkJobStarter {
    private static final Logger LOG = System.getLogger(ChunkJobStarter.class.getName());

    private final RetryUntilDone.Attempt enableJobs;
    private boolean started;

    ChunkJobStarter(RetryUntilDone.Attempt enableJobs) {
        this.enableJobs = enableJobs;
    }

    /** Makes one attempt, unless an earlier one has succeeded. Returns a problem if the jobs are still disabled. */
    Optional<Problem> ensureStarted() {
        if (started) {
            return Optional.empty();
        }
        try {
            enableJobs.run();
        } catch (IOException e) {
            return Optional.of(ProblemId.CHUNK_REPAIR_DISABLED.local(
                    "could not enable chunk replication, so MooseFS does not replace lost copies",
                    Failures.message(e),
                    "make DATA_PATH writable, or run `mfsha switchover`"));
        }
        started = true;
        LOG.log(Level.INFO, "chunk replication is enabled");
        return Optional.empty();
    }
}
