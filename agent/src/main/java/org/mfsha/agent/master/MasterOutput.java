package org.mfsha.agent.master;

import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.mfsha.moosefs.takeover.RejectedEntry;

/**
 * Interprets the lines that an mfsmaster writes to its standard error, which have no level. The texts are those of 3.0.117 to 4.59.2.
 *
 * <p>A serving mfsmaster logs file names, which any user can choose, so a message that has consequences must match as a whole.
 * Thread-safe.
 */
final class MasterOutput {
    /** MooseFS 3 prefixes the copy of a syslog message (LOG_PERROR); MooseFS 4 colours messages until it has read its options. */
    private static final Pattern DECORATION = Pattern.compile("^\\S+\\[[0-9]+]: |\\e(\\[[0-9;]*m|\\(B)");

    /** main.c. It closes its ports after these two, and saves the metadata for as long as that takes. */
    private static final String FAILED = "internal terminate request";

    private static final String SIGNALLED = "terminate signal received";

    /** restore.c, restore_file. The entry keeps its line end, so the error follows on the next line. */
    private static final Pattern REJECTION = Pattern.compile("\\S*changelog\\S*\\.mfs:([0-9]{1,18}): (.*)");

    private static final Pattern OPERATION = Pattern.compile("operation \\(([0-9]+\\|[A-Z0-9_]+)\\(.*");
    private static final Pattern ERROR = Pattern.compile("can't |!!!|error|- exiting$");

    /** These follow the message that has the reason. */
    private static final Pattern CONSEQUENCE =
            Pattern.compile("^init: .* failed|^error occurred during init|^error applying changelogs|^error$");

    /** metadata.c, meta_dostoreall. */
    private static final String SAVE_FAILED = "can't store metadata - exiting";

    private boolean initialized;
    private boolean terminating;
    private boolean failed;
    private String lastLine = "it wrote no message";
    private Optional<String> error = Optional.empty();
    private Optional<RejectedEntry> rejected = Optional.empty();

    /** The message of a line, without prefix and colours. */
    static String message(String line) {
        return DECORATION.matcher(line).replaceAll("").strip();
    }

    synchronized void accept(String line) {
        String message = message(line);
        if (message.isEmpty()) {
            return;
        }
        lastLine = message;
        if (!initialized && message.endsWith("daemon initialized properly")) {
            initialized = true;
            error = Optional.empty();
        } else if (message.equals(FAILED) || message.equals(SIGNALLED)) {
            failed |= message.equals(FAILED);
            terminating = true;
        } else if (!initialized && acceptRejection(message)) {
            lastLine = rejected.orElseThrow().describe();
        } else if (!terminating
                && ERROR.matcher(message).find()
                && !CONSEQUENCE.matcher(message).find()) {
            error = Optional.of(message);
        }
    }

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

    /** Whether all modules, including the listeners, have started. Not reported if SYSLOG_MIN_LEVEL is above INFO. */
    synchronized boolean isInitialized() {
        return initialized;
    }

    /** Whether the process has stopped serving and is saving its metadata. */
    synchronized boolean isTerminating() {
        return terminating;
    }

    /** Whether it terminates because of an error of its own. */
    synchronized boolean hasFailed() {
        return failed;
    }

    /** The entry at which the replay has failed. */
    synchronized Optional<RejectedEntry> rejectedEntry() {
        return rejected;
    }

    /**
     * The reason for the end of the process, as far as its output shows one.
     *
     * @param exited whether it called exit, as opposed to being killed
     */
    synchronized String cause(boolean exited) {
        if (rejected.isPresent()) {
            return rejected.get().describe();
        }
        if (error.equals(Optional.of(SAVE_FAILED))) {
            return SAVE_FAILED + ". MooseFS 4 exits when it cannot fork for its hourly save: add memory, or run"
                    + " `sysctl vm.overcommit_memory=1`. Also check the free space in DATA_PATH";
        }
        return exited || failed ? error.orElse(lastLine) : lastLine;
    }
}
