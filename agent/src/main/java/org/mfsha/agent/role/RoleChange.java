package org.mfsha.agent.role;

import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.util.Optional;
import java.util.function.LongSupplier;
import org.mfsha.agent.cluster.KnownConnections;
import org.mfsha.agent.master.MasterProcess;
import org.mfsha.agent.master.standby.Standby;
import org.mfsha.agent.replication.StandbyController;
import org.mfsha.agent.replication.loading.UnmanagedMaster;
import org.mfsha.agent.replication.state.DiskData;
import org.mfsha.agent.replication.state.EpochUndo;
import org.mfsha.agent.replication.state.ReplicaLifecycle;
import org.mfsha.agent.replication.state.ReplicaThread;
import org.mfsha.agent.replication.stream.ReplicationStream;
import org.mfsha.agent.serving.ActiveMaster;
import org.mfsha.agent.serving.Adoption;
import org.mfsha.agent.serving.TakeoverRequest;
import org.mfsha.agent.serving.vip.VirtualIp;
import org.mfsha.agent.storage.QuarantineMarker;
import org.mfsha.agent.workers.Failures;
import org.mfsha.core.history.Lineage;
import org.mfsha.core.history.Position;
import org.mfsha.moosefs.files.MetadataException;

/** Moves this node's replica from the standby role to the leader role and back, as the leader role requests. */
final class RoleChange implements LocalReplica {
    private static final Logger LOG = System.getLogger(RoleChange.class.getName());

    private final ReplicaLifecycle lifecycle;
    private final ReplicaThread thread;
    private final StandbyController standbyController;
    private final UnmanagedMaster unmanagedMaster;
    private final EpochUndo epochUndo;
    private final VirtualIp virtualIp;
    private final KnownConnections knownConnections;

    RoleChange(
            ReplicaLifecycle lifecycle,
            ReplicaThread thread,
            StandbyController standbyController,
            UnmanagedMaster unmanagedMaster,
            EpochUndo epochUndo,
            VirtualIp virtualIp,
            KnownConnections knownConnections) {
        this.lifecycle = lifecycle;
        this.thread = thread;
        this.standbyController = standbyController;
        this.unmanagedMaster = unmanagedMaster;
        this.epochUndo = epochUndo;
        this.virtualIp = virtualIp;
        this.knownConnections = knownConnections;
    }

    @Override
    public void abandonFetch() {
        standbyController.abandonFetch();
    }

    @Override
    public Optional<ActiveMaster> activeMaster() {
        return lifecycle.state().ifServing();
    }

    @Override
    public Position position() {
        return lifecycle.finalPosition();
    }

    @Override
    public boolean isColdStart() {
        return lifecycle.coldStart().isCold();
    }

    @Override
    public Detached detachStandby(TakeoverRequest request, LongSupplier leaseUntilNanos)
            throws IOException, InterruptedException {
        standbyController.leaveStandbyRole();
        Optional<Standby> standby = lifecycle.state().ifHot();
        Optional<MasterProcess> unmanaged = standby.flatMap(unmanagedMaster::sourceOf);
        Optional<Adoption.Result> adoption = unmanaged.isPresent()
                ? Optional.of(adopt(unmanaged.get(), standby.orElseThrow(), request, leaseUntilNanos))
                : Optional.empty();
        standbyController.replicator().stop();
        return new Detached(
                standby.orElseThrow(() -> new IOException("this node no longer has a hot standby")), adoption);
    }

    /**
     * Stops the unmanaged mfsmaster so that the standby can replace it transparently for its clients.
     *
     * @throws IOException if the adoption fails or is no longer approved; the unmanaged mfsmaster keeps serving if it
     *     is still alive
     */
    private Adoption.Result adopt(
            MasterProcess unmanaged, Standby standby, TakeoverRequest request, LongSupplier leaseUntilNanos)
            throws IOException, InterruptedException {
        try {
            ReplicationStream stream = standbyController.replicator().stream().orElseThrow();
            Optional<String> blocker = unmanagedMaster.blocker();
            if (blocker.isPresent()) {
                throw new IOException("the adoption is no longer approved for this node: " + blocker.get());
            }
            return new Adoption(unmanaged, stream, virtualIp, knownConnections)
                    .run(standby, request.epoch(), leaseUntilNanos, request.phases());
        } catch (IOException | RuntimeException e) {
            LOG.log(Level.ERROR, "could not adopt the unmanaged mfsmaster", e);
            String reason = Failures.message(e);
            unmanagedMaster.adoptionFailed(reason);
            if (e instanceof MetadataException) {
                thread.run(
                        "replace a standby that is missing changelog entries",
                        () -> standbyController.onStandbyFailed(standby, reason, true));
            }
            throw new IOException(reason, e);
        }
    }

    @Override
    public void onServing(ActiveMaster activeMaster) {
        lifecycle.startServing(activeMaster);
        unmanagedMaster.disableAdoption();
    }

    @Override
    public void undo(Standby standby, Lineage lineage, String reason) {
        standbyController.recordRejectedEntry(standby);
        Lineage previousLineage = lineage.beforeLatestLog();
        long end = lineage.firstVersionOf(lineage.epoch());
        lifecycle.explain("rebuilding the replica after a failed takeover: " + reason);
        lifecycle.unload(DiskData.of(standby).truncatedAt(end, previousLineage));
        try {
            standby.close();
        } catch (IOException | RuntimeException e) {
            LOG.log(Level.ERROR, "could not close the standby after the failed takeover", e);
        }
        var marker = new QuarantineMarker(end, "the takeover for epoch " + lineage.epoch() + " failed: " + reason);
        epochUndo.add(standby.replica().directory(), marker, previousLineage);
    }

    @Override
    public void onStoppedServing(ActiveMaster activeMaster, String reason) {
        DiskData data = DiskData.of(activeMaster);
        lifecycle.unload(data);
        lifecycle.explain(lifecycle.isRollingBack() ? "rolling the metadata back" : "stopped serving: " + reason);
    }

    @Override
    public void reconcile() throws IOException {
        standbyController.reconcile();
    }
}
