package org.mfsha.agent.serving;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import org.mfsha.agent.master.standby.Standby;
import org.mfsha.agent.serving.vip.VirtualIp;
import org.mfsha.agent.storage.TakeoverMarker;
import org.mfsha.agent.workers.Timeouts;
import org.mfsha.core.history.EpochRecord;
import org.mfsha.core.history.Lineage;
import org.mfsha.linux.BootClock;
import org.mfsha.moosefs.files.ChangelogFile;
import org.mfsha.moosefs.files.ChangelogFollower;
import org.mfsha.moosefs.takeover.TakeoverEntries;
import org.mfsha.moosefs.takeover.clients.InheritedState;
import org.mfsha.moosefs.takeover.clients.PreviousMounts;
import org.mfsha.moosefs.takeover.ids.LostTail;
import org.mfsha.moosefs.wire.MasterProbe;

/**
 * Promotes a standby to the serving master. This is the final part of a takeover: it starts after a quorum has accepted
 * the new epoch, and ends when mfsmaster is listening.
 */
public final class StandbyPromotion {
    private static final Logger LOG = System.getLogger(StandbyPromotion.class.getName());
    private static final long MILLIS_PER_SECOND = 1_000;
    private static final Duration LISTEN_POLL_INTERVAL = Duration.ofMillis(10);

    private final VirtualIp virtualIp;
    private final Duration startTimeout;
    private final LostTail lost;

    /**
     * Prepares a takeover.
     *
     * @param virtualIp the virtual IP
     * @param startTimeout how long mfsmaster may neither listen nor use the CPU after the gate is opened; also
     *     limits the waits for the lease and for the virtual IP
     * @param lost the entries of the previous master that the standby lacks
     */
    public StandbyPromotion(VirtualIp virtualIp, Duration startTimeout, LostTail lost) {
        this.virtualIp = virtualIp;
        this.startTimeout = startTimeout;
        this.lost = lost;
    }

    /**
     * The result of a successful takeover.
     *
     * @param leaderLog the first segment of the leader log, still empty
     * @param inherited the activity of the previous master's clients
     * @param idsAreSafe see {@link TakeoverEntries.Plan#idsAreSafe}
     * @param mounts the sessions of the previous master
     */
    public record Result(
            ChangelogFile leaderLog, InheritedState inherited, boolean idsAreSafe, PreviousMounts mounts) {}

    /** The leader's lease, which continues to be renewed during the takeover. */
    public interface Lease {
        /** Returns the current lease expiry on {@code CLOCK_BOOTTIME}. */
        long expiryNanos();

        /** Waits until the expiry may have changed. Returns false on timeout, or if no renewal can follow. */
        default boolean awaitChange(Duration timeout) throws InterruptedException {
            return false;
        }

        /**
         * Called when the guard has started to enforce the lease. Later renewals must be sent directly to the guard.
         */
        void onGuardArmed();
    }

    /**
     * Promotes the standby. Returns when its mfsmaster is listening and the virtual IP has been announced.
     *
     * @param lineage the lineage, whose last epoch is the one to serve in
     * @param lease supplies the current lease expiry, and is notified when the guard has received it
     * @param leaderLogFile the file in which to start the leader log
     * @param proxied whether the recovery proxy receives the clients' connections
     * @param phases records the duration of each step
     * @return the state that is needed to start serving
     * @throws IOException if a step failed and no client was served; the caller must undo the epoch
     */
    public Result run(
            Standby standby, Lineage lineage, Lease lease, Path leaderLogFile, boolean proxied, PhaseTimer phases)
            throws IOException, InterruptedException {
        EpochRecord epoch = lineage.last().orElseThrow();
        // The epoch may have been bumped before the node could serve. The record of a bumped epoch has no first version
        // of its own.
        long firstVersion = lineage.firstVersionOf(epoch.epoch());
        if (standby.nextVersion() < firstVersion) {
            throw new IOException("the standby was replaced during the election: its log ends at version "
                    + standby.nextVersion() + ", but this node was elected with version " + firstVersion);
        }
        Optional<String> inUse = virtualIp.portsInUse();
        if (inUse.isPresent()) {
            // Once the virtual IP is on this host, clients would mistake that program for the master until our
            // mfsmaster fails to bind.
            throw new IOException(inUse.get());
        }
        // Do not enter the epoch without a lease: another node may be the leader, and could then no longer prove that
        // nothing was served here. Wait for a renewal, because a failed takeover must load the metadata again.
        while (lease.expiryNanos() <= BootClock.nanos()) {
            if (!lease.awaitChange(startTimeout)) {
                throw new IOException("the lease expired before the takeover could start for epoch " + epoch.epoch());
            }
        }
        standby.requireReservableInodes(lost);
        TakeoverMarker marker = standby.takeoverMarker();
        Path replicaDir = standby.replica().directory();
        // Not so after an adoption: the unmanaged master may have acknowledged entries after the epoch's first version.
        boolean revocable = !standby.lineage().records().isEmpty();
        if (revocable) {
            marker.begin(replicaDir, epoch.epoch());
        }
        // Persist the epoch before serving in it. If a leader's data has an older epoch, that proves that it never
        // served in this one.
        standby.enterEpoch(lineage);
        phases.endPhase("enter-epoch");

        standby.master().serve(lease.expiryNanos());
        lease.onGuardArmed();
        standby.master().awaitVirtualIp(Timeouts.longerInTests(startTimeout));
        phases.endPhase("add-virtual-ip");

        TakeoverEntries.Plan plan =
                standby.appendTakeoverEntries(System.currentTimeMillis() / MILLIS_PER_SECOND, lost, proxied);
        if (revocable) {
            marker.openGate(replicaDir, epoch.epoch(), standby.changelog().sizeBytes());
        }
        // All steps that can fail must precede the opening of the gate: once clients are served, entries can be
        // salvaged but not undone.
        ChangelogFile leaderLog = ChangelogFile.open(leaderLogFile, standby.nextVersion());
        phases.endPhase("append-takeover-entries");

        boolean listening = false;
        try {
            standby.openGate();
            awaitListeningOrServed(standby, lease, phases);
            clear(marker);
            listening = true;
        } finally {
            if (!listening) {
                leaderLog.close();
            }
        }
        return announce(leaderLog, plan, proxied, phases);
    }

