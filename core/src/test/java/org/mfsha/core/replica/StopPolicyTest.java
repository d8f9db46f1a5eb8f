package org.mfsha.core.replica;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class StopPolicyTest {
    @ParameterizedTest(name = "{0}")
    @CsvSource({
        "others may be stopping too,      SERVING,  true,  false, false, 199,   WAIT",
        "reboot of the leader's host,     SERVING,  true,  false, false, 200,   HAND_OVER",
        "no successor has taken over,     SERVING,  true,  false, true,  200,   DRAIN",
        "successor would have no quorum,  SERVING,  false, false, false, 200,   DRAIN",
        "mfsha shutdown on the leader,    SERVING,  true,  true,  false, 200,   DRAIN",
        "takeover has ended late,         SERVING,  false, false, false, 15000, DRAIN",
        "takeover in progress,            CHANGING, true,  false, false, 200,   WAIT",
        "takeover does not end,           CHANGING, true,  false, false, 15000, EXIT",
        "reboot of a standby's host,      VOTING,   true,  false, false, 200,   EXIT",
        "leader needs this vote,          VOTING,   false, false, false, 14999, WAIT",
        "leader does not stop,            VOTING,   false, false, false, 15000, EXIT",
        "mfsha shutdown on a standby,     VOTING,   true,  true,  false, 200,   WAIT",
        "leader's drain is yet to come,   FOLLOWING_STOPPING_LEADER, true, false, false, 200, WAIT",
        "leader has stopped,              NONE,     false, true,  false, 200,   EXIT"
    })
    void choosesNextStep(
            String name,
            StopPolicy.Part part,
            boolean keepsQuorum,
            boolean siteStops,
            boolean hasTried,
            long millis,
            StopPolicy.Step expected) {
        var situation = new StopPolicy.Situation(part, keepsQuorum, siteStops, hasTried, millis * 1_000_000);

        assertThat(StopPolicy.next(situation)).as(name).isEqualTo(expected);
    }
}
