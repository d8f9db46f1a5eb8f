package org.mfsha.node.storage;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFileAttributes;

/** Provides an {@link Ownership} that a test can apply without root privileges. */
public final class TestOwnership {
    private TestOwnership() {}

    /** Returns an ownership in which the owner of the directory is both the agent's and mfsmaster's user. */
    public static Ownership of(Path directory) throws IOException {
        PosixFileAttributes owner = Files.readAttributes(directory, PosixFileAttributes.class);
        return new Ownership(owner.owner(), owner.group(), owner.owner());
    }
}
