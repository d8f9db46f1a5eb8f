package org.mfsha.agent.standby.state;

import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Queue;
import org.mfsha.core.history.Lineage;
import org.mfsha.node.storage.QuarantineMarker;
import org.mfsha.node.storage.ReplicaDirStore;

/**
 * Undoes the on-disk effects of a takeover that failed before it served any client: removes the new epoch from the
 * replica's lineage and marks the entries appended in that epoch as invalid. The takeover may have failed because the
 * disk is full, so the undo is retried until it succeeds. Used only on the {@link ReplicaThread}.
 */
public final class EpochUndo {
    private static final Logger LOG = System.getLogger(EpochUndo.class.getName());

    private final ReplicaDirStore store;
    private final Queue<Undo> pending = new ArrayDeque<>();
    private boolean failed;

    private record Undo(Path replicaDir, QuarantineMarker marker, Lineage previousLineage) {}

    public EpochUndo(ReplicaDirStore store) {
        this.store = store;
    }

    /**
     * Queues the removal of an epoch from a replica and makes the first attempt.
     *
     * @param marker specifies the first version that is not part of the committed history
     * @param previousLineage the lineage without the removed epoch
     */
    public void add(Path replicaDir, QuarantineMarker marker, Lineage previousLineage) {
        pending.add(new Undo(replicaDir, marker, previousLineage));
        writePending();
    }

    /**
     * Returns the data that the agent has found at startup, without the last epoch if the previous agent exited during
     * that takeover, before any client was served.
     */
    public DiskData withoutInterruptedTakeover(DiskData data) throws IOException {
        Lineage previous = data.lineage().beforeLatestLog();
        if (previous.records().isEmpty()) {
            return data; // There is no previous leader whose entries the epoch could supersede.
        }
        long epoch = data.lineage().epoch();
        long end = data.lineage().firstVersionOf(epoch);
        if (!store.takeoverMarker().canUndo(data.directory(), epoch, end)) {
            return data;
        }
        String reason = "the agent exited during the takeover for epoch " + epoch + ", before any client was served";
        LOG.log(Level.WARNING, "undoing replica {0}: {1}", data.directory(), reason);
        add(data.directory(), new QuarantineMarker(end, reason), previous);
        data.close();
        return data.truncatedAt(end, previous);
    }

    /** Writes all pending undos. Those that fail remain queued. */
    public void writePending() {
        try {
            for (Undo next = pending.peek(); next != null; next = pending.peek()) {
                write(next);
                pending.remove();
            }
            failed = false;
        } catch (IOException e) {
            if (!failed) {
                LOG.log(Level.ERROR, "could not undo a failed takeover on disk; retrying", e);
            }
            failed = true;
        }
    }

    private void write(Undo undo) throws IOException {
        if (Files.exists(undo.replicaDir())) { // Otherwise the whole directory is already in quarantine.
            undo.marker().write(undo.replicaDir());
            store.saveLineage(undo.replicaDir(), undo.previousLineage());
        }
    }
}
