package org.mfsha.lab;

import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeoutException;
import org.mfsha.lab.control.AgentStatus;
import org.mfsha.lab.system.Await;
import org.mfsha.lab.system.Commands;

/** Starts the daemons of all hosts of a {@link Lab} in the required order, and waits for the first leader. */
final class LabStartup {
    private static final Duration FIRST_LEADER_TIMEOUT = Duration.ofMinutes(1);
    private static final int CONCURRENT_STARTS = 8;

    private final Lab lab;
    private final LabSpec spec;
    private final List<Host> hosts;
    private final Daemons daemons;

    LabStartup(Lab lab, Daemons daemons) {
        this.lab = lab;
        this.spec = lab.spec();
        this.hosts = lab.hosts();
        this.daemons = daemons;
    }

    void startAll() throws IOException, InterruptedException {
        Host first = hosts.getFirst();
        boolean adopts = HostProfile.of(first) == HostProfile.SINGLE_ADDRESS;
        if (adopts) {
            startMasterAtItsOnlyAddress(first);
        }
        for (Host host : hosts) {
            if (host.hasAgent()) {
                lab.start(host.name());
            }
        }
        if (adopts) {
            adopt(first);
        }
        if (!spec.bare()) {
            awaitFirstLeader();
        }
        startHostsWithoutAgents();
        if (spec.files() > 0) {
            try {
                RecoveryWait.awaitSteadyState(lab, spec.scaled(FIRST_LEADER_TIMEOUT));
            } catch (TimeoutException timeout) {
                throw new LabException(timeout.getMessage(), timeout);
            }
        }
    }

    /**
     * The generated metadata lists no chunkservers, so they start together. MooseFS 4 could otherwise delete copies
     * (docs/reference/moosefs-defects.md).
     */
    void startHostsWithoutAgents() throws IOException, InterruptedException {
        forHostsWithoutAgents(daemons::prepare);
        forHostsWithoutAgents(daemons::launch);
    }

    private interface Step {
        void run(Host host) throws IOException, InterruptedException;
    }

    private void forHostsWithoutAgents(Step step) throws IOException, InterruptedException {
        List<Callable<Host>> starts = hosts.stream()
                .filter(host -> !host.hasAgent())
                .<Callable<Host>>map(host -> () -> {
                    step.run(host);
                    return host;
                })
                .toList();
        try (ExecutorService pool = Executors.newFixedThreadPool(spec.files() > 0 ? CONCURRENT_STARTS : 1)) {
            try {
                for (Future<Host> started : starts.stream().map(pool::submit).toList()) {
                    started.get(); // Each start has its own timeout.
                }
            } catch (ExecutionException failed) {
                throw new LabException(String.valueOf(failed.getCause().getMessage()), failed);
            } finally {
                pool.shutdownNow();
            }
        }
    }

    /** The node address is added last, as {@code mfsha init} advises, so the virtual IP is the primary address. */
    private void startMasterAtItsOnlyAddress(Host host) throws IOException, InterruptedException {
        if (spec.files() == 0) {
            Files.writeString(host.var("mfs").resolve("metadata.mfs"), HostFiles.EMPTY_METADATA);
        }
        host.namespace().ip("addr", "flush", "dev", LabNetwork.INTERFACE);
        daemons.startBareMaster(host);
        // A master that has been in use has saved its metadata.
        Commands.run(
                spec.masterProgram(host).toString(),
                "-c",
                host.etc("mfsmaster.cfg").toString(),
                "stop");
        host.namespace().killAll();
        daemons.startBareMaster(host);
        host.namespace().ip("addr", "add", host.address() + LabNetwork.PREFIX_LENGTH, "dev", LabNetwork.INTERFACE);
    }

    private void adopt(Host host) throws IOException, InterruptedException {
        try {
            Await.until(
                    "the agents to be ready for the adoption",
                    spec.scaled(FIRST_LEADER_TIMEOUT),
                    () -> lab.agent(host.name())
                            .poll()
                            .filter(status -> status.nodes().stream().allMatch(AgentStatus.Node::reachable))
                            .flatMap(status -> status.node(host.name()))
                            .filter(node -> node.notReadyId().equals("awaiting-adoption"))
                            .isPresent());
        } catch (TimeoutException timeout) {
            throw new LabException(timeout.getMessage(), timeout);
        }
        Commands.run(host.namespace()
                .inside(List.of(
                        spec.agentProgram().toString(),
                        "adopt",
                        "-c",
                        host.etc("mfsha.cfg").toString())));
    }

    private void awaitFirstLeader() throws IOException, InterruptedException {
        Duration timeout = spec.scaled(FIRST_LEADER_TIMEOUT);
        try {
            lab.awaitLeader(0, timeout);
        } catch (TimeoutException timedOut) {
            StringBuilder message = new StringBuilder("no leader was elected within " + timeout.toSeconds() + " s");
            for (Host host : hosts) {
                lab.logTail(host.name(), 15)
                        .forEach(line -> message.append('\n').append(line));
            }
            throw new LabException(message.toString(), timedOut);
        }
    }
}
