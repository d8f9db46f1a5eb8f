package org.mfsha.node.installation;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.OptionalLong;

/** Reads memory sizes from procfs. All results are in bytes. */
public final class ProcMemory {
    private ProcMemory() {}

    /** Returns a field of {@code /proc/meminfo}. The name includes the colon. */
    static long ofHost(Path proc, String name) throws IOException {
        return readBytes(proc.resolve("meminfo"), name);
    }

    /** Returns a field of {@code /proc/PID/status}. The name includes the colon. */
    public static long ofProcess(Path proc, long pid, String name) throws IOException {
        return readBytes(proc.resolve(Long.toString(pid)).resolve("status"), name);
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
