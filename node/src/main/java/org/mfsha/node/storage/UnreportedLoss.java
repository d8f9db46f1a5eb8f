package org.mfsha.node.storage;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.mfsha.core.replica.Step;
import org.mfsha.moosefs.files.DurableFile;

/** Marks a replaced replica whose lost entries have not been reported yet, so that a restart does not forget them. */
public final class UnreportedLoss {
    private static final String FILE = "mfsha.unreported";

    private UnreportedLoss() {}

    /** Writes the marker and fsyncs it before returning. */
    public static void write(Path replicaDir, Step.Lost lost) throws IOException {
        DurableFile.write(
                replicaDir.resolve(FILE), List.of(Long.toString(lost.fromVersion()), Long.toString(lost.epoch())));
    }

    /** Reads the marker, if there is one. Fails if it is corrupt. */
    public static Optional<Step.Lost> read(Path replicaDir) throws IOException {
        Path file = replicaDir.resolve(FILE);
        try {
            return DurableFile.read(file)
                    .map(lines -> new Step.Lost(Long.parseLong(lines.get(0)), Long.parseLong(lines.get(1))));
        } catch (IndexOutOfBoundsException | NumberFormatException e) {
            throw new IOException(file + ": expected a version and an epoch", e);
        }
    }

    public static void clear(Path replicaDir) throws IOException {
        Files.deleteIfExists(replicaDir.resolve(FILE));
    }
}
