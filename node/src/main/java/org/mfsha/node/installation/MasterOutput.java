package org.mfsha.node.installation;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.mfsha.moosefs.files.Printable;
import org.mfsha.moosefs.takeover.replay.RejectedEntry;

/**
 * Parses the lines that an mfsmaster writes to its standard error, which carry no log level. The patterns match the
 * messages of MooseFS 3.0.117 to 4.59.2.
 *
 * <p>A serving mfsmaster logs file names, which any user can choose, so a message that triggers an action must match in
 * full. Thread-safe.
 */
public final class MasterOutput {
    /**
     * MooseFS 3 prefixes the copy of a syslog message (LOG_PERROR); MooseFS 4 colours messages until it has read its
     * options.
     */
    private static final Pattern DECORATION = Pattern.compile("^\\S+\\[[0-9]+]: |\\e(\\[[0-9;]*m|\\(B)");

    /**
     * From main.c. After this message or {@link #SIGNALLED}, mfsmaster closes its ports and saves the metadata, which
     * can take a long time.
     */
    private static final String FAILED = "internal terminate request";

    private static final String SIGNALLED = "terminate signal received";

    /**
     * From restore.c, restore_file. The quoted entry includes its line terminator, so the error follows on the next
     * line.
     */
    private static final Pattern REJECTION = Pattern.compile("\\S*changelog\\S*\\.mfs:([0-9]{1,18}): (.*)");

    private static final Pattern OPERATION = Pattern.compile("operation \\(([0-9]+\\|[A-Z0-9_]+)\\(.*");
    private static final Pattern ERROR = Pattern.compile("can't |!!!|error|- exiting$");

    /**
     * Matches follow-up errors, which are logged after the message that states the cause, and a harmless warning about
     * a file that the gate has removed.
     */
    private static final Pattern CONSEQUENCE =
            Pattern.compile("^init: .* failed|^error occurred during init|^error applying "
                    + "changelogs|^error$|^can't open changelog file: changelog_ml");

    /**
     * Matches the rest of a message from where it quotes a file name or a changelog entry (filesystem.c, changelog.c
     * and restore.c). {@code native/interposer/system_log.c} shortens the same messages for the system log.
     */
    private static final Pattern PRIVATE_TEXT = Pattern.compile(
            "(edge: (?=\\w+,)|lost MFS change|operation \\(|unknown entry|packet data|file [0-9]+: ).*",
            Pattern.DOTALL);

    /** metadata.c, meta_dostoreall. */
    private static final String SAVE_FAILED = "can't store metadata - exiting";

    /**
     * How much of the end of an output file is read. It is enough for two messages that each quote the longest possible
     * changelog entry.
     */
    private static final int MAX_FILE_BYTES = 512 << 10;

    /**
     * The maximum number of bytes that are kept of one line of output. It is more than the length of a message that
     * quotes the longest changelog entry.
     */
    public static final int MAX_LINE_BYTES = MAX_FILE_BYTES / 2;

    /** chunks.c, chunk_do_jobs. The changelog does not show this: its SETVERSION has other causes too. */
    private static final Pattern REVERTED = Pattern.compile("chunk ([0-9A-F]{16}) has only .{1,60} - fixing it");

    private static final int MAX_REVERTED = 100_000;

    @GuardedBy("this")
    private final Set<Long> reverted = new HashSet<>();

    @GuardedBy("this")
    private boolean initialized;

    @GuardedBy("this")
    private boolean terminating;

    @GuardedBy("this")
    private boolean failed;

    @GuardedBy("this")
    private String lastLine = "mfsmaster produced no output";

    @GuardedBy("this")
    private Optional<String> error = Optional.empty();

    @GuardedBy("this")
    private Optional<RejectedEntry> rejected = Optional.empty();

    /** Returns the message in a line, without the syslog prefix and colour codes. */
    static String message(String line) {
        return DECORATION.matcher(line).replaceAll("").strip();
    }

    /** Reads the end of a file to which an mfsmaster has written its output, which can be of any size. */
    static List<String> lastLines(Path file) throws IOException {
        try (InputStream in = Files.newInputStream(file)) {
            in.skipNBytes(Math.max(0, Files.size(file) - MAX_FILE_BYTES));
            return new String(in.readNBytes(MAX_FILE_BYTES), StandardCharsets.ISO_8859_1)
                    .lines()
                    .toList();
        }
    }

