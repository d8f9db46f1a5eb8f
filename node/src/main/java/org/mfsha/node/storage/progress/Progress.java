package org.mfsha.node.storage.progress;

import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import org.mfsha.node.config.ByteSize;

/** Tracks the progress of a long-running task. One thread updates it, and any thread may read it. */
public final class Progress {
    /**
     * No progress is reported during this initial period. Short tasks need no report, and early estimates are
     * unreliable.
     */
    private static final long REPORT_DELAY_NANOS = TimeUnit.SECONDS.toNanos(2);

    private static final long MINUTE_SECONDS = 60;
    private static final long HOUR_SECONDS = 3600;

    private final LongSupplier clock;
    private volatile Optional<Stage> stage = Optional.empty();

    private record Stage(String description, long total, LongSupplier done, long startedNanos, AtomicLong maxDone) {
        /**
         * Returns the highest byte count seen so far. The measured count can decrease, because finished files are
         * renamed.
         */
        long doneBytes() {
            return maxDone.accumulateAndGet(Math.clamp(done.getAsLong(), 0, total), Math::max);
        }
    }

    /** Creates a tracker with no active stage. */
    public Progress() {
        this(System::nanoTime);
    }

    /** @param clock a monotonic clock in nanoseconds */
    Progress(LongSupplier clock) {
        this.clock = clock;
    }

    /**
     * Starts a new stage, which replaces the previous one.
     *
     * @param description a description of the stage, such as {@code loading the metadata}
     * @param totalBytes the total amount of work
     * @param doneBytes supplies the amount of completed work; may be called from any thread at any time
     */
    public void start(String description, long totalBytes, LongSupplier doneBytes) {
        stage = Optional.of(new Stage(description, totalBytes, doneBytes, clock.getAsLong(), new AtomicLong()));
    }

    /** Starts a new stage that reads the given files from start to end. */
    public void start(String description, FileReadTracker files) {
        start(description, files.total(), files);
    }

    /** Ends the current stage. */
    public void stop() {
        stage = Optional.empty();
    }

    /**
     * Returns the progress as text, such as {@code loading the metadata, 1.2 GiB of 3.4 GiB, 2 min left}. Returns empty
     * if no stage is active or the stage has just started.
     */
    public Optional<String> format() {
        long now = clock.getAsLong();
        return stage.filter(current -> now - current.startedNanos() >= REPORT_DELAY_NANOS)
                .map(current -> format(current, now));
    }

    private static String format(Stage stage, long now) {
        long done = stage.doneBytes();
        if (stage.total() - done <= stage.total() / 100) {
            return stage.description() + ", nearly done";
        }
        String amount = stage.description() + ", " + ByteSize.format(done) + " of " + ByteSize.format(stage.total());
        double seconds = (now - stage.startedNanos()) / 1e9;
        return done == 0 ? amount : amount + ", " + formatDuration(seconds * (stage.total() - done) / done) + " left";
    }

    private static String formatDuration(double seconds) {
        if (seconds < 2 * MINUTE_SECONDS) {
            return String.format(Locale.ROOT, "%.0f s", Math.ceil(seconds));
        }
        return seconds < 2 * HOUR_SECONDS
                ? String.format(Locale.ROOT, "%.0f min", seconds / MINUTE_SECONDS)
                : String.format(Locale.ROOT, "%.0f h", seconds / HOUR_SECONDS);
    }
}
