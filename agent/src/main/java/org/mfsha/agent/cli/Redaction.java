package org.mfsha.agent.cli;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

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

    /** The options of an export that are not secret (exports.c, exports_parseoptions; 3.0.117 and 4.59.2). */
    private static final Pattern PUBLIC_OPTION =
            Pattern.compile("r[ow]|read(only|write)|alldirs|dynamicip|ignoregid|admin"
                    + "|(map(root|all)|minversion|m(in|ax)(goal|trashtime"
                    + "|trashretention)|umask|disable|sclassgroups)=\\S*");

    private Redaction() {}

    /** Masks the output of hooks, cluster keys, and the file names that earlier releases have logged. */
    static String apply(String text) {
        return QUOTED.matcher(KEY.matcher(text).replaceAll(MASK)).replaceAll("$1" + MASK);
    }

    /**
     * Masks the directory of a line of mfsexports.cfg, and all options that are not known to be public, because a
     * misspelled password is still a secret. The line is {@code ADDRESS DIRECTORY OPTIONS} or {@code DEFAULTS OPTIONS}.
     */
    static String export(String line) {
        Deque<String> fields = new ArrayDeque<>(List.of(line.strip().split("\\s+")));
        String start = fields.remove();
        if (!start.equalsIgnoreCase("DEFAULTS") && !fields.isEmpty()) {
            String directory = fields.remove();
            start += " " + (directory.matches("[/.]") ? directory : "DIRECTORY");
        }
        return fields.isEmpty()
                ? start
                : Stream.of(String.join(" ", fields).split(","))
                        .map(option -> PUBLIC_OPTION.matcher(option).matches() ? option : MASK)
                        .collect(Collectors.joining(",", start + " ", ""));
    }
}
