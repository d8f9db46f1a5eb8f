package org.mfsha.lab.bench;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.mfsha.lab.Host;
import org.mfsha.lab.HostKind;
import org.mfsha.lab.Lab;
import org.mfsha.lab.LabCleanup;
import org.mfsha.lab.LabSpec;
import org.mfsha.lab.Layout;
import org.mfsha.lab.ProcessSelector;
import org.mfsha.lab.SmallSite;
import org.mfsha.lab.load.LoadStats;
import org.mfsha.lab.load.Workload;
import org.mfsha.lab.system.Await;
import org.mfsha.lab.system.Commands;
import org.mfsha.lab.system.HostProcess;

/**
 * Counts the healthy leaders that are replaced, and the chunkservers that are dropped, in one minute of heavy load with
 * {@link Pause}s. All clusters run at the same time and get the same pauses, so the machine's noise is the same for
 * them. The counts come from the hosts' processes and sockets.
 *
 * @param labs running trios, by their names in the raw data
 */
record PauseTrial(Map<String, Lab> labs, Optional<Path> baseline) {
    /** The trials that add up to an hour. */
    static final int TRIALS = 60;

    /** The time from one pause to the next, unless a cluster needs longer to be ready again. */
    private static final Duration INTERVAL = Duration.ofSeconds(6);

    private static final Duration TIMEOUT = Duration.ofMinutes(1);

    /**
     * The state of a cluster that is ready for a takeover.
     *
     * @param master the process ID of the serving mfsmaster
     * @param chunkservers the local endpoints of the chunkservers' connections to it
     */
    private record State(String leader, long master, Set<String> chunkservers) {
        /** A takeover ends all connections, which counts only as a replaced leader. */
        Map<String, Integer> changesSince(State before) {
            boolean isReplaced = master != before.master;
            Set<String> dropped = new HashSet<>(before.chunkservers);
            dropped.removeAll(chunkservers);
            return Map.of(
                    "leaders_replaced", isReplaced ? 1 : 0, "chunkservers_dropped", isReplaced ? 0 : dropped.size());
        }
    }

    /**
     * Starts the trios. They are removed when this process ends.
     *
     * @param specs provides an unused lab
     * @param baseline the built checkout of an earlier commit, whose agents run in a second trio
     * @param logs receives the logs of each trio, under its name
     */
    static PauseTrial start(Supplier<LabSpec> specs, Optional<Path> baseline, Path logs)
            throws IOException, InterruptedException {
        Map<String, LabSpec> named = new LinkedHashMap<>(Map.of(ComparedClusters.MFSHA, specs.get()));
        baseline.ifPresent(checkout ->
                named.put(ComparedClusters.BASELINE, specs.get().withAgentProgram(checkout.resolve("bin/mfsha"))));
        Map<String, Lab> labs = new LinkedHashMap<>();
        for (var each : named.entrySet()) {
            Lab lab = Lab.up(
                    each.getValue().withHosts(Layout.TRIO.candidates(), 0, 0, 2),
                    prepared -> SmallSite.installChunkservers(prepared, 1));
            labs.put(
                    each.getKey(),
                    LabCleanup.register(lab, logs.resolve(each.getKey())).lab());
        }
        return new PauseTrial(labs, baseline);
    }

    /** Runs the trial with this number, which is also the seed of its pauses and its load. */
    Result run(int trial) throws IOException, InterruptedException, TimeoutException {
        Map<String, Object> values = new LinkedHashMap<>(run(trial, Pause.series(trial)));
        if (baseline.isPresent()) {
            values.put("baseline_commit", ComparedClusters.commit(baseline.get()));
        }
        return Result.ok(values);
    }

    Map<String, Object> run(int trial, List<Pause> pauses) throws IOException, InterruptedException, TimeoutException {
        Map<String, State> states = awaitStates();
        Map<String, Workload> loads = new LinkedHashMap<>();
        try {
            for (var each : labs.entrySet()) {
                Lab lab = each.getValue();
                loads.put(
                        each.getKey(),
                        new Workload(lab.mount("client1"), lab.mount("client2"), "pauses" + trial, trial));
            }
            long start = System.nanoTime();
            List<Map<String, Object>> results = new ArrayList<>();
            for (Pause pause : pauses) {
                results.add(measure(pause, states));
            }
            long end = System.nanoTime();
            Map<String, Long> operations = new LinkedHashMap<>();
            loads.forEach((name, load) -> {
                LoadStats stats = load.metadataStats(start, end).merge(load.dataStats(start, end));
                operations.put(name, stats.acknowledged());
            });
            return Map.of(
                    "load_ms", TimeUnit.NANOSECONDS.toMillis(end - start), "operations", operations, "pauses", results);
        } finally {
            loads.values().forEach(Workload::close);
        }
    }

    /** Injects a pause, updates the states, and returns what has changed in each cluster. */
    private Map<String, Object> measure(Pause pause, Map<String, State> states)
            throws IOException, InterruptedException, TimeoutException {
        long end = System.nanoTime() + INTERVAL.toNanos();
        Map<Lab, Host> victims = new LinkedHashMap<>();
        for (var each : states.entrySet()) {
            Lab lab = labs.get(each.getKey());
            String leader = each.getValue().leader();
            victims.put(lab, lab.host(pause.hitsLeader() ? leader : lab.otherCandidate(leader)));
        }
        pause.inject(victims);
        TimeUnit.NANOSECONDS.sleep(end - System.nanoTime());
        Map<String, Object> result = new LinkedHashMap<>();
        result.put("part", Trial.id(pause.part()));
        result.put("host", pause.hitsLeader() ? "leader" : "standby");
        result.put("ms", pause.millis());
        awaitStates().forEach((name, state) -> result.put(name, state.changesSince(states.replace(name, state))));
        return result;
    }

    private Map<String, State> awaitStates() throws IOException, InterruptedException, TimeoutException {
        Map<String, State> states = new LinkedHashMap<>();
        for (var each : labs.entrySet()) {
            states.put(each.getKey(), awaitState(each.getValue()));
        }
        return states;
    }

    /** Without a synchronous standby, no pause could replace the leader. */
    private static State awaitState(Lab lab) throws IOException, InterruptedException, TimeoutException {
        lab.awaitSynchronous(TIMEOUT);
        lab.awaitChunkserverDisks(TIMEOUT);
        String leader = lab.awaitLeader(0, TIMEOUT).node();
        lab.awaitHot(lab.otherCandidate(leader), TIMEOUT);
        long master = lab.processes(leader, ProcessSelector.MFSMASTER).stream()
                .mapToLong(HostProcess::pid)
                .min()
                .orElseThrow(() -> new IOException("the leader " + leader + " has no mfsmaster"));
        Set<String> chunkservers = new HashSet<>();
        for (Host host : lab.hosts(HostKind.CANDIDATE)) {
            Await.until(
                    "the chunkserver on " + host.name(), TIMEOUT, () -> chunkservers.addAll(connections(lab, host)));
        }
        return new State(leader, master, chunkservers);
    }

    /** The agent's placeholders use the same port, so only the process distinguishes them. */
    private static Set<String> connections(Lab lab, Host host) throws IOException, InterruptedException {
        String port = ":" + lab.spec().ports().chunkservers();
        return Commands.run(host.namespace().inside(List.of("ss", "-Htnp", "state", "established", "dport", "=", port)))
                .lines()
                .filter(line -> line.contains("\"mfschunkserver\""))
                .map(line -> line.strip().split("\\s+", -1)[2])
                .collect(Collectors.toSet());
    }
}