    /** Reads a line and discards all but its first {@link #MAX_LINE_BYTES}. Returns empty at the end of the stream. */
    public static Optional<String> readLine(InputStream in) throws IOException {
        int next = in.read();
        if (next < 0) {
            return Optional.empty();
        }
        var line = new StringBuilder();
        for (; next >= 0 && next != '\n'; next = in.read()) {
            if (line.length() < MAX_LINE_BYTES) {
                line.append((char) next);
            }
        }
        return Optional.of(line.toString());
    }

    public synchronized void accept(String line) {
        String message = message(line);
        if (message.isEmpty()) {
            return;
        }
        String shortened = PRIVATE_TEXT.matcher(message).replaceFirst("$1...");
        lastLine = shortened;
        Matcher chunk = REVERTED.matcher(message);
        if (chunk.matches() && reverted.size() < MAX_REVERTED) {
            reverted.add(Long.parseUnsignedLong(chunk.group(1), 16));
        } else if (!initialized && message.endsWith("daemon initialized properly")) {
            initialized = true;
            error = Optional.empty();
        } else if (message.equals(FAILED) || message.equals(SIGNALLED)) {
            failed |= message.equals(FAILED);
            terminating = true;
        } else if (!initialized && acceptRejection(message)) {
            lastLine = rejected.orElseThrow().describe();
        } else if (!terminating
                && (ERROR.matcher(shortened).find() || message.startsWith("loading edge: "))
                && !CONSEQUENCE.matcher(shortened).find()) {
            error = Optional.of(shortened);
        }
    }

    @GuardedBy("this")
    private boolean acceptRejection(String message) {
        Matcher rejection = REJECTION.matcher(message);
        if (rejection.matches()) {
            Matcher operation = OPERATION.matcher(rejection.group(2));
            long version = Long.parseLong(rejection.group(1));
            rejected = rejected.or(() -> Optional.of(
                    operation.matches()
                            ? new RejectedEntry(version, operation.group(1), "error")
                            : new RejectedEntry(version, "", withoutEntry(rejection.group(2)))));
            return true;
        }
        if (rejected.isPresent() && message.startsWith(") error: ")) {
            rejected = rejected.map(entry -> new RejectedEntry(entry.version(), entry.head(), message.substring(2)));
            return true;
        }
        return false;
    }

    private static String withoutEntry(String reason) {
        return reason.startsWith("unknown entry") ? "unknown entry" : reason;
    }

    /**
     * Returns whether all modules, including the listeners, have started. mfsmaster does not log this if
     * SYSLOG_MIN_LEVEL is above INFO.
     */
    public synchronized boolean isInitialized() {
        return initialized;
    }

    /** See {@code GuardedMaster#takeRevertedChunks}. */
    public synchronized Set<Long> takeRevertedChunks() {
        Set<Long> taken = Set.copyOf(reverted);
        reverted.clear();
        return taken;
    }

    /** Returns whether the process has stopped serving and is saving its metadata. */
    public synchronized boolean isTerminating() {
        return terminating;
    }

    /** Returns whether the process is terminating because of an internal error. */
    public synchronized boolean hasFailed() {
        return failed;
    }

    /** Returns the changelog entry at which the replay failed, if any. */
    public synchronized Optional<RejectedEntry> rejectedEntry() {
        return rejected;
    }

    /**
     * Returns the cause of the process's termination, as far as its output shows.
     *
     * @param exited whether the process called exit, as opposed to being killed
     */
    public synchronized String cause(boolean exited) {
        if (rejected.isPresent()) {
            return rejected.get().describe();
        }
        if (error.equals(Optional.of(SAVE_FAILED))) {
            return SAVE_FAILED + ". MooseFS 4 exits when it cannot fork for its hourly save: add memory, or run"
                    + " `sysctl vm.overcommit_memory=1`. Also check the free space in DATA_PATH";
        }
        return Printable.of(exited || failed ? error.orElse(lastLine) : lastLine);
    }
}
