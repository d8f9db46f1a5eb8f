package org.mfsha.lab.load;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.mfsha.lab.system.Parallel;

/**
 * Overwrites each chunk of some disk images once when requested, and otherwise leaves them idle. A copy that has missed
 * such a write stays outdated until mfsmaster's chunk loop reaches it. A busy chunk is instead repaired for its next
 * write (chunks.c, chunk_do_fast_job, 4.59.2).
 */
final class IdleImageLoad extends Load {
    private static final int IMAGES = 15;
    private static final Duration POLL_INTERVAL = Duration.ofMillis(200);

    private final List<ImageHistory> images = new ArrayList<>();
    private final AtomicInteger requests = new AtomicInteger();

    /** Creates the images in an existing directory, and writes all their chunks. */
    IdleImageLoad(Path mount, String directory, long seed, LoadBarrier barrier, Consumer<Completion> observer)
            throws IOException {
        super(mount, barrier, observer);
        SplittableRandom random = new SplittableRandom(seed);
        for (int i = 0; i < IMAGES; i++) {
            ImageHistory image = new ImageHistory(directory + "/disk" + i);
            images.add(image);
            Files.createFile(runner().resolve(image.path()));
            var writer = new ImageLoad.Writer(runner(), image, false, random.split());
            writeEachChunk(writer);
            var served = new AtomicInteger();
            startWorker("idle-image-" + i, POLL_INTERVAL, () -> {
                int requested = requests.get();
                if (served.getAndSet(requested) != requested) {
                    writeEachChunk(writer);
                }
            });
        }
    }

    private static void writeEachChunk(ImageLoad.Writer writer) {
        for (int chunk = 0; chunk < ImageHistory.CHUNKS; chunk++) {
            writer.iterate();
        }
        writer.close();
    }

    /** Starts to overwrite all chunks, and returns at once. */
    void overwrite() {
        requests.incrementAndGet();
    }

    /** Reads every image, and returns the defects not reported before. The load must be paused. */
    List<Anomaly> check(Path mount) throws IOException, InterruptedException {
        return Parallel.collect(
                images, image -> ImageLoad.check(mount, image.path(), image.versionsSince(image.completed())));
    }
}
