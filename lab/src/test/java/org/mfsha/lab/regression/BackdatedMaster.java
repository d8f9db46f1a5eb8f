package org.mfsha.lab.regression;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import org.mfsha.lab.MooseFs;
import org.mfsha.lab.system.Commands;

/**
 * Creates an mfsmaster wrapper whose process appears to have started some minutes ago. For a short time after startup,
 * a preloaded library sets the wall clock back, so MooseFS records an earlier start time ({@code starttime} in
 * sessions.c, chunks.c and others, 3.0.117). A master that started serving during that time would have other wrong
 * timestamps too, but a standby is held at the gate for longer than that.
 */
final class BackdatedMaster {
    private static final String SOURCE = """
            #define _GNU_SOURCE
            #include <sys/syscall.h>
            #include <sys/time.h>
            #include <time.h>
            #include <unistd.h>

            static long long born;

            static long long uptime(void) {
                struct timespec now;
                syscall(SYS_clock_gettime, CLOCK_MONOTONIC, &now);
                return (long long) now.tv_sec * 1000 + now.tv_nsec / 1000000;
            }

            __attribute__((constructor)) static void birth(void) {
                born = uptime();
            }

            /* The interposer derives its own time and gettimeofday from this function. */
            int clock_gettime(clockid_t clock, struct timespec *now) {
                int result = (int) syscall(SYS_clock_gettime, clock, now);
                now->tv_sec -= clock == CLOCK_REALTIME && uptime() - born < MOMENT ? AGE : 0;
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
                struct timeval now;
                gettimeofday(&now, NULL);
                if (where) {
                    *where = now.tv_sec;
                }
                return now.tv_sec;
            }
            """;

    /**
     * How long the clock is set back. mfsmaster records its start time within milliseconds, unless the machine is busy
     * (main.c, initialize: time()).
     */
    private static final int BACKDATE_WINDOW_MILLIS = 1_500;

    private BackdatedMaster() {}

    /**
     * Creates the wrapper in the given directory, makes the directory world-readable, and returns the wrapper's path.
     */
    static Path mfsmaster(Path directory, int ageSeconds) throws IOException, InterruptedException {
        Path source = Files.writeString(directory.resolve("birth.c"), SOURCE);
        Path library = directory.resolve("birth.so");
        Commands.run(
                "gcc",
                "-shared",
                "-fPIC",
                "-O1",
                "-DAGE=" + ageSeconds,
                "-DMOMENT=" + BACKDATE_WINDOW_MILLIS,
                "-o",
                library.toString(),
                source.toString());
        Path program = directory.resolve("mfsmaster");
        Files.writeString(
                program,
                "#!/bin/sh\nexec env LD_PRELOAD=\"$LD_PRELOAD\":" + library + " "
                        + MooseFs.selected().program("mfsmaster") + " \"$@\"\n");
        Files.setPosixFilePermissions(program, PosixFilePermissions.fromString("rwxr-xr-x"));
        Files.setPosixFilePermissions(directory, PosixFilePermissions.fromString("rwxr-xr-x"));
        return program;
    }
}
