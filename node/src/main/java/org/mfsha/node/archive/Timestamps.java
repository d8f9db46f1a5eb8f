package org.mfsha.node.archive;

import java.time.DateTimeException;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.OffsetDateTime;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.time.format.ResolverStyle;
import java.time.temporal.TemporalAccessor;
import java.util.List;
import java.util.Locale;

/** Parses and formats timestamps for operators. The resolution is one second, the same as that of changelog entries. */
public final class Timestamps {
    private static final DateTimeFormatter INPUT = DateTimeFormatter.ofPattern(
                    "uuuu-MM-dd['T'][' ']HH:mm[:ss][XXX][XX][X]", Locale.ROOT)
            .withResolverStyle(ResolverStyle.STRICT);
    private static final DateTimeFormatter OUTPUT = DateTimeFormatter.ofPattern("uuuu-MM-dd HH:mm:ss", Locale.ROOT);

    private Timestamps() {}

    /**
     * Parses a timestamp such as {@code 2026-11-25 14:03:05} or {@code 2026-11-25T14:03:05}. The seconds are optional,
     * and {@code Z} or an offset may follow.
     *
     * @param zone the time zone to use if the text has no offset
     * @return seconds since 1970
     * @throws DateTimeException if the text is invalid, or the local time does not exist or is ambiguous in the time
     *     zone
     */
    public static long parse(String text, ZoneId zone) {
        TemporalAccessor time;
        try {
            time = INPUT.parseBest(text.strip(), OffsetDateTime::from, LocalDateTime::from);
        } catch (DateTimeException e) {
            throw new DateTimeException(
                    "'" + text + "' is not a valid time; use a format such as 2026-11-25 14:03:05 (local time),"
                            + " 2026-11-25T14:03:05Z or 2026-11-25T14:03:05+01:00",
                    e);
        }
        if (time instanceof OffsetDateTime exact) {
            return exact.toEpochSecond();
        }
        LocalDateTime local = LocalDateTime.from(time);
        List<ZoneOffset> offsets = zone.getRules().getValidOffsets(local);
        if (offsets.isEmpty()) {
            throw new DateTimeException(
                    text + " does not exist in time zone " + zone + " because the clocks were set forward");
        }
        if (offsets.size() > 1) {
            throw new DateTimeException(text + " is ambiguous in time zone " + zone + "; append " + offsets.getFirst()
                    + " for the first occurrence or " + offsets.getLast() + " for the second");
        }
        return local.toEpochSecond(offsets.getFirst());
    }

    /**
     * Parses a timestamp in this host's time zone, as {@link #parse} does.
     *
     * @throws DateTimeException also if the time has not come yet
     */
    public static long parsePast(String text) {
        long seconds = parse(text, ZoneId.systemDefault());
        if (seconds > Instant.now().getEpochSecond()) {
            throw new DateTimeException(text + " is in the future");
        }
        return seconds;
    }

    /** Formats seconds since 1970 as local time. */
    public static String format(long seconds) {
        return OUTPUT.format(Instant.ofEpochSecond(seconds).atZone(ZoneId.systemDefault()));
    }
}
