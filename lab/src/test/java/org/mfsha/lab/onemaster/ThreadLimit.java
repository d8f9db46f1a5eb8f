package org.mfsha.lab.onemaster;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** Keeps a process from starting threads and processes until it is closed. Works with both versions of cgroups(7). */
final class ThreadLimit implements AutoCloseable {
    private static final Path CGROUPS = Path.of("/sys/fs/cgroup");

    private final Path original;
    private final Path limited;

    ThreadLimit(long pid) throws IOException {
        String controller = Files.exists(CGROUPS.resolve("pids")) ? "pids" : "";
        Path root = CGROUPS.resolve(controller);
        original = Files.readAllLines(Path.of("/proc/" + pid + "/cgroup")).stream()
                .map(line -> line.split(":", 3))
                .filter(fields -> fields[1].equals(controller))
                .map(fields -> Path.of(root + fields[2]))
                .findFirst()
                .orElseThrow();
        limited = Files.createDirectory(root.resolve("mfsha-test-" + pid));
        Files.writeString(limited.resolve("pids.max"), "0");
        Files.writeString(limited.resolve("cgroup.procs"), Long.toString(pid));
    }

    @Override
    public void close() throws IOException {
        for (String pid : Files.readAllLines(limited.resolve("cgroup.procs"))) {
            Files.writeString(original.resolve("cgroup.procs"), pid);
        }
        Files.delete(limited);
    }
}
