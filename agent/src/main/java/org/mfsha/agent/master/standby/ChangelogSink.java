package org.mfsha.agent.master.standby;

import java.io.IOException;
import java.util.List;
import org.mfsha.moosefs.files.ChangelogEntry;
import org.mfsha.moosefs.files.ChangelogFile;

/** The destination of a stream of changelog entries. */
public interface ChangelogSink {
    /** Returns the version of the next entry to append. */
    long nextVersion();

    /** Appends an entry if it has the next version, and returns the outcome. */
    ChangelogFile.AppendResult append(ChangelogEntry line) throws IOException;

    /**
     * Appends a batch of entries, which costs little more than appending one.
     *
     * @throws IllegalArgumentException if the versions are not consecutive or do not start at {@link #nextVersion}
     */
    void appendNext(List<ChangelogEntry> lines) throws IOException;
}
