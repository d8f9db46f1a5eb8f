package org.mfsha.agent.recovery;

import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.mfsha.agent.vip.MasterEndpoint;
import org.mfsha.linux.BootClock;
import org.mfsha.moosefs.recovery.registration.Registration;
import org.mfsha.moosefs.wire.ChunkserverList;
import org.mfsha.moosefs.wire.ChunkserverProbe;
import org.mfsha.moosefs.wire.MasterProbe;
import org.mfsha.moosefs.wire.MooseVersion;
import org.mfsha.moosefs.wire.ProtocolException;
import org.mfsha.node.status.Problem;
import org.mfsha.node.status.ProblemId;
import org.mfsha.node.storage.KnownChunkservers;
import org.mfsha.node.workers.Workers;

/**
 * Polls mfsmaster for the progress of chunk registration, which mfsmaster does not announce. {@link #run} needs a
 * dedicated thread; the other methods may be called by any thread.
 */
final class RegistrationMonitor {
    private static final Logger LOG = System.getLogger(RegistrationMonitor.class.getName());
    private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(2);

    /**
     * The polling interval while chunkservers are connecting. It is short because client writes are delayed until a
     * poll shows that all chunkservers are connected.
     */
    private static final long CONNECT_INTERVAL_MILLIS = 10;

    /** The polling interval after that, while {@code df} waits for the space. This lasts for a second at most. */
    private static final long SPACE_INTERVAL_MILLIS = 25;

    private static final long INTERVAL_MILLIS = 100;

    private final MasterEndpoint endpoint;
    private final Recovery.ChunkJobs jobs;
    private final KnownChunkservers known;
    private final Set<InetSocketAddress> askedForDisks = new HashSet<>();
    private final Set<String> diskless = ConcurrentHashMap.newKeySet();
    private final CountDownLatch closed;
    private volatile Registration.Expectation expectation;
    private volatile Registration.Progress progress = Registration.Progress.NONE;
    private volatile Optional<Duration> duration = Optional.empty();
    private volatile Optional<String> problem = Optional.empty();
    private volatile Optional<String> waitingFor = Optional.empty();
    private Optional<MasterProbe> probe = Optional.empty();
    private boolean replicating;
    private Optional<MooseVersion> masterVersion = Optional.empty();

    /**
     * Creates the monitor; {@link #run} starts it.
     *
     * @param closed released when the node stops serving
     */
    RegistrationMonitor(
            MasterEndpoint endpoint,
            Registration.Expectation expectation,
            Recovery.ChunkJobs jobs,
            KnownChunkservers known,
            CountDownLatch closed) {
        this.endpoint = endpoint;
        this.expectation = expectation;
        this.jobs = jobs;
        this.known = known;
        this.closed = closed;
    }

    /** Replaces the chunkservers to wait for, from the next poll on. */
    void expect(Registration.Expectation reduced) {
        expectation = reduced;
    }

    Registration.Progress progress() {
        return progress;
    }

    /** Returns the event for which registration waits; empty once it has settled. */
    Optional<String> waitingFor() {
        Optional<String> event = waitingFor;
        return progress.settled() ? Optional.empty() : event;
    }

    /** Returns how long registration took, or empty while it is in progress. */
    Optional<Duration> duration() {
        return duration;
    }

    /** Returns the error, if any, that prevents the monitor from reading the progress. */
    Optional<Problem> problem() {
        return problem.map(summary ->
                ProblemId.TASK_FAILED.local(summary, "upgrade mfsha to a release that supports this MooseFS"));
    }

