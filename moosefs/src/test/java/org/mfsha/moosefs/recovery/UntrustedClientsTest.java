package org.mfsha.moosefs.recovery;

import static org.assertj.core.api.Assertions.assertThat;
import static org.mfsha.moosefs.recovery.ClientPackets.other;
import static org.mfsha.moosefs.recovery.ClientPackets.read;
import static org.mfsha.moosefs.recovery.ClientPackets.reserve;
import static org.mfsha.moosefs.recovery.ClientPackets.write;
import static org.mfsha.moosefs.recovery.ClientPackets.writeEnd;
import static org.mfsha.moosefs.recovery.Scenario.FINISHED;

import java.time.Duration;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.mfsha.moosefs.recovery.Scenario.Mount;
import org.mfsha.moosefs.recovery.clients.Sessions;
import org.mfsha.moosefs.recovery.protocol.ClientSession;
import org.mfsha.moosefs.recovery.protocol.Messages;
import org.mfsha.moosefs.takeover.clients.InheritedState.OpenWrite;
import org.mfsha.moosefs.wire.MooseVersion;

/** Tests that no client delays others beyond what its export permits, or keeps a recovery from ending. */
final class UntrustedClientsTest {
    private static final int FILE = 5;
    private static final long WRITER = 1;
    private static final long READER = 2;

    private static Scenario withBothOpeners(OpenWrite... writes) {
        return new Scenario(
                Scenario.inherited(Map.of((long) FILE, Set.of(WRITER, READER)), writes)
                        .withSessionDetails(Set.of(READER), READER, Map.of()),
                true,
                Duration.ofMillis(600));
    }

    @Test
    void unansweredRequestsOfAReadOnlySessionDelayNoWrite() {
        Scenario scenario = withBothOpeners();
        Mount reader = scenario.reconnect(READER);
        reader.assertForwarded(read(1, FILE));
        reader.assertForwarded(write(2, FILE));
        reader.assertForwarded(writeEnd(3, FILE, 70));

        scenario.reconnect(WRITER).assertForwarded(write(1, FILE));
    }

    /** A client can choose an old format of the reply, whose flags are elsewhere. */
    @ParameterizedTest
    @CsvSource({"0x043b04, 1, true", "0x043b04, 0, false", "0x010600, 0, true"})
    void newSessionIsReadOnlyAccordingToItsFlagsAlsoAfterAReconnection(int version, byte flags, boolean readOnly) {
        Scenario scenario = withBothOpeners();
        Mount first = scenario
        .new Mount(new ClientSession(9, ClientPackets.NEW_SESSION, MooseVersion.ofWire(version), flags));

        assertThat(first.client.isReadOnly()).isEqualTo(readOnly);
        assertThat(scenario.reconnect(9).client.isReadOnly()).isEqualTo(readOnly);
    }

    @Test
    void newSessionWhoseFlagsWereNeverSeenDelaysNoWrite() {
        Scenario scenario = withBothOpeners();
        scenario.reconnect(9).assertForwarded(write(1, FILE));

        scenario.reconnect(WRITER).assertForwarded(write(1, FILE));
    }

    @Test
    void absentReadOnlySessionDelaysNoAppendAndOwnsNoLock() {
        Scenario scenario = withBothOpeners(Scenario.openWrite(70, FILE, false));
        Mount writer = scenario.reconnect(WRITER);
        writer.clientSends(write(2, FILE));
        writer.assertMasterReceived(write(2, FILE, Messages.CONTINUE_OPERATION));

        Scenario appending = withBothOpeners();
        Mount appender = appending.reconnect(WRITER);
        appending.advance(1_000);
        appender.assertForwarded(reserve(1, FILE));
        assertThat(appending.policy.appendRisks(appending.now).files()).isEmpty();
    }

    @Test
    void readOnlySessionIsAwaitedOnlyOnce() {
        Scenario scenario = withBothOpeners();
        scenario.reconnect(WRITER);
        scenario.registration(FINISHED);
        scenario.advance(2_000);
        assertThat(scenario.policy.isRecovered(scenario.now)).isFalse();

        scenario.reconnect(READER);

        assertThat(scenario.policy.isRecovered(scenario.now)).isTrue();
    }

    @Test
    void newReadOnlySessionIsNotAwaitedHoweverManyThereAre() {
        Set<Long> readers =
                LongStream.rangeClosed(1, Sessions.MAX_SESSIONS).boxed().collect(Collectors.toSet());
        var scenario = new Scenario(
                Scenario.inherited(Map.of()).withSessionDetails(readers, Sessions.MAX_SESSIONS, Map.of()),
                true,
                Duration.ofMillis(600));
        scenario.registration(FINISHED);
        scenario.advance(2_000);
        assertThat(scenario.policy.isRecovered(scenario.now)).isTrue();

        scenario.reconnect(Sessions.MAX_SESSIONS + 1);

        assertThat(scenario.policy.isRecovered(scenario.now)).isTrue();
    }

    @Test
    void recoveryEndsAlthoughAWriterKeepsReconnecting() {
        Scenario scenario = withBothOpeners();
        scenario.registration(FINISHED);
        long start = scenario.now;

        do {
            scenario.reconnect(WRITER);
            scenario.advance(300);
        } while (!scenario.policy.isRecovered(scenario.now) && scenario.now - start < 2 * RecoveryPolicy.TIMEOUT);

        assertThat(Duration.ofNanos(scenario.now - start)).isBetween(Duration.ofMinutes(10), Duration.ofMinutes(11));
    }

    @ParameterizedTest
    @ValueSource(longs = {WRITER, READER})
    void handoverEndsAlthoughAClientAlwaysHasARequestInFlight(long session) throws Exception {
        Scenario scenario = withBothOpeners();
        Mount mount = scenario.reconnect(session);
        scenario.advance(1_000);
        scenario.policy.onLongRequest(mount.client, 408, 1, scenario.now);

        scenario.startHandover();

        assertThat(mount.handedOver).isTrue();
    }

    @ParameterizedTest
    @CsvSource({"1, 155", "2, 10"})
    void handoverEndsAlthoughAClientUsesTheMessageIdsOfTheProxy(long session, long seconds) {
        Scenario scenario = withBothOpeners();
        Mount mount = scenario.reconnect(session);
        scenario.advance(1_000);
        mount.assertForwarded(other(408, -5));
        scenario.startHandover();

        scenario.advance(seconds * 1_000);

        assertThat(mount.handedOver).isTrue();
    }

    @Test
    void lateMountWhoseRecoveryStallsDelaysNoHandoverAndIsKeptForTenMinutes() {
        Scenario scenario = withBothOpeners();
        scenario.startHandover();
        Mount mount = scenario.new Mount(WRITER);
        assertThat(scenario.policy.isHandedOver()).isTrue();
        mount.toMaster.clear();
        mount.assertDelayed(ClientPackets.flock(1, 4));

        scenario.advance(600_000);

        assertThat(mount.handedOver).isTrue();
        mount.assertMasterReceived(ClientPackets.flock(1, 4));
    }
}
