package org.mfsha.moosefs.undelete;

import java.io.IOException;
import org.mfsha.moosefs.files.ChangelogEntry;
import org.mfsha.moosefs.files.MetadataFile;

/** Provides the metadata of a range of versions without gaps, which ends at the present. */
public interface History {
    /** Receives changelog entries in their order. */
    interface Visitor {
        /** Processes an entry. */
        void visit(ChangelogEntry entry) throws IOException;
    }

    /** Returns the version of the first changelog entry. */
    long first();

    /** Returns the version after the last changelog entry. */
    long end();

    /** Reads the entries from one version to before another. */
    void read(long from, long until, Visitor visitor) throws IOException;

    /** Returns the metadata in which the entry with the given version is the next to be applied. */
    MetadataFile metadataAt(long version) throws IOException, InterruptedException;
}
