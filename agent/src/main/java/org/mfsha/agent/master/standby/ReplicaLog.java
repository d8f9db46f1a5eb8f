package org.mfsha.agent.master.standby;

import java.io.IOException;
import org.mfsha.core.history.Lineage;
import org.mfsha.core.history.Position;

/** The changelog of a replica that can follow a leader, whether or not an mfsmaster has loaded it. Thread-safe. */
public interface ReplicaLog extends ChangelogSink {
    /** Returns the log position to report to other nodes. Does not block. */
    Position position();

    /** Returns the epochs that the entries belong to. */
    Lineage lineage();

    /**
     * Moves the log to a later epoch. The new lineage and all entries appended so far are on stable storage when this
     * returns.
     */
    void enterEpoch(Lineage newLineage) throws IOException;

    /** Fsyncs all entries appended so far. */
    void fsync() throws IOException;
}
