package org.mfsha.agent.role;

import java.io.IOException;
import java.util.Optional;
import org.mfsha.node.archive.Catalogue;
import org.mfsha.node.archive.Timeline;
import org.mfsha.node.control.OperationException;
import org.mfsha.node.status.TakeoverRecord;

/** Decides whether a {@link Rollback} may run, from which files, and whether it has succeeded. Performs no I/O. */
final class RollbackRules {
    private RollbackRules() {}

    /**
     * Returns the mfsmaster that a rollback may stop.
     *
     * @param serving empty unless this node is the leader and serves
     * @throws OperationException if this node could not be elected with the restored metadata
     */
    static <T> T requireServing(Optional<T> serving, boolean paused) throws OperationException {
        if (paused) {
            throw new OperationException("the cluster is paused: run `mfsha resume` first");
        }
        return serving.orElseThrow(() -> new OperationException(
                "this node is not serving: run the command on the leader that `mfsha status` shows"));
    }

    /**
     * Returns the timeline to restore from.
     *
     * @param epoch the last epoch of the requested timeline
     * @param metadataId the ID of the served metadata
     * @param endOfLog the version that the served metadata has reached
     * @throws IOException if the version {@code endOfLog} cannot be restored. The rollback could then not be undone,
     *     and might not reserve all inode numbers and chunk IDs that clients know
     */
    static Timeline source(Catalogue catalogue, long epoch, long metadataId, long endOfLog) throws IOException {
        Timeline newest = catalogue.timelineEndingAt(Optional.empty());
        if (newest.branch().metadataId() != metadataId) {
            throw new IOException("the newest files in the archive belong to another file system");
        }
        if (newest.restorableEnd() < endOfLog) {
            throw new IOException("could not read the changelog entries from version " + newest.restorableEnd()
                    + " to " + endOfLog + ": " + catalogue.problems() + "; run `mfsha switchover`, and try again on the"
                    + " new leader");
        }
        return catalogue.timelineEndingAt(Optional.of(epoch));
    }

    /**
     * Returns the report of a successful rollback.
     *
     * @param takeover the first takeover after the restored metadata was stored; empty if there was none in time
     * @param endOfLog the version that the replaced metadata had reached
     * @throws IOException if no node serves the restored metadata
     */
    static String conclude(Optional<TakeoverRecord> takeover, long endOfLog) throws IOException {
        TakeoverRecord next =
                takeover.orElseThrow(() -> new IOException("no node has become the leader yet: check `mfsha status`"));
        if (!next.reason().equals(TakeoverRecord.ROLLBACK)) {
            throw cancelled();
        }
        return next.leader() + " serves the restored metadata in epoch " + next.epoch()
                + ". To undo this, run: mfsha rollback --version " + endOfLog;
    }

    /** Returns the error for a rollback that did not take place because another leader was elected first. */
    static IOException cancelled() {
        return new IOException("the leader has changed, so the metadata was not rolled back: run the command again");
    }
}
