package org.mfsha.agent.master;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * Estimates the memory required to run a second mfsmaster with the same metadata as a running one: the resident size of
 * the running process plus a margin of 20% and 64 MiB.
 *
 * @param neededBytes the estimated size of the second process
 * @param availableBytes the memory that the kernel can provide without taking it from other processes
 */
public record MemoryRequirement(long neededBytes, long availableBytes) {
    private static final long MARGIN_BYTES = 64L << 20;

    /** A hard disk needs about two seconds to return this much. */
    private static final long MAX_SWAPPED_BYTES = 32L << 20;

    /**
     * Computes the estimate from a running mfsmaster.
     *
     * @param proc the mount point of procfs, normally {@code /proc}
     */
    public static MemoryRequirement forSecondMaster(long pid, Path proc) throws IOException {
        long resident = readBytes(proc.resolve(Long.toString(pid)).resolve("status"), "VmRSS:");
        return new MemoryRequirement(resident * 6 / 5 + MARGIN_BYTES, available(proc));
    }

    /**
     * Returns a message for the operator if so much of a standby's mfsmaster is in swap space that reading it back
     * would prolong a takeover.
     */
    public static Optional<String> swapProblem(long pid, Path proc) throws IOException {
        long swapped = readBytes(proc.resolve(Long.toString(pid)).resolve("status"), "VmSwap:");
        return Optional.of(
                        (swapped >> 20) + " MiB of the standby's mfsmaster are swapped out, so a takeover would stall"
                                + " clients for longer: set LOCK_MEMORY = 1 in "
                                + "mfsmaster.cfg, or add memory, and restart the agent")
                .filter(_ -> swapped > MAX_SWAPPED_BYTES);
    }

    /** Returns the currently available memory, in bytes. */
    public static long available(Path proc) throws IOException {
        return readBytes(proc.resolve("meminfo"), "MemAvailable:");
    }

    /** Returns the total memory of the host, in bytes. */
    public static long total(Path proc) throws IOException {
        return readBytes(proc.resolve("meminfo"), "MemTotal:");
    }

    /** Returns whether enough memory is available. */
    public boolean isMet() {
        return availableBytes >= neededBytes;
    }

    /**
     * Reads the value from a line such as {@code MemAvailable:   24241352 kB} (proc_meminfo(5), proc_pid_status(5)).
     */
    private static long readBytes(Path file, String name) throws IOException {
        for (String line :
                Files.readString(file, StandardCharsets.ISO_8859_1).lines().toList()) {
            if (line.startsWith(name)) {
                OptionalLong kilobytes = parseNumber(line.substring(name.length()));
                if (kilobytes.isPresent()) {
                    return kilobytes.getAsLong() * 1024;
                }
            }
        }
        throw new IOException(file + " has no line that starts with " + name);
    }

    private static OptionalLong parseNumber(String text) {
        String digits = text.replaceAll("[^0-9]", "");
        return digits.isEmpty() ? OptionalLong.empty() : OptionalLong.of(Long.parseLong(digits));
    }
}
