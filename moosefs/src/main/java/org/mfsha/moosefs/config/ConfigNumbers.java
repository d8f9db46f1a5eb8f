package org.mfsha.moosefs.config;

import java.util.OptionalLong;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Converts the value of a setting to a number, as MooseFS's daemons do. */
final class ConfigNumbers {
    private static final long MAX_UINT32 = 0xffff_ffffL;
    private static final Pattern INTEGER = Pattern.compile("([+-]?)(?:0[xX](\\p{XDigit}++)|(0[0-7]*+)|([0-9]++))");

    private static final String UNITS = "wdhms";
    private static final int[] UNIT_SECONDS = {604_800, 86_400, 3_600, 60, 1};
    private static final Pattern PART = Pattern.compile("(?i)\\G([0-9]++) *+(?:(\\.[0-9]++) *+)?([wdhms]?) *+");

    private ConfigNumbers() {}

    /**
     * Returns the result of strtoul(3) with base 0 (cfg.c, 3.0.117 to 4.59.2). A leading 0 means octal, and 0x
     * hexadecimal. Text behind the number is ignored, and a value that starts with none is 0. The prefix 0b, which only
     * some builds of MooseFS accept, is read as 0.
     */
    static long integer(String value) {
        Matcher number = INTEGER.matcher(value);
        if (!number.lookingAt()) {
            return 0;
        }
        try {
            long magnitude = number.group(2) != null
                    ? Long.parseUnsignedLong(number.group(2), 16)
                    : number.group(3) != null
                            ? Long.parseUnsignedLong(number.group(3), 8)
                            : Long.parseUnsignedLong(number.group(4));
            return number.group(1).equals("-") ? -magnitude : magnitude;
        } catch (NumberFormatException _) {
            return -1; // After an overflow, strtoul returns a value with all bits set.
        }
    }

    /**
     * Returns the seconds of a period such as 90, 1.5h or 1d12h. Returns empty if MooseFS 4 uses its default instead,
     * as it does if a comment follows (timeparser.c, 4.59.2).
     */
    static OptionalLong period(String value) {
        double seconds = 0;
        int previous = -1;
        int end = 0;
        for (Matcher part = PART.matcher(value); part.find(); end = part.end()) {
            boolean hasFraction = part.group(2) != null;
            boolean hasUnit = !part.group(3).isEmpty();
            int unit =
                    hasUnit ? UNITS.indexOf(Character.toLowerCase(part.group(3).charAt(0))) : UNITS.length() - 1;
            double amount = Double.parseDouble(part.group(1) + (hasFraction ? part.group(2) : "")) * UNIT_SECONDS[unit];
            boolean isOnlyPart = part.start() == 0 && part.end() == value.length();
            boolean isValid = isOnlyPart
                    ? hasUnit || !hasFraction
                    : hasUnit && !hasFraction && unit > previous && (previous < 0 || amount < UNIT_SECONDS[unit - 1]);
            if (!isValid) {
                return OptionalLong.empty();
            }
            seconds += amount;
            previous = unit;
        }
        return end > 0 && end == value.length() && seconds <= MAX_UINT32
                ? OptionalLong.of(Math.round(seconds))
                : OptionalLong.empty();
    }
}
