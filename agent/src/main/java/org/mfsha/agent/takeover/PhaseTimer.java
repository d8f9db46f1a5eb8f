package org.mfsha.agent.takeover;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.Stream;
import org.mfsha.linux.BootClock;
import org.mfsha.node.status.TakeoverRecord.Phase;

/** Measures the durations of the consecutive, named phases of a takeover. Not thread-safe. */
public final class PhaseTimer {
    private final List<Phase> phases = new ArrayList<>();
    private final long startNanos;
    private long lastEndNanos;
    private Optional<Phase> detection = Optional.empty();
    private volatile long progressAtNanos = BootClock.nanos();

    /** Starts the first phase now. */
    public PhaseTimer() {
        this(BootClock.nanos());
    }

    /** Starts the first phase at the given {@code CLOCK_BOOTTIME} time, in nanoseconds. */
    public PhaseTimer(long startNanos) {
        this.startNanos = startNanos;
        this.lastEndNanos = startNanos;
    }

    /** Ends the current phase now, records it under the given name, and starts the next one. */
    public void endPhase(String name) {
        endPhase(name, BootClock.nanos());
    }

    /** Ends the current phase at the given time, records it under the given name, and starts the next one. */
    public void endPhase(String name, long atNanos) {
        phases.add(new Phase(name, Math.max(0, atNanos - lastEndNanos) / 1_000));
        lastEndNanos = atNanos;
        recordProgress();
    }

    /** Records that the current phase is still advancing. */
    void recordProgress() {
        progressAtNanos = BootClock.nanos();
    }

    /** Returns when a phase last ended or advanced, on {@code CLOCK_BOOTTIME}. May be called by any thread. */
    public long progressAtNanos() {
        return progressAtNanos;
    }

    /** Returns the phases completed so far. */
    public List<Phase> phases() {
        return List.copyOf(phases);
    }

    /** Records the time from the previous leader's last message until the first phase. */
    public void detectedAfter(Duration silence) {
        detection = Optional.of(new Phase("detection", silence.toNanos() / 1_000));
    }

    /**
     * Replaces the detection with the time from the failure of the previous mfsmaster until the first phase. There is
     * none if that time is unknown or not positive.
     */
    void masterFailedAt(OptionalLong nanos) {
        detection = Optional.empty();
        if (nanos.isPresent() && nanos.getAsLong() < startNanos) {
            detectedAfter(Duration.ofNanos(startNanos - nanos.getAsLong()));
        }
    }

    /** Returns the completed phases, preceded by the detection of the leader's loss if that is known. */
    public List<Phase> phasesSinceLoss() {
        return Stream.concat(detection.stream(), phases.stream()).toList();
    }
}
