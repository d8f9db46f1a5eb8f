package org.mfsha.node.installation;

import java.io.IOException;
import java.nio.file.Path;

/**
 * Estimates the memory required to run a second mfsmaster with the same metadata as a running one: the resident size of
 * the running process plus a margin of 20% and 64 MiB.
 *
 * @param neededBytes the estimated size of the second process
 * @param availableBytes the memory that the kernel can provide without taking it from other processes
 */
public record MemoryRequirement(long neededBytes, long availableBytes) {
    private static final long MARGIN_BYTES = 64L << 20;

    /**
     * Computes the estimate from a running mfsmaster.
     *
     * @param proc the mount point of procfs, normally {@code /proc}
     */
    public static MemoryRequirement forSecondMaster(long pid, Path proc) throws IOException {
        long resident = ProcMemory.ofProcess(proc, pid, "VmRSS:");
        return new MemoryRequirement(resident * 6 / 5 + MARGIN_BYTES, available(proc));
    }

    /** Returns the currently available memory, in bytes. */
    public static long available(Path proc) throws IOException {
        return ProcMemory.ofHost(proc, "MemAvailable:");
    }

    /** Returns the total memory of the host, in bytes. */
    public static long total(Path proc) throws IOException {
        return ProcMemory.ofHost(proc, "MemTotal:");
    }

    /** Returns whether enough memory is available. */
    public boolean isMet() {
        return availableBytes >= neededBytes;
    }
}
