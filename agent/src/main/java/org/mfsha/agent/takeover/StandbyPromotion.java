package org.mfsha.agent.takeover;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import org.mfsha.agent.master.standby.Standby;
import org.mfsha.agent.vip.VirtualIp;
import org.mfsha.core.history.EpochRecord;
import org.mfsha.core.history.Lineage;
import org.mfsha.linux.BootClock;
import org.mfsha.moosefs.files.ChangelogFile;
import org.mfsha.moosefs.takeover.TakeoverEntries;
import org.mfsha.moosefs.takeover.ids.LostTail;
import org.mfsha.node.storage.TakeoverMarker;

/**
 * Performs the steps of a promotion that can be undone. They start after a quorum has accepted the new epoch, and end
 * before the gate is opened; see {@link GateOpening}.
 */
public final class StandbyPromotion {
    private static final long MILLIS_PER_SECOND = 1_000;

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
     * Persists the epoch, adds the virtual IP, and appends the takeover entries. The gate stays closed.
     *
     * @param lineage the lineage, whose last epoch is the one to serve in
     * @param lease supplies the current lease expiry, and is notified when the guard has received it
     * @param leaderLogFile the file in which to start the leader log
     * @param phases records the duration of each step
     * @return the remaining step, which the caller must run
     * @throws IOException if a step failed. No client was served, and the caller must undo the epoch
     */
    public GateOpening prepare(Standby standby, Lineage lineage, Lease lease, Path leaderLogFile, PhaseTimer phases)
            throws IOException, InterruptedException {
        EpochRecord epoch = lineage.last().orElseThrow();
        // The epoch may have been bumped before the node could serve. The record of a bumped epoch has no first version
        // of its own.
        long firstVersion = lineage.firstVersionOf(epoch.epoch());
        if (standby.nextVersion() < firstVersion) {
            throw new IOException("the standby was replaced during the election: its log ends at version "
                    + standby.nextVersion() + ", but this node was elected with version " + firstVersion);
        }
        Optional<String> inUse = virtualIp.listeners().portsInUse();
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

        standby.master().interposer().holdRegistrations();
        // The guard adds the virtual IP (native/guard/address.c), and sets its deadline.
        standby.master().serve(lease.expiryNanos());
        lease.onGuardArmed();
        standby.master().awaitVirtualIp(startTimeout);
        phases.endPhase("add-virtual-ip");

        TakeoverEntries.Plan plan = standby.appendTakeoverEntries(System.currentTimeMillis() / MILLIS_PER_SECOND, lost);
        if (revocable) {
            marker.openGate(replicaDir, epoch.epoch(), standby.changelog().sizeBytes());
        }
        // All steps that can fail must precede the opening of the gate: once clients are served, entries can be
        // salvaged but not undone.
        ChangelogFile leaderLog = ChangelogFile.open(leaderLogFile, standby.nextVersion());
        phases.endPhase("append-takeover-entries");

        return new GateOpening(standby, virtualIp, lease, startTimeout, leaderLog, plan, phases);
    }
}
