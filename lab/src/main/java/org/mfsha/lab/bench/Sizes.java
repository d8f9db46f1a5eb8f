package org.mfsha.lab.bench;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeoutException;
import java.util.stream.Stream;
import org.mfsha.lab.Host;
import org.mfsha.lab.Lab;
import org.mfsha.lab.ProcessSelector;
import org.mfsha.lab.RecoveryWait;
import org.mfsha.lab.control.TakeoverInfo;
import org.mfsha.lab.experiment.Footprint;
import org.mfsha.lab.load.Workload;
import org.mfsha.lab.system.Await;
import org.mfsha.lab.system.Commands;
import org.mfsha.lab.system.HostProcess;

/** Measures the memory, disk space and durations of one cluster, for docs/reference/benchmarks.md. Not thread-safe. */
final class Sizes {
    private static final Duration TIMEOUT = Duration.ofMinutes(15);
    private static final double KIB = 1024;

    /** The values of the current cluster, by the name of their row in the table. */
    private final Map<String, Double> measured = new LinkedHashMap<>();

    /** Returns the values by the name of their row. The leader is powered off in the process. */
    Map<String, Double> measure(Lab lab) throws IOException, InterruptedException, TimeoutException {
        String leader = lab.awaitLeader(0, TIMEOUT).node();
        String standby = lab.otherCandidate(leader);
        lab.awaitHot(standby, TIMEOUT);
        measured.put("size of `metadata.mfs`, MiB", Files.size(lab.generatedMetadata()) / KIB / KIB);
        measureStandbyRestart(lab, standby);
        Footprint footprint = Footprint.of(lab);
        measured.put(
                "memory of the leader's mfsmaster, MiB", footprint.residentKib().get(leader + " mfsmaster") / KIB);
        measured.put(
                "memory of a standby's mfsmaster, MiB", footprint.residentKib().get(standby + " mfsmaster") / KIB);
        measured.put(
                "memory of the leader's agent, MiB", footprint.residentKib().get(leader + " agent") / KIB);
        measured.put("memory of a standby's agent, MiB", footprint.residentKib().get(standby + " agent") / KIB);
        long startNanos = System.nanoTime();
        try (Workload workload = new Workload(lab.mount("client1"), lab.mount("client2"), "sizes", 1)) {
            workload.awaitProgress(startNanos, 500, TIMEOUT);
            measureVerification(lab, standby, workload);
            measured.put("disk usage on the leader, MiB", diskUsageMebibytes(lab.host(leader)));
            measured.put("disk usage on a standby, MiB", diskUsageMebibytes(lab.host(standby)));
            measureTakeover(lab, leader, standby, workload);
        }
        return measured;
    }

    private void measureStandbyRestart(Lab lab, String standby)
            throws IOException, InterruptedException, TimeoutException {
        lab.kill(standby, ProcessSelector.AGENT);
        Await.until(
                "shutdown of the standby",
                TIMEOUT,
                () -> lab.processes(standby, ProcessSelector.ALL).isEmpty()
                        && lab.leader()
                                .flatMap(status -> status.node(standby))
                                .filter(node -> node.hot())
                                .isEmpty());
        long startNanos = System.nanoTime();
        lab.start(standby);
        lab.awaitHot(standby, TIMEOUT);
        measured.put("time until a restarted standby is hot, s", secondsSince(startNanos));
    }

    /**
     * Measures a verification. The leader saves its metadata, as it does every hour, and the standby rebuilds the same
     * state from its own replica.
     */
    private void measureVerification(Lab lab, String standby, Workload workload)
            throws IOException, InterruptedException, TimeoutException {
        long startNanos = System.nanoTime();
        long requestedAtMillis = System.currentTimeMillis();
        Host host = lab.host(standby);
        Path outputFile = host.logDirectory().resolve("verification.log");
        long pid =
                Commands.start(host.namespace().inside(lab.mfshaCommand(host, List.of("verify", standby))), outputFile);
        Await.until("the verification", TIMEOUT, () -> HostProcess.read(pid).isEmpty());
        measured.put("duration of a verification, s", secondsSince(startNanos));
        measured.put(
                "slowest operation during the verification, ms",
                workload.metadataStats(startNanos, System.nanoTime()).slowestMillis());
        measured.put(
                "duration of the leader's background save, s",
                secondsUntilSaved(lab.host(lab.otherCandidate(standby)), requestedAtMillis));
    }

    /** Returns the seconds from the given time until mfsmaster finished saving its latest checkpoint on the host. */
    private static double secondsUntilSaved(Host host, long sinceEpochMillis) throws IOException {
        try (Stream<Path> files = Files.walk(host.var("mfsha").resolve("replicas"))) {
            return files.filter(file -> file.getFileName().toString().equals("metadata.mfs.back"))
                            .mapToLong(file -> file.toFile().lastModified())
                            .map(millis -> millis - sinceEpochMillis)
                            .max()
                            .orElseThrow(
                                    () -> new IOException("mfsmaster has not saved a checkpoint on " + host.name()))
                    / 1e3;
        }
    }

    private void measureTakeover(Lab lab, String leader, String standby, Workload workload)
            throws IOException, InterruptedException, TimeoutException {
        long epoch = lab.awaitLeader(0, TIMEOUT).epoch();
        long fault = System.nanoTime();
        lab.powerOff(leader);
        lab.awaitLeader(epoch, TIMEOUT);
        long registered = RecoveryWait.awaitRegistration(lab, TIMEOUT).getLast().nanos();
        measured.put("time from a host loss until all chunks are registered, s", (registered - fault) / 1e9);
        workload.awaitProgress(System.nanoTime(), 50, TIMEOUT);
        measured.put(
                "slowest metadata operation after a host loss, ms",
                workload.metadataStats(fault, System.nanoTime()).slowestMillis());
        TakeoverInfo takeover = Await.value(
                "the takeover record", TIMEOUT, () -> lab.agent(standby).takeoverSince(epoch));
        measured.put(
                "time from opening the gate until mfsmaster listens, ms",
                takeover.phaseMicros().get("open-gate-to-listening") / 1e3);
    }

    private static double secondsSince(long sinceNanos) {
        return (System.nanoTime() - sinceNanos) / 1e9;
    }

    private static double diskUsageMebibytes(Host host) throws IOException, InterruptedException {
        String used = Commands.run("du", "-sk", host.var("mfsha").toString());
        return Long.parseLong(used.replaceAll("\\s.*", "").strip()) / KIB;
    }
}
