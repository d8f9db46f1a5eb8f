package org.mfsha.node.storage;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** Reads the identifier that the kernel generates at each boot (random(4)). */
public final class BootId {
    private static final Path FILE = Path.of("/proc/sys/kernel/random/boot_id");

    private BootId() {}

    /** Returns the identifier, which is a UUID. */
    public static String read() throws IOException {
        return Files.readAllLines(FILE).getFirst();
    }
}
