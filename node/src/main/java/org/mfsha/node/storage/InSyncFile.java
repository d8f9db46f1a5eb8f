package org.mfsha.node.storage;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import org.mfsha.core.NodeId;
import org.mfsha.core.history.Position;
import org.mfsha.core.protocol.InSyncSet;
import org.mfsha.moosefs.files.DurableFile;

/**
 * Persists the in-sync set, that is, the nodes that may replace the leader, so that a voter retains it across a power
 * failure. Not thread-safe.
 */
public final class InSyncFile {
    private static final String HEADER = "mfsha in-sync 1";

    /**
     * The header for a synchronous in-sync set, in which every node has all entries that were acknowledged to clients.
     */
    private static final String SYNCHRONOUS_HEADER = "mfsha in-sync 1 synchronous";

    private static final int NUMERIC_FIELDS = 4;

    private final Path file;

    public InSyncFile(Path file) {
        this.file = file;
    }

    /**
     * Returns the last saved in-sync set, or {@link InSyncSet#UNKNOWN} if none has been saved.
     *
     * @throws IOException if the file is corrupt
     */
    public InSyncSet load() throws IOException {
        Optional<List<String>> lines = DurableFile.read(file);
        return lines.isEmpty() ? InSyncSet.UNKNOWN : parse(lines.get());
    }

    private InSyncSet parse(List<String> lines) throws IOException {
        String[] fields = lines.size() == 2 ? lines.get(1).split(" ", -1) : new String[0];
        if (fields.length < NUMERIC_FIELDS
                || !(lines.getFirst().equals(HEADER) || lines.getFirst().equals(SYNCHRONOUS_HEADER))) {
            throw new IOException(file + ": not a valid in-sync set file");
        }
        try {
            var position = new Position(Long.parseLong(fields[2]), Long.parseLong(fields[3]));
            List<NodeId> nodes =
                    Arrays.stream(fields).skip(NUMERIC_FIELDS).map(NodeId::new).toList();
            boolean synchronous = lines.getFirst().equals(SYNCHRONOUS_HEADER);
            return new InSyncSet(Long.parseLong(fields[0]), Long.parseLong(fields[1]), position, nodes, synchronous);
        } catch (IllegalArgumentException e) {
            throw new IOException(file + ": '" + lines.get(1) + "' is not a valid in-sync set", e);
        }
    }

    /** Saves the in-sync set and fsyncs it before returning. */
    public void save(InSyncSet inSync) throws IOException {
        String numbers = inSync.epoch() + " " + inSync.serial() + " "
                + inSync.position().epoch() + " " + inSync.position().version();
        String names = inSync.nodes().stream().map(node -> " " + node.name()).collect(Collectors.joining());
        DurableFile.rewrite(file, List.of(inSync.synchronous() ? SYNCHRONOUS_HEADER : HEADER, numbers + names));
    }
}
