package org.mfsha.lab.load;

import java.nio.file.Path;
import java.time.Duration;
import java.util.function.Consumer;
import org.mfsha.lab.load.FileOperation.Kind;

/**
 * Creates and removes empty files in a private directory. It needs no chunk and shares no file, so it waits only while
 * no master serves, or while other applications occupy all threads of its mount.
 */
final class UnrelatedLoad extends Load {
    private static final Duration INTERVAL = Duration.ofMillis(100);

    private int files;

    UnrelatedLoad(Path mount, String directory, LoadBarrier barrier, Consumer<Completion> observer) {
        super(mount, barrier, observer);
        startWorker(directory, INTERVAL, () -> {
            String path = directory + "/f" + files++;
            if (create(path)) {
                remove(Kind.UNLINK, path);
            }
        });
    }
}
