package org.mfsha.lab;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeoutException;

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
        for (Host host : hosts) {
            if (host.hasAgent()) {
                lab.start(host.name());
            }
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

    void startHostsWithoutAgents() throws IOException, InterruptedException {
        List<Callable<Host>> starts = hosts.stream()
                .filter(host -> !host.hasAgent())
                .<Callable<Host>>map(host -> () -> {
                    daemons.start(host);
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
