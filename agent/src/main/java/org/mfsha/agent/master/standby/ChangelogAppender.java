package org.mfsha.agent.master.standby;

import java.io.IOException;
import java.util.List;
import java.util.function.LongPredicate;
import org.mfsha.moosefs.files.ChangelogEntry;
import org.mfsha.moosefs.files.ChangelogFile;

/**
 * Appends received changelog entries to a sink, fills the gaps between them from a second source, and detects entries
 * that differ from those in the sink. Used only by the thread of one {@link ChangelogStream}.
 */
final class ChangelogAppender {
    private final ChangelogSink sink;
    private final MissingEntries source;
    private final Runnable onGapFilled;

    /** The second source of entries. */
    interface MissingEntries {
        /** Returns entries that start at the sink's next version, or an empty list if none are available. */
        List<ChangelogEntry> fetch() throws IOException;
    }

    /** @param onGapFilled runs after each batch of entries from the second source has been appended */
    ChangelogAppender(ChangelogSink sink, MissingEntries source, Runnable onGapFilled) {
        this.sink = sink;
        this.source = source;
        this.onGapFilled = onGapFilled;
    }

    /**
     * Appends the entries that the sink does not have yet.
     *
     * @throws FatalStreamException if a gap cannot be filled or the logs have diverged
     */
    void append(List<ChangelogEntry> lines) throws IOException {
        if (areConsecutive(lines)) {
            sink.appendNext(lines);
        } else {
            for (ChangelogEntry line : lines) {
                append(line);
            }
        }
    }

    private void append(ChangelogEntry line) throws IOException {
        ChangelogFile.AppendResult outcome = sink.append(line);
        if (outcome instanceof ChangelogFile.AppendResult.Gap) {
            fillGap(next -> next >= line.version());
            outcome = sink.append(line);
        }
        check(outcome, line);
    }

    private boolean areConsecutive(List<ChangelogEntry> lines) {
        long next = sink.nextVersion();
        for (ChangelogEntry line : lines) {
            if (line.version() != next++) {
                return false;
            }
        }
        return true;
    }

    private static void check(ChangelogFile.AppendResult outcome, ChangelogEntry line) throws FatalStreamException {
        switch (outcome) {
            case ChangelogFile.AppendResult.Gap(long expected) ->
                throw new FatalStreamException(
                        "changelog entries " + expected + " to " + (line.version() - 1)
                                + " are not available from any source",
                        false);
            case ChangelogFile.AppendResult.Diverged(ChangelogEntry present) ->
                throw new FatalStreamException(
                        "changelog entry " + line.version() + " differs between the leader (" + line.summary()
                                + ") and this node (" + present.summary() + ")",
                        true);
            default -> {}
        }
    }

    /**
     * Appends entries from the second source until it has no more. A busy source that is some milliseconds away always
     * has more, so the caller can stop earlier.
     *
     * @param isEnough tests the sink's next version after each batch
     */
    void fillGap(LongPredicate isEnough) throws IOException {
        List<ChangelogEntry> missing = source.fetch();
        while (!missing.isEmpty()) {
            for (ChangelogEntry line : missing) {
                check(sink.append(line), line);
            }
            onGapFilled.run();
            missing = isEnough.test(sink.nextVersion()) ? List.of() : source.fetch();
        }
    }

    /** A failure that reconnecting cannot fix. */
    static final class FatalStreamException extends IOException {
        private static final long serialVersionUID = 1L;

        final boolean diverged;

        private FatalStreamException(String message, boolean diverged) {
            super(message);
            this.diverged = diverged;
        }
    }
}
