package org.mfsha.lab.intactfiles;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicIntegerArray;
import org.mfsha.lab.system.Await;

/**
 * Writes to one file of {@value #FILE_BYTES} bytes from several mounts, with one thread per mount. The file is divided
 * into cells. Cells that belong to one writer and cells shared by all writers alternate within each 64 KiB block.
 * Usually each write is followed by an fsync. Occasionally a writer issues a hundred writes before the fsync, so that
 * its mount holds the chunk for more than a second.
 */
final class SharedWriters implements AutoCloseable {
    static final int FILE_BYTES = 256 * 1024;
    private static final int CELL_UNITS = 4096 / WriteHistory.UNIT_BYTES;
    private static final int CELLS = FILE_BYTES / 4096;
    private static final int LONG_BATCH = 100;
    /** An idle mount releases its chunk after 100 ms, a busy one after 25 s (writedata.c, 3.0.117). */
    private static final int IDLE_MILLIS = 150;

    private static final Duration TIMEOUT = Duration.ofSeconds(45);

    private final WriteHistory history = new WriteHistory();
    private final List<String> errors = new CopyOnWriteArrayList<>();
    private final List<Thread> threads = new ArrayList<>();
    private final AtomicIntegerArray batches;
    private volatile boolean stopping;

    private SharedWriters(int writers) {
        this.batches = new AtomicIntegerArray(writers);
    }

    /** Creates the file and starts the writers. The paths must refer to the same file on different mounts. */
    static SharedWriters start(List<Path> paths) throws IOException {
        var writers = new SharedWriters(paths.size());
        try (FileChannel file =
                FileChannel.open(paths.getFirst(), StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE)) {
            file.write(ByteBuffer.allocate(FILE_BYTES));
            file.force(true);
        }
        for (int i = 0; i < paths.size(); i++) {
            int writer = i;
            Path path = paths.get(i);
            writers.threads.add(
                    Thread.ofPlatform().daemon().name("writer-" + i).start(() -> writers.write(writer, path)));
        }
        return writers;
    }

    private void write(int writer, Path path) {
        Random random = new Random(writer);
        try (FileChannel file = FileChannel.open(path, StandardOpenOption.WRITE)) {
            while (!stopping) {
                boolean longBatch = random.nextInt(10) == 0;
                List<WriteHistory.Write> batch = new ArrayList<>();
                for (int i = longBatch ? LONG_BATCH : 1; i > 0 && !stopping; i--) {
                    WriteHistory.Write write =
                            history.startWrite(randomFirstUnit(random, writer), 1 + random.nextInt(8));
                    file.write(write.bytes(), write.offset());
                    batch.add(write);
                    TimeUnit.MILLISECONDS.sleep(longBatch ? 10 : 0); // Prolongs the time for which the chunk is held.
                }
                file.force(true);
                batch.forEach(WriteHistory.Write::markAcknowledged);
                batches.incrementAndGet(writer);
                TimeUnit.MILLISECONDS.sleep(IDLE_MILLIS);
            }
        } catch (IOException e) {
            errors.add("writer " + writer + ": " + e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /** Returns a random first unit for a write, in one of this writer's own cells or in a shared cell. */
    private int randomFirstUnit(Random random, int writer) {
        int kinds = batches.length() + 1;
        int kind = random.nextBoolean() ? writer : batches.length();
        int cell = random.nextInt(CELLS / kinds) * kinds + kind;
        return cell * CELL_UNITS + random.nextInt(CELL_UNITS - 8);
    }

    /** Waits until every writer has completed three more batches. */
    void awaitProgress() throws IOException, InterruptedException, TimeoutException {
        int[] before = new int[batches.length()];
        for (int i = 0; i < before.length; i++) {
            before[i] = batches.get(i);
        }
        Await.until("every writer to make progress; errors so far: " + errors, TIMEOUT, () -> {
            for (int i = 0; i < before.length; i++) {
                if (batches.get(i) < before[i] + 3) {
                    return false;
                }
            }
            return true;
        });
    }

    /** Stops the writers after their final fsync, so that all writes are acknowledged. */
    void finish() throws InterruptedException {
        stopping = true;
        for (Thread thread : threads) {
            if (!thread.join(TIMEOUT)) {
                errors.add(thread.getName() + " did not stop in time");
            }
        }
    }

    WriteHistory history() {
        return history;
    }

    /** Returns the errors that the writers encountered. */
    List<String> errors() {
        return errors;
    }

    @Override
    public void close() {
        stopping = true;
        threads.forEach(Thread::interrupt);
    }
}
