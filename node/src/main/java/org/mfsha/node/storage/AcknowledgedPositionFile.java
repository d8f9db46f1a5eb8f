package org.mfsha.node.storage;

import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.nio.file.Path;
import java.util.List;
import org.mfsha.core.history.Lineage;
import org.mfsha.core.history.Position;
import org.mfsha.core.replica.AcknowledgedPosition;
import org.mfsha.moosefs.files.DurableFile;

/**
 * Keeps this node's {@link AcknowledgedPosition} across restarts. It is saved when the agent stops, and when the log is
 * found to lack entries. After any other end of the agent, the {@link ColdStartMarker} puts the log in doubt.
 * Thread-safe.
 */
public final class AcknowledgedPositionFile {
    private static final Logger LOG = System.getLogger(AcknowledgedPositionFile.class.getName());

    private final Path file;
    private final Object writeLock = new Object();
    private volatile AcknowledgedPosition current;
    private volatile AcknowledgedPosition saved;

    /** Reads the file. A missing or damaged one counts as empty, because it only repeats where the log has ended. */
    public AcknowledgedPositionFile(Path dataPath) {
        this.file = dataPath.resolve("acknowledged");
        this.current = read();
        this.saved = current;
    }

    private AcknowledgedPosition read() {
        try {
            return DurableFile.read(file)
                    .map(lines -> new Position(Long.parseLong(lines.get(0)), Long.parseLong(lines.get(1))))
                    .map(AcknowledgedPosition::new)
                    .orElse(AcknowledgedPosition.NONE);
        } catch (IOException | IllegalArgumentException | IndexOutOfBoundsException e) {
            LOG.log(Level.WARNING, "ignoring {0}: {1}", file, e.getMessage());
            return AcknowledgedPosition.NONE;
        }
    }

    /** Returns the position. Does not block. */
    public AcknowledgedPosition get() {
        return current;
    }

    /** Records in memory that the cluster may rely on the entries before a position. */
    public synchronized void include(Position end, Lineage lineage) {
        current = current.including(end, lineage);
    }

    /** Stores the position durably, if it has changed. */
    public void save() throws IOException {
        synchronized (writeLock) {
            AcknowledgedPosition next = current;
            if (!next.equals(saved)) {
                Position end = next.end();
                DurableFile.rewrite(file, List.of(Long.toString(end.epoch()), Long.toString(end.version())));
                saved = next;
            }
        }
    }
}
