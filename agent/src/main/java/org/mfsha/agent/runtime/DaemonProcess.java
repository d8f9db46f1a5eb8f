package org.mfsha.agent.runtime;

import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import org.mfsha.agent.cluster.KnownConnections;
import org.mfsha.agent.master.MasterLauncher;
import org.mfsha.agent.vip.VirtualIp;
import org.mfsha.linux.ProcessProtection;
import org.mfsha.node.checks.KernelCheck;
import org.mfsha.node.checks.MasterConfigCheck;
import org.mfsha.node.config.Config;
import org.mfsha.node.config.Key;
import org.mfsha.node.control.Daemon;
import org.mfsha.node.control.ExitStatus;
import org.mfsha.node.key.KeyException;
import org.mfsha.node.status.Problem;
import org.mfsha.node.status.Severity;
import org.mfsha.node.workers.SharedThreads;
import org.mfsha.node.workers.Workers;

/** Runs an agent until the process receives a termination signal or a fatal error occurs. */
public final class DaemonProcess implements Daemon {
    private static final Logger LOG = System.getLogger(DaemonProcess.class.getName());

    /** Simulated elections in the training run for the AOT cache: enough to make the election code hot. */
    private static final int TRAINING_ELECTIONS = 20;

    /** Simulated elections at startup. With the AOT cache, they only have to link the remaining code. */
    private static final int STARTUP_ELECTIONS = 2;

    /** Short, because another node may be able to take over only when this process has exited. */
    private static final Duration FATAL_FLUSH_TIMEOUT = Duration.ofMillis(200);

    @Override
    public int run(Config config) {
        LogWriter log = Logging.install(config.value(Key.LOG_LEVEL));
        try (Agent agent = startAgent(config)) {
            agent.problems().registerSingle(log::problem);
            Runtime.getRuntime().addShutdownHook(Workers.unstarted("shutdown", () -> close(agent, log)));
            agent.awaitFailure();
            log.flush(FATAL_FLUSH_TIMEOUT);
            // After a fatal error, exit without an orderly shutdown; the guard stops mfsmaster.
            Runtime.getRuntime().halt(ExitStatus.FAILED);
            return ExitStatus.FAILED;
        } catch (IOException e) {
            LOG.log(Level.ERROR, "could not start the agent: " + e.getMessage(), e);
            return ExitStatus.FAILED;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return ExitStatus.FAILED;
        } finally {
            log.flush();
        }
    }

    private Agent startAgent(Config config) throws IOException, InterruptedException {
        runWarmup(STARTUP_ELECTIONS);
        for (String failure : ProcessProtection.apply()) {
            LOG.log(Level.WARNING, "continuing without full process protection: {0}", failure);
        }
        SharedThreads.start();
        checkHost(config);
        // The unit does not restart an agent that has exited with this status.
        return Agent.start(config, VirtualIp::open, () -> Runtime.getRuntime().exit(0));
    }

    /** Fails if the kernel of a candidate lacks a required feature, and logs the other findings about the host. */
    private static void checkHost(Config config) throws IOException {
        if (config.cluster().self().kind().hasReplica()) {
            List<Problem> findings = new ArrayList<>(KernelCheck.ofThisHost().findings());
            String blockers = findings.stream()
                    .filter(finding -> finding.severity() == Severity.CRITICAL)
                    .map(Problem::message)
                    .collect(Collectors.joining("\n"));
            if (!blockers.isEmpty()) {
                throw new IOException(blockers);
            }
            findings.addAll(MasterConfigCheck.of(
                            config.master(), config.cluster().self().masterAddress())
                    .findings());
            findings.forEach(finding -> LOG.log(Level.WARNING, finding.message()));
        }
    }

    @Override
    public void cleanUp(Config config, boolean keepAddress) throws IOException, InterruptedException {
        var launcher = new MasterLauncher(
                config,
                config.local().dataPath().resolve("run"),
                () -> keepAddress,
                MasterLauncher.Kernel.ofThisHost());
        launcher.awaitOrphanExit();
        launcher.removeStaleVirtualIp();
        // Opening replaces the firewall and routing rules of an agent that has crashed, and closing deletes them.
        VirtualIp.open(config.virtualIps(), config.master().ports(), new KnownConnections())
                .close();
    }

    @Override
    public void warmUp(Path keyFile) throws IOException, InterruptedException, KeyException {
        NetworkWarmup.run(keyFile);
        runWarmup(TRAINING_ELECTIONS);
    }

    private static void runWarmup(int elections) throws IOException {
        ClassPreloader.load();
        JitWarmup.run(elections);
    }

    private static void close(Agent agent, LogWriter log) throws InterruptedException {
        try {
            agent.close();
        } finally {
            log.flush();
        }
    }
}
