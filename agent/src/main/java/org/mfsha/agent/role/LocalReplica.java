package org.mfsha.agent.role;

import java.io.IOException;
import java.util.Optional;
import java.util.function.LongSupplier;
import org.mfsha.agent.master.standby.Standby;
import org.mfsha.agent.replication.state.ReplicaThread;
import org.mfsha.agent.serving.ActiveMaster;
import org.mfsha.agent.serving.Adoption;
import org.mfsha.agent.serving.TakeoverRequest;
import org.mfsha.core.history.Lineage;
import org.mfsha.core.history.Position;

/**
 * This node's replica, as far as the {@link LeaderController} needs it. The {@code replication} package implements it.
 * The methods must be called on the {@link ReplicaThread}, unless they state otherwise.
 */
public interface LocalReplica {
    /**
     * A hot standby that no longer receives changelog entries.
     *
     * @param adoption present if its source was an unmanaged mfsmaster, which is no longer running
     */
    record Detached(Standby standby, Optional<Adoption.Result> adoption) {}

    /** Abandons the fetch of changelog entries that is in progress, if any. May be called on any thread. */
    void abandonFetch();

    /** Returns the serving master, or empty if the replica is not being served. May be called on any thread. */
    Optional<ActiveMaster> activeMaster();

    /** Returns the log position. */
    Position position();

    /** Returns whether the host has lost power or crashed since this node last served or followed a leader. */
    boolean isColdStart();

    /**
     * Ends the standby role. If the standby replicates from an unmanaged mfsmaster, runs the {@link Adoption} first.
     *
     * @param leaseUntilNanos supplies the current lease expiry on {@code CLOCK_BOOTTIME}
     * @throws IOException if there is no hot standby or the adoption has failed; there is nothing to undo
     */
    Detached detachStandby(TakeoverRequest request, LongSupplier leaseUntilNanos)
            throws IOException, InterruptedException;

    /** Records that the detached standby is now the serving master. */
    void onServing(ActiveMaster activeMaster);

    /**
     * Closes the detached standby after a takeover that served no client, and removes the new epoch and the takeover
     * entries from its replica. The data that preceded them is used to build a new replica.
     *
     * @param lineage the lineage of the failed takeover
     */
    void undo(Standby standby, Lineage lineage, String reason);

    /** Records that only the files of the serving master remain. The caller then closes it. */
    void onStoppedServing(ActiveMaster activeMaster, String reason);

    /** Takes the next steps of the standby role, unless the replica is being served, and notifies the core. */
    void reconcile() throws IOException;
}
