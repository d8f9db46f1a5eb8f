package org.mfsha.node.status;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class TakeoverNotesTest {
    /** Its longest delay is 800 ms. */
    private static final RecoveryRecord RECOVERY = RecoveryRecord.of(StatusExamples.recovered(Optional.empty()));

    /** Returns a takeover whose phases have taken 300 ms each. */
    private static TakeoverRecord takeover(String reason, String... phases) {
        Map<String, Object> json = RecordJson.toMap(TakeoverRecords.of(2, "m2", Optional.of("m1"), reason, true));
        json.put(
                "phases",
                Stream.of(phases)
                        .map(name -> Map.of("name", name, "micros", 300_000))
                        .toList());
        return RecordJson.read(TakeoverRecord.class, json).withRecovery(Optional.of(RECOVERY));
    }

    private static Optional<Long> pauseOf(TakeoverRecord takeover) {
        return TakeoverNotes.of(takeover).pauseMillis();
    }

    @Test
    void pauseIsTheSumOfThePhasesAndTheLongestDelay() {
        assertThat(pauseOf(takeover("lease-lost", "detection", "vote"))).contains(1_400L);
        assertThat(pauseOf(takeover("switchover", "vote"))).contains(1_100L);
    }

    @Test
    void pauseIsUnknownIfThePhasesDoNotStartWithTheOutage() {
        assertThat(pauseOf(takeover("cold-start", "vote"))).isEmpty();
        assertThat(pauseOf(takeover("lease-lost", "vote"))).isEmpty();
    }

    @Test
    void pauseIsUnknownUntilTheRecoveryHasEnded() {
        assertThat(pauseOf(takeover("switchover", "vote").withRecovery(Optional.empty())))
                .isEmpty();
    }
}
