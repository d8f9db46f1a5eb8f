package org.mfsha.agent.standby.state;

import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.mfsha.agent.cluster.PeerTable;
import org.mfsha.agent.leader.ActiveMaster;
import org.mfsha.agent.master.standby.Standby;
import org.mfsha.agent.standby.state.ReplicaState.Hot;
import org.mfsha.agent.standby.state.ReplicaState.NoData;
import org.mfsha.agent.standby.state.ReplicaState.OnDisk;
import org.mfsha.agent.standby.state.ReplicaState.Receiving;
import org.mfsha.agent.standby.state.ReplicaState.Serving;
import org.mfsha.core.history.Position;
import org.mfsha.node.storage.AcknowledgedPositionFile;
import org.mfsha.node.storage.ColdStartMarker;

/**
 * Owns the state of this node's replica. These are all legal transitions:
 *
 * <pre>
 * onScanned       NoData                          -&gt; OnDisk
 * startReceiving  NoData, OnDisk                  -&gt; Receiving
 * onLoaded        NoData, OnDisk, Receiving, Hot  -&gt; Hot
 * startServing    Hot                             -&gt; Serving
 * unload          Receiving, Hot, Serving         -&gt; OnDisk
 * replaceFiles    OnDisk                          -&gt; OnDisk
 * discard         OnDisk, Receiving, Hot          -&gt; NoData
 * </pre>
 *
 * <p>Any thread may read. A change throws {@link IllegalStateException} if it is not made on the {@link ReplicaThread},
 * or if it starts from another state. The caller releases the resources of the previous state.
 */
public final class ReplicaLifecycle {
    private final ColdStartMarker coldStart;
    private final AcknowledgedPositionFile acknowledged;
    private final PeerTable peers;
    private volatile ReplicaState state = new NoData();
    private volatile boolean isListening;
    private volatile String notReadyReason = "starting";
    private volatile Optional<FollowedLeader> followedLeader = Optional.empty();
    private volatile Optional<PendingRollback> rollback = Optional.empty();

    /**
     * A rollback that is stopping mfsmaster, or is restoring the metadata.
     *
     * @param version the version that the restored metadata will have
     * @param stopped completed when this node has stopped serving
     */
    public record PendingRollback(long version, CompletableFuture<DiskData> stopped) {}

    public ReplicaLifecycle(PeerTable peers, ColdStartMarker coldStart, AcknowledgedPositionFile acknowledged) {
        this.acknowledged = acknowledged;
        this.coldStart = coldStart;
        this.peers = peers;
    }

    /** Records the files that the agent has found at its start. */
    public void onScanned(DiskData data) {
        enter(new OnDisk(data), NoData.class);
    }

    /** Starts to store the leader's entries, while no mfsmaster has loaded the files. */
    public void startReceiving(ReceivedLog log) {
        enter(new Receiving(log), NoData.class, OnDisk.class);
    }

    /** Makes a loaded standby the replica. It may replace another standby. */
    public void onLoaded(Standby standby) {
        enter(new Hot(standby), NoData.class, OnDisk.class, Receiving.class, Hot.class);
    }

    /** Records that the hot standby's takeover can no longer be undone, and that its mfsmaster listens. */
    public void onListening() {
        ReplicaThread.requireCurrent();
        isListening = true;
    }

    /**
     * Returns the entries that other nodes can fetch. A takeover counts as serving from {@link #onListening} on: its
     * first replies wait for a standby, which can then fetch the takeover entries and connect while the leader's tasks
     * are still starting.
     */
    public AvailableLog availableLog() {
        ReplicaState current = state;
        boolean hasTakenOver = isListening && current.equals(state);
        AvailableLog log = current.availableLog();
        return hasTakenOver ? new AvailableLog(log.lineage(), true, log.changelogs()) : log;
    }

    /** Completes a takeover. */
    public void startServing(ActiveMaster master) {
        enter(new Serving(master), Hot.class);
    }

    /** Keeps only the files, from which a new standby can be built. A pending rollback then continues. */
    public void unload(DiskData data) {
        enter(new OnDisk(data), Receiving.class, Hot.class, Serving.class);
        rollback.ifPresent(pending -> pending.stopped().complete(data));
    }

    /** Records that the files were truncated, scanned again, or restored by a rollback. */
    public void replaceFiles(DiskData data) {
        enter(new OnDisk(data), OnDisk.class);
    }

    /** Forgets a replica that is not part of the committed history. */
    public void discard() {
        enter(new NoData(), OnDisk.class, Receiving.class, Hot.class);
    }

    private void enter(ReplicaState next, Class<?>... legalSources) {
        ReplicaThread.requireCurrent();
        if (!List.of(legalSources).contains(state.getClass())) {
            throw new IllegalStateException("the replica cannot change from " + state + " to " + next);
        }
        isListening = false;
        state = next;
    }

    /** Returns the current state. */
    public ReplicaState state() {
        return state;
    }

    /** Returns why this node has no hot standby. Meaningful only while it has none. */
    public String notReadyReason() {
        return notReadyReason;
    }

    /** Sets the {@link #notReadyReason}. */
    public void explain(String reason) {
        ReplicaThread.requireCurrent();
        notReadyReason = reason;
    }

    /** Returns the leader that the core has last named, even if it is unreachable; empty once this node takes over. */
    public Optional<FollowedLeader> followedLeader() {
        return followedLeader;
    }

    /** Sets the {@link #followedLeader}. */
    public void follow(Optional<FollowedLeader> leader) {
        ReplicaThread.requireCurrent();
        followedLeader = leader;
    }

    /** Returns whether {@code mfsha rollback} has stopped mfsmaster, and has not restored the metadata yet. */
    public boolean isRollingBack() {
        return rollback.isPresent();
    }

    /** Starts or ends a rollback. */
    public void setRollback(Optional<PendingRollback> pending) {
        ReplicaThread.requireCurrent();
        rollback = pending;
    }

    /** Returns the record of whether this host has lost power. */
    public ColdStartMarker coldStart() {
        return coldStart;
    }

    /** Returns the record of the entries that this node has acknowledged, except on the current stream. */
    public AcknowledgedPositionFile acknowledged() {
        return acknowledged;
    }

    /**
     * Records that the cluster may rely on the whole log of a node that does not follow a leader, such as a former
     * leader. After a power failure, the files may show entries that they do not contain, so nothing is recorded.
     */
    public void acknowledgeOwnLog() {
        ReplicaState current = state;
        if (current.ifFollowing().isEmpty() && !coldStart.isCold()) {
            acknowledged.include(current.position(), current.lineage());
        }
    }

    /** Returns the MooseFS version of the followed leader's mfsmaster, or empty if it is unknown. */
    public Optional<String> leaderMasterVersion() {
        return followedLeader.map(leader -> leader.leader().id()).flatMap(peers::masterVersion);
    }

    /**
     * Returns the position to report once mfsmaster has stopped. During a rollback, it is so high that no other node
     * can be elected.
     */
    public Position finalPosition() {
        Position position = state.position();
        return rollback.map(pending -> new Position(position.epoch(), pending.version()))
                .orElse(position);
    }
}
