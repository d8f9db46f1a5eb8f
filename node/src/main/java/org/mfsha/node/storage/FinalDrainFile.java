package org.mfsha.node.storage;

import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.nio.file.Path;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.mfsha.core.history.Position;
import org.mfsha.moosefs.files.DurableFile;

/**
 * Stores the latest {@link FinalDrain} of a leader whose agent was stopping, in {@code DATA_PATH/final-drain}. Every
 * candidate gets a copy, because any of them may be the next leader. Thread-safe.
 */
public final class FinalDrainFile {
    private static final Logger LOG = System.getLogger(FinalDrainFile.class.getName());
    private static final String HEADER = "mfsha final-drain 1";

    private final Path file;
    private volatile Optional<FinalDrain> latest;

    /** Reads the file. A damaged one is only logged, because a takeover without that evidence is safe. */
    public FinalDrainFile(Path dataPath) {
        this.file = dataPath.resolve("final-drain");
        this.latest = read(file);
    }

    private static Optional<FinalDrain> read(Path file) {
        try {
            return DurableFile.read(file)
                    .filter(lines -> lines.get(0).equals(HEADER))
                    .map(lines -> new FinalDrain(
                            new Position(Long.parseLong(lines.get(1)), Long.parseLong(lines.get(2))),
                            lines.stream().skip(3).map(Long::valueOf).collect(Collectors.toSet())));
        } catch (IOException | IllegalArgumentException | IndexOutOfBoundsException e) {
            LOG.log(Level.WARNING, "ignoring {0}: {1}", file, e.getMessage());
            return Optional.empty();
        }
    }

    /** Returns the stored drain. Does not block. */
    public Optional<FinalDrain> latest() {
        return latest;
    }

    /** Stores a drain durably, unless that of a later epoch is known. */
    public synchronized void store(FinalDrain drain) throws IOException {
        Position end = drain.end();
        if (latest.filter(known -> known.end().epoch() > end.epoch()).isEmpty()) {
            Stream<Long> numbers = Stream.concat(
                    Stream.of(end.epoch(), end.version()),
                    drain.settledSessions().stream().sorted());
            DurableFile.write(
                    file,
                    Stream.concat(Stream.of(HEADER), numbers.map(String::valueOf))
                            .toList());
            latest = Optional.of(drain);
        }
    }
}
