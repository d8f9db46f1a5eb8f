package org.mfsha.moosefs.recovery.registration;

import static org.assertj.core.api.Assertions.assertThat;
import static org.mfsha.moosefs.recovery.ClientPackets.chunkLocationReply;
import static org.mfsha.moosefs.recovery.ClientPackets.lookup;
import static org.mfsha.moosefs.recovery.ClientPackets.lookupReply;
import static org.mfsha.moosefs.recovery.ClientPackets.other;
import static org.mfsha.moosefs.recovery.ClientPackets.read;
import static org.mfsha.moosefs.recovery.ClientPackets.status;
import static org.mfsha.moosefs.recovery.ClientPackets.truncate;
import static org.mfsha.moosefs.recovery.ClientPackets.write;
import static org.mfsha.moosefs.recovery.RecoveryFixtures.CHUNK;
import static org.mfsha.moosefs.recovery.RecoveryFixtures.FILE;
import static org.mfsha.moosefs.recovery.RecoveryFixtures.READ;
import static org.mfsha.moosefs.recovery.RecoveryFixtures.WRITE;
import static org.mfsha.moosefs.recovery.Scenario.CONNECTED;
import static org.mfsha.moosefs.recovery.Scenario.FINISHED;
import static org.mfsha.moosefs.recovery.Scenario.NO_CHUNKSERVER;
import static org.mfsha.moosefs.recovery.Scenario.REGISTERING;

import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.mfsha.moosefs.recovery.Scenario;
import org.mfsha.moosefs.recovery.Scenario.Mount;
import org.mfsha.moosefs.wire.Packet;

/** Tests the requests that are delayed or retried while the chunkservers register their chunks. */
final class UnregisteredChunksTest {
    final Scenario scenario = new Scenario(Map.of());
    final Mount mount = scenario.reconnect(1);

    @Test
    void retriesReadUntilTheChunkHasACopyAndDelaysNoOtherRequest() {
        mount.assertForwarded(read(1, FILE));
        mount.masterSends(chunkLocationReply(READ, 1, CHUNK, 0));
        mount.assertForwarded(other(408, 2));
        mount.assertDelivered(status(408, 2, 0));
        assertThat(scenario.policy.delayedRequests()).isOne();

        scenario.advance(10);

        mount.assertMasterReceived(read(1, FILE));
        mount.assertDelivered(chunkLocationReply(READ, 1, CHUNK, 1));
        assertThat(scenario.policy.delayedRequests()).isZero();
    }

    @Test
    void retriesAfterTwoTurnsOfPacedRegistrationOrWhenPacingEnds() {
        scenario.policy.updatePacing(OptionalLong.of(7));
        mount.assertForwarded(read(1, FILE));
        for (OptionalLong turn : List.of(OptionalLong.of(9), OptionalLong.empty())) {
            mount.masterSends(chunkLocationReply(READ, 1, CHUNK, 0));
            scenario.advance(200);
            mount.assertMasterReceived();
            scenario.policy.updatePacing(turn);
            scenario.advance(1);
            mount.assertMasterReceived(read(1, FILE));
        }
    }

    @Test
    void demandsFullSpeedWhileRegisteringAChunkFirstDoesNotHelp() {
        assertThat(scenario.policy.demand(scenario.now)).isEqualTo(RegistrationPacer.Demand.NONE);
        OptionalLong sentAt = OptionalLong.of(scenario.now);
        mount.assertForwarded(read(1, FILE));
        for (int attempt = 0; attempt < 10; attempt++) {
            mount.masterSends(chunkLocationReply(READ, 1, CHUNK, 0));
            scenario.advance(160);
            mount.assertMasterReceived(read(1, FILE));
            assertThat(scenario.policy.demand(scenario.now))
                    .isEqualTo(new RegistrationPacer.Demand(sentAt, attempt >= 7));
        }
        mount.assertDelivered(chunkLocationReply(READ, 1, CHUNK, 1));
        scenario.advance(160);
        assertThat(scenario.policy.demand(scenario.now).awaitsRegistration()).isFalse();
    }

