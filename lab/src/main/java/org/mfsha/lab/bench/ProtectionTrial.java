package org.mfsha.lab.bench;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.mfsha.lab.Host;
import org.mfsha.lab.HostKind;
import org.mfsha.lab.Lab;
import org.mfsha.lab.ProcessSelector;
import org.mfsha.lab.control.AgentStatus;
import org.mfsha.lab.load.Workload;
import org.mfsha.lab.system.Await;

/**
 * Measures the second copy around maintenance, while the standby loads its metadata. All steps run one after another in
 * one lab of two candidates, under the standard workload.
 */
final class ProtectionTrial {
    private static final Duration TIMEOUT = Duration.ofMinutes(5);
    private static final Duration THINK_TIME = Duration.ofMillis(25);
    private static final Duration LOSS_AFTER_SWITCHOVER = Duration.ofSeconds(3);
    private static final int LOSSES = 2;
    private static final int PROGRESS = 30;

    private final Lab lab;
    private final Map<String, Object> measured = new LinkedHashMap<>();

    ProtectionTrial(Lab lab) {
        this.lab = lab;
    }

    Result run() throws IOException, InterruptedException, TimeoutException {
        awaitStandby();
        try (Workload workload = Workload.standard(lab, "load", 1, THINK_TIME)) {
            awaitProgress(workload);
            setMode("strict");
            long start = System.nanoTime();
            lab.switchover(Optional.empty());
            measured.put("strict_switchover_stall_ms", stallMillis(workload, start));

            String standby = lab.otherCandidate(awaitStandby().node());
            start = System.nanoTime();
            lab.kill(standby, ProcessSelector.AGENT);
            Await.until(
                    "the agent to exit",
                    TIMEOUT,
                    () -> lab.processes(standby, ProcessSelector.AGENT).isEmpty());
            long downMillis = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - start);
            lab.start(standby);
            measured.put("strict_restart_excess_ms", stallMillis(workload, start) - downMillis);

            setMode("on");
            long unprotected = 0;
            for (int loss = 0; loss < LOSSES; loss++) {
                unprotected = Math.max(unprotected, loseNewLeader(workload));
            }
            measured.put("unprotected_ms", unprotected);
            measured.put("losses", LOSSES);
            measured.put("lost_operations", workload.verify(TIMEOUT).size());
        }
        return Result.ok(Map.of("measured", measured));
    }

    /** Returns an upper bound for the time for which the new leader served without a synchronous standby, in ms. */
    private long loseNewLeader(Workload workload) throws IOException, InterruptedException, TimeoutException {
        AgentStatus before = awaitStandby();
        String successor = lab.otherCandidate(before.node());
        lab.switchover(Optional.empty());
        Await.until(
                "a synchronous standby",
                TIMEOUT,
                () -> !lab.agent(successor).status().synchronous().isEmpty());
        long servedMillis = System.currentTimeMillis()
                - lab.agent(successor)
                        .takeoverSince(before.epoch())
                        .orElseThrow()
                        .listeningAtEpochMillis();
        long epoch = lab.agent(successor).status().epoch();
        Thread.sleep(LOSS_AFTER_SWITCHOVER.minusMillis(servedMillis)); // The time of the fault.
        lab.powerOff(successor);
        lab.awaitLeader(epoch, TIMEOUT);
        lab.powerOn(successor);
        awaitProgress(workload);
        return servedMillis;
    }

    private AgentStatus awaitStandby() throws IOException, InterruptedException, TimeoutException {
        AgentStatus leader = lab.awaitLeader(0, TIMEOUT);
        lab.awaitHot(lab.otherCandidate(leader.node()), TIMEOUT);
        lab.awaitSynchronous(TIMEOUT);
        return leader;
    }

    private static void awaitProgress(Workload workload) throws IOException, InterruptedException, TimeoutException {
        workload.awaitProgress(System.nanoTime(), PROGRESS, TIMEOUT);
    }

    /** Returns the longest stall from a time until the standby is hot again. */
    private long stallMillis(Workload workload, long sinceNanos)
            throws IOException, InterruptedException, TimeoutException {
        awaitProgress(workload);
        awaitStandby();
        long now = System.nanoTime();
        return TimeUnit.NANOSECONDS.toMillis(Math.max(
                workload.metadataStats(sinceNanos, now).stallNanos(),
                workload.dataStats(sinceNanos, now).stallNanos()));
    }

    private void setMode(String mode) throws IOException {
        for (Host candidate : lab.hosts(HostKind.CANDIDATE)) {
            Path file = candidate.etc("mfsha.cfg");
            List<String> others = Files.readAllLines(file).stream()
                    .filter(line -> !line.startsWith("SYNCHRONOUS ="))
                    .toList();
            Files.writeString(file, String.join("\n", others) + "\nSYNCHRONOUS = " + mode + "\n");
        }
        for (Host candidate : lab.hosts(HostKind.CANDIDATE)) {
            lab.agent(candidate.name()).reload();
        }
    }
}