    /** Runs when clients may have been served, so it must not declare an {@link IOException}. */
    private Result announce(ChangelogFile leaderLog, TakeoverEntries.Plan plan, boolean proxied, PhaseTimer phases)
            throws InterruptedException {
        phases.endPhase("open-gate-to-listening");

        unblockClients();
        if (!proxied) {
            // Nothing else keeps an early request for a locked chunk from crashing mfsmaster.
            Thread.sleep(MasterProbe.initialize(virtualIp.clientEndpoint()));
        }
        virtualIp.announce();
        phases.endPhase("announce");
        return new Result(leaderLog, plan.inherited(), plan.idsAreSafe(), plan.mounts());
    }

    /**
     * Must succeed before other nodes get the takeover entries. An {@link IOException} would signal that no client was
     * served.
     */
    private static void clear(TakeoverMarker marker) {
        try {
            marker.clear();
        } catch (IOException e) {
            throw new UncheckedIOException("could not record the end of the takeover", e);
        }
    }

    /**
     * Unblocks the clients that were blocked during an adoption. A failure is only logged, because the epoch must no
     * longer be undone.
     */
    private void unblockClients() {
        try {
            virtualIp.unblockClients();
        } catch (IOException e) {
            LOG.log(Level.ERROR, "could not remove the firewall rule that blocks clients; it expires automatically", e);
        }
    }

    /**
     * Waits until mfsmaster is listening. Also succeeds if mfsmaster has written changelog entries: it may have
     * acknowledged them to clients, even if it died before it was seen listening.
     */
    private void awaitListeningOrServed(Standby standby, Lease lease, PhaseTimer phases)
            throws IOException, InterruptedException {
        try {
            awaitListening(standby, lease, phases);
        } catch (IOException e) {
            if (!hasWrittenEntries(standby, e)) {
                throw e;
            }
            LOG.log(
                    Level.WARNING,
                    "mfsmaster was not seen listening, but it has written changelog entries "
                            + "and may have served clients; continuing the takeover: {0}",
                    e.getMessage());
        }
    }

    private static boolean hasWrittenEntries(Standby standby, IOException failure) {
        try (var reader = ChangelogFollower.from(standby.replica().directory(), standby.nextVersion())) {
            return !reader.next().isEmpty();
        } catch (IOException unreadable) {
            failure.addSuppressed(unreadable);
            return false;
        }
    }

    /**
     * Polls the client port, which is the last one that mfsmaster opens (init.h, 3.0.117 to 4.59.2).
     * mfsmaster's startup log line only shortens the wait. An mfsmaster that uses the CPU is still replaying, which any
     * other candidate would have to do as well.
     */
    private void awaitListening(Standby standby, Lease lease, PhaseTimer phases)
            throws IOException, InterruptedException {
        var detector = new HangDetector(() -> startTimeout, 0, BootClock.nanos());
        while (!standby.master().awaitInitialized(LISTEN_POLL_INTERVAL) && !isListening(standby)) {
            long now = BootClock.nanos();
            detector.recordCpuTime(standby.master().cpuTime(), now);
            if (lease.expiryNanos() <= now && !standby.master().stopped().isDone()) {
                detector.recordReply(now); // mfsmaster is suspended until the lease is renewed or the leadership ends.
            } else if (detector.isHung(now)) {
                throw new IOException("mfsmaster did not start listening within "
                        + detector.timeSinceReply(now).toMillis() + " ms, and appears to hang");
            }
            phases.recordProgress();
        }
    }

    /**
     * Returns whether mfsmaster is listening. Fails with an unchecked exception, because an {@link IOException} would
     * signal that no client was served, which is unknown in that case.
     */
    private boolean isListening(Standby standby) {
        try {
            return virtualIp.isListening(standby.pid());
        } catch (IOException e) {
            throw new UncheckedIOException("could not determine whether mfsmaster is listening", e);
        }
    }
}
