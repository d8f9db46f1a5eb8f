package org.mfsha.lab.bench;

import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.mfsha.lab.HostKind;
import org.mfsha.lab.Lab;
import org.mfsha.lab.LabSpec;
import org.mfsha.lab.ProcessSelector;
import org.mfsha.lab.bench.Plan.Case;
import org.mfsha.lab.bench.Plan.Tool;
import org.mfsha.lab.load.Moment;
import org.mfsha.lab.system.Await;

/** A tool that keeps a master running on a lab of its own, whose candidates are {@code m1} and {@code m2}. */
interface Contender {
    /** The candidate that is master at first. */
    String FIRST = "m1";

    /** The interval between two checks during a takeover. */
    long POLL_INTERVAL_MILLIS = 100;

    /**
     * A takeover as the tool tells it.
     *
     * @param listeningMillis from the event until the next mfsmaster listened
     * @param phaseMicros its parts in order, the first one since the event
     */
    record Trace(double listeningMillis, Map<String, Long> phaseMicros) {}

    /**
     * Creates the lab for a tool without starting it. A new tool needs a line here, a constant in {@link Tool}, and a colour in
     * bin/bench-report.
     *
     * @param spec two candidates and a witness; the witness is removed for tools that have no use for it
     */
    static Contender prepare(Tool tool, LabSpec spec) throws IOException, InterruptedException {
        LabSpec withoutWitness = spec.withHosts(
                2, 0, spec.counts().get(HostKind.CHUNKSERVER), spec.counts().get(HostKind.CLIENT));
        return switch (tool) {
            case HOW_TO -> ScriptedContender.howTo(Lab.prepare(withoutWitness.asBare()));
            case KEEPALIVED -> ScriptedContender.keepalived(Lab.prepare(withoutWitness.asBare()));
            case MFSHA_UCARP -> new Mfsha(withoutWitness, true);
            case MFSHA -> new Mfsha(spec, false);
        };
    }

    /** Injects a fault on the leader. */
    default void inject(Case fault, String leader) throws IOException, InterruptedException, TimeoutException {
        ProcessSelector master = ProcessSelector.MFSMASTER;
        switch (fault) {
            case HOST_LOSS -> lab().powerOff(leader);
            case MASTER_KILLED -> Lab.requireMet(lab().kill(leader, master), master, leader);
            case MASTER_HUNG -> Lab.requireMet(lab().freeze(leader, master), master, leader);
            case HANDOVER -> handOver(leader);
            case COSTS -> throw new IllegalArgumentException("not a fault: " + fault);
        }
    }

    /** Waits until this candidate serves. It polls rarely, because polling takes CPU time from the takeover. */
    default void awaitServing(String candidate, Duration timeout)
            throws IOException, InterruptedException, TimeoutException {
        Await.until("takeover by " + candidate, timeout, () -> {
            TimeUnit.MILLISECONDS.sleep(POLL_INTERVAL_MILLIS);
            return leader().filter(candidate::equals).isPresent();
        });
    }

    /** The cluster it runs on. */
    Lab lab();

    /**
     * Starts everything: a master with the first candidate's metadata, its standby, chunkservers and clients.
     *
     * @param limit for the whole of it
     */
    void start(Duration limit) throws IOException, InterruptedException, TimeoutException;

    /** Waits until somebody leads and the other candidate could take over. */
    void awaitCalm(Duration limit) throws IOException, InterruptedException, TimeoutException;

    /** The candidate that serves now, if one does. */
    Optional<String> leader() throws IOException, InterruptedException;

    /** Moves the master to the other candidate, in the gentlest way that the tool has. Need not wait for the end. */
    void handOver(String leader) throws IOException, InterruptedException, TimeoutException;

    /**
     * What the tool says about the takeover that followed an event.
     *
     * @param successor who serves now
     */
    Optional<Trace> takeover(Moment event, String successor) throws IOException, InterruptedException;
}
