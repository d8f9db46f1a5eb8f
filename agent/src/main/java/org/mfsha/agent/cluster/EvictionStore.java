package org.mfsha.agent.cluster;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.nio.file.Path;
import java.util.List;
import org.mfsha.agent.network.requests.EvictedSessions;
import org.mfsha.moosefs.files.DurableFile;
import org.mfsha.node.status.StateFormat;

/** Keeps this node's copy of the {@link EvictedSessions} in {@code DATA_PATH/evicted-sessions}. Thread-safe. */
public final class EvictionStore {
    private static final Logger LOG = System.getLogger(EvictionStore.class.getName());
    private static final StateFormat<EvictedSessions> FORMAT =
            new StateFormat<>("mfsha evicted-sessions 1", EvictedSessions.class);

    private final Path file;
    private volatile EvictedSessions known;

    @GuardedBy("this")
    private EvictedSessions stored;

    /** Reads the file. A damaged one is logged and ignored, because the leader sends its own copy. */
    public EvictionStore(Path dataPath) {
        this.file = dataPath.resolve("evicted-sessions");
        this.known = read(file);
        this.stored = known;
    }

    private static EvictedSessions read(Path file) {
        try {
            return FORMAT.read(file).stream().findFirst().orElse(EvictedSessions.NONE);
        } catch (IOException e) {
            LOG.log(Level.WARNING, "ignoring {0}, and using the copies of the other nodes: {1}", file, e.getMessage());
            return EvictedSessions.NONE;
        }
    }

    /** Returns the list. Does not block. */
    public EvictedSessions get() {
        return known;
    }

    /**
     * Adds the sessions of another list, and returns all sessions when they are on the disk.
     *
     * @throws IOException if the file cannot be written; {@link #get} has the sessions nevertheless
     */
    public synchronized EvictedSessions merge(EvictedSessions other) throws IOException {
        EvictedSessions merged = known.merge(other);
        known = merged;
        if (!merged.equals(stored)) {
            DurableFile.write(file, FORMAT.lines(List.of(merged)));
            stored = merged;
        }
        return merged;
    }
}
