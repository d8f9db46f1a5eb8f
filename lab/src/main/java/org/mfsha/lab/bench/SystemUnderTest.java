package org.mfsha.lab.bench;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.mfsha.lab.HostKind;
import org.mfsha.lab.Lab;
import org.mfsha.lab.LabSpec;
import org.mfsha.lab.ProcessSelector;
import org.mfsha.lab.bench.Trial.Tool;
import org.mfsha.lab.system.Await;

/** A failover tool under test. Each instance has its own lab with two or three candidates. */
interface SystemUnderTest {
    /** The candidate that is the initial leader. */
    String FIRST_LEADER = "m1";

    /** The interval between two checks during a takeover. */
    long POLL_INTERVAL_MILLIS = 100;

    /**
     * Creates the lab for a tool without starting it. A new tool needs a line here, a constant in {@link Tool}, and an
     * entry in {@code scripts/benchreport/waits.py}.
     *
     * @param spec a cluster for mfsha; its witness is removed for tools that have no use for it
     */
    static SystemUnderTest prepare(Tool tool, LabSpec spec) throws IOException, InterruptedException {
        LabSpec withoutWitness = spec.withHosts(
                spec.counts().get(HostKind.CANDIDATE),
                0,
                spec.counts().get(HostKind.CHUNKSERVER),
                spec.counts().get(HostKind.CLIENT));
        return switch (tool) {
            case HOW_TO -> ScriptedSystem.howTo(Lab.prepare(withoutWitness.asBare()));
            case KEEPALIVED -> ScriptedSystem.keepalived(Lab.prepare(withoutWitness.asBare()));
            case MFSHA -> new MfshaSystem(spec);
        };
    }

    /**
     * Waits until the given candidate is serving. Polls infrequently, because polling takes CPU time from the takeover.
     */
    default void awaitServing(String candidate, Duration timeout)
            throws IOException, InterruptedException, TimeoutException {
        Await.until("takeover by " + candidate, timeout, () -> {
            TimeUnit.MILLISECONDS.sleep(POLL_INTERVAL_MILLIS);
            return leader().filter(candidate::equals).isPresent();
        });
    }

    /** Returns the cluster on which the tool runs. */
    Lab lab();

    /**
     * Starts the cluster: a master with the first candidate's metadata, its standby, the chunkservers and the clients.
     *
     * @param timeout the timeout for each step of the startup
     */
    void start(Duration timeout) throws IOException, InterruptedException, TimeoutException;

    /** Waits until there is a leader and the other candidates are ready to take over. */
    void awaitReady(Duration timeout) throws IOException, InterruptedException, TimeoutException;

    /** Returns the candidate that is currently serving, if any. */
    default Optional<String> leader() throws IOException, InterruptedException {
        return leaders().stream().findFirst();
    }

    /** Returns all candidates that are serving. Scripts can leave more than one. */
    List<String> leaders() throws IOException, InterruptedException;

    /** Selects the processes that decide on a failover. */
    ProcessSelector manager();

    /**
     * Moves the master to the other candidate by the least disruptive method that the tool offers. May return before
     * the switchover is complete.
     */
    void switchOver(String leader) throws IOException, InterruptedException, TimeoutException;
}