    /**
     * Polls until the registration has settled, or until the node stops serving.
     *
     * @param pacing is informed of the progress
     */
    void run(Pacing pacing) throws InterruptedException {
        long startedAt = BootClock.nanos();
        var registration = new Registration(expectation, startedAt);
        known.longAbsent(BootClock.nanos()).forEach(registration::wasLongAbsent);
        try {
            do {
                if (duration.isEmpty() || !progress.spaceKnown()) {
                    registration.expect(expectation);
                    sample(registration);
                }
                progress = registration.progress(BootClock.nanos());
                Optional<String> blocked =
                        progress.finished() && !replicating ? jobs.blockerAfterRegistration() : Optional.empty();
                waitingFor = Optional.of(blocked.orElse(registration.waitingFor(BootClock.nanos())));
                masterVersion.ifPresent(version -> pacing.onProgress(version, progress));
                if (progress.finished() && duration.isEmpty()) {
                    finished(Duration.ofNanos(BootClock.nanos() - startedAt));
                }
                if (progress.finished() && !replicating && blocked.isEmpty()) {
                    jobs.onRegistered();
                    replicating = true;
                    registration.replicationAllowed(BootClock.nanos());
                }
            } while (!progress.settled() && !closed.await(intervalMillis(), TimeUnit.MILLISECONDS));
        } finally {
            disconnect();
        }
    }

    private long intervalMillis() {
        if (!progress.writable()) {
            return CONNECT_INTERVAL_MILLIS;
        }
        return progress.spaceKnown() ? INTERVAL_MILLIS : SPACE_INTERVAL_MILLIS;
    }

    private void sample(Registration registration) {
        try {
            if (probe.isEmpty()) {
                probe = Optional.of(endpoint.probeMaster(REQUEST_TIMEOUT));
                masterVersion = Optional.of(probe.get().version());
            }
            ChunkserverList chunkservers = probe.get().chunkservers();
            chunkservers.unusable().stream()
                    .filter(server -> server.connected() && askedForDisks.add(server.socketAddress()))
                    .forEach(server -> Workers.startVirtual("check-disks", () -> checkDisks(server)));
            diskless.forEach(registration::hasLostAllDisks);
            if (!progress.spaceKnown()) {
                registration.observeSpace(chunkservers, probe.get().info().totalBytes());
            }
            registration.observe(chunkservers, probe.get().chunkProgress(), BootClock.nanos());
        } catch (ProtocolException e) {
            report("could not decode the chunk registration progress reported by "
                    + "mfsmaster, so recovery will end only when its timeouts expire: " + e.getMessage());
            disconnect();
        } catch (IOException e) {
            // An unresponsive mfsmaster is reported by the health check.
            LOG.log(Level.DEBUG, () -> "could not poll the chunk registration progress: " + e.getMessage());
            registration.unreachable(BootClock.nanos());
            disconnect();
        }
    }

    /** In mfsmaster's list, a chunkserver that has lost all its disks looks like one that is still scanning them. */
    private void checkDisks(ChunkserverList.Chunkserver server) {
        try (ChunkserverProbe chunkserver = known.connect(server.socketAddress())) {
            if (chunkserver.disks() == ChunkserverProbe.Disks.NONE) {
                diskless.add(server.endpoint());
            }
        } catch (IOException e) {
            LOG.log(Level.INFO, "assuming that {0} is scanning its disks: {1}", server.endpoint(), e.getMessage());
        }
    }

    private void finished(Duration elapsed) {
        duration = Optional.of(elapsed);
        LOG.log(
                progress.chunkserversConnected() < progress.chunkserversExpected() ? Level.WARNING : Level.INFO,
                "chunk registration finished after {0} ms: {1} of {2} chunkservers, {3} of {4} chunk copies",
                elapsed.toMillis(),
                progress.chunkserversConnected(),
                progress.chunkserversExpected(),
                progress.copiesRegistered(),
                progress.copiesExpected());
    }

    private void report(String message) {
        if (!problem.equals(Optional.of(message))) {
            LOG.log(Level.ERROR, message);
        }
        problem = Optional.of(message);
    }

    private void disconnect() {
        try {
            if (probe.isPresent()) {
                probe.get().close();
            }
        } catch (IOException e) {
            LOG.log(Level.DEBUG, () -> "could not close the connection to mfsmaster: " + e.getMessage());
        }
        probe = Optional.empty();
    }
}
