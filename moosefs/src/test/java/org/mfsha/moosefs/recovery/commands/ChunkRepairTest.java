package org.mfsha.moosefs.recovery.commands;

import static org.assertj.core.api.Assertions.assertThat;
import static org.mfsha.moosefs.recovery.ClientPackets.status;
import static org.mfsha.moosefs.recovery.RecoveryFixtures.CHUNK;
import static org.mfsha.moosefs.recovery.RecoveryFixtures.FILE;

import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.mfsha.moosefs.recovery.ClientPackets;
import org.mfsha.moosefs.recovery.RecoveryFixtures;
import org.mfsha.moosefs.recovery.Scenario;
import org.mfsha.moosefs.recovery.Scenario.Mount;
import org.mfsha.moosefs.takeover.clients.InheritedState;
import org.mfsha.moosefs.takeover.clients.InheritedState.RecentWrite;
import org.mfsha.moosefs.takeover.clients.UnansweredChanges;
import org.mfsha.moosefs.wire.Packet;

/** Tests how {@code RecoveryPolicy} handles a chunk whose version increase was interrupted by the takeover. */
final class ChunkRepairTest {
    private static final Packet TRUNCATE = ClientPackets.truncate(1, FILE, 0, 5);
    private static final Packet CHUNK_LOST = status(464, 1, 8);

    private final Scenario scenario = new Scenario(
            new InheritedState(
                    List.of(),
                    List.of(new RecentWrite(CHUNK, FILE, 0)),
                    Set.of(),
                    (_, _) -> false,
                    UnansweredChanges.NONE,
                    Map.of()),
            true,
            Duration.ZERO);
    private final Mount mount = scenario.reconnect(1);
    private Packet refusal = CHUNK_LOST;

    @BeforeEach
    void finishRegistration() {
        scenario.registration(Scenario.FINISHED);
        mount.assertForwarded(TRUNCATE);
    }

    private static Packet packet(int type, int... fields) {
        var payload = ByteBuffer.allocate(4 + 4 * fields.length).putInt(1);
        Arrays.stream(fields).forEach(payload::putInt);
        return new Packet(type, payload.array());
    }

    /** @param states one digit for each copy: 0 is valid, 2 and 3 have the wrong version, and 4 is damaged */
    private void refuseAndAnswerQueries(int major, int missingChunks, int endangeredChunks, String states) {
        mount.masterSends(refusal);
        mount.assertMasterReceived(packet(10));
        mount.masterSends(packet(11, major << 16));
        mount.assertMasterReceived(packet(440, FILE));
        mount.masterSends(packet(441, Arrays.copyOf(new int[] {missingChunks, endangeredChunks, 7}, 12)));
        mount.assertMasterReceived(packet(440, FILE, 0));
        var copies = ByteBuffer.allocate(16 + 7 * states.length())
                .putInt(1)
                .putLong(CHUNK)
                .putInt(2);
        states.chars().forEach(state -> copies.put(new byte[6]).put((byte) (state - '0')));
        mount.masterSends(new Packet(441, copies.array()));
    }

    @Test
    void stopsWaitingForAValidCopyOnceAnotherMountHasLockedTheChunk() {
        refuseAndAnswerQueries(3, 1, 0, "22");
        assertThat(scenario.policy.isRecovered(scenario.now)).isFalse();

        Mount other = scenario.reconnect(2);
        other.assertForwarded(ClientPackets.write(1, FILE));
        other.masterSends(ClientPackets.chunkLocationReply(RecoveryFixtures.WRITE, 1, CHUNK, 2));

        assertThat(scenario.policy.pendingWork(scenario.now)).noneMatch(event -> event.contains("valid copy"));
    }

    private void assertRetried() {
        assertThat(scenario.policy.pendingWork(scenario.now)).anyMatch(event -> event.contains("valid copy"));
        scenario.advance(160);
        mount.assertMasterReceived(TRUNCATE);
        mount.assertClientReceived();
    }

    @Test
    void retriesRequestWithoutARepairUntilTheMasterHasCorrectedTheVersion() {
        refuseAndAnswerQueries(4, 1, 0, "23");
        mount.assertMasterReceived();

        assertRetried();
        mount.assertDelivered(status(464, 1, 0));
        scenario.advance(700); // The time for resends.
        assertThat(scenario.policy.isRecovered(scenario.now)).isTrue();
    }

    @ParameterizedTest
    @CsvSource({"3,1,0,22,false", "4,1,0,22,false", "4,2,1,2,false", "4,1,0,22,true"})
    void waitsForChunkLoopForSixMinutes(int major, int missing, int endangered, String states, boolean absent) {
        refusal = absent ? status(464, 1, 43) : CHUNK_LOST; // CSNOTPRESENT, although all had registered.
        for (int minute = 0; minute < 6; minute++) {
            refuseAndAnswerQueries(major, missing, endangered, states);
            assertRetried();
            scenario.advance(60_000);
        }

        mount.assertDelivered(CHUNK_LOST);
        assertThat(scenario.policy.isRecovered(scenario.now)).isTrue();
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "224", "022"})
    void deliversErrorThatHasAnotherCause(String states) {
        refuseAndAnswerQueries(4, 1, 0, states);

        assertRetried();
        mount.assertDelivered(CHUNK_LOST);
    }

    @Test
    void leavesChunkAloneThatWasNotWrittenBeforeTakeover() {
        mount.assertForwarded(ClientPackets.truncate(2, FILE + 1, 0, 5));
        mount.assertDelivered(status(464, 2, 8));
    }

    @Test
    void stopsWaitingWhenClientDisconnects() {
        mount.masterSends(CHUNK_LOST);
        scenario.policy.close(mount.client, scenario.now);

        assertThat(scenario.policy.isRecovered(scenario.now)).isTrue();
    }
}
