package org.mfsha.agent.cli;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.mfsha.agent.config.SettingsFile;

/** Removes secrets and the names of files in MooseFS from the text of a support bundle. Immutable. */
final class Redaction {
    private static final String MASK = "(not shown)";

    /** The name and process ID in a line of the journal that neither the agent nor systemd has written. */
    private static final String OTHER_SENDER = "(?!(?:mfsha|systemd)\\[)[^\\s\\[]+\\[[0-9]+]: ";

    /** The rest of a line after the start of a message that quotes a lost change, a difference or a hook's output, and
     * every message that mfsmaster sends to syslog, which may quote file names and export options in any form.
     * SYSLOG_IDENT can give mfsmaster any name. */
    private static final Pattern QUOTED_DATA =
            Pattern.compile("(lost changelog entry: |replica differs from the leader: |INFO hook \\S+: "
                    + "|hook \\S+ \\S+ failed: |rejected by hook \\S+: |\\bmfs(?!ha)[a-z]+: "
                    + "|(?<!\\S)" + OTHER_SENDER + ").*");
    /** The arguments of a changelog entry, which may contain any character up to the end of the line. */
    private static final Pattern ENTRY = Pattern.compile("([0-9]+\\|[A-Z0-9_]+\\().*");

    private static final Pattern OTHER_PROGRAM = Pattern.compile("^\\S+ \\S+ " + OTHER_SENDER);
    private static final Pattern KEY = Pattern.compile("[0-9a-fA-F]{64}");
    private static final Pattern AUTH_CODE = Pattern.compile("(?i)(AUTH_CODE\\s*=).*");
    /** An absolute path, which may contain spaces. The slash of a network or of a class name does not start one. */
    private static final Pattern PATH = Pattern.compile("(?<![\\w.)$/])/(?![0-9.]+:[0-9]|\\s|$)");

    private static final List<String> SYSTEM_DIRECTORIES =
            List.of("/etc/mfs", "/etc/systemd/", "/usr/", "/var/lib/mfs", "/run/mfsha", "/proc/", "/sys/");

    /** The options of an export that are not secret (exports.c, exports_parseoptions; 3.0.117 and 4.59.2). */
    private static final Pattern PUBLIC_OPTION =
            Pattern.compile("r[ow]|read(only|write)|alldirs|dynamicip|ignoregid|admin"
                    + "|(map(root|all)|minversion|m(in|ax)(goal|trashtime"
                    + "|trashretention)|umask|disable|sclassgroups)=\\S*");

    private final List<String> knownPaths;

    /** @param configuredPaths the paths on this host that mfsha's configuration names */
    Redaction(List<String> configuredPaths) {
        this.knownPaths = Stream.concat(SYSTEM_DIRECTORIES.stream(), configuredPaths.stream())
                .toList();
    }

    /** Returns the text with every sensitive part masked. */
    String apply(String text) {
        return text.lines().map(this::applyToLine).collect(Collectors.joining("\n"));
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

    /**
     * Removes mfsmaster's messages, which would be masked completely, from a journal in the format {@code short-iso}.
     * The result states how many lines were removed.
     */
    static String withoutMasterMessages(String journal) {
        List<String> kept =
                journal.lines().filter(OTHER_PROGRAM.asPredicate().negate()).toList();
        long omitted = journal.lines().count() - kept.size();
        return String.join("\n", kept)
                + (omitted == 0
                        ? ""
                        : "\n" + omitted + " messages of mfsmaster are left out, because they can name files");
    }

    private String applyToLine(String line) {
        String masked = SettingsFile.redacted(KEY.matcher(line).replaceAll(MASK));
        for (Pattern pattern : List.of(QUOTED_DATA, ENTRY, AUTH_CODE)) {
            masked = pattern.matcher(masked).replaceFirst("$1" + MASK);
        }
        for (Matcher path = PATH.matcher(masked); path.find(); ) {
            if (knownPaths.stream().noneMatch(masked.substring(path.start())::startsWith)) {
                return masked.substring(0, path.start()) + MASK;
            }
        }
        return masked;
    }
}
