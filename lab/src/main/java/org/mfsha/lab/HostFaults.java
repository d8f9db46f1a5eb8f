package org.mfsha.lab;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.List;

/**
 * Injects a slow disk or a wrong wall clock into a host's agent and mfsmaster. Network namespaces share the disk and
 * the clock, so a preloaded library simulates these faults ({@code lab/src/main/c/host-faults.c}). Changes apply
 * immediately, also to running processes.
 */
public final class HostFaults {
    private static final int FSYNC_OFFSET = 0;
    private static final int CLOCK_OFFSET = Long.BYTES;

    private HostFaults() {}

    /** Enables fault injection on all hosts with an agent. Must be called before the agents start. */
    public static void enable(Lab lab) throws IOException {
        for (Host host : lab.hosts()) {
            if (host.hasAgent()) {
                Files.write(file(host), new byte[2 * Long.BYTES]);
            }
        }
    }

    /** Adds this time to every fsync; zero removes the fault. */
    public static void delayFsync(Host host, Duration delay) throws IOException {
        write(host, FSYNC_OFFSET, delay.toMillis());
    }

    /** Shifts the host's wall clock forwards or backwards by whole seconds; zero removes the fault. */
    public static void shiftClock(Host host, Duration offset) throws IOException {
        write(host, CLOCK_OFFSET, offset.toSeconds());
    }

    /** Returns the variable assignments for {@code env}, or an empty list if fault injection is not enabled. */
    static List<String> environment(Host host) {
        return Files.exists(file(host))
                ? List.of(
                        "LD_PRELOAD=" + LabNames.root().resolve("build/native/liblab-faults.so"),
                        "MFSHA_LAB_FAULTS=" + file(host))
                : List.of();
    }

    private static void write(Host host, int position, long value) throws IOException {
        try (FileChannel channel = FileChannel.open(file(host), StandardOpenOption.WRITE)) {
            channel.write(
                    ByteBuffer.allocate(Long.BYTES)
                            .order(ByteOrder.nativeOrder())
                            .putLong(0, value),
                    position);
        }
    }

    private static Path file(Host host) {
        return host.directory().resolve("faults"); // Not on the HostDisk, which may lose a write or hang.
    }
}
