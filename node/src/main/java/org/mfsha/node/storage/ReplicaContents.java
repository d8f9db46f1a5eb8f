package org.mfsha.node.storage;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.mfsha.moosefs.files.MetadataException;
import org.mfsha.moosefs.files.ReplicaDirAssembler;
import org.mfsha.moosefs.files.ReplicaDirSource;

/**
 * The longest consistent history in a replica's files, which a power failure may have damaged.
 *
 * @param source the checkpoint at which the history starts, and all changelogs
 * @param nextVersion the version after its last entry
 * @param damage why it may end before the last entry in the files, or empty if it does not
 * @param needsUnsyncedCheckpoint whether the checkpoint is newer than the one that is known to be on disk
 */
public record ReplicaContents(
        ReplicaDirSource source, long nextVersion, Optional<String> damage, boolean needsUnsyncedCheckpoint) {
    /**
     * Reads the changelogs that continue the checkpoint. Modifies nothing.
     *
     * @param trustUnsynced whether to use a checkpoint that may have holes if the changelogs do not lead up to it
     * @throws MetadataException if there is no complete checkpoint
     */
    public static ReplicaContents scan(Path directory, List<Path> leaderLogs, boolean trustUnsynced)
            throws IOException {
        ReplicaDirSource newest = list(directory, leaderLogs);
        ReplicaDirSource synced;
        try {
            synced = SyncedCheckpoint.open(directory).map(newest::startingAt).orElse(newest);
        } catch (MetadataException _) {
            synced = newest; // The fsynced checkpoint is unreadable. The source lists it among its ignored files.
        }
        ReplicaContents contents = of(synced, false);
        return trustUnsynced && contents.nextVersion() < newest.checkpoint().version() ? of(newest, true) : contents;
    }

    /** Returns a replica's newest checkpoint and all its changelogs, without reading them. */
    private static ReplicaDirSource list(Path directory, List<Path> leaderLogs) throws IOException {
        ReplicaDirSource source = ReplicaDirSource.scan(directory);
        for (Path leaderLog : leaderLogs) {
            source = source.plus(leaderLog);
        }
        return source;
    }

    private static ReplicaContents of(ReplicaDirSource source, boolean unsynced) throws IOException {
        ReplicaDirAssembler.Extent extent = ReplicaDirAssembler.extentOf(source);
        return new ReplicaContents(source, extent.nextVersion(), extent.damage(), unsynced);
    }
}
