package org.mfsha.lab.bench;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.mfsha.lab.Host;
import org.mfsha.lab.HostKind;
import org.mfsha.lab.ProcessSelector;
import org.mfsha.lab.RecoveryWait;
import org.mfsha.lab.bench.Plan.Trial;
import org.mfsha.lab.experiment.Footprint;
import org.mfsha.lab.load.Figures;
import org.mfsha.lab.load.Missing;
import org.mfsha.lab.load.Moment;
import org.mfsha.lab.load.Verified;
import org.mfsha.lab.load.Workload;
import org.mfsha.lab.system.Await;

/**
 * One fault on a calm cluster under full load.
 *
 * @param limit how long a takeover that has begun may take until the applications go on
 */
record FaultTrial(Contender contender, Trial trial, Duration limit) {
    private static final Duration WARM_LIMIT = Duration.ofMinutes(1);
    private static final int WARM_OPERATIONS = 500;

    /** The applications' own directories must have left the host: without them nothing else could be judged. */
    private static final Duration WARM_AGE = Duration.ofMillis(2500);

    private static final int PROGRESS_OPERATIONS = 50;

    /** Longer than any wait that a takeover explains, but for locked chunks. */
    private static final Duration HANGING = Duration.ofSeconds(20);

    /**
     * How long the shared address may take to move. All tools decide that by their own clocks, whatever there is to load
     * afterwards; the slowest needs ten seconds. Who has not begun by then watches something else.
     */
    private static final Duration NOTICE_LIMIT = Duration.ofSeconds(20);

    /** After a takeover the applications go on this long, so that late effects are seen too. */
    private static final long AFTERMATH_MILLIS = 3000;

    /** An application that completed nothing for so long at the end has not gone on. */
    private static final long STANDING_NANOS = TimeUnit.MILLISECONDS.toNanos(AFTERMATH_MILLIS / 2);

    private static final int SAMPLES = 10;

    /** Lets the fault happen and tells what came of it, as {@code results.json} has it. */
    Map<String, Object> run() throws IOException, InterruptedException, TimeoutException {
        long loadBegun = System.nanoTime();
        try (Workload workload = new Workload(
                contender.lab().mount("client1"), contender.lab().mount("client2"), "bench", trial.run())) {
            workload.awaitWarm(loadBegun, WARM_OPERATIONS, WARM_AGE, WARM_LIMIT);
            Map<String, Long> memory = Footprint.of(contender.lab()).residentKib();
            String leader = contender.leader().orElseThrow(() -> new IOException("nobody leads before the fault"));
            Moment event = Moment.now();
            contender.inject(trial.fault(), leader);
            Course course = watch(contender.lab().besides(leader), workload);
            Map<String, Object> result = result(workload, loadBegun, event, course);
            result.put("resident_kib", memory);
            letGo();
            return result;
        }
    }

    /**
     * What followed.
     *
     * @param noticed whether the other host got the shared address
     * @param successor that host, once it served
     * @param end when watching ended ({@link System#nanoTime()})
     */
    private record Course(boolean noticed, Optional<String> successor, long end) {}

    private Course watch(String other, Workload workload) throws IOException, InterruptedException {
        boolean noticed = false;
        Optional<String> successor = Optional.empty();
        try {
            Await.until("the virtual IP on " + other, NOTICE_LIMIT, () -> {
                TimeUnit.MILLISECONDS.sleep(Contender.POLL_INTERVAL_MILLIS);
                return contender.lab().hasSharedAddress(other);
            });
            noticed = true;
            long deadline = System.nanoTime() + limit.toNanos();
            contender.awaitServing(other, limit);
            successor = Optional.of(other);
            Duration left = Duration.ofNanos(Math.max(0, deadline - System.nanoTime()));
            workload.awaitProgress(System.nanoTime(), PROGRESS_OPERATIONS, left);
            RecoveryWait.awaitRegistration(contender.lab(), limit);
            RecoveryWait.awaitAgent(contender.lab(), limit);
            TimeUnit.MILLISECONDS.sleep(AFTERMATH_MILLIS);
        } catch (TimeoutException _) {
            // Time is up, which is a result: whoever stands still then is told below.
        }
        return new Course(noticed, successor, System.nanoTime());
    }

    /** Ends the mounts: an application that waits for a master nobody replaces would not end by itself. */
    private void letGo() throws IOException, InterruptedException {
        for (Host host : contender.lab().hosts(HostKind.CLIENT)) {
            contender.lab().kill(host.name(), ProcessSelector.ALL);
        }
    }

    private Map<String, Object> result(Workload workload, long loadBegun, Moment event, Course course)
            throws IOException, InterruptedException {
        long end = course.end();
        Figures metadata = workload.metadataFigures(event.nanos(), end);
        Figures data = workload.dataFigures(event.nanos(), end);
        Figures both = metadata.and(data);
        boolean metadataWent =
                workload.metadataFigures(end - STANDING_NANOS, end).acknowledged() > 0;
        boolean dataWent = workload.dataFigures(end - STANDING_NANOS, end).acknowledged() > 0;
        boolean recovered = course.successor().isPresent() && metadataWent && dataWent;
        long acknowledged = workload.metadataFigures(loadBegun, end).acknowledged()
                + workload.dataFigures(loadBegun, end).acknowledged();

        Map<String, Object> result = new LinkedHashMap<>();
        // Stuck: an application still stood still when time was up.
        result.put("outcome", recovered ? "RECOVERED" : course.noticed() ? "STUCK" : "NOT_NOTICED");
        result.put("limit_ms", (course.noticed() ? limit : NOTICE_LIMIT).toMillis());
        result.put("metadata_stall", Map.of("millis", metadata.stallMillis(), "ended", metadataWent));
        result.put("data_stall", Map.of("millis", data.stallMillis(), "ended", dataWent));
        result.put("worst_operation_ms", both.worstMillis());
        result.put("acknowledged", acknowledged);
        result.put("io_errors", both.errors().size());
        result.put("hanging", 0);
        result.put("repeated", both.repeated());
        List<String> samples = new ArrayList<>();
        if (recovered) { // otherwise nobody can look
            Verified found = workload.verifyAllBut(HANGING);
            result.put(
                    "missing",
                    found.missing().stream().map(Missing::operation).distinct().count());
            result.put("hanging", found.hanging().size());
            found.missing().forEach(missing -> samples.add("missing: " + missing));
            found.hanging().forEach(operation -> samples.add("hangs: " + operation));
        }
        both.errors().forEach(error -> samples.add("failed: " + error));
        result.put("samples", samples.stream().limit(SAMPLES).toList());
        Optional<Contender.Trace> takeover = course.successor().isPresent()
                ? contender.takeover(event, course.successor().get())
                : Optional.empty();
        takeover.ifPresent(trace -> result.put("listening_ms", trace.listeningMillis()));
        result.put("phases_micros", takeover.map(Contender.Trace::phaseMicros).orElse(Map.of()));
        return result;
    }
}
