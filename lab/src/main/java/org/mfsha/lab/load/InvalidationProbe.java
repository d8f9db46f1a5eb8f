package org.mfsha.lab.load;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;

/**
 * Detects when a mount has applied all cache invalidations that it has received so far. A mount applies them in their
 * order (extrapackets.c, 3.0.117 and 4.59.2), so the probe causes one more, for a file of its own. Not thread-safe.
 */
final class InvalidationProbe implements AutoCloseable {
    private static final byte[] CACHED = {1};
    private static final byte[] CHANGED = {2};

    private final OpenFile cached;

    private InvalidationProbe(OpenFile cached) {
        this.cached = cached;
    }

    /** Creates a file, has it cached by the observed mount, and changes it through another mount. */
    static InvalidationProbe send(Path onObservedMount, Path onOtherMount) throws IOException {
        Files.write(onOtherMount, CACHED);
        OpenFile cached = new OpenFile(onObservedMount);
        try (OpenFile other = new OpenFile(onOtherMount)) {
            cached.lock(); // Only after this is it certain that mfsmaster knows of the open file.
            var _ = cached.read(0, CACHED.length);
            other.write(0, CHANGED);
            other.sync();
        } catch (IOException error) {
            cached.close();
            throw error;
        }
        return new InvalidationProbe(cached);
    }

    boolean hasArrived() throws IOException {
        return Arrays.equals(cached.read(0, CHANGED.length), CHANGED);
    }

    @Override
    public void close() throws IOException {
        cached.close();
    }
}
