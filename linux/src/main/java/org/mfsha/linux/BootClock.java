package org.mfsha.linux;

import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemorySegment;
import java.lang.invoke.MethodHandle;

/**
 * The clock used for leases: {@code CLOCK_BOOTTIME} (clock_gettime(2)). It is monotonic and, unlike
 * {@link System#nanoTime}, includes the time during which the machine was suspended. The guard uses the same clock.
 */
public final class BootClock {
    /**
     * Bound as a critical call because the clock is read for every event. A regular native call took four times as
     * long.
     */
    private static final MethodHandle CLOCK_GETTIME = NativeFunction.handle(
            Linker.nativeLinker().defaultLookup(),
            "clock_gettime",
            FunctionDescriptor.of(NativeFunction.INT, NativeFunction.INT, NativeFunction.POINTER),
            Linker.Option.critical(true));

    private static final int CLOCK_BOOTTIME = 7;

    private BootClock() {}

    /** Returns the nanoseconds since the machine booted. Thread-safe. */
    public static long nanos() {
        long[] time = new long[2];
        if (read(MemorySegment.ofArray(time)) != 0) {
            throw new IllegalStateException("CLOCK_BOOTTIME is not available; it requires Linux 2.6.39 or later");
        }
        return time[0] * 1_000_000_000 + time[1];
    }

    private static int read(MemorySegment time) {
        try {
            return (int) CLOCK_GETTIME.invokeExact(CLOCK_BOOTTIME, time);
        } catch (Throwable e) {
            throw new IllegalStateException("could not call clock_gettime", e);
        }
    }
}
