package org.mfsha.node.storage;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import org.mfsha.moosefs.files.DurableFile;
import org.mfsha.moosefs.files.MetadataFile;
import org.mfsha.moosefs.files.ReplicaDir;

/**
 * Keeps a hard link to the latest checkpoint of a replica that is known to be on stable storage. mfsmaster does not
 * fsync a new checkpoint before it replaces the previous one (metadata.c, meta_storeall, 3.0.117 to 4.59.2), so a power
 * failure can leave it empty or with holes. Only one thread may update a replica.
 */
public final class SyncedCheckpoint {
    private static final String NAME = "metadata.mfs.synced";

    private SyncedCheckpoint() {}

    /** Fsyncs the replica's current checkpoint if it is new, moves the link to it, and returns the link. */
    public static Path update(Path replicaDir) throws IOException {
        Path current = replicaDir.resolve(ReplicaDir.CHECKPOINT_NAME);
        Path link = replicaDir.resolve(NAME);
        if (Files.notExists(link) || !Files.isSameFile(link, current)) {
            Path temporary = replicaDir.resolve("mfsha.checkpoint");
            Files.deleteIfExists(temporary);
            DurableFile.install(Files.createLink(temporary, current), link);
        }
        return link;
    }

    /** Returns the linked checkpoint; empty in a replica that a rollback has created. */
    public static Optional<MetadataFile> open(Path replicaDir) throws IOException {
        Path link = replicaDir.resolve(NAME);
        return Files.exists(link) ? Optional.of(MetadataFile.open(link)) : Optional.empty();
    }
}
