package org.mfsha.moosefs.files;

import java.nio.file.Path;
import java.util.List;

/**
 * A replica directory: one checkpoint and one changelog, from which {@code mfsmaster -a} can restore the metadata.
 *
 * @param directory contains exactly {@code metadata.mfs.back} and {@code changelog.0.mfs}
 * @param checkpointVersion the version of the checkpoint, which is also that of the first entry to apply
 * @param nextVersion the version after the last entry; equal to the checkpoint's version if the changelog is empty
 * @param metadataId identifies the installation
 * @param filesWithPartialLine the source files with an incomplete line or zero bytes, which were dropped
 */
public record ReplicaDir(
        Path directory, long checkpointVersion, long nextVersion, long metadataId, List<Path> filesWithPartialLine) {
    /** The file name of the checkpoint. */
    public static final String CHECKPOINT_NAME = "metadata.mfs.back";

    /** The file name of the changelog. A promoted master continues to append to this file. */
    public static final String CHANGELOG_NAME = "changelog.0.mfs";

    /** Copies the list. */
    public ReplicaDir {
        filesWithPartialLine = List.copyOf(filesWithPartialLine);
    }

    /** Returns the path of the changelog. */
    public Path changelog() {
        return directory.resolve(CHANGELOG_NAME);
    }

    /** Returns the path of the checkpoint. */
    public Path checkpoint() {
        return directory.resolve(CHECKPOINT_NAME);
    }
}
