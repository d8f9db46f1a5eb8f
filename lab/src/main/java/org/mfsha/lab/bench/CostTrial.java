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
import org.mfsha.lab.experiment.Spread;
import org.mfsha.lab.system.Commands;
import org.mfsha.lab.system.HostProcess;

/**
 * Speed and use of resources while nothing happens. All clusters are there at once and work in turns, because the speed of a
 * shared machine changes by half within a minute.
 *
 * @param clusters by who has a copy of the leader's metadata and is told every change of it; all calm
 * @param threads how many ask the file system at once: one waits for each operation's whole way, several keep mfsmaster busy
 */
record CostTrial(Map<String, Lab> clusters, List<Integer> threads) {
    /** Nobody: one stock mfsmaster alone. */
    static final String NOBODY = "nobody";

    /** One stock mfsmetalogger, the least that MooseFS recommends. */
    static final String METALOGGER = "mfsmetalogger";

    /** A hot standby. */
    static final String MFSHA = "mfsha";

    /** A hot standby, for which clients do not wait. */
    static final String ASYNCHRONOUS = "mfsha-asynchronous";

    /** One that has each change before clients are told of it. */
    static final String SYNCHRONOUS = "mfsha-synchronous";

    private static final int TURNS = 15;
    private static final long WARM_MILLIS = 200;
    private static final long MEASURED_MILLIS = 600;
    private static final long IDLE_MILLIS = 8000;
    private static final long LAG_MILLIS = 5000;
    private static final long SETTLE_MILLIS = 1000;

    /** Asked before this process is bound to fewer. */
    private static final int LAST_PROCESSOR = Runtime.getRuntime().availableProcessors() - 1;

    /** What was measured under each load, by who has a copy. */
    Map<String, List<Map<String, Object>>> run() throws IOException, InterruptedException {
        Map<String, List<Map<String, Object>>> measured = new LinkedHashMap<>();
        clusters.keySet().forEach(copy -> measured.put(copy, new ArrayList<>()));
        for (Lab cluster : clusters.values()) {
            divide(cluster);
        }
        for (int count : threads) {
            TimeUnit.MILLISECONDS.sleep(SETTLE_MILLIS); // nothing changes any more, the standby has everything
            Map<String, Side> sides = new LinkedHashMap<>();
            for (Map.Entry<String, Lab> cluster : clusters.entrySet()) {
                sides.put(cluster.getKey(), new Side(cluster.getValue(), count));
            }
            bind(ProcessHandle.current().pid(), processor(true)); // the applications run in this process
            try {
                inTurns(new ArrayList<>(sides.values()));
            } finally {
                bind(ProcessHandle.current().pid(), "0-" + LAST_PROCESSOR);
            }
            sides.forEach((copy, side) -> measured.get(copy).add(side.measured()));
            if (clusters.containsKey(MFSHA)) {
                measured.get(MFSHA).getLast().put("lag", lag(count).toJson());
            } else if (clusters.containsKey(SYNCHRONOUS)) {
                requireSynchronous(clusters.get(SYNCHRONOUS));
            }
        }
        if (clusters.containsKey(MFSHA)) {
            measured.get(MFSHA).add(idle());
        }
        return measured;
    }

    /** A leader that gave up its standby under load would have been measured without. */
    static void requireSynchronous(Lab lab) throws IOException {
        if (lab.agents().stream().allMatch(agent -> agent.synchronous().isEmpty())) {
            throw new IOException("the synchronous standby of " + lab.spec().name() + " did not keep up");
        }
    }

    /**
     * Of interest where somebody works without being asked. The last, because a JVM compiles for a minute or two and then runs for
     * months.
     */
    private Map<String, Object> idle() throws IOException, InterruptedException {
        TimeUnit.MILLISECONDS.sleep(SETTLE_MILLIS);
        Footprint before = Footprint.of(clusters.get(MFSHA));
        TimeUnit.MILLISECONDS.sleep(IDLE_MILLIS);
        return idleSince(clusters.get(MFSHA), before);
    }

    /** Returns the resources that a cluster has used since a footprint was taken, as a load of 0 threads. */
    static Map<String, Object> idleSince(Lab lab, Footprint before) throws IOException {
        Footprint after = Footprint.of(lab);
        return load(0, List.of(), after.cpuMilliSince(before), after.residentKib());
    }

    /**
     * One load.
     *
     * @param threads how many threads asked the file system without a pause
     * @param rates metadata operations per second that they completed, for each turn
     */
    static Map<String, Object> load(
            int threads, List<Double> rates, Map<String, Long> cpuMilli, Map<String, Long> residentKib) {
        Map<String, Object> load = new LinkedHashMap<>();
        load.put("threads", threads);
        load.put("operations_per_second", rates);
        load.put("cpu_milli", cpuMilli);
        load.put("resident_kib", residentKib);
        return load;
    }

