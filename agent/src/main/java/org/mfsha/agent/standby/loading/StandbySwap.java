package org.mfsha.agent.standby.loading;

import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.nio.channels.ClosedChannelException;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import org.mfsha.agent.master.standby.ReplicaLog;
import org.mfsha.agent.master.standby.Standby;
import org.mfsha.agent.standby.state.AvailableLog;
import org.mfsha.agent.standby.state.DiskData;
import org.mfsha.agent.standby.state.ReceivedLog;
import org.mfsha.agent.standby.state.ReplicaState;
import org.mfsha.core.history.Lineage;
import org.mfsha.core.replica.KnownLeader;
import org.mfsha.core.replica.ReplicaCoordinator;
import org.mfsha.core.replica.ReplicaInputs;
import org.mfsha.moosefs.files.ChangelogEntry;
import org.mfsha.node.storage.ReplicaDirStore;
import org.mfsha.node.workers.Failures;

/** The steps that replace this node's data with a newly built standby while other threads are using that data. */
public final class StandbySwap {
    private static final Logger LOG = System.getLogger(StandbySwap.class.getName());

    /** The number of entries that can be copied within a few milliseconds. */
    private static final long SMALL_BACKLOG_ENTRIES = 1_000;

    private static final int MAX_COPY_ROUNDS = 5;

    private StandbySwap() {}

    /**
     * Returns whether a newly built standby can be used. It cannot if this node has become the leader, or if the
     * current log now follows a different history.
     */
    public static boolean mayReplace(ReplicaState current, Standby newStandby) {
        return !(current instanceof ReplicaState.Serving)
                && current.ifFollowing()
                        .filter(log -> !newStandby.isPrefixOf(log))
                        .isEmpty();
    }

    /**
     * Copies and fsyncs the entries that the current log received during the build, while more keep arriving. This
     * leaves little for {@link #commit}, during which arriving entries are only buffered. The new replica
     * does not become valid yet.
     *
     * @return false if the new standby must not replace the current one; the cause is logged
     */
    public static boolean copyBacklog(ReplicaState current, Standby newStandby) {
        try {
            for (int round = 0; round < MAX_COPY_ROUNDS; round++) {
                AvailableLog source = current.availableLog();
                if (!(source.lineage().relationOf(newStandby.position()) instanceof Lineage.Relation.Prefix)) {
                    break; // The histories have diverged, so commit rejects the new standby.
                }
                newStandby.adoptLineage(source.lineage());
                if (!copy(source, source.endVersion(), newStandby)) {
                    throw new IOException("version " + newStandby.nextVersion() + " is not in the current replica");
                }
                newStandby.fsync();
                if (current.position().version() - newStandby.nextVersion() <= SMALL_BACKLOG_ENTRIES) {
                    break;
                }
            }
            if (newStandby.exited().isDone()) {
                throw new IOException(
                        "its mfsmaster has exited: " + newStandby.exited().join());
            }
            return true;
        } catch (IOException e) {
            LOG.log(
                    Level.WARNING,
                    "could not prepare the new replica; keeping the current one: {0}",
                    Failures.message(e));
            return false;
        }
    }

    /**
     * Appends the committed entries that this node has and the new replica lacks, and makes the new replica the one
     * that a restart uses. Returns whether it may replace the current data.
     */
    public static boolean commit(
            ReplicaState current, Standby newStandby, Optional<KnownLeader> leader, ReplicaInputs inputs) {
        if (!mayReplace(current, newStandby)) { // The current standby may have entered another epoch since the build.
            LOG.log(Level.INFO, "the history changed during the switch to the new replica; keeping the current one");
            return false;
        }
        try {
            boolean complete = switch (current) {
                case ReplicaState.Hot _, ReplicaState.Receiving _ ->
                    catchUp(current.availableLog(), current.position().version(), newStandby);
                case ReplicaState.OnDisk(DiskData data)
                when data.lineage().relationOf(newStandby.position()) instanceof Lineage.Relation.Prefix -> {
                    long end = ReplicaCoordinator.endOfHistory(data.toLocalData(), leader, inputs);
                    yield catchUp(current.availableLog(), Math.min(end, data.nextVersion()), newStandby)
                            || leader.filter(inputs::isServing).isPresent();
                }
                default -> true;
            };
            if (complete) {
                // The lineage file makes a replica valid. It is written after the entries have been fsynced.
                newStandby.enterEpoch(newStandby.lineage());
            }
            return complete;
        } catch (IOException e) {
            LOG.log(Level.ERROR, "could not persist this node's changelog entries in the new replica", e);
            return false;
        }
    }

    /**
     * Copies the entries that the new standby lacks from the data that it replaces. The replacement is allowed only
     * after this.
     *
     * @param endVersion the first version that the new standby does not need
     * @return whether the new standby has all entries before {@code end}; false if some can no longer be read from the
     *     old data
     * @throws IOException if the entries cannot be appended
     */
    static boolean catchUp(AvailableLog source, long endVersion, Standby newStandby) throws IOException {
        boolean complete = copy(source, endVersion, newStandby);
        if (complete) {
            newStandby.adoptLineage(source.lineage());
        }
        return complete;
    }

    private static boolean copy(AvailableLog source, long endVersion, Standby newStandby) throws IOException {
        while (newStandby.nextVersion() < endVersion) {
            List<ChangelogEntry> lines = source.readFrom(newStandby.nextVersion());
            if (lines.isEmpty()) {
                return false;
            }
            for (ChangelogEntry line : lines) {
                if (line.version() < endVersion) {
                    newStandby.append(line);
                }
            }
        }
        return true;
    }

    /** Stops a new standby that does not replace the current data, and quarantines its replica. */
    public static void discard(Standby standby, ReplicaDirStore store, String reason) throws IOException {
        LOG.log(
                Level.INFO,
                "discarding the new replica {0}: {1}",
                standby.replica().directory(),
                reason);
        standby.close();
        // The archive needs the lineage. Before the move, that file would make the replica valid.
        store.saveLineage(store.archive(standby.replica().directory(), "unused"), standby.lineage());
    }

    /** Closes the data that a new standby has replaced. A failure is only logged. */
    public static void release(ReplicaState former) {
        try {
            switch (former) {
                case ReplicaState.Hot(Standby oldStandby) -> oldStandby.close();
                case ReplicaState.OnDisk(DiskData data) -> data.close();
                case ReplicaState.Receiving(ReceivedLog log) -> log.release();
                default -> {}
            }
        } catch (IOException e) {
            LOG.log(Level.ERROR, "could not close the replaced replica", e);
        }
    }

    /**
     * Fsyncs the current log. If it is replaced and closed concurrently, fsyncs its
     * replacement instead.
     */
    public static void fsync(Supplier<Optional<ReplicaLog>> current) throws IOException {
        Optional<ReplicaLog> log = current.get();
        if (log.isPresent()) {
            try {
                log.get().fsync();
            } catch (ClosedChannelException e) {
                if (current.get().equals(log)) {
                    throw e;
                }
                fsync(current);
            }
        }
    }
}
