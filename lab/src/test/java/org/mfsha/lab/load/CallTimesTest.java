package org.mfsha.lab.load;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.mfsha.lab.load.TimedCalls.Kind;

final class CallTimesTest {
    private static final long MILLI = 1_000_000;
    private static final Duration SECOND = Duration.ofSeconds(1);

    private final CallTimes times = new CallTimes();
    private final CallTimes.Caller reader = times.addCaller(Kind.READS);
    private final CallTimes.Caller otherReader = times.addCaller(Kind.READS);
    private final CallTimes.Caller locker = times.addCaller(Kind.LOCKS);

    private static void call(CallTimes.Caller caller, long startMillis, long endMillis) {
        caller.started(startMillis * MILLI);
        caller.returned(endMillis * MILLI);
    }

    private boolean isSteadyAt(long millis) {
        return times.isSteady(SECOND.multipliedBy(2), SECOND, millis * MILLI);
    }

    @Test
    void slowestCallIncludesThoseThatSpanTheFaultOrHaveNotReturned() {
        call(reader, 0, 900);
        call(reader, 950, 1_400);
        call(otherReader, 1_100, 1_200);
        locker.started(1_500 * MILLI);

        assertThat(times.slowestMillis(1_000 * MILLI, 4_000 * MILLI)).isEqualTo(Map.of("reads", 450L, "locks", 2_500L));
        assertThat(times.waiting(SECOND, 2_499 * MILLI)).isEmpty();
        assertThat(times.waiting(SECOND, 2_500 * MILLI)).containsExactly("locks");
    }

    @Test
    void isSteadyOnlyWhenEveryThreadHasWorkedForThePeriodWithoutASlowCall() {
        call(reader, 0, 1_500);
        call(reader, 3_000, 3_010);
        call(otherReader, 3_000, 3_010);
        assertThat(isSteadyAt(3_600)).as("without a lock").isFalse();

        call(locker, 3_000, 3_010);
        assertThat(isSteadyAt(3_400)).as("after a slow read").isFalse();
        assertThat(isSteadyAt(3_600)).isTrue();

        locker.started(3_600 * MILLI);
        assertThat(isSteadyAt(4_700)).as("while a lock waits").isFalse();
    }

    @Test
    void countsErrorsByKind() {
        reader.failed("EIO");
        otherReader.failed("EIO");
        locker.failed("EIO");

        assertThat(times.errors()).isEqualTo(Map.of("reads EIO", 2L, "locks EIO", 1L));
    }
}
