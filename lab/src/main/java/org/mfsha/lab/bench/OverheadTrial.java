package org.mfsha.lab.bench;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import org.mfsha.lab.Host;
import org.mfsha.lab.HostKind;
import org.mfsha.lab.Lab;
import org.mfsha.lab.LabException;
import org.mfsha.lab.ProcessSelector;
import org.mfsha.lab.control.AgentStatus;
import org.mfsha.lab.experiment.Footprint;
import org.mfsha.lab.system.Commands;
import org.mfsha.lab.system.HostProcess;

/**
 * Measures throughput and resource usage in the absence of faults. All clusters run at the same time and the load
 * alternates between them, because the speed of a shared machine varies by 50 % within a minute.
 *
 * @param clusters the clusters, keyed by the kind of replica that receives the leader's changelog; all must be in a
 *     steady state
 * @param threads the numbers of concurrent client threads to measure. One thread measures the round trip of each
 *     operation; several threads saturate mfsmaster
 */
record OverheadTrial(Map<String, Lab> clusters, List<Integer> threads) {
    /** A single stock mfsmaster without a replica. */
    static final String NO_REPLICA = "none";

    /** One stock mfsmetalogger, the minimum that MooseFS recommends. */
    static final String METALOGGER = "mfsmetalogger";

    /** A hot standby. */
    static final String MFSHA = "mfsha";

    /** A hot standby with asynchronous replication. */
    static final String ASYNCHRONOUS = "mfsha-asynchronous";

    /**
     * A synchronous standby, which receives each changelog entry before the operation is acknowledged to the client.
     */
    static final String SYNCHRONOUS = "mfsha-synchronous";

    private static final int TURNS = 15;
    private static final long WARM_UP_MILLIS = 200;
    private static final long MEASURED_MILLIS = 600;
    private static final long IDLE_MILLIS = 60_000;
    private static final long SETTLE_MILLIS = 1000;

    /** Determined before this process is pinned to a subset of the CPUs. */
    private static final int LAST_CPU = Runtime.getRuntime().availableProcessors() - 1;

    /** Runs the trial and returns, for each kind of replica, one result per thread count. */
    Map<String, List<Map<String, Object>>> run() throws IOException, InterruptedException {
        Map<String, List<Map<String, Object>>> measured = new LinkedHashMap<>();
        clusters.keySet().forEach(replica -> measured.put(replica, new ArrayList<>()));
        for (Lab cluster : clusters.values()) {
            pinHosts(cluster);
        }
        for (int count : threads) {
            TimeUnit.MILLISECONDS.sleep(SETTLE_MILLIS); // let the idle standby catch up
            Map<String, ClusterMeasurement> measurements = new LinkedHashMap<>();
            for (Map.Entry<String, Lab> cluster : clusters.entrySet()) {
                measurements.put(cluster.getKey(), new ClusterMeasurement(cluster.getValue(), count));
            }
            pinToCpus(ProcessHandle.current().pid(), cpuFor(true)); // the load runs in this process
            try {
                runAlternating(new ArrayList<>(measurements.values()));
            } finally {
                pinToCpus(ProcessHandle.current().pid(), "0-" + LAST_CPU);
            }
            measurements.forEach((replica, measurement) -> measured.get(replica).add(measurement.result()));
            if (clusters.containsKey(SYNCHRONOUS)) {
                requireSynchronous(clusters.get(SYNCHRONOUS));
            }
        }
        if (clusters.containsKey(MFSHA)) {
            measured.get(MFSHA).add(measureIdle());
        }
        return measured;
    }

    /**
     * Fails if the leader has no synchronous standby. If it dropped the standby under load, the result would describe
     * asynchronous replication.
     */
    static void requireSynchronous(Lab lab) throws IOException {
        if (lab.agents().stream().allMatch(agent -> agent.synchronous().isEmpty())) {
            throw new IOException("the synchronous standby of cluster "
                    + lab.spec().name() + " fell behind and was dropped, so the measurement is invalid");
        }
    }

    /**
     * Measures the idle resource usage, which matters only for mfsha because its agents do background work. Runs last,
     * because a JVM spends its first minute or two on JIT compilation and then runs for months.
     */
    private Map<String, Object> measureIdle() throws IOException, InterruptedException {
        TimeUnit.MILLISECONDS.sleep(SETTLE_MILLIS);
        Footprint before = Footprint.of(clusters.get(MFSHA));
        TimeUnit.MILLISECONDS.sleep(IDLE_MILLIS);
        return idleUsageSince(clusters.get(MFSHA), before);
    }

    /** Returns the resources that a cluster has used since a footprint was taken, as a load of 0 threads. */
    static Map<String, Object> idleUsageSince(Lab lab, Footprint before) throws IOException {
        Footprint after = Footprint.of(lab);
        return loadResult(0, List.of(), after.millicoresSince(before), after.residentKib());
    }

    /**
     * Builds the result entry for one load level.
     *
     * @param threads the number of threads that issued file system operations continuously
     * @param rates the completed metadata operations per second, one value per turn
     */
    static Map<String, Object> loadResult(
            int threads, List<Double> rates, Map<String, Long> millicores, Map<String, Long> residentKib) {
        Map<String, Object> result = new LinkedHashMap<>();
        result.put("threads", threads);
        result.put("operations_per_second", rates);
        result.put("cpu_milli", millicores);
        result.put("resident_kib", residentKib);
        return result;
    }

