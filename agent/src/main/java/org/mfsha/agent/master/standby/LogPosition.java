package org.mfsha.agent.master.standby;

import java.io.IOException;
import java.nio.file.Path;
import org.mfsha.core.history.Lineage;
import org.mfsha.core.history.Position;
import org.mfsha.moosefs.files.ChangelogFile;
import org.mfsha.node.storage.ReplicaDirStore;

/**
 * Holds the lineage and the reported position of a {@link ReplicaLog}. Any thread may read them without blocking; the
 * log must serialize the other calls with its appends.
 */
public final class LogPosition {
    private final ReplicaDirStore store;
    private final Path directory;
    private final ChangelogFile changelog;
    private volatile Lineage lineage;
    private volatile Position position;

    /**
     * Creates the holder with the given lineage, and with the position at the end of the changelog.
     *
     * @param changelog the file in the replica's directory to which entries are appended
     */
    public LogPosition(ReplicaDirStore store, Path directory, ChangelogFile changelog, Lineage lineage) {
        this.store = store;
        this.directory = directory;
        this.changelog = changelog;
        this.lineage = lineage;
        this.position = new Position(lineage.epoch(), changelog.nextVersion());
    }

    /** Returns the position as of the last update. */
    public Position get() {
        return position;
    }

    /** Returns the epochs that the entries belong to. */
    public Lineage lineage() {
        return lineage;
    }

    /** Moves the position to the end of the changelog. */
    public void update() {
        position = new Position(lineage.epoch(), changelog.nextVersion());
    }

    /**
     * Implements {@link ReplicaLog#enterEpoch}. The entries are fsynced before the lineage is saved, so that after a
     * crash, the replica never claims an epoch whose preceding entries it lacks.
     */
    public void enterEpoch(Lineage newLineage) throws IOException {
        changelog.force();
        store.saveLineage(directory, newLineage);
        adopt(newLineage);
    }

    /** Changes the lineage without writing it. */
    void adopt(Lineage newLineage) {
        lineage = newLineage;
        update();
    }
}
