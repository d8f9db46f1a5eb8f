package org.mfsha.agent.operations;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.mfsha.node.status.TakeoverRecord;

/** Tests how long before a whole second a switchover starts. */
final class SwitchoverLeadTest {
    /** The durations are those of the takeovers, oldest first. A negative one stands for a failed takeover. */
    @ParameterizedTest
    @CsvSource({
        "80 100, 350",
        "100 320 200, 520",
        "600 100 100 100, 350",
        "5000 300, 500",
        "-1, 350",
    })
    void followsTheSlowestRecentTakeoverThatFitsIntoASecond(String durations, long leadMillis) {
        List<TakeoverRecord> history = Stream.of(durations.split(" ", -1))
                .map(Long::valueOf)
                .map(SwitchoverLeadTest::takeover)
                .toList();

        assertThat(SwitchoverOperation.leadMillis(history)).isEqualTo(leadMillis);
    }

    private static TakeoverRecord takeover(long millis) {
        return new TakeoverRecord(
                2,
                "m2",
                Optional.of("m1"),
                "switchover",
                Instant.EPOCH,
                millis < 0 ? Optional.empty() : Optional.of(Instant.ofEpochMilli(millis)),
                List.of(),
                List.of(),
                0,
                true,
                Optional.empty(),
                Optional.empty(),
                Optional.empty(),
                Optional.empty());
    }
}
