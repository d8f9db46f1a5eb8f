package org.mfsha.node.status;

import java.time.Instant;
import java.util.List;
import java.util.Locale;

/**
 * The result of comparing a standby's replica with the leader's metadata.
 *
 * @param finishedAt the wall clock time at which the verification finished
 * @param result the outcome
 * @param version the metadata version that was compared; 0 if nothing was compared
 * @param text a one-sentence summary
 * @param differences one sentence for each metadata section that differs
 * @param millis the duration of the verification
 */
public record Verification(
        Instant finishedAt, Result result, long version, String text, List<String> differences, long millis) {
    /** Makes an immutable copy of the list. */
    public Verification {
        differences = List.copyOf(differences);
    }

    /** The possible outcomes of a verification. */
    public enum Result {
        /** The replica matches the leader's metadata. */
        EQUAL,
        /** The replica differs from the leader's metadata. */
        DIFFERENT,
        /**
         * The verification was skipped, because there was nothing to compare with or it would have disrupted the node.
         * The state of the replica is unknown.
         */
        NOT_COMPARED,
        /** The verification failed with an unexpected error. */
        FAILED
    }

    /** Formats the result for the terminal, without a trailing newline. */
    public String format() {
        var builder = new StringBuilder(String.format(Locale.ROOT, "%s (%.1f s)", text, millis / 1000.0));
        differences.forEach(difference -> builder.append("\n  ").append(difference));
        return builder.toString();
    }
}
