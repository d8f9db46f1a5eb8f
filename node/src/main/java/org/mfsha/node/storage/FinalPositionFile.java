package org.mfsha.node.storage;

import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.mfsha.core.history.Position;
import org.mfsha.moosefs.files.DurableFile;

/**
 * Stores the position at which this node's log ended when its agent last shut down as the leader. If the next leader
 * continues from this position, it has every acknowledged entry. The file is never deleted: a restarted agent never
 * serves in the old epoch again, so that epoch cannot get further entries. Errors are only logged, because a takeover
 * without that evidence is safe. Not thread-safe.
 *
 * @param dataPath the agent's DATA_PATH
 */
public record FinalPositionFile(Path dataPath) {
    private static final Logger LOG = System.getLogger(FinalPositionFile.class.getName());

    /** Returns the stored position, or empty if the file is missing or damaged. */
    public Optional<Position> read() {
        try {
            return DurableFile.read(file())
                    .map(lines -> new Position(Long.parseLong(lines.get(0)), Long.parseLong(lines.get(1))));
        } catch (IOException | IllegalArgumentException | IndexOutOfBoundsException e) {
            LOG.log(Level.WARNING, "ignoring {0}: {1}", file(), e.getMessage());
            return Optional.empty();
        }
    }

    /** Stores a position durably. The caller guarantees that mfsmaster has acknowledged no later entry. */
    public void write(Position end) {
        try {
            DurableFile.write(file(), List.of(Long.toString(end.epoch()), Long.toString(end.version())));
        } catch (IOException e) {
            LOG.log(Level.WARNING, "could not write {0}: {1}", file(), e.getMessage());
        }
    }

    private Path file() {
        return dataPath.resolve("final-position");
    }
}
