package org.mfsha.lab.load;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import org.mfsha.lab.load.FileOperation.Kind;

/**
 * Generates a load of data operations with two threads. One writes and fsyncs small files (4 to 64 KiB), reads them
 * back, and rereads older files. The other appends to an open file with fsync, and starts a new file when the current
 * one is full.
 */
final class DataLoad extends Load {

    private static final int MIN_FILE_BYTES = 4 << 10;
    private static final int MAX_FILE_BYTES = 64 << 10;
    private static final int APPENDED_BYTES = 1 << 10;
    private static final int RECORDS_PER_FILE = 4000;
    private static final int FILES_KEPT = 300;
    private static final Duration INTERVAL = Duration.ofMillis(1);

    private final String directory;

    DataLoad(
            Path mount,
            String directory,
            long seed,
            LoadBarrier barrier,
            Duration extraDelay,
            Consumer<Completion> observer) {
        super(mount, barrier, observer);
        this.directory = directory;
        startWorker("data-files", INTERVAL.plus(extraDelay), new Writer(new SplittableRandom(seed))::iterate);
        Appender appender = new Appender(seed);
        startWorker("data-append", INTERVAL.plus(extraDelay), appender::iterate, appender::closeFile);
    }

    private final class Writer {
        private final SplittableRandom random;
        private final Deque<FileOperation> kept = new ArrayDeque<>();
        private int next;

        Writer(SplittableRandom random) {
            this.random = random;
        }

        void iterate() {
            String path = directory + "/s" + next++;
            FileContent content =
                    new FileContent(random.nextLong(), random.nextInt(MIN_FILE_BYTES, MAX_FILE_BYTES + 1), 1);
            FileOperation write = FileOperation.content(Kind.WRITE, path, content);
            if (create(path) && write(path, content)) {
                kept.addLast(write);
                read(write);
            }
            if (kept.size() > FILES_KEPT) {
                FileOperation oldest = kept.removeFirst();
                read(oldest);
                remove(Kind.UNLINK, oldest.path());
            }
        }

        private void read(FileOperation written) {
            DataLoad.this.read(runner(), written.path(), written.content().orElseThrow());
        }
    }

    private final class Appender {
        private final SplittableRandom seeds;
        private int files;
        private String path;
        private FileContent content;
        private Optional<FileChannel> open = Optional.empty();

        Appender(long seed) {
            this.seeds = new SplittableRandom(~seed);
            startFile();
        }

        private void startFile() {
            path = directory + "/appended" + files++;
            content = new FileContent(seeds.nextLong(), APPENDED_BYTES, 0);
        }

        void iterate() {
            if (content.records() > 0 && ledger().isIndeterminate(path)) {
                closeFile(); // The content of the file is now unknown.
                startFile();
            }
            FileContent longer = content.appended();
            if (runner().run(FileOperation.content(Kind.APPEND, path, longer), () -> append(longer))) {
                content = longer;
            }
            if (content.records() == RECORDS_PER_FILE) {
                String full = path;
                closeFile();
                startFile();
                remove(Kind.UNLINK, full);
            }
        }

        void closeFile() {
            open.ifPresent(file -> closeSynced(file, path));
            open = Optional.empty();
        }

        private void append(FileContent longer) throws IOException {
            if (open.isEmpty()) {
                open = Optional.of(
                        FileChannel.open(runner().resolve(path), StandardOpenOption.CREATE, StandardOpenOption.WRITE));
            }
            FileChannel channel = open.get();
            channel.position((long) APPENDED_BYTES * content.records());
            writeAndSync(channel, longer.record(content.records()));
        }
    }
}
