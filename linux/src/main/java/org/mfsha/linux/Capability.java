package org.mfsha.linux;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** The capabilities that root lacks by default in some containers (capabilities(7), linux/capability.h). */
public enum Capability {
    NET_ADMIN(12),
    NET_RAW(13);

    private static final String EFFECTIVE = "CapEff:\t";

    private final int bit;

    Capability(int bit) {
        this.bit = bit;
    }

    /**
     * Checks the effective capabilities of this process.
     *
     * @throws IOException if they do not include this one
     */
    public void require() throws IOException {
        boolean present = Files.readAllLines(Path.of("/proc/self/status")).stream()
                .filter(line -> line.startsWith(EFFECTIVE))
                .anyMatch(line -> (Long.parseUnsignedLong(line.substring(EFFECTIVE.length()), 16) >>> bit & 1) != 0);
        if (!present) {
            throw new IOException("this process lacks CAP_" + name());
        }
    }
}
