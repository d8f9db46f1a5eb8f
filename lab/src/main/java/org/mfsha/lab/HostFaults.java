package org.mfsha.lab;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * Injects a slow disk, a wrong wall clock or a faulty directory service into a host's daemons. Network namespaces share
 * the disk, the clock and the accounts, so a preloaded library simulates these faults
 * ({@code lab/src/main/c/host-faults.c}). Changes apply immediately, also to running processes.
 */
public final class HostFaults {
    private static final int FSYNC_OFFSET = 0;
    private static final int CLOCK_OFFSET = Long.BYTES;
    private static final int DELETION_OFFSET = 2 * Long.BYTES;
    private static final int RUNNING_OFFSET = 3 * Long.BYTES;
    private static final int DIRECTORY_STATE_OFFSET = 4 * Long.BYTES;
    private static final int DIRECTORY_ID_OFFSET = 5 * Long.BYTES;

    /** The states of a host's directory service. */
    public enum Directory {
        /** Replies at once. */
        WORKING,
        /** Blocks every lookup that {@code /etc} cannot answer, until the state changes. */
        SILENT,
        /** Fails such a lookup at once. */
        FAILING
    }

    private HostFaults() {}

    /** Enables fault injection on all hosts with an agent or a chunkserver. Must be called before they start. */
    public static void enable(Lab lab) throws IOException {
        for (Host host : lab.hosts()) {
            if (host.hasAgent() || host.kind() == HostKind.CHUNKSERVER) {
                Files.write(file(host), new byte[DIRECTORY_ID_OFFSET + Long.BYTES]);
                Files.setPosixFilePermissions(file(host), PosixFilePermissions.fromString("rw-rw-rw-"));
            }
        }
    }

    /** Adds this time to every fsync; zero removes the fault. */
    public static void delayFsync(Host host, Duration delay) throws IOException {
        write(host, FSYNC_OFFSET, delay.toMillis());
    }

    /** Adds this time to every later deletion of a chunk. With zero, the waiting deletions also complete at once. */
    static void delayDeletions(Host host, Duration delay) throws IOException {
        write(host, DELETION_OFFSET, delay.toMillis());
    }

    /** Returns the number of delayed deletions that have not ended. */
    static long runningDeletions(Host host) throws IOException {
        return ByteBuffer.wrap(Files.readAllBytes(file(host)))
                .order(ByteOrder.nativeOrder())
                .getLong(RUNNING_OFFSET);
    }

    /** Records that the delayed deletions have ended, because the host has lost power. */
    static void forgetDeletions(Host host) throws IOException {
        if (Files.exists(file(host))) {
            write(host, RUNNING_OFFSET, 0);
        }
    }

    /** Shifts the host's wall clock forwards or backwards by whole seconds; zero removes the fault. */
    public static void shiftClock(Host host, Duration offset) throws IOException {
        write(host, CLOCK_OFFSET, offset.toSeconds());
    }

    /**
     * Gives the user and the group {@code web} an ID in the host's directory service. Only processes that start after
     * the first call use that service.
     */
    public static void setDirectoryAccount(Host host, int id) throws IOException {
        write(host, DIRECTORY_ID_OFFSET, id);
    }

    /** Changes the state of the host's {@linkplain #setDirectoryAccount directory service}. */
    public static void setDirectory(Host host, Directory state) throws IOException {
        write(host, DIRECTORY_STATE_OFFSET, List.of(Directory.values()).indexOf(state));
    }

    /** Returns the variable assignments for {@code env}, or an empty list if fault injection is not enabled. */
    static List<String> environment(Host host) {
        return library(host)
                .map(library -> List.of("LD_PRELOAD=" + library, "MFSHA_LAB_FAULTS=" + file(host)))
                .orElse(List.of());
    }

    /** Returns the library that the host's daemons preload, if fault injection is enabled. */
    static Optional<Path> library(Host host) {
        return Files.exists(file(host))
                ? Optional.of(LabNames.root().resolve("build/native/liblab-faults.so"))
                : Optional.empty();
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
