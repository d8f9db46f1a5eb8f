package org.mfsha.agent.leader.health;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Optional;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.mfsha.linux.net.ReplyControl;

final class LostRepliesTest {
    private static final long SECOND = 1_000_000_000;
    private static final long NOW = 1_000 * SECOND;

    private final LostReplies lost = new LostReplies();

    private boolean needsRecoveryAfter(long seconds) {
        long now = NOW + seconds * SECOND;
        return lost.needsRecovery(new ReplyControl.Observation(now, Optional.empty(), 0, 0), false, now);
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
            # mfsmaster is suspended.
            7,  7,  false, false
            9,  9,  false, true
            60, 0,  false, false
            # Its disk is stalled.
            7,  0,  true,  false
            9,  0,  true,  true
            # SYNCHRONOUS is strict, and the peers get keep-alives.
            0,  33, false, false
            0,  34, false, true
            """)
    void requestsRecoveryUntilTheLocksExpireIfOutputHasOutlastedItsConnection(
            long silentSeconds, long heldSeconds, boolean hung, boolean expected) {
        Optional<Long> heldSince = heldSeconds == 0 ? Optional.empty() : Optional.of(NOW - heldSeconds * SECOND);
        var observed = new ReplyControl.Observation(NOW - silentSeconds * SECOND, heldSince, 0, 0);

        assertThat(lost.needsRecovery(observed, hung, NOW)).isEqualTo(expected && silentSeconds == 0);

        assertThat(needsRecoveryAfter(119)).isEqualTo(expected);
        assertThat(needsRecoveryAfter(120)).isFalse();
    }
}
