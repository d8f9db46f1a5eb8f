package org.mfsha.node.config;

import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Masks the passwords in lines of MooseFS's files. It shows only what it recognizes, because a password is still a
 * secret if its key is misspelled or missing.
 */
final class Secrets {
    private static final String MASK = "(not shown)";

    /** Each key of mfsmaster.cfg has several words, and only AUTH_CODE is secret (mfsmaster.cfg(5), 4.59.2). */
    private static final Pattern KEY = Pattern.compile("[A-Z]+_[A-Z0-9_]+");

    private static final Pattern SECRET_KEY = Pattern.compile("AUTH|CODE|PASS|SECRET");
    private static final Pattern ADDRESS = Pattern.compile("\\*|[0-9]+\\.[0-9./-]+");

    /** The options of an export that are not secret (exports.c, exports_parseoptions; 3.0.117 and 4.59.2). */
    private static final Pattern PUBLIC_OPTION =
            Pattern.compile("r[ow]|read(only|write)|alldirs|dynamicip|ignoregid|admin"
                    + "|(map(root|all)|minversion|m(in|ax)(goal|trashtime"
                    + "|trashretention)|umask|disable|sclassgroups)=\\S*");

    private static final Pattern SECRET_OPTION = Pattern.compile("(password=|md5pass=)?.*", Pattern.DOTALL);

    private Secrets() {}

    /** Masks a line {@code KEY = VALUE} of mfsmaster.cfg. */
    static String maskSetting(String line) {
        String key = line.split(" ", 2)[0];
        if (!KEY.matcher(key).matches()) {
            return MASK;
        }
        return SECRET_KEY.matcher(key).find() ? key + " = " + MASK : line;
    }

    /** Masks a line {@code ADDRESS DIRECTORY OPTIONS} or {@code DEFAULTS OPTIONS} that has single blanks. */
    static String maskExport(String line) {
        boolean isDefaults = line.split(" ", 2)[0].equalsIgnoreCase("DEFAULTS");
        List<String> fields = new ArrayList<>(List.of(line.split(" ", isDefaults ? 2 : 3)));
        boolean isExport = fields.size() > 1
                && ADDRESS.matcher(fields.getFirst()).matches()
                && fields.get(1).matches("\\.|/.*");
        if (!isDefaults && !isExport) {
            return MASK;
        }
        if (fields.size() == (isDefaults ? 2 : 3)) {
            fields.add(Stream.of(fields.removeLast().split(",", -1))
                    .map(Secrets::maskOption)
                    .collect(Collectors.joining(",")));
        }
        return String.join(" ", fields);
    }

    private static String maskOption(String option) {
        return PUBLIC_OPTION.matcher(option).matches()
                ? option
                : SECRET_OPTION.matcher(option).replaceFirst("$1" + MASK);
    }
}
