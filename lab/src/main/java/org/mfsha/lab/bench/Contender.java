package org.mfsha.lab.bench;

import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeoutException;
import org.mfsha.lab.Lab;
import org.mfsha.lab.load.Moment;

/** A tool that keeps a master running on a lab of its own, whose candidates are {@code m1} and {@code m2}. */
interface Contender {
    /** The candidate that is master at first. */
    String FIRST = "m1";

    /**
     * A takeover as the tool tells it.
     *
     * @param listeningMillis from the event until the next mfsmaster listened
     * @param phaseMicros its parts in order, the first one since the event
     */
    record Trace(double listeningMillis, Map<String, Long> phaseMicros) {}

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
