package org.mfsha.linux;

import static org.mfsha.linux.NativeFunction.INT;
import static org.mfsha.linux.NativeFunction.POINTER;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.ValueLayout;
import java.nio.ByteBuffer;
import java.nio.channels.SeekableByteChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.locks.LockSupport;

/**
 * Protects this process against swapping, CPU starvation and the OOM killer, and protects its files from other users.
 * If the kernel denies a measure, the failure is returned as a message and is never fatal.
 */
public final class ProcessProtection {
    private static final NativeFunction MLOCKALL = NativeFunction.bind("mlockall", INT, INT);
    private static final NativeFunction SETPRIORITY = NativeFunction.bind("setpriority", INT, INT, INT, INT);
    private static final NativeFunction SCHED_SETSCHEDULER =
            NativeFunction.bind("sched_setscheduler", INT, INT, INT, POINTER);
    private static final NativeFunction UMASK = NativeFunction.bind("umask", INT, INT);
    /** No permissions for other users, and no write permission for the group. */
    private static final int RESTRICTIVE_UMASK = 0027;

    private static final int MCL_CURRENT_FUTURE_ONFAULT = 1 | 2 | 4;
    private static final int PRIO_PROCESS = 0;
    private static final int AUTOGROUP_ATTEMPTS = 10;
    private static final long AUTOGROUP_RETRY_NANOS = 110_000_000;
    private static final Path AUTOGROUP = Path.of("/proc/self/autogroup");
    private static final int NICE = -19;
    private static final int LOWEST_PRIORITY = 19;
    private static final int SCHED_OTHER = 0;
    private static final int OOM_SCORE_ADJ = -950;

    private ProcessProtection() {}

    /** Applies all protections. Returns one message for each protection that could not be applied. */
    public static List<String> apply() {
        List<String> failures = new ArrayList<>();
        lockMemory().ifPresent(failures::add);
        raisePriority().ifPresent(failures::add);
        avoidOomKiller().ifPresent(failures::add);
        attempt("set the umask", () -> umask(RESTRICTIVE_UMASK)).ifPresent(failures::add);
        return List.copyOf(failures);
    }

    /** Locks every page in memory once it has been accessed (mlockall(2), MCL_ONFAULT). */
    public static Optional<String> lockMemory() {
        return attempt("lock memory", () -> MLOCKALL.call(MCL_CURRENT_FUTURE_ONFAULT));
    }

    /**
     * Sets nice -19, the same as mfsmaster, for all existing threads. New threads inherit the value.
     *
     * <p>With autogroup scheduling, the kernel first divides CPU time between sessions, and nice values apply only
     * within a session ("The autogroup feature", sched(7)). If this process is the session leader, the session
     * therefore gets the same nice value.
     */
    public static Optional<String> raisePriority() {
        return attempt("raise the scheduling priority", () -> {
            // On Linux the nice value is a per-thread attribute (setpriority(2), "C library/kernel differences").
            try (var threads = Files.newDirectoryStream(Path.of("/proc/self/task"))) {
                for (Path thread : threads) {
                    raiseThreadPriority(thread);
                }
            }
            if (Files.exists(AUTOGROUP) && isSessionLeader()) {
                setAutogroupPriority();
            }
        });
    }

    private static void raiseThreadPriority(Path thread) throws LinuxException {
        try {
            SETPRIORITY.call(PRIO_PROCESS, Integer.parseInt(thread.getFileName().toString()), NICE);
        } catch (LinuxException e) {
            if (Files.exists(thread)) { // A thread may exit after it was listed, as the JVM's compiler threads do.
                throw e;
            }
        }
    }

    /**
     * Without {@code CAP_SYS_ADMIN}, the kernel accepts only one such write per 100 ms on the whole host, and fails the
     * others with {@code EAGAIN} (kernel/sched/autogroup.c, proc_sched_autogroup_set_nice).
     */
    private static void setAutogroupPriority() throws IOException {
        try (SeekableByteChannel file = Files.newByteChannel(AUTOGROUP, StandardOpenOption.WRITE)) {
            ByteBuffer value = StandardCharsets.US_ASCII.encode(Integer.toString(NICE));
            for (int attempt = 1; file.write(value) == 0; attempt++) {
                if (attempt == AUTOGROUP_ATTEMPTS) {
                    throw new IOException(AUTOGROUP + ": other processes keep changing their priority");
                }
                LockSupport.parkNanos(AUTOGROUP_RETRY_NANOS);
            }
        }
    }

    /** A process is a session leader if the session ID equals its PID (setsid(2)). */
    private static boolean isSessionLeader() throws IOException {
        // The format is "pid (name) state parent group session ..." (proc_pid_stat(5)). The name may contain any
        // character.
        String stat = Files.readString(Path.of("/proc/self/stat"));
        String[] afterName = stat.substring(stat.lastIndexOf(") ") + 2).split(" ", -1);
        return Long.parseLong(afterName[3]) == ProcessHandle.current().pid();
    }

    /** Sets nice 19, the lowest priority, for the calling thread and the processes it starts. */
    public static Optional<String> lowerThreadPriority() {
        // ID 0 selects the calling thread, because the nice value is a per-thread attribute.
        return attempt("lower the scheduling priority", () -> SETPRIORITY.call(PRIO_PROCESS, 0, LOWEST_PRIORITY));
    }

    /** Restores the default scheduling policy and nice 0 for the calling thread and the processes it starts. */
    public static Optional<String> resetThreadPriority() {
        return attempt("reset the scheduling priority", () -> {
            try (Arena arena = Arena.ofConfined()) {
                // struct sched_param has one member, the real-time priority, which must be 0 here.
                SCHED_SETSCHEDULER.call(0, SCHED_OTHER, arena.allocate(ValueLayout.JAVA_INT));
            }
            SETPRIORITY.call(PRIO_PROCESS, 0, 0);
        });
    }

    /** Makes this process one of the last that the OOM killer selects. */
    public static Optional<String> avoidOomKiller() {
        return attempt(
                "set oom_score_adj",
                () -> Files.writeString(Path.of("/proc/self/oom_score_adj"), Integer.toString(OOM_SCORE_ADJ)));
    }

    /**
     * Sets the file mode creation mask of this process (umask(2)). Child processes inherit it.
     *
     * @return the previous mask
     */
    public static int umask(int mask) throws LinuxException {
        return (int) UMASK.call(mask);
    }

    private static Optional<String> attempt(String action, Attempt attempt) {
        try {
            attempt.run();
            return Optional.empty();
        } catch (IOException e) {
            return Optional.of("could not " + action + ": " + e.getMessage());
        }
    }

    private interface Attempt {
        void run() throws IOException;
    }
}
