package org.mfsha.moosefs.recovery;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.mfsha.moosefs.recovery.ChunkJobPolicy.Decision;
import org.mfsha.moosefs.wire.ChunkProgress;
import org.mfsha.moosefs.wire.ChunkserverList;
import org.mfsha.moosefs.wire.MooseVersion;

final class ChunkJobPolicyTest {
    private final ChunkJobPolicy policy = new ChunkJobPolicy(Duration.ofMinutes(1));

    /** Each character is a chunkserver: + usable, - absent, d being removed, r registering, s without a disk. */
    private Decision decide(long seconds, String servers, int missingGoal, int fewestCopies) {
        var list = new ChunkserverList(servers.chars()
                .mapToObj(state -> new ChunkserverList.Chunkserver(
                        "10.0.0.1",
                        9422,
                        new MooseVersion(4, 59, 2),
                        state != '-' && state != 'd',
                        false,
                        state == '+' || state == 'r'))
                .toList());
        var chunks = new ChunkProgress(
                0,
                0,
                0,
                (long) missingGoal * list.unusable().size(),
                servers.contains("r"),
                servers.contains("d"),
                missingGoal,
                fewestCopies);
        return policy.decide(list, chunks, Duration.ofSeconds(seconds).toNanos());
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
            # No chunk is missing, or none that could have an outdated copy.
            +-,  0, 1, RUN, RUN
            ++-, 1, 1, RUN, RUN
            # No chunkserver can bring a better copy.
            ++,  2, 1, RUN, RUN
            # The counters are not final.
            +d,  0, 1, PAUSE, PAUSE
            # Nothing can be repaired.
            +-,  2, 1, PAUSE_WITHOUT_LIMIT, PAUSE_WITHOUT_LIMIT
            +s,  2, 1, PAUSE_WITHOUT_LIMIT, PAUSE_WITHOUT_LIMIT
            ++-, 3, 2, PAUSE_WITHOUT_LIMIT, PAUSE_WITHOUT_LIMIT
            # Other chunks can be repaired, or there are enough chunkservers to work without the absent one.
            ++-, 3, 1, PAUSE, RUN
            ++-, 2, 1, PAUSE, RUN
            ++-, 2, 9, PAUSE, RUN
            +r,  2, 1, PAUSE, RUN
            """)
    void decidesBeforeAndAfterFiveMinutes(
            String servers, int missingGoal, int fewest, Decision before, Decision after) {
        assertThat(decide(0, servers, missingGoal, fewest)).isEqualTo(before);
        assertThat(decide(299, servers, missingGoal, fewest)).isEqualTo(before);
        assertThat(decide(300, servers, missingGoal, fewest)).isEqualTo(after);
    }

    @Test
    void furtherLossDoesNotProlongThePause() {
        decide(0, "+++-", 2, 1);
        decide(299, "++d-", 2, 1);
        assertThat(decide(300, "++--", 2, 1)).isEqualTo(Decision.RUN);

        decide(301, "+++-", 0, 1);

        assertThat(decide(302, "++--", 2, 1)).isEqualTo(Decision.PAUSE);
    }

    @Test
    void chunkThatHasLongBeenMissingDoesNotPreventThePauseForAnotherLoss() {
        decide(0, "+++-", 2, 1);
        assertThat(decide(600, "+++-", 2, 1)).isEqualTo(Decision.RUN);

        assertThat(decide(601, "++--", 2, 1)).isEqualTo(Decision.PAUSE);
    }
}
