package org.mfsha.node.status;

import java.io.IOException;
import java.io.InputStream;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.mfsha.moosefs.files.DurableFile;
import org.mfsha.node.workers.Workers;

/**
 * Stores records in a file, one JSON object per line. Its owner appends them, and limits the size with
 * {@link #replace}. Only one thread at a time may append, and only one may replace.
 */
public final class RecordFile<R extends Record> {
    private static final Logger LOG = System.getLogger(RecordFile.class.getName());

    /** The most that {@link #read} reads, from the end of the file. */
    public static final int MAX_READ_BYTES = 16 << 20;

    /** Shorter lines cannot be records, and are not parsed, because millions of exceptions would delay the start. */
    private static final int MIN_LINE_BYTES = 32;

    private final Path file;
    private final Class<R> type;

    /** Creates an accessor for the file, which does not have to exist yet. */
    public RecordFile(Path file, Class<R> type) {
        this.file = file;
        this.type = type;
    }

    /**
     * Passes the records in the last {@link #MAX_READ_BYTES} to a consumer, oldest first. Damaged lines are skipped.
     * They and a failure to read are logged, because these files must not prevent the agent from starting.
     *
     * @return whether the whole file was read
     */
    public boolean read(Consumer<R> consumer) {
        if (Files.notExists(file)) {
            return true;
        }
        try (InputStream in = Files.newInputStream(checkedFile())) {
            long skipped = Math.max(0, Files.size(file) - MAX_READ_BYTES);
            in.skipNBytes(skipped);
            byte[] text = in.readNBytes(MAX_READ_BYTES);
            parseLines(text, consumer);
            if (text.length > 0 && text[text.length - 1] != '\n') {
                // Terminate a partial line left by a power failure, so that the next record is not appended to it.
                DurableFile.append(file, new byte[] {'\n'});
            }
            if (skipped > 0) {
                LOG.log(Level.WARNING, "read only the last {0} MiB of {1}", MAX_READ_BYTES >> 20, file);
            }
            return skipped == 0;
        } catch (IOException e) {
            LOG.log(Level.WARNING, "could not read {0}: {1}", file, e.getMessage());
            return false;
        }
    }

    /** Opening a FIFO would block. */
    private Path checkedFile() throws IOException {
        if (Files.exists(file) && !Files.isRegularFile(file)) {
            throw new IOException(file + " is not a regular file; remove it");
        }
        return file;
    }

    private void parseLines(byte[] text, Consumer<R> consumer) {
        long damaged = 0;
        int start = 0;
        for (int end = 0; end <= text.length; end++) {
            if (end == text.length || text[end] == '\n') {
                Optional<R> record = end - start < MIN_LINE_BYTES
                        ? Optional.empty()
                        : parse(new String(text, start, end - start, StandardCharsets.UTF_8));
                record.ifPresent(consumer);
                damaged += record.isEmpty() && end > start ? 1 : 0;
                start = end + 1;
            }
        }
        if (damaged > 0) {
            LOG.log(
                    Level.WARNING,
                    "ignoring {0} lines of {1} that are no valid {2}",
                    damaged,
                    file,
                    type.getSimpleName());
        }
    }

    /** Returns the size of the file in bytes; 0 if it is missing or unreadable. */
    public long size() {
        return file.toFile().length();
    }

    /** Replaces the contents atomically, and fsyncs them. A record that is appended meanwhile may be dropped. */
    public void replace(List<R> records) throws IOException {
        DurableFile.replace(file, DurableFile.DEFAULT_MODE, out -> {
            for (R record : records) {
                out.write(lineOf(record));
            }
        });
    }

    private byte[] lineOf(R record) {
        return (RecordJson.toLine(record) + "\n").getBytes(StandardCharsets.UTF_8);
    }

    /**
     * Appends a record, and fsyncs it in the background, because takeovers and heartbeats must not wait for the disk. A
     * failure is logged and otherwise ignored.
     *
     * @return a future that completes when the fsync has ended
     */
    public CompletableFuture<Void> append(R record) {
        try {
            DurableFile.append(checkedFile(), lineOf(record));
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

    /** Parses one line of JSON. Returns empty if the line is not a valid record. */
    private Optional<R> parse(String line) {
        try {
            return Optional.of(RecordJson.parse(type, line));
        } catch (IllegalArgumentException _) {
            // The line and the exception's message may contain names of files, which must not reach a support bundle.
            return Optional.empty();
        }
    }
}
