package org.mfsha.node.storage;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import org.mfsha.moosefs.files.DurableFile;
import org.mfsha.moosefs.files.DurableFile.Content;
import org.mfsha.moosefs.files.ReplicaDirSource;

/**
 * Records a takeover in progress, so that the next agent can roll it back if this one exits before mfsmaster has
 * served. The marker is valid only until the host reboots, because a power failure can remove the entries that show
 * that mfsmaster has served. It therefore needs no fsync. Not thread-safe.
 */
public final class TakeoverMarker {
    private final Path file;

    TakeoverMarker(Path file) {
        this.file = file;
    }

    /** Records that a replica is about to enter an epoch, and that its gate is closed. */
    public void begin(Path replicaDir, long epoch) throws IOException {
        write(identity(replicaDir, epoch));
    }

    /** Records where the takeover entries end. Must succeed before the gate is opened. */
    public void openGate(Path replicaDir, long epoch, long changelogBytes) throws IOException {
        write(identity(replicaDir, epoch) + changelogBytes);
    }

    /** Removes the marker, after which the epoch counts as having served. */
    public void clear() throws IOException {
        Files.deleteIfExists(file);
    }

    /**
     * Returns whether the replica's takeover was interrupted before mfsmaster wrote an entry or saved the takeover
     * entries in a checkpoint. That mfsmaster must have exited.
     *
     * @param firstVersion the first version of the epoch
     */
    public boolean canUndo(Path replicaDir, long epoch, long firstVersion) throws IOException {
        if (Files.notExists(file)) {
            return false;
        }
        String marker = Files.readString(file, StandardCharsets.ISO_8859_1); // Accepts the remains of a power failure.
        String identity = identity(replicaDir, epoch);
        ReplicaDirSource files = ReplicaDirSource.scan(replicaDir);
        return files.checkpoint().version() <= firstVersion
                && files.changelogs().size() == 1
                && (marker.equals(identity)
                        || marker.equals(
                                identity + Files.size(files.changelogs().getFirst())));
    }

    private static String identity(Path replicaDir, long epoch) throws IOException {
        return BootId.read() + " " + replicaDir.getFileName() + " " + epoch + "\n";
    }

    private void write(String text) throws IOException {
        DurableFile.replaceUnsynced(file, DurableFile.DEFAULT_MODE, Content.of(text, StandardCharsets.UTF_8), _ -> {});
    }
}
