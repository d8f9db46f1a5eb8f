package org.mfsha.moosefs.takeover.commands;

import java.io.IOException;
import org.mfsha.moosefs.files.ChangelogEntry;
import org.mfsha.moosefs.layout.FileChunks;

/**
 * Gives {@link ChunkHistory} access to the changelog and to earlier states of the metadata in a standby's replica. The
 * replica must not change while it is in use.
 */
public interface MetadataSource {
    /** Receives changelog entries in order. */
    interface EntryVisitor {
        /** Processes the next entry. */
        void entry(ChangelogEntry entry);
    }

    /** Returns the version of the checkpoint, which is that of the first changelog entry. */
    long checkpointVersion();

    /** Reads the changelog from the entry with the given version to its end. */
    void readEntries(long fromVersion, EntryVisitor visitor) throws IOException;

    /**
     * Reads the chunks of all files as they were before the entry with the given version. For any version other than
     * the checkpoint's, this takes longer than a start of mfsmaster.
     */
    void readFiles(long version, FileChunks.Visitor visitor) throws IOException;
}
