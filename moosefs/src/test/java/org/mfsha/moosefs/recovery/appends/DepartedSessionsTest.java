package org.mfsha.moosefs.recovery.appends;

import static org.assertj.core.api.Assertions.assertThat;
import static org.mfsha.moosefs.recovery.ClientPackets.chunkLocationReply;
import static org.mfsha.moosefs.recovery.ClientPackets.reserve;
import static org.mfsha.moosefs.recovery.ClientPackets.status;
import static org.mfsha.moosefs.recovery.ClientPackets.truncate;
import static org.mfsha.moosefs.recovery.ClientPackets.write;
import static org.mfsha.moosefs.recovery.ClientPackets.writeEnd;
import static org.mfsha.moosefs.recovery.RecoveryFixtures.CHUNK;
import static org.mfsha.moosefs.recovery.RecoveryFixtures.END;
import static org.mfsha.moosefs.recovery.RecoveryFixtures.FILE;
import static org.mfsha.moosefs.recovery.RecoveryFixtures.OPEN_IN_BOTH_SESSIONS;
import static org.mfsha.moosefs.recovery.RecoveryFixtures.WRITE;

import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.mfsha.moosefs.recovery.Scenario;
import org.mfsha.moosefs.recovery.Scenario.Mount;
import org.mfsha.moosefs.takeover.clients.InheritedState.OpenWrite;

/** Tests a file that is open in session 2, and in session 1, which left 30 s before the takeover. */
final class DepartedSessionsTest {
    private static Scenario scenario(OpenWrite... writes) {
        var scenario = new Scenario(OPEN_IN_BOTH_SESSIONS, writes);
        scenario.restartWithDeparted(Map.of(1L, Duration.ofSeconds(30)));
        scenario.registration(Scenario.FINISHED);
        return scenario;
    }

    @Test
    void delaysNeitherAppendsNorTruncationsAndReportsNothing() {
        Scenario scenario = scenario();
        Mount appender = scenario.reconnect(2);
        appender.assertForwarded(truncate(1, FILE, 1, 0));
        scenario.advance(700);

        appender.assertForwarded(reserve(2, FILE));
        scenario.advance(15_000);
        appender.assertForwarded(reserve(3, FILE));

        assertThat(scenario.policy.appendRisks(scenario.now)).isEqualTo(AppendRisks.NONE);
    }

    /** Its requests have been failing for 40 s, so it may sleep for 5 s before it resends them. */
    @Test
    void failsAndReportsItsOvertakenWriteIfItReturns() {
        Scenario scenario = scenario();
        Mount appender = scenario.reconnect(2);
        scenario.advance(700);
        appender.assertForwarded(reserve(1, FILE));
        scenario.advance(2_000);
        assertThat(scenario.policy.isRecovered(scenario.now)).isFalse();
        Mount late = scenario.reconnect(1);
        scenario.advance(5_000);

        late.assertDelayed(write(1, FILE));

        late.assertClientReceived(status(WRITE, 1, 22));
        assertThat(scenario.policy.appendRisks(scenario.now).files()).containsExactly(new AppendRisks.File(FILE, 1));
    }

    /** The successor may not recognize the departure, and must still wait long enough for the resent requests. */
    @Test
    void passesItsBackoffToTheSuccessor() {
        Scenario scenario = scenario();

        assertThat(scenario.policy.unresolvedOutage(scenario.now)).isEqualTo(Duration.ofSeconds(40));
    }

    @Test
    void awaitsItsWritesIfItReturnsBeforeTheFirstAppend() {
        Scenario scenario = scenario();
        Mount appender = scenario.reconnect(2);
        appender.assertDelayed(reserve(1, FILE));

        scenario.reconnect(1).assertForwarded(write(1, FILE));
        scenario.advance(10_000);

        appender.assertMasterReceived();
    }

    @ParameterizedTest
    @CsvSource({"29, true", "30, false"})
    void awaitsItOnlyAsTheOwnerOfALockFromBeforeItsDeparture(int lockAgeSeconds, boolean forwarded) {
        Duration age = Duration.ofSeconds(lockAgeSeconds);
        Scenario scenario = scenario(new OpenWrite(
                CHUNK,
                FILE,
                0,
                false,
                false,
                0,
                Duration.ofSeconds(81).minus(age),
                Duration.ofMinutes(2).minus(age),
                0,
                Optional.empty()));
        Mount appender = scenario.reconnect(2);
        appender.clientSends(write(1, FILE));
        scenario.advance(1_000);
        appender.assertMasterReceived(write(1, FILE, 2));
        appender.assertDelivered(chunkLocationReply(WRITE, 1, CHUNK, 2));
        appender.assertForwarded(writeEnd(1, FILE, CHUNK));
        appender.assertDelivered(status(END, 1, 0));
        scenario.advance(500);

        appender.clientSends(reserve(1, FILE));
        assertThat(appender.toMaster).hasSize(forwarded ? 1 : 0);
        scenario.advance(15_000);
        appender.clientSends(reserve(2, FILE));
        assertThat(scenario.policy.appendRisks(scenario.now).files()).hasSize(forwarded ? 0 : 1);
    }
}
