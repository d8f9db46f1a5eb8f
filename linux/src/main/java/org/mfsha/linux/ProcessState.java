package org.mfsha.linux;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;

/** The scheduling state of a process (proc_pid_stat(5)). Reading it needs no privileges. */
public enum ProcessState {
    /** Waiting for an event, such as input. Waiting for a disk does not count. */
    SLEEPING,
    /** Stopped by a signal. */
    STOPPED,
    /** Running, waiting for a disk, traced, or no longer existing. */
    OTHER;

    /** The unit of the CPU times: USER_HZ is 100 on x86-64 and arm64. */
    private static final long TICK_MILLIS = 10;

    // The fields utime and stime, counted from the state.
    private static final int USER_TIME = 11;
    private static final int SYSTEM_TIME = 12;

    /**
     * Returns the CPU time that a process has used, with a resolution of 10 ms. {@link ProcessHandle#info} would also
     * look up the name of its user, which can wait for a directory service.
     *
     * @throws IOException if the process does not exist
     */
    public static Duration cpuTime(long pid) throws IOException {
        String line = Files.readString(Path.of("/proc/" + pid + "/stat"), StandardCharsets.ISO_8859_1);
        String[] fields = line.substring(line.lastIndexOf(')') + 2).split(" ", -1);
        return Duration.ofMillis(
                TICK_MILLIS * (Long.parseLong(fields[USER_TIME]) + Long.parseLong(fields[SYSTEM_TIME])));
    }

    /** Returns the current state of a process's main thread. */
    public static ProcessState of(long pid) throws IOException {
        Path file = Path.of("/proc/" + pid + "/stat");
        String line;
        try {
            line = Files.readString(file, StandardCharsets.ISO_8859_1);
        } catch (IOException e) {
            if (Files.notExists(file)) {
                return OTHER;
            }
            throw e;
        }
        // The state follows the name of the program, which is in parentheses and may contain any character.
        return switch (line.charAt(line.lastIndexOf(')') + 2)) {
            case 'S' -> SLEEPING;
            case 'T' -> STOPPED;
            default -> OTHER;
        };
    }
}