    /** Who begins changes, too. */
    private static void inTurns(List<Side> sides) throws IOException, InterruptedException {
        for (int turn = 0; turn < TURNS; turn++) {
            for (Side side : sides) {
                side.work(turn);
            }
            Collections.rotate(sides, 1);
        }
    }

    /** Not while speed is measured: to look thousands of times a second takes a good part of a processor. */
    private ReplicationLag.Lag lag(int threads) throws IOException, InterruptedException {
        Lab lab = clusters.get(MFSHA);
        String leader = leader(lab);
        try (ReplicationLag look = new ReplicationLag(lab, leader, lab.besides(leader));
                var _ = new FullSpeed(lab.mount("client1").resolve("lag" + threads), threads)) {
            TimeUnit.MILLISECONDS.sleep(LAG_MILLIS);
            return look.result().orElseThrow(() -> new IOException("nothing was written"));
        }
    }

    private static String leader(Lab lab) throws IOException, InterruptedException {
        return lab.spec().bare()
                ? Contender.FIRST
                : lab.leader().map(AgentStatus::node).orElseThrow(() -> new LabException("nobody leads"));
    }

    /**
     * Real hosts of standbys, witnesses and metaloggers take nothing from a leader's processor: the leader, its chunkservers and
     * clients get one processor of this machine, all other hosts another one (sched_setaffinity(2)).
     */
    private static void divide(Lab lab) throws IOException, InterruptedException {
        String leader = leader(lab);
        for (Host host : lab.hosts()) {
            boolean serves =
                    host.name().equals(leader) || host.kind() == HostKind.CHUNKSERVER || host.kind() == HostKind.CLIENT;
            for (HostProcess process : lab.processes(host.name(), ProcessSelector.ALL)) {
                bind(process.pid(), processor(serves));
            }
        }
    }

    /** That of a leader and its clients, or that of all others. */
    static String processor(boolean serves) {
        return serves ? "0" : Integer.toString(LAST_PROCESSOR);
    }

    private static void bind(long pid, String processors) throws IOException, InterruptedException {
        Commands.run("taskset", "--all-tasks", "--cpu-list", "--pid", processors, Long.toString(pid));
    }

    /** What one cluster does in its turns. */
    private static final class Side {
        private final Lab lab;
        private final int threads;
        private final Path mount;
        private final List<Double> rates = new ArrayList<>();
        private final Map<String, List<Long>> cpuMilli = new LinkedHashMap<>();
        private Map<String, Long> residentKib = Map.of();

        Side(Lab lab, int threads) throws IOException, InterruptedException {
            this.lab = lab;
            this.threads = threads;
            this.mount = lab.mount("client1");
        }

        void work(int turn) throws IOException, InterruptedException {
            try (FullSpeed load = new FullSpeed(mount.resolve("cost" + threads + "-" + turn), threads)) {
                TimeUnit.MILLISECONDS.sleep(WARM_MILLIS);
                Footprint before = Footprint.of(lab);
                long completedBefore = load.completed();
                long from = System.nanoTime();
                TimeUnit.MILLISECONDS.sleep(MEASURED_MILLIS);
                long completed = load.completed() - completedBefore;
                rates.add((double) Math.round(completed * 1e9 / (System.nanoTime() - from)));
                Footprint after = Footprint.of(lab);
                after.cpuMilliSince(before)
                        .forEach((name, use) -> cpuMilli.computeIfAbsent(name, _ -> new ArrayList<>())
                                .add(use));
                residentKib = after.residentKib();
            }
        }

        Map<String, Object> measured() {
            Map<String, Long> use = new LinkedHashMap<>();
            cpuMilli.forEach(
                    (name, values) -> use.put(name, Math.round(Spread.of(values).median())));
            return load(threads, rates, use, residentKib);
        }
    }

    /** Threads that create, rename and remove files and directories without a pause, and count. */
    private static final class FullSpeed implements AutoCloseable {
        private final LongAdder operations = new LongAdder();
        private final List<Thread> threads = new ArrayList<>();
        private volatile boolean ending;

        /** @param directory does not exist yet */
        FullSpeed(Path directory, int threadCount) throws IOException {
            Files.createDirectory(directory);
            for (int i = 0; i < threadCount; i++) {
                Path own = Files.createDirectory(directory.resolve("t" + i));
                threads.add(Thread.ofPlatform().daemon().name("full-speed-" + i).start(() -> work(own)));
            }
        }

        /** How many operations were completed so far. */
        long completed() {
            return operations.sum();
        }

        private void work(Path directory) {
            try {
                for (long number = 0; !ending; number++) {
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
                throw new UncheckedIOException("the load has failed", failure);
            }
        }

        @Override
        public void close() {
            ending = true;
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
