package org.mfsha.moosefs.wire;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.io.InterruptedIOException;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/** Limits the combined rate of the checkpoint downloads that share this object. Thread-safe. */
public final class DownloadLimit {
    /** Each block needs a round trip, so short blocks would not reach the limit; long ones let mfsmaster time out. */
    private static final int BLOCKS_PER_SECOND = 2;

    private final LongSupplier bytesPerSecond;

    @GuardedBy("this")
    private long nextBlockAt = System.nanoTime();

    /** @param bytesPerSecond supplies the limit before each block; 0 for no limit */
    public DownloadLimit(LongSupplier bytesPerSecond) {
        this.bytesPerSecond = bytesPerSecond;
    }

    /** Returns an instance that never delays a download. */
    public static DownloadLimit none() {
        return new DownloadLimit(() -> 0);
    }

    /** Waits until the next block may be requested, and returns its length: from 1 to {@code maxBytes}. */
    int acquire(int maxBytes) throws InterruptedIOException {
        long rate = bytesPerSecond.getAsLong();
        if (rate == 0) {
            return maxBytes;
        }
        int bytes = Math.clamp(rate / BLOCKS_PER_SECOND, 1, maxBytes);
        try {
            TimeUnit.NANOSECONDS.sleep(reserve(bytes, rate, System.nanoTime()));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("the download was interrupted");
        }
        return bytes;
    }

    /** Reserves the time for a block, and returns the nanoseconds until it starts. Idle time earns no credit. */
    synchronized long reserve(int bytes, long rate, long now) {
        long wait = Math.max(0, nextBlockAt - now);
        nextBlockAt = now + wait + TimeUnit.SECONDS.toNanos(bytes) / rate;
        return wait;
    }
}
