package org.mfsha.lab.bench;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeoutException;
import org.mfsha.lab.Lab;
import org.mfsha.lab.LabException;
import org.mfsha.lab.ProcessSelector;
import org.mfsha.lab.experiment.Footprint;
import org.mfsha.lab.system.HostProcess;

/**
 * Compares the throughput of mfsha's default settings with that of a plain mfsmaster that has no replica, and measures
 * the idle agents.
 */
record OverheadTrial(ComparedClusters clusters) {
    /**
     * These saturate mfsmaster. The reads come last, so that the agents have finished their work on the changes when
     * the idle time starts.
     */
    private static final List<Load> LOADS = List.of(new Load(0, 32), new Load(28, 4), new Load(32, 0));

    private static final int TURNS = 4;
    private static final Duration TURN = Duration.ofMillis(250);

    /** Replies do not wait for the standby's mfsmaster. This pause keeps its backlog out of the next cluster's turn. */
    private static final Duration PAUSE = Duration.ofMillis(50);

    private static final Duration IDLE = Duration.ofSeconds(15);

    /** The numbers of connections that read, and that make changes. */
    record Load(int readers, int writers) {
        String operation() {
            return writers == 0 ? "read" : readers == 0 ? "change" : "mixed";
        }
    }

    /** Runs the trial. It fails if replication was not synchronous throughout. */
    Result run() throws IOException, InterruptedException, TimeoutException {
        return clusters.measure(() -> Map.of("loads", compare(), "idle", idleAgents()));
    }

    /** Runs each load on all clusters in turns, while the serving mfsmasters have a CPU of their own. */
    private List<Map<String, Object>> compare() throws IOException, InterruptedException, TimeoutException {
        List<Long> masters = new ArrayList<>();
        for (Lab lab : clusters.labs().values()) {
            masters.add(master(lab, ComparedClusters.leader(lab)).pid());
        }
        List<Map<String, Object>> results = new ArrayList<>();
        try (var cpu = new DedicatedCpu(clusters.labs().values())) {
            cpu.assign(masters);
            for (Load load : LOADS) {
                results.add(compare(load));
            }
        }
        return results;
    }

    private Map<String, Object> idleAgents() throws IOException, InterruptedException, TimeoutException {
        Lab mfsha = clusters.lab(ComparedClusters.MFSHA);
        String leader = ComparedClusters.leader(mfsha);
        Footprint before = Footprint.of(mfsha);
        Thread.sleep(IDLE); // This is the measured interval.
        Footprint after = Footprint.of(mfsha);
        Map<String, Object> idle = new LinkedHashMap<>();
        idle.put("leader", usage(leader, before, after));
        idle.put("standby", usage(mfsha.otherCandidate(leader), before, after));
        idle.put("witness", usage("w1", before, after));
        return idle;
    }

    private static Map<String, Long> usage(String host, Footprint before, Footprint after) {
        String agent = host + " agent";
        return Map.of(
                "cpu_milli", after.millicoresSince(before).get(agent),
                "resident_kib", after.residentKib().get(agent));
    }

    private Map<String, Object> compare(Load load) throws IOException, InterruptedException {
        Map<String, ProtocolLoad> clients = new LinkedHashMap<>();
        try {
            for (String name : clusters.order(0)) {
                clients.put(name, ProtocolLoad.connect(clusters.lab(name), load));
            }
            // These turns let the JIT compilers run, and the agents record the new connections.
            for (ProtocolLoad client : clients.values()) {
                client.run(TURN);
            }
            Map<String, List<Long>> rates = new LinkedHashMap<>();
            for (int turn = 0; turn < TURNS; turn++) {
                for (String name : clusters.order(turn)) {
                    Thread.sleep(PAUSE);
                    rates.computeIfAbsent(name, _ -> new ArrayList<>())
                            .add(operationsPerSecond(Objects.requireNonNull(clients.get(name))));
                }
            }
            Map<String, Object> result = new LinkedHashMap<>();
            result.put("operation", load.operation());
            result.put("connections", load.readers() + load.writers());
            rates.forEach((name, each) -> result.put(name, Map.of("operations_per_second", each)));
            return result;
        } finally {
            for (ProtocolLoad client : clients.values()) {
                client.close();
            }
        }
    }

    private static long operationsPerSecond(ProtocolLoad load) throws IOException {
        long startNanos = System.nanoTime();
        long replies = load.run(TURN);
        return Math.round(replies * 1e9 / (System.nanoTime() - startNanos));
    }

    /** Returns the process that serves the clients. Its children, such as the changelog writer, can use other CPUs. */
    private static HostProcess master(Lab lab, String host) throws IOException {
        List<HostProcess> processes = lab.processes(host, ProcessSelector.MFSMASTER);
        List<Long> pids = processes.stream().map(HostProcess::pid).toList();
        return processes.stream()
                .filter(process -> ProcessHandle.of(process.pid())
                        .flatMap(ProcessHandle::parent)
                        .filter(parent -> !pids.contains(parent.pid()))
                        .isPresent())
                .findFirst()
                .orElseThrow(() -> new LabException("mfsmaster is not running on " + host));
    }
}
