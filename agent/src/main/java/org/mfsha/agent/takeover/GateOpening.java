package org.mfsha.agent.takeover;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.Optional;
import org.mfsha.agent.leader.health.HangDetector;
import org.mfsha.agent.master.standby.Standby;
import org.mfsha.agent.vip.VirtualIp;
import org.mfsha.linux.BootClock;
import org.mfsha.moosefs.files.ChangelogFile;
import org.mfsha.moosefs.files.ChangelogFollower;
import org.mfsha.moosefs.takeover.TakeoverEntries;
import org.mfsha.moosefs.takeover.clients.InheritedState;
import org.mfsha.moosefs.takeover.clients.PreviousMounts;

/**
 * Opens the gate of a standby that {@link StandbyPromotion} has prepared, and waits until mfsmaster is listening. This
 * is the point of no return of a takeover. Not thread-safe.
 *
 * <p>With the gate open, mfsmaster may serve clients at any moment. An exception therefore proves nothing, and must not
 * make the caller undo the epoch: only the result {@link NeverServed} permits that. No method of this class declares an
 * {@link IOException} ({@code ArchitectureTest}), so the compiler rejects a new step whose failure is not handled.
 */
public final class GateOpening {
    private static final Logger LOG = System.getLogger(GateOpening.class.getName());
    private static final Duration LISTEN_POLL_INTERVAL = Duration.ofMillis(10);

    private final Standby standby;
    private final VirtualIp virtualIp;
    private final StandbyPromotion.Lease lease;
    private final Duration startTimeout;
    private final ChangelogFile leaderLog;
    private final TakeoverEntries.Plan plan;
    private final PhaseTimer phases;

    /** The result of opening the gate. */
    public sealed interface Outcome permits Irrevocable, NeverServed {}

    /**
     * States that mfsmaster may have served clients, so the epoch must be kept.
     *
     * @param leaderLog the first segment of the leader log, still empty
     * @param inherited the activity of the previous master's clients
     * @param idsAreSafe see {@link TakeoverEntries.Plan#idsAreSafe}
     * @param mounts the sessions of the previous master
     */
    public record Irrevocable(
            ChangelogFile leaderLog, InheritedState inherited, boolean idsAreSafe, PreviousMounts mounts)
            implements Outcome {}

    /**
     * States that mfsmaster has exited, or was killed because it hung, and has neither been seen listening nor written
     * an entry. The caller must undo the epoch.
     */
    public record NeverServed(IOException cause) implements Outcome {}

    GateOpening(
            Standby standby,
            VirtualIp virtualIp,
            StandbyPromotion.Lease lease,
            Duration startTimeout,
            ChangelogFile leaderLog,
            TakeoverEntries.Plan plan,
            PhaseTimer phases) {
        this.standby = standby;
        this.virtualIp = virtualIp;
        this.lease = lease;
        this.startTimeout = startTimeout;
        this.leaderLog = leaderLog;
        this.plan = plan;
        this.phases = phases;
    }

    /**
     * Opens the gate. Returns when mfsmaster is listening and the virtual IP has been announced, or when mfsmaster has
     * failed. Must be called only once. After any exception, the caller must kill mfsmaster and keep the epoch.
     */
    public Outcome open() throws InterruptedException {
        boolean listening = false;
        try {
            standby.openGate();
            Optional<IOException> failure = awaitListening();
            if (failure.isPresent()) {
                // An mfsmaster that only appears to hang could serve a client after its changelog has been read.
                standby.master().close();
                if (!mayHaveServed(failure.get())) {
                    return new NeverServed(failure.get());
                }
            }
            clearMarker();
            listening = true;
        } finally {
            if (!listening) {
                closeLeaderLog();
            }
        }
        phases.endPhase("open-gate-to-listening");

        unblockClients();
        virtualIp.announcements().announce();
        phases.endPhase("announce");
        return new Irrevocable(leaderLog, plan.inherited(), plan.idsAreSafe(), plan.mounts());
    }

    /**
     * Polls the client port, which is the last one that mfsmaster opens (init.h, 3.0.117 to 4.59.2).
     * mfsmaster's startup log line only shortens the wait. An mfsmaster that uses the CPU is still replaying, which any
     * other candidate would have to do as well.
     *
     * @return the failure if mfsmaster has exited or hangs, or empty if it is listening
     */
    private Optional<IOException> awaitListening() throws InterruptedException {
        var detector = new HangDetector(() -> startTimeout, 0, BootClock.nanos());
        while (true) {
            boolean initialized;
            try {
                initialized = standby.master().awaitInitialized(LISTEN_POLL_INTERVAL);
            } catch (IOException exited) {
                return Optional.of(exited);
            }
            if (initialized || isListening()) {
                return Optional.empty();
            }
            long now = BootClock.nanos();
            detector.recordCpuTime(standby.master().cpuTime(), now);
            if (lease.expiryNanos() <= now && !standby.master().stopped().isDone()) {
                detector.recordReply(now); // mfsmaster is suspended until the lease is renewed or the leadership ends.
            } else if (detector.isHung(now)) {
                return Optional.of(new IOException("mfsmaster did not start listening within "
                        + detector.timeSinceReply(now).toMillis() + " ms, and appears to hang"));
            }
            phases.recordProgress();
        }
    }

    /** Fails with an unchecked exception if the answer is unknown, because clients may then have been served. */
    private boolean isListening() {
        try {
            return virtualIp.listeners().isListening(standby.pid());
        } catch (IOException e) {
            throw new UncheckedIOException("could not determine whether mfsmaster is listening", e);
        }
    }

    /**
     * Returns whether a failed mfsmaster has written changelog entries. It may have acknowledged them to clients, even
     * if it died before it was seen listening. Fails with an unchecked exception if the answer is unknown.
     */
    private boolean mayHaveServed(IOException failure) {
        try (var reader = ChangelogFollower.from(standby.replica().directory(), standby.nextVersion())) {
            if (reader.next().isEmpty()) {
                return false;
            }
        } catch (IOException unreadable) {
            unreadable.addSuppressed(failure);
            throw new UncheckedIOException("could not determine whether mfsmaster has written entries", unreadable);
        }
        LOG.log(
                Level.WARNING,
                "mfsmaster was not seen listening, but it has written changelog entries "
                        + "and may have served clients; continuing the takeover: {0}",
                failure.getMessage());
        return true;
    }

    /** Must succeed before other nodes get the takeover entries. */
    private void clearMarker() {
        try {
            standby.takeoverMarker().clear();
        } catch (IOException e) {
            throw new UncheckedIOException("could not record the end of the takeover", e);
        }
    }

    /** A failure is only logged, because the log is empty and the takeover has already failed. */
    private void closeLeaderLog() {
        try {
            leaderLog.close();
        } catch (IOException e) {
            LOG.log(Level.WARNING, "could not close the leader log after the failed takeover", e);
        }
    }

    /**
     * Unblocks the clients that were blocked during an adoption. A failure is only logged, because the epoch must no
     * longer be undone.
     */
    private void unblockClients() {
        try {
            virtualIp.firewall().unblockClients();
        } catch (IOException e) {
            LOG.log(Level.ERROR, "could not remove the firewall rule that blocks clients; it expires automatically", e);
        }
    }
}
