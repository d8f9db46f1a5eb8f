package org.mfsha.lab.bench;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.TimeoutException;
import org.mfsha.lab.Lab;
import org.mfsha.lab.RecoveryWait;
import org.mfsha.lab.system.Commands;

/**
 * Holds the clusters that take turns in a trial. Short turns are needed because the speed of a shared machine varies by
 * 50 % within a minute.
 *
 * @param labs the clusters by their names in the raw data: {@link #MFSHA}, {@link #PLAIN} and any {@link #BASELINE}
 * @param baseline the built checkout of an earlier commit, whose agents run in the cluster {@link #BASELINE}
 */
record ComparedClusters(Map<String, Lab> labs, Optional<Path> baseline) {
    static final String MFSHA = "mfsha";
    static final String PLAIN = "plain";
    static final String BASELINE = "baseline";

    private static final Duration TIMEOUT = Duration.ofMinutes(1);

    /** Measures the values of a trial. */
    interface Measurement {
        Map<String, Object> run() throws IOException, InterruptedException, TimeoutException;
    }

    /** Returns the cluster with this name, which must exist. */
    Lab lab(String name) {
        return Objects.requireNonNull(labs.get(name), name);
    }

    /** Returns the names of the clusters. Every other turn reverses their order, so that none is favoured. */
    List<String> order(int turn) {
        List<String> names = List.copyOf(labs.keySet());
        return turn % 2 == 0 ? names : names.reversed();
    }

    /** Returns the host whose mfsmaster serves the clients. */
    static String leader(Lab lab) throws IOException, InterruptedException, TimeoutException {
        return lab.spec().bare()
                ? SystemUnderTest.FIRST_LEADER
                : lab.awaitLeader(0, TIMEOUT).node();
    }

    /**
     * Runs a trial, and adds the measured round trips and the baseline's commit to its values. It fails unless
     * replication stays synchronous.
     */
    Result measure(Measurement measurement) throws IOException, InterruptedException, TimeoutException {
        Map<String, Long> before = synchronousSinceMillis();
        Map<String, Object> values = new LinkedHashMap<>(measurement.run());
        Map<String, Long> after = synchronousSinceMillis();
        if (!after.equals(before)) {
            return Result.failed("replication was not synchronous during the whole trial; it was synchronous since "
                    + before + " at the start, and since " + after + " at the end");
        }
        Map<String, Object> roundTrips = new LinkedHashMap<>();
        for (String name : labs.keySet()) {
            roundTrips.put(name, Network.roundTripsMicros(lab(name)));
        }
        values.put("round_trip_us", roundTrips);
        if (baseline.isPresent()) {
            values.put(BASELINE, commit(baseline.get()));
        }
        return Result.ok(values);
    }

    /** Returns the commit of a checkout, as the raw data names it. */
    static String commit(Path checkout) throws IOException, InterruptedException {
        return Commands.run("git", "-C", checkout.toString(), "rev-parse", "--short=12", "HEAD");
    }

    /** Waits until each cluster with agents has a synchronous standby, and returns since when it has had it. */
    private Map<String, Long> synchronousSinceMillis() throws IOException, InterruptedException, TimeoutException {
        Map<String, Long> since = new LinkedHashMap<>();
        for (var cluster : labs.entrySet()) {
            Lab lab = cluster.getValue();
            if (!lab.spec().bare()) {
                lab.awaitSynchronous(TIMEOUT);
                RecoveryWait.awaitAgent(lab, TIMEOUT); // The proxy would slow a load down.
                since.put(cluster.getKey(), lab.agent(leader(lab)).synchronousSinceMillis());
            }
        }
        return since;
    }
}
