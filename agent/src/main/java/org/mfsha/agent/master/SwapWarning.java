package org.mfsha.agent.master;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import org.mfsha.node.installation.ProcMemory;
import org.mfsha.node.status.Problem;
import org.mfsha.node.status.ProblemId;

/** Warns if so much of a standby's mfsmaster is in swap space that reading it back would prolong a takeover. */
public final class SwapWarning {
    /**
     * The amount of swapped-out memory above which the operator is warned. A hard disk needs about two seconds to read
     * this much back from swap space.
     */
    private static final long MAX_SWAPPED_BYTES = 32L << 20;

    private SwapWarning() {}

    /**
     * Returns a problem if more than 32 MiB of the process are swapped out.
     *
     * @param proc the mount point of procfs, normally {@code /proc}
     * @throws IOException if the status of the process cannot be read, for example because it has exited
     */
    public static Optional<Problem> forStandby(long pid, Path proc) throws IOException {
        long swapped = ProcMemory.ofProcess(proc, pid, "VmSwap:");
        if (swapped <= MAX_SWAPPED_BYTES) {
            return Optional.empty();
        }
        return Optional.of(ProblemId.STANDBY_SWAPPED.local(
                (swapped >> 20) + " MiB of the standby's mfsmaster are swapped out, so a takeover would"
                        + " stall clients for longer",
                "set LOCK_MEMORY = 1 in mfsmaster.cfg, or add memory, and restart the agent"));
    }
}
