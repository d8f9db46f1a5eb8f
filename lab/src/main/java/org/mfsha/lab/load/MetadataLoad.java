package org.mfsha.lab.load;

import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.function.Consumer;
import org.mfsha.lab.load.FileOperation.Kind;

/**
 * Generates a load of metadata operations. Two threads, each in its own directory, create, rename and unlink files, and
 * create and remove directories.
 */
final class MetadataLoad extends Load {
    private static final int THREADS = 2;
    private static final int NAMES_PER_DIRECTORY = 250;
    private static final int REMOVED_AFTER = 40;
    private static final int KEPT_ONE_IN = 4;
    private static final int NONE_KEPT_AFTER = 1000;
    private static final Duration INTERVAL = Duration.ofNanos(500_000);

    MetadataLoad(
            Path mount, String directory, LoadBarrier barrier, Duration extraDelay, Consumer<Completion> observer) {
        super(mount, barrier, observer);
        for (int thread = 0; thread < THREADS; thread++) {
            Worker worker = new Worker(directory + "/t" + thread);
            startWorker("metadata-" + thread, INTERVAL.plus(extraDelay), worker::iterate);
        }
    }

    private final class Worker {
        private final String directory;
        private int next;
        private boolean started;

        Worker(String directory) {
            this.directory = directory;
        }

        void iterate() {
            if (!started) {
                started = mkdir(directory);
                return;
            }
            int number = next++;
            if (number % NAMES_PER_DIRECTORY == 0) {
                mkdir(bucket(number));
            }
            String created = bucket(number) + "/f" + number;
            if (create(created)) {
                String renamed = renamed(number);
                runner().run(
                                FileOperation.rename(created, renamed),
                                () -> Files.move(
                                        runner().resolve(created),
                                        runner().resolve(renamed),
                                        StandardCopyOption.ATOMIC_MOVE));
            }
            mkdir(subdirectory(number));
            int old = number - REMOVED_AFTER;
            if (old >= 0 && old % KEPT_ONE_IN != 0) {
                remove(old);
            }
            int oldest = number - NONE_KEPT_AFTER;
            if (oldest >= 0 && oldest % KEPT_ONE_IN == 0) {
                remove(oldest);
            }
        }

        private void remove(int number) {
            MetadataLoad.this.remove(Kind.UNLINK, renamed(number));
            MetadataLoad.this.remove(Kind.RMDIR, subdirectory(number));
        }

        private String bucket(int number) {
            return directory + "/b" + number / NAMES_PER_DIRECTORY;
        }

        private String renamed(int number) {
            return bucket(number) + "/r" + number;
        }

        private String subdirectory(int number) {
            return bucket(number) + "/d" + number;
        }
    }
}
