package org.mfsha.lab.bench;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import org.mfsha.lab.Lab;
import org.mfsha.lab.LabCleanup;
import org.mfsha.lab.LabSpec;
import org.mfsha.lab.RecoveryWait;
import org.mfsha.lab.bench.Trial.Tool;
import org.mfsha.lab.load.ColdFiles;
import org.mfsha.lab.system.Commands;

/**
 * Runs the {@link RecoveryTrial}s of one tool and size. Consecutive trials of mfsha share a cluster, as long as it
 * recovers and has enough untouched files. The other tools get a new cluster for each trial, because their failed
 * master does not rejoin without an operator. Not thread-safe.
 */
final class RecoverySeries implements AutoCloseable {
    private static final Duration READY_TIMEOUT = Duration.ofMinutes(2);

    /**
     * The default nice level of all MooseFS daemons and the agent. At a lower priority, the load would measure its own
     * wait for a CPU.
     */
    static final int DAEMON_NICE_LEVEL = -19;

    private final Function<Trial, LabSpec> specs;
    private final Path logs;
    private Optional<Cluster> current = Optional.empty();

    private record Cluster(SystemUnderTest system, LabCleanup guard, ColdFiles files) {}

    /**
     * @param specs provides an unused lab of a trial's size
     * @param logs receives the logs of each cluster, under the name of its first trial
     */
    RecoverySeries(Function<Trial, LabSpec> specs, Path logs) {
        this.specs = specs;
        this.logs = logs;
    }

    /** Runs a trial under the open-loop load. */
    Result run(Trial trial) throws IOException, InterruptedException, TimeoutException {
        boolean reusable = false;
        try {
            Cluster cluster = prepareCluster(trial);
            SystemUnderTest system = cluster.system();
            String leader = system.leader().orElseThrow(() -> new IOException("no leader before the fault"));
            int before = cluster.files().remaining();
            Result result;
            renice(DAEMON_NICE_LEVEL);
            try {
                result = new RecoveryTrial(system, trial, cluster.files(), leader).run();
            } finally {
                renice(0);
            }
            int used = before - cluster.files().remaining();
            reusable = trial.tool() == Tool.MFSHA
                    && result.outcome() == Result.Outcome.OK
                    && cluster.files().remaining() > 2 * used;
            if (reusable) {
                system.lab().powerOn(leader);
            }
            return result;
        } finally {
            if (!reusable) {
                close();
            }
        }
    }

    /** Sets the nice level of all threads of this process. It is not an error if a thread exits meanwhile. */
    static void renice(int level) throws IOException, InterruptedException {
        long pid = ProcessHandle.current().pid();
        Commands.tryRun(List.of("sh", "-c", "renice " + level + " -p $(ls /proc/" + pid + "/task)"));
    }

    private Cluster prepareCluster(Trial trial) throws IOException, InterruptedException, TimeoutException {
        if (current.isEmpty()) {
            SystemUnderTest system = SystemUnderTest.prepare(trial.tool(), specs.apply(trial));
            LabSpec spec = system.lab().spec();
            LabCleanup guard = LabCleanup.register(system.lab(), logs.resolve(trial.toString()));
            current = Optional.of(new Cluster(system, guard, new ColdFiles(spec.installation())));
            system.start(spec.scaled(READY_TIMEOUT));
        }
        Cluster cluster = current.orElseThrow();
        Lab lab = cluster.system().lab();
        Duration timeout = lab.spec().scaled(READY_TIMEOUT);
        cluster.system().awaitReady(timeout);
        RecoveryWait.awaitSteadyState(lab, timeout);
        RecoveryWait.awaitAgent(lab, timeout);
        // All hosts share one disk. Writeback of the metadata that was just copied must not overlap the trial.
        Commands.run("sync", "-f", lab.spec().directory().toString());
        return cluster;
    }

    /** Saves the logs of the current cluster and removes it. The series can be used again afterwards. */
    @Override
    public void close() throws IOException {
        Optional<Cluster> closing = current;
        current = Optional.empty();
        if (closing.isPresent()) {
            closing.get().guard().close();
        }
    }
}