    /** Runs the load on each cluster in turn, and rotates the order after every turn. */
    private static void runAlternating(List<ClusterMeasurement> measurements) throws IOException, InterruptedException {
        for (int turn = 0; turn < TURNS; turn++) {
            for (ClusterMeasurement measurement : measurements) {
                measurement.runTurn(turn);
            }
            Collections.rotate(measurements, 1);
        }
    }

    private static String leader(Lab lab) throws IOException, InterruptedException {
        return lab.spec().bare()
                ? SystemUnderTest.FIRST_LEADER
                : lab.leader().map(AgentStatus::node).orElseThrow(() -> new LabException("the cluster has no leader"));
    }

    /**
     * Pins the leader, its chunkservers and the clients to one CPU and all other hosts to another
     * (sched_setaffinity(2)). In a real cluster, standbys, witnesses and metaloggers do not use the leader's CPU.
     */
    private static void pinHosts(Lab lab) throws IOException, InterruptedException {
        String leader = leader(lab);
        for (Host host : lab.hosts()) {
            boolean onRequestPath =
                    host.name().equals(leader) || host.kind() == HostKind.CHUNKSERVER || host.kind() == HostKind.CLIENT;
            for (HostProcess process : lab.processes(host.name(), ProcessSelector.ALL)) {
                pinToCpus(process.pid(), cpuFor(onRequestPath));
            }
        }
    }

    /**
     * Returns the CPU for the leader and its clients if the argument is true, otherwise the CPU for all other hosts.
     */
    static String cpuFor(boolean onRequestPath) {
        return onRequestPath ? "0" : Integer.toString(LAST_CPU);
    }

    private static void pinToCpus(long pid, String cpus) throws IOException, InterruptedException {
        Commands.run("taskset", "--all-tasks", "--cpu-list", "--pid", cpus, Long.toString(pid));
    }

    /** Runs the load on one cluster and accumulates the measurements of its turns. */
    private static final class ClusterMeasurement {
        private final Lab lab;
        private final int threads;
        private final Path mount;
        private final List<Double> rates = new ArrayList<>();
        private final Map<String, Long> millicores = new LinkedHashMap<>();
        private Map<String, Long> residentKib = Map.of();

        ClusterMeasurement(Lab lab, int threads) throws IOException, InterruptedException {
            this.lab = lab;
            this.threads = threads;
            this.mount = lab.mount("client1");
        }

        void runTurn(int turn) throws IOException, InterruptedException {
            try (MetadataStressLoad load =
                    new MetadataStressLoad(mount.resolve("cost" + threads + "-" + turn), threads)) {
                TimeUnit.MILLISECONDS.sleep(WARM_UP_MILLIS);
                Footprint before = Footprint.of(lab);
                long completedBefore = load.completed();
                long startNanos = System.nanoTime();
                TimeUnit.MILLISECONDS.sleep(MEASURED_MILLIS);
                long completed = load.completed() - completedBefore;
                rates.add((double) Math.round(completed * 1e9 / (System.nanoTime() - startNanos)));
                Footprint after = Footprint.of(lab);
                after.millicoresSince(before).forEach((name, usage) -> millicores.merge(name, usage, Long::sum));
                residentKib = after.residentKib();
            }
        }

        Map<String, Object> result() {
            // The kernel reports CPU time in ticks of 10 ms, so only the sum of all turns resolves the use of an agent.
            Map<String, Long> usage = new LinkedHashMap<>();
            millicores.forEach((name, sum) -> usage.put(name, Math.round((double) sum / TURNS)));
            return loadResult(threads, rates, usage, residentKib);
        }
    }

    /** Runs threads that continuously create, rename and remove files and directories, and counts their operations. */
    private static final class MetadataStressLoad implements AutoCloseable {
        private final LongAdder operations = new LongAdder();
        private final List<Thread> threads = new ArrayList<>();
        private volatile boolean stopping;

        /** @param directory the working directory, which must not exist yet */
        MetadataStressLoad(Path directory, int threadCount) throws IOException {
            Files.createDirectory(directory);
            for (int i = 0; i < threadCount; i++) {
                Path threadDirectory = Files.createDirectory(directory.resolve("t" + i));
                threads.add(Thread.ofPlatform()
                        .daemon()
                        .name("full-speed-" + i)
                        .start(() -> runOperations(threadDirectory)));
            }
        }

        /** Returns the number of operations completed so far. */
        long completed() {
            return operations.sum();
        }

        private void runOperations(Path directory) {
            try {
                for (long number = 0; !stopping; number++) {
                    Path file = directory.resolve("f" + number);
                    Path renamed = directory.resolve("r" + number);
                    Path subdirectory = directory.resolve("d" + number);
                    Files.createFile(file);
                    operations.increment();
                    Files.move(file, renamed, StandardCopyOption.ATOMIC_MOVE);
                    operations.increment();
                    Files.createDirectory(subdirectory);
                    operations.increment();
                    Files.delete(renamed);
                    operations.increment();
                    Files.delete(subdirectory);
                    operations.increment();
                }
            } catch (IOException failure) {
                throw new UncheckedIOException("a file system operation of the benchmark load failed", failure);
            }
        }

        @Override
        public void close() {
            stopping = true;
            try {
                for (Thread thread : threads) {
                    thread.join();
                }
            } catch (InterruptedException interrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }
}