    @Test
    void deliversReadReplyForSparseChunkImmediately() {
        mount.assertForwarded(read(1, FILE));
        mount.assertDelivered(chunkLocationReply(READ, 1, 0, 0));
    }

    @ParameterizedTest
    @ValueSource(ints = {8, 12, 21, 43, 45})
    void deliversErrorOnlyFromAnAttemptMadeAfterRegistration(int error) {
        Packet request = truncate(1, FILE, 0, 100);
        mount.assertForwarded(request);
        scenario.registration(FINISHED);
        mount.masterSends(status(464, 1, error));
        mount.assertClientReceived();

        scenario.advance(10);

        mount.assertMasterReceived(request);
        mount.assertDelivered(status(464, 1, error));
    }

    @Test
    void deliversErrorThatDoesNotDependOnRegistration() {
        mount.assertForwarded(write(1, FILE));
        mount.assertDelivered(status(WRITE, 1, 34));
    }

    @Test
    void backsOffAndRetriesImmediatelyWhenAChunkserverConnects() {
        scenario.registration(NO_CHUNKSERVER);
        mount.assertForwarded(read(1, FILE));
        for (int interval : new int[] {10, 20, 40, 80, 160, 160}) {
            mount.masterSends(chunkLocationReply(READ, 1, CHUNK, 0));
            scenario.advance(interval - 1);
            mount.assertMasterReceived();
            scenario.advance(1);
            mount.assertMasterReceived(read(1, FILE));
        }
        mount.masterSends(chunkLocationReply(READ, 1, CHUNK, 0));

        scenario.registration(CONNECTED);

        mount.assertMasterReceived(read(1, FILE));
    }

    @Test
    void removesChunkWithoutCopiesFromLookupReply() {
        mount.assertForwarded(lookup(1, "a"));
        mount.masterSends(lookupReply(1, FILE, CHUNK, 0));
        mount.assertClientReceived(lookupReply(1, FILE, 0xff));

        mount.assertForwarded(lookup(1, "b"));
        mount.assertDelivered(lookupReply(1, FILE, CHUNK, 1));
        mount.assertForwarded(lookup(1, "sparse"));
        mount.masterSends(lookupReply(1, FILE, 0, 0));
        mount.assertClientReceived(lookupReply(1, FILE, 0xff));
    }

    @Test
    void delaysChunkModificationsUntilChunkserversAreConnected() {
        scenario.registration(NO_CHUNKSERVER);
        mount.assertDelayed(write(1, FILE));
        mount.assertDelayed(truncate(2, 6, 0, 100));
        mount.assertForwarded(truncate(3, 7, 0, 0));

        scenario.registration(CONNECTED);

        mount.assertMasterReceived(write(1, FILE), truncate(2, 6, 0, 100));
    }

    @Test
    void bypassesFreeSpaceCheckOnlyUntilMasterHasComputedFreeSpace() {
        scenario.registration(CONNECTED);
        mount.assertForwarded(write(1, FILE));
        mount.masterSends(status(WRITE, 1, 21));
        scenario.advance(10);
        mount.assertMasterReceived(write(1, FILE, 4));

        mount.masterSends(status(WRITE, 1, 21));
        scenario.registration(REGISTERING);
        scenario.advance(20);
        mount.assertMasterReceived(write(1, FILE));
    }

    @Test
    void delaysStatfsUntilSpaceIsKnownAndRepairAndCheckUntilRegistrationHasFinished() {
        scenario.registration(CONNECTED);
        mount.assertDelayed(other(402, 1));
        mount.assertDelayed(other(466, 2));
        mount.assertDelayed(other(440, 3));

        scenario.registration(REGISTERING);
        mount.assertMasterReceived(other(402, 1));
        scenario.registration(FINISHED);
        mount.assertMasterReceived(other(466, 2), other(440, 3));
    }
}
