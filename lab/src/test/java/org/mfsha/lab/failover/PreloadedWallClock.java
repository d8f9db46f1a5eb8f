package org.mfsha.lab.failover;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Instant;
import org.mfsha.lab.system.Commands;

/**
 * Provides a wall clock for selected processes that can be advanced while they run. All other clocks are unaffected. It
 * is an {@code LD_PRELOAD} library, because the kernel has no namespace for the wall clock (time_namespaces(7)).
 * mfsmaster saves its metadata at every full hour of the wall clock (metadata.c, meta_dostoreall).
 */
public final class PreloadedWallClock {
    private static final int HOUR_SECONDS = 3_600;
    /**
     * The clock stops short of the full hour, because mfsmaster skips the tasks that were due during a jump of more
     * than 5 s (main.c).
     */
    private static final int BEFORE_THE_HOUR_SECONDS = 3;

    private static final String SOURCE = """
            #define _GNU_SOURCE
            #include <fcntl.h>
            #include <sys/mman.h>
            #include <sys/syscall.h>
            #include <sys/time.h>
            #include <time.h>
            #include <unistd.h>

            static volatile long *ahead;

            __attribute__((constructor)) static void open_clock(void) {
                int file = open(AHEAD, O_RDONLY);
                void *mapped = mmap(0, sizeof(long), PROT_READ, MAP_SHARED, file, 0);
                ahead = mapped == MAP_FAILED ? 0 : mapped;
                close(file);
            }

            int clock_gettime(clockid_t clock, struct timespec *now) {
                int result = (int) syscall(SYS_clock_gettime, clock, now);
                if (result == 0 && ahead && (clock == CLOCK_REALTIME || clock == CLOCK_REALTIME_COARSE)) {
                    now->tv_sec += *ahead;
                }
                return result;
            }

            int gettimeofday(struct timeval *now, void *zone) {
                struct timespec precise;
                (void) zone;
                clock_gettime(CLOCK_REALTIME, &precise);
                now->tv_sec = precise.tv_sec;
                now->tv_usec = precise.tv_nsec / 1000;
                return 0;
            }

            time_t time(time_t *where) {
                struct timespec now;
                clock_gettime(CLOCK_REALTIME, &now);
                if (where) {
                    *where = now.tv_sec;
                }
                return now.tv_sec;
            }
            """;

    private final Path directory;
    private long secondsAhead;

    private PreloadedWallClock(Path directory) {
        this.directory = directory;
    }

    /**
     * Compiles the library and returns a clock that initially shows the real time.
     *
     * @param directory receives the clock's files; it is made accessible to all users, because mfsmaster changes its
     *     user ID
     */
    public static PreloadedWallClock create(Path directory) throws IOException, InterruptedException {
        Files.setPosixFilePermissions(directory, PosixFilePermissions.fromString("rwxr-xr-x"));
        var clock = new PreloadedWallClock(directory);
        clock.advance(0);
        String source = Files.writeString(directory.resolve("clock.c"), SOURCE).toString();
        String file = "-DAHEAD=\"" + clock.offsetFile() + "\"";
        Commands.run(
                "gcc", "-shared", "-fPIC", "-O1", file, "-o", clock.library().toString(), source);
        return clock;
    }

    private Path offsetFile() {
        return directory.resolve("ahead");
    }

    /** Returns the library to preload into each process that should use this clock. */
    public Path library() {
        return directory.resolve("clock.so");
    }

    /** Returns a wrapper script that runs a program with this clock. */
    public Path wrap(Path original) throws IOException {
        return script(
                original.getFileName().toString(),
                "LD_PRELOAD=\"$LD_PRELOAD\":'" + library() + "' exec '" + original + "' \"$@\"");
    }

    /** Writes an executable shell script into the clock's directory. */
    public Path script(String name, String line) throws IOException {
        Path script = Files.writeString(directory.resolve(name), "#!/bin/sh\n" + line + "\n");
        Files.setPosixFilePermissions(script, PosixFilePermissions.fromString("rwxr-xr-x"));
        return script;
    }

    /** Advances the clock to just after a full hour, so that the test controls when the next one occurs. */
    void advancePastFullHour() throws IOException {
        advance(secondsToNextHour() + 1);
    }

    /** Advances the clock to shortly before the next full hour. */
    void advanceToNextHour() throws IOException {
        advance(Math.max(0, secondsToNextHour() - BEFORE_THE_HOUR_SECONDS));
    }

    private long secondsToNextHour() {
        long now = Instant.now().getEpochSecond() + secondsAhead;
        return HOUR_SECONDS - now % HOUR_SECONDS;
    }

    /** Advances the clock for all processes that use it, including those already running. */
    public void advance(long seconds) throws IOException {
        secondsAhead += seconds;
        ByteBuffer value = ByteBuffer.allocate(Long.BYTES)
                .order(ByteOrder.nativeOrder())
                .putLong(secondsAhead)
                .flip();
        try (FileChannel file = FileChannel.open(offsetFile(), StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
            file.write(value, 0);
        }
    }
}
