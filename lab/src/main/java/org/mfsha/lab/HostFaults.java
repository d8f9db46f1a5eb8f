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
 * Gives a host's agent and its mfsmaster a slow disk or a wrong wall clock. Network namespaces share both, so a preloaded library
 * simulates them ({@code lab/src/main/c/host-faults.c}). Changes apply immediately, also to running processes.
 */
public final class HostFaults {
    private static final int FSYNC_OFFSET = 0;
    private static final int CLOCK_OFFSET = Long.BYTES;

    private HostFaults() {}

    /** Makes these faults possible on all hosts with an agent. Call it before the agents start. */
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

    /** Sets the wall clock ahead of the machine's by whole seconds, or behind it; zero removes the fault. */
    public static void shiftClock(Host host, Duration offset) throws IOException {
        write(host, CLOCK_OFFSET, offset.toSeconds());
    }

    /** The variables for {@code env}; none unless the faults are enabled. */
    static List<String> environment(Host host) {
        return Files.exists(file(host))
                ? List.of(
                        "LD_PRELOAD=" + LabNames.root().resolve("build/guard/liblab-faults.so"),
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
        return host.etc("faults");
    }
}
