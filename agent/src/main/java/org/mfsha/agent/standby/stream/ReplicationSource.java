package org.mfsha.agent.standby.stream;

import java.io.IOException;
import org.mfsha.agent.master.standby.ChangelogStream;

/** A replication stream, as the adoption of an unmanaged mfsmaster uses it. */
public interface ReplicationSource extends AutoCloseable {
    /** Waits until mfsmaster has no more entries to send; see {@link ChangelogStream#drain}. */
    long drain(long deadlineNanos) throws IOException, InterruptedException;

    /** Stops the stream. No entry reaches the standby after this returns. */
    @Override
    void close();
}
