package org.mfsha.agent.backup.archive;

import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZoneOffset;

/**
 * Test clock that starts at the current time and advances only on request. It also tracks the elapsed monotonic time,
 * which jumps of the wall clock do not affect.
 */
final class AdjustableClock extends Clock {
    private Instant now = Instant.now();
    private Duration elapsed = Duration.ZERO;

    void advance(Duration duration) {
        jump(duration);
        elapsed = elapsed.plus(duration);
    }

    /** Changes the wall clock without advancing the elapsed time, as when the clock is set incorrectly. */
    void jump(Duration offset) {
        now = now.plus(offset);
    }

    long elapsedNanos() {
        return elapsed.toNanos();
    }

    @Override
    public Instant instant() {
        return now;
    }

    @Override
    public ZoneId getZone() {
        return ZoneOffset.UTC;
    }

    @Override
    public Clock withZone(ZoneId zone) {
        return this;
    }
}
