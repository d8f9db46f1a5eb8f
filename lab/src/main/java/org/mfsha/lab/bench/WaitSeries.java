package org.mfsha.lab.bench;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import org.mfsha.lab.Host;
import org.mfsha.lab.HostKind;
import org.mfsha.lab.Lab;
import org.mfsha.lab.LabCleanup;
import org.mfsha.lab.LabSpec;
import org.mfsha.lab.Layout;
import org.mfsha.lab.RecoveryWait;
import org.mfsha.lab.SmallSite;
import org.mfsha.lab.bench.Trial.Tool;
import org.mfsha.lab.system.Commands;

/**
 * Runs the {@link WaitTrial}s of one site, with the faults in turn. The trials of mfsha share a cluster as long as it
 * recovers. Each trial of another tool gets a new one, because its failed master does not rejoin without an operator.
 * Not thread-safe.
 */
final class WaitSeries implements AutoCloseable {
    private static final Duration READY_TIMEOUT = Duration.ofMinutes(2);

    private static final int DEDICATED_CHUNKSERVERS = 3;

    private final Site site;
    private final Supplier<LabSpec> specs;
    private final Path logs;
    private Optional<Cluster> current = Optional.empty();
    private int started;

    /**
     * Describes a cluster.
     *
     * @param layout {@link Layout#DEDICATED} or {@link Layout#TRIO}
     * @param files the number of generated files
     */
    record Site(Tool tool, Layout layout, long files) {
        /** The first client runs the load. With dedicated masters, two further ones make the timed calls. */
        private LabSpec applyTo(LabSpec spec) {
            return spec.withHosts(
                            layout.candidates(),
                            layout.witnesses(),
                            layout.isSmall() ? 0 : DEDICATED_CHUNKSERVERS,
                            layout.isSmall() ? 1 : 3)
                    .withFiles(files);
        }
    }

    private record Cluster(SystemUnderTest system, LabCleanup guard) {}

    /**
     * @param specs provides an unused lab
     * @param logs receives the logs of each cluster, under the number of its first trial
     */
    WaitSeries(Site site, Supplier<LabSpec> specs, Path logs) {
        this.site = site;
        this.specs = specs;
        this.logs = logs;
    }

    /** Runs the trial with this number, which starts at 1. */
    Result run(int trial) throws IOException, InterruptedException, TimeoutException {
        List<WaitTrial.Fault> faults = List.of(WaitTrial.Fault.values());
        WaitTrial.Fault fault = faults.get((trial - 1) % faults.size());
        boolean reusable = false;
        try {
            SystemUnderTest system = prepareCluster(trial);
            Result result;
            RecoverySeries.renice(RecoverySeries.DAEMON_NICE_LEVEL);
            try {
                result = new WaitTrial(system, site.layout(), fault)
                        .run("trial-" + ++started, (trial - 1) / faults.size() + 1);
            } finally {
                RecoverySeries.renice(0);
            }
            reusable = site.tool() == Tool.MFSHA && result.outcome() == Result.Outcome.OK;
            return result;
        } finally {
            if (!reusable) {
                close();
            }
        }
    }

    private SystemUnderTest prepareCluster(int trial) throws IOException, InterruptedException, TimeoutException {
        if (current.isPresent()) {
            Lab lab = current.get().system().lab();
            for (Host host : lab.hosts(HostKind.CANDIDATE)) {
                lab.powerOn(host.name());
            }
        } else {
            start(trial);
        }
        SystemUnderTest system = current.orElseThrow().system();
        Lab lab = system.lab();
        Duration timeout = lab.spec().scaled(READY_TIMEOUT);
        lab.awaitChunkserverDisks(timeout);
        RecoveryWait.awaitSteadyState(lab, timeout);
        RecoveryWait.awaitAgent(lab, timeout);
        system.awaitReady(timeout);
        // All hosts share one disk. Writeback of the metadata that was just copied must not overlap the trial.
        Commands.run("sync", "-f", lab.spec().directory().toString());
        return system;
    }

    private void start(int trial) throws IOException, InterruptedException, TimeoutException {
        SystemUnderTest system = SystemUnderTest.prepare(site.tool(), site.applyTo(specs.get()));
        Lab lab = system.lab();
        current = Optional.of(new Cluster(system, LabCleanup.register(lab, logs.resolve(Integer.toString(trial)))));
        if (site.layout().isSmall()) {
            SmallSite.installChunkservers(lab, 1);
        }
        system.start(lab.spec().scaled(READY_TIMEOUT));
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
