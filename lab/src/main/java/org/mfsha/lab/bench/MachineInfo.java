package org.mfsha.lab.bench;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** Reads the machine's memory figures. */
final class MachineInfo {
    private MachineInfo() {}

    /** Returns the machine's total memory. */
    static long totalMebibytes() throws IOException {
        return meminfoMebibytes("MemTotal:");
    }

    /** Returns the memory that is still available to programs. */
    static long availableMebibytes() throws IOException {
        return meminfoMebibytes("MemAvailable:");
    }

    private static long meminfoMebibytes(String field) throws IOException {
        String line = Files.readAllLines(Path.of("/proc/meminfo")).stream()
                .filter(each -> each.startsWith(field))
                .findFirst()
                .orElseThrow(() -> new IOException("/proc/meminfo has no " + field));
        return Long.parseLong(line.replaceAll("\\D", "")) / 1024;
    }
}
