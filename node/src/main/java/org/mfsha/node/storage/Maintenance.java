package org.mfsha.node.storage;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Optional;
import org.mfsha.moosefs.files.DurableFile;

/**
 * Stores whether this node is in maintenance mode, which prevents it from becoming the leader. The state is persisted
 * before it is reported, and lasts until the operator ends it. The core needs no special rule: a node in maintenance
 * mode is not a hot standby, so it neither campaigns nor is chosen for a switchover. Thread-safe.
 */
public final class Maintenance {
    private static final String HEADER = "mfsha maintenance 1";

    private final Path file;
    private final String self;
    private volatile Optional<String> description;

    private Maintenance(Path file, String self, Optional<String> description) {
        this.file = file;
        this.self = self;
        this.description = description;
    }

    /**
     * Loads the persisted state.
     *
     * @throws IOException if the file is corrupt, so that it is unknown whether this node may become the leader
     */
    public static Maintenance open(Path file, String self) throws IOException {
        Optional<List<String>> lines;
        try {
            lines = DurableFile.read(file);
        } catch (IOException e) {
            throw new IOException(e.getMessage() + "; remove the file if this node may become the leader", e);
        }
        if (lines.filter(content -> content.size() != 2 || !content.getFirst().equals(HEADER))
                .isPresent()) {
            throw new IOException(
                    file + " is not a valid maintenance file; remove it if this node may become the leader");
        }
        return new Maintenance(file, self, lines.map(List::getLast));
    }

    /** Like {@link #open}, for the node with the given DATA_PATH. */
    public static Maintenance in(Path dataPath, String self) throws IOException {
        return open(dataPath.resolve("maintenance"), self);
    }

    /**
     * Enables maintenance mode. It persists across restarts.
     *
     * @param note one line that states who requested it and why
     */
    public synchronized void enable(String note) throws IOException {
        String text = "in maintenance mode since " + Instant.now().truncatedTo(ChronoUnit.SECONDS)
                + " (`mfsha maintenance " + self + " off` ends it) [" + note + "]";
        DurableFile.write(file, List.of(HEADER, text));
        description = Optional.of(text);
    }

    /** Disables maintenance mode. */
    public synchronized void disable() throws IOException {
        Files.deleteIfExists(file);
        DurableFile.fsyncParent(file);
        description = Optional.empty();
    }

    /** Returns the reason why this node must not become the leader; empty if it is not in maintenance mode. */
    public Optional<String> blocker() {
        return description;
    }
}
