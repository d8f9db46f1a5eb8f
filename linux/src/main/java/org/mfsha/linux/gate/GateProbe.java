package org.mfsha.linux.gate;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;

/** Checks whether this host supports the gate, without blocking any process. */
public final class GateProbe {
    private GateProbe() {}

    /**
     * Sets a fanotify mark on a temporary file and then deletes the file.
     *
     * @param directory a directory on the file system that will contain the replicas
     * @return the kernel's error message; empty if the gate is supported
     */
    public static Optional<String> blocker(Path directory) throws IOException {
        Path file = Files.createTempFile(directory, ".mfsha-gate", "");
        try (Fanotify _ = Fanotify.watch(file)) {
            return Optional.empty();
        } catch (IOException e) {
            return Optional.of(e.getMessage());
        } finally {
            Files.delete(file);
        }
    }
}
