package org.mfsha.node.storage;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.mfsha.moosefs.files.DurableFile;

/**
 * A marker file in a replica directory, which records that some or all of the replica's data is not part of the
 * committed history.
 *
 * @param fromVersion the first version that is not part of the committed history; 0 if none of the data can be trusted
 * @param reason a human-readable explanation
 */
public record QuarantineMarker(long fromVersion, String reason) {
    private static final String FILE = "mfsha.quarantine";
    private static final String FROM = "from ";

    /** Writes the marker and fsyncs it before returning. */
    public void write(Path replicaDir) throws IOException {
        DurableFile.write(replicaDir.resolve(FILE), List.of(FROM + fromVersion, reason.replace('\n', ' ')));
    }

    /**
     * Reads the marker of a replica, if it has one.
     *
     * @throws IOException if the marker is corrupt
     */
    public static Optional<QuarantineMarker> read(Path replicaDir) throws IOException {
        Path file = replicaDir.resolve(FILE);
        Optional<List<String>> lines = DurableFile.read(file);
        if (lines.isEmpty()) {
            return Optional.empty();
        }
        try {
            long from = Long.parseLong(lines.get().getFirst().substring(FROM.length()));
            return Optional.of(new QuarantineMarker(from, lines.get().getLast()));
        } catch (IndexOutOfBoundsException | NumberFormatException e) {
            throw new IOException(file + ": not a valid quarantine marker", e);
        }
    }
}
