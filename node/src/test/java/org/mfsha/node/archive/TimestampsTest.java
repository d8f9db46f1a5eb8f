package org.mfsha.node.archive;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.DateTimeException;
import java.time.Instant;
import java.time.ZoneId;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class TimestampsTest {
    private static final ZoneId BERLIN = ZoneId.of("Europe/Berlin");

    @ParameterizedTest
    @ValueSource(
            strings = {
                "2026-11-25 14:03:05",
                "2026-11-25T14:03:05",
                " 2026-11-25 14:03:05 ",
                "2026-11-25T13:03:05Z",
                "2026-11-25 13:03:05Z",
                "2026-11-25T14:03:05+01:00",
                "2026-11-25T08:03:05-0500",
                "2026-11-25T14:03:05+01"
            })
    void parsesAllSupportedFormats(String text) {
        assertThat(Timestamps.parse(text, BERLIN))
                .isEqualTo(Instant.parse("2026-11-25T13:03:05Z").getEpochSecond());
    }

    @Test
    void parsesTimeWithoutSeconds() {
        assertThat(Timestamps.parse("2026-11-25 14:03", BERLIN))
                .isEqualTo(Instant.parse("2026-11-25T13:03:00Z").getEpochSecond());
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "yesterday", "2026-11-25", "25.11.2026 14:03", "2026-02-30 10:00:00", "14:03:05"})
    void rejectsInvalidTimeAndShowsExample(String text) {
        assertThatThrownBy(() -> Timestamps.parse(text, BERLIN))
                .isInstanceOf(DateTimeException.class)
                .hasMessageContaining("'" + text + "' is not a valid time; use a format such as 2026-11-25 14:03:05");
    }

    @Test
    void rejectsLocalTimeSkippedOrRepeatedByDaylightSavingChange() {
        assertThatThrownBy(() -> Timestamps.parse("2026-03-29 02:30:00", BERLIN))
                .hasMessageContaining("clocks were set forward");
        assertThatThrownBy(() -> Timestamps.parse("2026-10-25 02:30:00", BERLIN))
                .hasMessageContaining(
                        "is ambiguous in time zone Europe/Berlin; append +02:00 for the first occurrence or +01:00");
    }

    @Test
    void formattedTimeParsesToSameValue() {
        long seconds = Instant.parse("2026-11-25T13:03:05Z").getEpochSecond();

        assertThat(Timestamps.parse(Timestamps.format(seconds), ZoneId.systemDefault()))
                .isEqualTo(seconds);
    }

    @Test
    void pastTimeMustHaveCome() {
        assertThat(Timestamps.parsePast("1970-01-01T00:01Z")).isEqualTo(60);
        assertThatThrownBy(() -> Timestamps.parsePast("2999-01-01 00:00")).hasMessageContaining("is in the future");
    }
}
