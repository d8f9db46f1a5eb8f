package org.mfsha.cli.commands;

import java.util.regex.Pattern;

/**
 * Masks the text in a support bundle that this release has not written itself. Its own messages contain no secrets and
 * no names of files in MooseFS, so they need no masking.
 */
final class Redaction {
    private static final String MASK = "(not shown)";

    /** The start of a message that quotes a hook, which can print anything. */
    private static final String HOOK_OUTPUT = "INFO hook \\S+: |hook \\S+ \\S+ failed: |rejected by hook \\S+: ";

    /** The start of a file name in a message of 0.7.0 or earlier, which the journal keeps after an upgrade. */
    private static final String EARLIER_RELEASE = "lost changelog entry: |replica differs from the leader: "
            + "|; check the files (?=\\[)|could not verify the operation on .*?(?= \\([/.])|appends to (?=[/.])"
            + "|check its result: .*? by session [0-9]+ |edge: |[0-9]+\\|[A-Z0-9_]+\\(";

    private static final Pattern QUOTED = Pattern.compile("(?d)(" + HOOK_OUTPUT + "|" + EARLIER_RELEASE + ").*");

    /** A cluster key that an operator has pasted into a setting, where an error message may repeat it. */
    private static final Pattern KEY = Pattern.compile("[0-9a-fA-F]{64}");

    private Redaction() {}

    /** Masks the output of hooks, cluster keys, and the file names that earlier releases have logged. */
    static String apply(String text) {
        return QUOTED.matcher(KEY.matcher(text).replaceAll(MASK)).replaceAll("$1" + MASK);
    }

    /** Masks the directory in a line of mfsexports.cfg whose passwords are already masked. */
    static String export(String line) {
        return line.replaceFirst("^(\\S+) /\\S+", "$1 DIRECTORY");
    }
}
