package org.mfsha.node.storage;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import org.mfsha.moosefs.files.DurableFile;
import org.mfsha.node.config.Guide;

/** Allocates the incarnation number, a persistent counter that increases with every start of the agent. */
public final class IncarnationNumber {
    private static final String FILE = "session";

    private static final String JOINED = "joined";

    private IncarnationNumber() {}

    /**
     * Makes a new node count from the current time in milliseconds, and so from above any earlier node of its name.
     * An agent must not do this on an empty disk by itself, because its real disk may only be unmounted.
     */
    public static void startAfterPredecessors(Path dataPath) throws IOException {
        Files.setPosixFilePermissions(
                ProtectedPaths.createDirectories(dataPath), PosixFilePermissions.fromString("rwxr-x---"));
        DurableFile.write(dataPath.resolve(JOINED), List.of(Long.toString(System.currentTimeMillis())));
    }

    /** Returns whether no incarnation number has been allocated yet. */
    static boolean isFirst(Path dataPath) {
        return Files.notExists(dataPath.resolve(FILE));
    }

    /** Allocates the next incarnation number and fsyncs it before returning. */
    public static long next(Path dataPath) throws IOException {
        long next = last(dataPath) + 1;
        DurableFile.rewrite(dataPath.resolve(FILE), List.of(Long.toString(next)));
        return next;
    }

    /** Returns the number after which {@link #next} continues, or fails if its file is damaged. */
    public static long last(Path dataPath) throws IOException {
        try {
            return read(dataPath.resolve(FILE));
        } catch (IOException e) {
            throw new IOException(e.getMessage() + "; see " + Guide.REPLACE_HOST.reference(), e);
        }
    }

    private static long read(Path file) throws IOException {
        List<String> initial = DurableFile.read(file.resolveSibling(JOINED)).orElse(List.of("0"));
        try {
            return Long.parseLong(DurableFile.read(file).orElse(initial).getFirst());
        } catch (NumberFormatException e) {
            throw new IOException(file + ": file does not contain a valid incarnation number", e);
        }
    }
}
