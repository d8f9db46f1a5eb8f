package org.mfsha.moosefs.recovery.clients;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Test;

/** Tests the limit of the table of sessions. */
final class SessionsTest {
    @Test
    void forgetsUnusedSessionBeyondLimitAndWaitsForItAgain() {
        var sessions = new Sessions(Duration.ZERO, 0);
        sessions.reconnected(1, 0);
        for (long id = 2; id <= Sessions.MAX_SESSIONS + 1; id++) {
            sessions.closed(id, 0);
            assertThat(sessions.isConnected(1)).isTrue();
        }

        assertThat(sessions.isPending(2, 0)).isTrue();
        assertThat(sessions.isPending(3, 0)).isFalse();
    }
}
