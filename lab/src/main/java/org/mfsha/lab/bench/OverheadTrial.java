package org.mfsha.lab.bench;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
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
     * One connection measures the round trip of a request; many saturate mfsmaster. The reads come last, so that the
     * agents have finished their work on the changes when the idle time starts.
     */
    static final List<Load> LOADS = List.of(
            new Load(28, 4, 500),
            new Load(0, 1, 500),
            new Load(1, 0, 500),
            new Load(0, 32, 0),
            new Load(0, 1, 0),
            new Load(28, 4, 0),
            new Load(32, 0, 0),
            new Load(1, 0, 0));

    /** Only the reader's operations are counted. */
    static final Load READER_BESIDE_WRITER = new Load(1, 1, 0);

    /** The loads for a delayed network. With more connections, they would measure the lab's forwarding of frames. */
    private static final List<Load> DELAYED_LOADS = List.of(new Load(0, 1, 0), READER_BESIDE_WRITER, new Load(1, 0, 0));

    private static final int TURNS = 4;
    private static final Duration TURN = Duration.ofMillis(250);

    /** Replies do not wait for the standby's mfsmaster. This pause keeps its backlog out of the next cluster's turn. */
    private static final Duration PAUSE = Duration.ofMillis(50);

    private static final Duration IDLE = Duration.ofSeconds(15);

    /** The numbers of connections that read, that make changes, and that send only keep-alives. */
    record Load(int readers, int writers, int idle) {
        String operation() {
            return writers == 0 ? "read" : readers == 0 ? "change" : "mixed";
        }
    }

    /** Runs the trial. It fails if replication was not synchronous throughout. */
    Result run() throws IOException, InterruptedException, TimeoutException {
        return clusters.measure(() -> Map.of("loads", compare(LOADS), "idle", idleAgents()));
    }

    /** Like {@link #run}, for clusters with a {@link Network#DELAYED} network. */
    Result runDelayed() throws IOException, InterruptedException, TimeoutException {
        return clusters.measure(() -> Map.of("loads", compare(DELAYED_LOADS)));
    }

    /** Runs each load on all clusters in turns, while the serving mfsmasters have a CPU of their own. */
    List<Map<String, Object>> compare(List<Load> loads) throws IOException, InterruptedException, TimeoutException {
        Map<String, Map<String, HostProcess>> processes = new LinkedHashMap<>();
        for (var cluster : clusters.labs().entrySet()) {
            processes.put(cluster.getKey(), leaderProcesses(cluster.getValue()));
        }
        List<Map<String, Object>> results = new ArrayList<>();
        try (var cpu = new DedicatedCpu(clusters.labs().values())) {
            cpu.assign(processes.values().stream()
                    .map(each -> each.get("mfsmaster"))
                    .map(HostProcess::pid)
                    .toList());
            for (Load load : loads) {
                results.add(compare(load, processes));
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

    private Map<String, Object> compare(Load load, Map<String, Map<String, HostProcess>> processes)
            throws IOException, InterruptedException {
        Map<String, ProtocolLoad> clients = new LinkedHashMap<>();
        try {
            for (String name : clusters.order(0)) {
                clients.put(name, ProtocolLoad.connect(clusters.lab(name), load));
            }
            // These turns let the JIT compilers run, and the agents record the new connections.
            for (ProtocolLoad client : clients.values()) {
                client.run(TURN);
            }
            Map<String, Turns> turns = new LinkedHashMap<>();
            clients.forEach((name, client) -> turns.put(name, new Turns(client, processes.get(name))));
            for (int turn = 0; turn < TURNS; turn++) {
                for (String name : clusters.order(turn)) {
                    Thread.sleep(PAUSE);
                    turns.get(name).runNext();
                }
            }
            Map<String, Object> result = new LinkedHashMap<>();
            result.put("operation", load.operation());
            result.put("connections", load.readers() + load.writers());
            result.put("idle_connections", load.idle());
            turns.forEach((name, each) -> result.put(name, each.result()));
            return result;
        } finally {
            for (ProtocolLoad client : clients.values()) {
                client.close();
            }
        }
    }

    private static Map<String, HostProcess> leaderProcesses(Lab lab)
            throws IOException, InterruptedException, TimeoutException {
        String leader = ComparedClusters.leader(lab);
        Map<String, HostProcess> processes = new LinkedHashMap<>(Map.of("mfsmaster", master(lab, leader)));
        lab.processes(leader, ProcessSelector.AGENT).forEach(agent -> processes.put("agent", agent));
        return processes;
    }

    /** Returns the process that serves the clients. Its children, such as the changelog writer, can use other CPUs. */
    static HostProcess master(Lab lab, String host) throws IOException {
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

    /**
     * Accumulates the turns of one load on one cluster. The CPU time covers the pauses too, because the agent defers
     * some work, and because the kernel reports it in ticks of 10 ms.
     */
    private static final class Turns {
        private final ProtocolLoad load;
        private final Map<String, HostProcess> processes;
        private final Map<String, Long> startMillis = new LinkedHashMap<>();
        private final List<Long> rates = new ArrayList<>();
        private long operations;

        Turns(ProtocolLoad load, Map<String, HostProcess> processes) {
            this.load = load;
            this.processes = processes;
            processes.forEach((name, process) -> startMillis.put(name, process.cpuMillis()));
        }

        void runNext() throws IOException {
            long startNanos = System.nanoTime();
            long replies = load.run(TURN);
            rates.add(Math.round(replies * 1e9 / (System.nanoTime() - startNanos)));
            operations += replies;
        }

        Map<String, Object> result() {
            Map<String, Long> cpuMillis = new LinkedHashMap<>();
            processes.forEach((name, process) -> cpuMillis.put(name, process.cpuMillis() - startMillis.get(name)));
            return Map.of("operations_per_second", rates, "operations", operations, "cpu_ms", cpuMillis);
        }
    }
}
