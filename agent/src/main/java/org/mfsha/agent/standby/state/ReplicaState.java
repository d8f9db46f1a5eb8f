package org.mfsha.agent.standby.state;

import java.util.List;
import java.util.Optional;
import org.mfsha.agent.backup.archive.ActiveFiles;
import org.mfsha.agent.leader.ActiveMaster;
import org.mfsha.agent.master.standby.ReplicaLog;
import org.mfsha.agent.master.standby.Standby;
import org.mfsha.core.history.Lineage;
import org.mfsha.core.history.Position;
import org.mfsha.core.protocol.ReplicaStatus;

/** The state of this node's copy of the metadata: absent, only on disk, loaded by a hot standby, or being served. */
public sealed interface ReplicaState {
    /** This node has no usable metadata. */
    record NoData() implements ReplicaState {}

    /** The files of a former leader or standby are on disk, but no mfsmaster has loaded them. */
    record OnDisk(DiskData data) implements ReplicaState {}

    /** No mfsmaster has loaded the files yet, but the leader's entries can be appended to them. */
    record Receiving(ReceivedLog log) implements ReplicaState {}

    /** A standby mfsmaster has loaded the metadata. */
    record Hot(Standby standby) implements ReplicaState {}

    /** This node's mfsmaster is the serving master. */
    record Serving(ActiveMaster activeMaster) implements ReplicaState {}

    /** Returns the replica status for this state. */
    default ReplicaStatus status() {
        return switch (this) {
            case NoData _ -> ReplicaStatus.EMPTY;
            case OnDisk(DiskData data) -> new ReplicaStatus(data.position(), data.metadataId(), false);
            case Receiving(ReceivedLog log) -> new ReplicaStatus(log.position(), log.metadataId(), false);
            case Hot(Standby standby) ->
                new ReplicaStatus(
                        standby.position(),
                        standby.replica().metadataId(),
                        !standby.exited().isDone());
            case Serving(ActiveMaster activeMaster) ->
                new ReplicaStatus(activeMaster.position(), activeMaster.metadataId(), false);
        };
    }

    /** Returns the epochs of this node's log. */
    default Lineage lineage() {
        return switch (this) {
            case NoData _ -> Lineage.EMPTY;
            case OnDisk(DiskData data) -> data.lineage();
            case Receiving(ReceivedLog log) -> log.lineage();
            case Hot(Standby standby) -> standby.lineage();
            case Serving(ActiveMaster activeMaster) -> activeMaster.lineage();
        };
    }

    /** Returns the changelog entries that other nodes can fetch. */
    default AvailableLog availableLog() {
        return switch (this) {
            case NoData _ -> AvailableLog.NONE;
            case OnDisk(DiskData data) ->
                new AvailableLog(data.lineage(), false, data.readableLogs(), data.nextVersion());
            case Receiving(ReceivedLog log) -> new OnDisk(log.snapshot()).availableLog();
            case Hot(Standby standby) -> {
                // The end is read before the lineage, so that the lineage includes the epochs of all entries up to it.
                long end = standby.position().version();
                yield new AvailableLog(standby.lineage(), false, List.of(standby.changelog()), end);
            }
            case Serving(ActiveMaster activeMaster) ->
                new AvailableLog(activeMaster.lineage(), true, activeMaster.changelogs());
        };
    }

    /** Returns the files that the running mfsmaster uses, for archiving; empty if no mfsmaster is running. */
    default Optional<ActiveFiles> activeFiles() {
        return switch (this) {
            case Hot(Standby standby) ->
                Optional.of(new ActiveFiles(
                        standby.replica().directory(), standby.lineage(), List.of(standby.changelog())));
            case Serving(ActiveMaster activeMaster) ->
                Optional.of(
                        new ActiveFiles(activeMaster.directory(), activeMaster.lineage(), activeMaster.changelogs()));
            case NoData _, OnDisk _, Receiving _ -> Optional.empty();
        };
    }

    /** Returns the log position. */
    default Position position() {
        return status().position();
    }

    /** Returns the serving master, or empty in any other state. */
    default Optional<ActiveMaster> ifServing() {
        return this instanceof Serving(ActiveMaster activeMaster) ? Optional.of(activeMaster) : Optional.empty();
    }

    /** Returns the log that can follow a leader, or empty if there is none. */
    default Optional<ReplicaLog> ifFollowing() {
        return this instanceof Receiving(ReceivedLog log) ? Optional.of(log) : ifHot().map(standby -> standby);
    }

    /** Returns the current contents of the files if no mfsmaster has loaded them. */
    default Optional<DiskData> ifUnloaded() {
        return switch (this) {
            case OnDisk(DiskData data) -> Optional.of(data);
            case Receiving(ReceivedLog log) -> Optional.of(log.snapshot());
            case NoData _, Hot _, Serving _ -> Optional.empty();
        };
    }

    /** Returns the hot standby, or empty in any other state. */
    default Optional<Standby> ifHot() {
        return this instanceof Hot(Standby standby) ? Optional.of(standby) : Optional.empty();
    }
}
