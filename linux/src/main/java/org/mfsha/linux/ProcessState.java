package org.mfsha.linux;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;

/** The scheduling state of a process (proc_pid_stat(5)). Reading it needs no privileges. */
public enum ProcessState {
    /** Waiting for an event, such as input. Waiting for a disk does not count. */
    SLEEPING,
    /** Stopped by a signal. */
    STOPPED,
    /** Running, waiting for a disk, traced, or no longer existing. */
    OTHER;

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
