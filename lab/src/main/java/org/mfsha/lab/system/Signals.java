package org.mfsha.lab.system;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * Sends a signal to several processes almost simultaneously, to simulate an event that affects their whole host. A
 * single kill(1) with real-time priority signals all of them.
 *
 * <p>Supervising processes are older than the processes they supervise. They are stopped first and continued last,
 * because otherwise the immediate reaction of one process could be undone.
 */
public enum Signals {
    KILL,
    TERM,
    HUP,
    STOP,
    CONT;

    /** Requests real-time priority. If that is not permitted, the command runs at normal priority. */
    private static final String REAL_TIME_PREFIX = "chrt --fifo --pid 50 $$ 2>/dev/null; ";

    /** Stops processes and continues them after the given time, even on a busy machine. */
    public static void freezeFor(List<Long> pids, Duration duration) throws IOException, InterruptedException {
        List<String> byAge = pids.stream().sorted().map(String::valueOf).toList();
        String script = "kill -STOP %s; sleep %s; kill -CONT %s"
                .formatted(String.join(" ", byAge), duration.toMillis() / 1e3, String.join(" ", byAge.reversed()));
        Commands.tryRun(List.of("sh", "-c", REAL_TIME_PREFIX + script));
    }

    /** Sends this signal. Processes that have already exited are ignored. */
    public void send(List<Long> pids) throws IOException, InterruptedException {
        if (pids.isEmpty()) {
            return;
        }
        List<String> command =
                new ArrayList<>(List.of("sh", "-c", REAL_TIME_PREFIX + "exec kill \"$@\"", "kill", "-" + name()));
        List<Long> byAge = pids.stream().sorted().toList();
        (this == CONT ? byAge.reversed() : byAge).forEach(pid -> command.add(Long.toString(pid)));
        Commands.tryRun(command);
    }
}
