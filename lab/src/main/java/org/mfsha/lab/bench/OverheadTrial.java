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
 * Compares mfsha's default settings with a plain mfsmaster that has no replica, and measures the idle agents. The load
 * alternates between the clusters, because the speed of a shared machine varies by 50 % within a minute.
 *
 * @param plain a bare cluster with MooseFS's default settings
 * @param mfsha a cluster with a hot standby
 */
record OverheadTrial(Lab plain, Lab mfsha) {
    /** One connection measures the round trip of a request; many saturate mfsmaster. */
    private static final List<Integer> CONNECTIONS = List.of(1, 32);

    private static final int TURNS = 6;
    private static final Duration TURN = Duration.ofMillis(500);
    private static final Duration IDLE = Duration.ofSeconds(25);
    private static final Duration TIMEOUT = Duration.ofMinutes(1);

    /** Runs the trial. It fails if replication was not synchronous throughout. */
    Result run() throws IOException, InterruptedException, TimeoutException {
        mfsha.awaitSynchronous(TIMEOUT);
        String leader = mfsha.awaitLeader(0, TIMEOUT).node();
        long synchronousSince = mfsha.agent(leader).synchronousSinceMillis();
        List<Map<String, Object>> loads = new ArrayList<>();
        // The reads come last, so that the agents have finished their work on the changes when the idle time starts.
        for (var operation : List.of(ProtocolLoad.Operation.CHANGE, ProtocolLoad.Operation.READ)) {
            for (int connections : CONNECTIONS) {
                loads.add(compare(leader, operation, connections));
            }
        }
        Footprint before = Footprint.of(mfsha);
        Thread.sleep(IDLE); // This is the measured interval.
        Footprint after = Footprint.of(mfsha);
        if (mfsha.agent(leader).synchronousSinceMillis() != synchronousSince) {
            return Result.failed("replication was not synchronous during the whole trial");
        }
        Map<String, Object> idle = new LinkedHashMap<>();
        idle.put("leader", usage(leader, before, after));
        idle.put("standby", usage(mfsha.otherCandidate(leader), before, after));
        idle.put("witness", usage("w1", before, after));
        return Result.ok(Map.of("loads", loads, "idle", idle));
    }

    private static Map<String, Long> usage(String host, Footprint before, Footprint after) {
        String agent = host + " agent";
        return Map.of(
                "cpu_milli", after.millicoresSince(before).get(agent),
                "resident_kib", after.residentKib().get(agent));
    }

    private Map<String, Object> compare(String leader, ProtocolLoad.Operation operation, int connections)
            throws IOException, InterruptedException {
        try (ProtocolLoad plainLoad = ProtocolLoad.connect(plain, operation, connections);
                ProtocolLoad mfshaLoad = ProtocolLoad.connect(mfsha, operation, connections)) {
            // These turns let the JIT compilers run, and the agent record the new connections.
            plainLoad.run(TURN);
            mfshaLoad.run(TURN);
            var without = new Turns(plainLoad, Map.of("mfsmaster", master(plain, SystemUnderTest.FIRST_LEADER)));
            HostProcess agent = mfsha.processes(leader, ProcessSelector.AGENT).getFirst();
            var with = new Turns(mfshaLoad, Map.of("mfsmaster", master(mfsha, leader), "agent", agent));
            for (int turn = 0; turn < TURNS; turn++) {
                without.runNext();
                with.runNext();
            }
            Map<String, Object> result = new LinkedHashMap<>();
            result.put("operation", Trial.id(operation));
            result.put("connections", connections);
            result.put("plain", without.result());
            result.put("mfsha", with.result());
            return result;
        }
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
