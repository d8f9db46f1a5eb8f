package org.mfsha.lab.intactfiles;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import org.mfsha.lab.system.Await;

/**
 * Repeatedly extends and truncates a file through one mount, while overwriting the start of the file through another.
 */
final class TruncateWorkload implements AutoCloseable {
    private static final int HEAD_BYTES = 4096;
    private static final int TRUNCATED_BYTES = 65_636; // Not on a block boundary.
    private static final int TAIL_OFFSET = 163_840;
    private static final int TAIL_BYTES = 16;
    private static final byte TAIL = 7;
    private static final Duration TIMEOUT = Duration.ofSeconds(25);

    private final List<String> errors = new CopyOnWriteArrayList<>();
    private final List<Thread> threads = new ArrayList<>();
    private final AtomicInteger truncations = new AtomicInteger();
    private final AtomicInteger headWrites = new AtomicInteger();
    private volatile boolean stopping;

    private TruncateWorkload() {}

    /** Creates the file and starts both threads. The two paths must refer to the same file on different mounts. */
    static TruncateWorkload start(Path truncatedPath, Path writtenPath) throws IOException {
        var workload = new TruncateWorkload();
        try (FileChannel file =
                FileChannel.open(truncatedPath, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE)) {
            file.write(ByteBuffer.allocate(HEAD_BYTES));
            file.force(true);
        }
        workload.threads.add(Thread.ofPlatform()
                .daemon()
                .name("cutter")
                .start(() -> workload.run(truncatedPath, workload::truncateAndExtend)));
        workload.threads.add(Thread.ofPlatform()
                .daemon()
                .name("header")
                .start(() -> workload.run(writtenPath, workload::writeHead)));
        return workload;
    }

    private interface FileTask {
        void run(FileChannel file) throws IOException;
    }

    private void run(Path path, FileTask task) {
        try (FileChannel file = FileChannel.open(path, StandardOpenOption.WRITE)) {
            while (!stopping) {
                task.run(file);
            }
        } catch (IOException e) {
            errors.add(Thread.currentThread().getName() + ": " + e);
        }
    }

    /**
     * Fills, truncates and extends the file. The range between the truncation point and the tail must then read as
     * zeros.
     */
    private void truncateAndExtend(FileChannel file) throws IOException {
        byte[] filler = new byte[TAIL_OFFSET - HEAD_BYTES];
        Arrays.fill(filler, (byte) 1);
        file.write(ByteBuffer.wrap(filler), HEAD_BYTES);
        file.force(true);
        file.truncate(TRUNCATED_BYTES);
        byte[] tail = new byte[TAIL_BYTES];
        Arrays.fill(tail, TAIL);
        file.write(ByteBuffer.wrap(tail), TAIL_OFFSET);
        file.force(true);
        truncations.incrementAndGet();
    }

    private void writeHead(FileChannel file) throws IOException {
        int number = headWrites.get() + 1;
        ByteBuffer head = ByteBuffer.allocate(HEAD_BYTES);
        while (head.hasRemaining()) {
            head.putInt(number);
        }
        file.write(head.flip(), 0);
        file.force(true);
        headWrites.set(number);
    }

    /** Waits until both threads have completed several more iterations. */
    void awaitProgress() throws IOException, InterruptedException, TimeoutException {
        int truncationsBefore = truncations.get();
        int headWritesBefore = headWrites.get();
        Await.until(
                "truncations and writes to make progress; errors so far: " + errors,
                TIMEOUT,
                () -> truncations.get() > truncationsBefore + 3 && headWrites.get() > headWritesBefore + 3);
    }

    /** Stops both threads after their current iterations, so that their last operations are acknowledged. */
    void finish() throws InterruptedException {
        stopping = true;
        for (Thread thread : threads) {
            if (!thread.join(TIMEOUT)) {
                errors.add(thread.getName() + " did not stop in time");
            }
        }
    }

    List<String> errors() {
        return errors;
    }

    /** Returns a description of each way in which the given file content differs from the expected content. */
    List<String> violations(byte[] content) {
        List<String> violations = new ArrayList<>();
        if (content.length != TAIL_OFFSET + TAIL_BYTES) {
            violations.add("the file has an unexpected length of " + content.length + " bytes");
            return violations;
        }
        ByteBuffer bytes = ByteBuffer.wrap(content);
        for (int offset = 0; offset < HEAD_BYTES; offset += Integer.BYTES) {
            if (bytes.getInt(offset) != headWrites.get()) {
                violations.add("the start of the file contains " + bytes.getInt(offset) + " instead of "
                        + headWrites.get() + " at offset " + offset);
                break;
            }
        }
        expect(violations, content, HEAD_BYTES, TRUNCATED_BYTES, (byte) 1);
        expect(violations, content, TRUNCATED_BYTES, TAIL_OFFSET, (byte) 0);
        expect(violations, content, TAIL_OFFSET, content.length, TAIL);
        return violations;
    }

    private static void expect(List<String> violations, byte[] content, int from, int to, byte value) {
        for (int offset = from; offset < to; offset++) {
            if (content[offset] != value) {
                violations.add("byte " + offset + " is " + content[offset] + " instead of " + value);
                return;
            }
        }
    }

    @Override
    public void close() {
        stopping = true;
        threads.forEach(Thread::interrupt);
    }
}
