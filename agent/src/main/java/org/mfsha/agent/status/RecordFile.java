package org.mfsha.agent.status;

import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.mfsha.agent.workers.Workers;
import org.mfsha.moosefs.files.DurableFile;

/** Stores records in an append-only file, one JSON object per line. Not thread-safe. */
public final class RecordFile<R extends Record> {
    private static final Logger LOG = System.getLogger(RecordFile.class.getName());

    private final Path file;
    private final Class<R> type;

    /** Creates an accessor for the file, which does not have to exist yet. */
    public RecordFile(Path file, Class<R> type) {
        this.file = file;
        this.type = type;
    }

    /** Returns all records, oldest first. Damaged lines are logged and skipped. */
    public List<R> read() throws IOException {
        if (Files.notExists(file)) {
            return List.of();
        }
        // Decode leniently: a few bytes of invalid UTF-8 must not prevent the agent from starting.
        String text = new String(Files.readAllBytes(file), StandardCharsets.UTF_8);
        if (!text.isEmpty() && !text.endsWith("\n")) {
            // Terminate a partial line left by a power failure, so that the next record is not appended to it.
            DurableFile.append(file, new byte[] {'\n'});
        }
        return text.lines()
                .filter(line -> !line.isBlank())
                .flatMap(line -> parse(line).stream())
                .toList();
    }

    /**
     * Appends a record, and fsyncs it in the background, because takeovers and heartbeats must not wait for the disk. A
     * failure is logged and otherwise ignored.
     *
     * @return a future that completes when the fsync has ended
     */
    public CompletableFuture<Void> append(R record) {
        try {
            DurableFile.append(file, (RecordJson.toLine(record) + "\n").getBytes(StandardCharsets.UTF_8));
        } catch (IOException e) {
            LOG.log(Level.ERROR, "could not append a " + type.getSimpleName() + " to " + file, e);
            return CompletableFuture.completedFuture(null);
        }
        return CompletableFuture.runAsync(this::fsync, task -> Workers.startVirtual("fsync", task::run));
    }

    private void fsync() {
        try {
            DurableFile.fsyncFile(file);
            DurableFile.fsyncParent(file);
        } catch (IOException e) {
            LOG.log(Level.ERROR, "could not fsync {0}: {1}", file, e.getMessage());
        }
    }

    /** Parses one line of JSON. Logs a warning and returns empty if the line is not a valid record. */
    private Optional<R> parse(String line) {
        try {
            return Optional.of(RecordJson.parse(type, line));
        } catch (IllegalArgumentException e) {
            // The line and the exception's message may contain names of files, which must not reach a support bundle.
            LOG.log(
                    Level.WARNING,
                    "ignoring an invalid {0} for {1}: {2}",
                    type.getSimpleName(),
                    file,
                    e.getClass().getSimpleName());
            return Optional.empty();
        }
    }
}
