package org.mfsha.lab.replay;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.mfsha.lab.system.Await;

/** An ordinary application that keeps overwriting a counter in one file, with fsync. Thread-safe. */
final class Bystander implements AutoCloseable {
    /** Far above the stall of a takeover on a busy machine, and below the time for which a chunk stays locked. */
    private static final Duration MAX_WAIT = Duration.ofSeconds(45);

    private static final long INTERVAL_MILLIS = 20;

    private final Path file;
    private final CountDownLatch stopped = new CountDownLatch(1);
    private volatile long acknowledged;
    private volatile long slowestNanos;
    private volatile Optional<Exception> failure = Optional.empty();

    /** Creates the file, and starts to write. */
    Bystander(Path file) throws IOException {
        this.file = Files.write(file, new byte[Long.BYTES]);
        Thread.ofPlatform().daemon().name("bystander").start(this::write);
    }

    private void write() {
        try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
            for (long counter = 1; !stopped.await(INTERVAL_MILLIS, TimeUnit.MILLISECONDS); counter++) {
                long start = System.nanoTime();
                channel.write(ByteBuffer.allocate(Long.BYTES).putLong(0, counter), 0);
                channel.force(false);
                slowestNanos = Math.max(slowestNanos, System.nanoTime() - start);
                acknowledged = counter;
            }
        } catch (IOException | InterruptedException e) {
            failure = Optional.of(e);
        }
    }

    int inode() throws IOException {
        return Math.toIntExact((Long) Files.getAttribute(file, "unix:ino"));
    }

    /** Returns the duration of the slowest write that has ended. */
    Duration slowest() {
        return Duration.ofNanos(slowestNanos);
    }

    /** Fails unless the writes continue, none has failed or waited too long, and another mount sees them. */
    void check(Path otherMount) throws IOException, InterruptedException, TimeoutException {
        long before = acknowledged;
        Await.until("a write of the ordinary mount", MAX_WAIT, () -> acknowledged > before || failure.isPresent());
        if (failure.isPresent() || slowest().compareTo(MAX_WAIT) > 0) {
            throw new IOException("a write of the ordinary mount has failed, or waited for too long: "
                    + failure.map(Exception::toString).orElse(slowest().toSeconds() + " s"));
        }
        Path seen = otherMount.resolve(file.getFileName());
        long counter = Await.within(
                "a read",
                MAX_WAIT,
                () -> ByteBuffer.wrap(Files.readAllBytes(seen)).getLong());
        if (counter <= before) {
            throw new IOException("another mount has read " + counter + " after " + (before + 1) + " was written");
        }
    }

    @Override
    public void close() {
        stopped.countDown();
    }
}
