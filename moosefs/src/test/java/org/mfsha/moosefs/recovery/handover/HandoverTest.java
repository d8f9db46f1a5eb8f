package org.mfsha.moosefs.recovery.handover;

import static org.assertj.core.api.Assertions.assertThat;
import static org.mfsha.moosefs.recovery.ClientPackets.chunkLocationReply;
import static org.mfsha.moosefs.recovery.ClientPackets.onSourceAndName;
import static org.mfsha.moosefs.recovery.ClientPackets.other;
import static org.mfsha.moosefs.recovery.ClientPackets.status;
import static org.mfsha.moosefs.recovery.ClientPackets.truncate;
import static org.mfsha.moosefs.recovery.ClientPackets.write;
import static org.mfsha.moosefs.recovery.RecoveryFixtures.FILE;
import static org.mfsha.moosefs.recovery.RecoveryFixtures.WRITE;
import static org.mfsha.moosefs.recovery.Scenario.FINISHED;

import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.mfsha.moosefs.recovery.ClientPackets;
import org.mfsha.moosefs.recovery.RecoveryFixtures;
import org.mfsha.moosefs.recovery.Scenario;
import org.mfsha.moosefs.recovery.Scenario.Mount;
import org.mfsha.moosefs.recovery.protocol.Messages;
import org.mfsha.moosefs.wire.Packet;

/** Tests how {@code RecoveryPolicy} hands clients over from the proxy to direct connections. */
final class HandoverTest {
    private final Scenario scenario = new Scenario(Map.of());
    private final Mount mount = scenario.reconnect(1);

    @BeforeEach
    void awaitResends() {
        scenario.advance(1_000);
    }

    @Test
    void leavesRequestsInFlightWhoseRepliesNeedNoCorrection() {
        scenario.registration(FINISHED);
        mount.assertForwarded(other(418, 1));
        mount.assertForwarded(write(2, FILE));
        mount.assertForwarded(ClientPackets.flock(3, 4));
        mount.assertForwarded(other(701, 5));

        scenario.startHandover();

        assertThat(mount.handedOver).isTrue();
        mount.assertMasterReceived();
        mount.assertClientReceived();
        assertThat(scenario.policy.isHandedOver()).isTrue();
        assertThat(scenario.policy.needsLoans()).isFalse();
    }

    @Test
    void retriesARequestFromTheRegistrationFirstAndDelaysNoOther() {
        mount.assertForwarded(write(1, FILE));
        scenario.startHandover();
        mount.assertForwarded(other(418, 2));
        assertThat(scenario.policy.isHandedOver()).isFalse();

        mount.masterSends(status(WRITE, 1, 45));
        scenario.advance(10);

        mount.assertMasterReceived(write(1, FILE));
        mount.assertClientReceived();
        assertThat(mount.handedOver).isTrue();
    }

    @Test
    void letsARequestForALockedChunkWaitInTheMaster() {
        Mount waiter = scenario.reconnect(2);
        scenario.advance(1_000);
        mount.assertForwarded(write(1, FILE));
        mount.assertDelivered(chunkLocationReply(WRITE, 1, 71, 2));
        waiter.assertDelayed(write(1, FILE));

        scenario.startHandover();

        waiter.assertMasterReceived(write(1, FILE));
        assertThat(waiter.handedOver).isTrue();
        assertThat(scenario.policy.delayedRequests()).isZero();
    }

    @Test
    void awaitsEveryReplyWithAMessageIdOfTheProxy() {
        scenario.registration(FINISHED);
        mount.assertForwarded(onSourceAndName(468, 1, FILE, "copy"));
        mount.clientSends(ClientPackets.read(2, FILE));
        scenario.advance(500);
        assertThat(mount.toMaster).hasSize(2);
        Packet reply = chunkLocationReply(432, Messages.id(mount.toMaster.getFirst()), 71, 2);
        mount.masterSends(reply);
        scenario.startHandover();
        assertThat(mount.handedOver).isFalse();

        mount.masterSends(reply);
        scenario.advance(0);

        assertThat(mount.handedOver).isTrue();
        mount.assertClientReceived(chunkLocationReply(432, 2, 71, 2));
    }

    @Test
    void reportsTheRequestThatBlocksTheHandover() {
        mount.assertForwarded(write(1, FILE));
        scenario.startHandover();
        scenario.advance(1_000);

        assertThat(scenario.policy.pendingWork(scenario.now))
                .containsExactly(
                        "the reply to a request of session 1 (type 434, inode " + FILE + ", sent 1000 ms ago)");
    }

    @Test
    void invalidatesTheEndOfAFileThatWasTruncatedBeforeItsReaderReconnected() {
        var shared = new Scenario(RecoveryFixtures.OPEN_IN_BOTH_SESSIONS);
        Mount writer = shared.reconnect(1);
        shared.advance(2_500);
        writer.assertForwarded(truncate(1, FILE, 0, 1L << 26));
        writer.assertDelivered(status(464, 1, 0));

        Mount reader = shared.new Mount(2);

        reader.assertClientReceived(ClientPackets.invalidation(FILE, 1));
    }

    @Test
    void doesNotStartWhileALateEndOfAWriteWaitsForAnotherSessionsLock() {
        var switched = new Scenario(RecoveryFixtures.OPEN_IN_BOTH_SESSIONS);
        switched.restartWithReservationsOf(Set.of(1L, 2L));
        switched.registration(Scenario.FINISHED);
        Mount late = switched.reconnect(1);
        Mount writer = switched.reconnect(2);
        writer.assertForwarded(ClientPackets.write(1, 5));
        writer.assertDelivered(ClientPackets.chunkLocationReply(434, 1, 70, 2));
        late.assertDelayed(ClientPackets.writeEnd(1, 5, 70));
        switched.advance(5_000);
        assertThat(switched.policy.isRecovered(switched.now)).isFalse();

        writer.assertForwarded(ClientPackets.writeEnd(1, 5, 70));
        writer.assertDelivered(status(436, 1, 0));
        late.assertDelivered(status(436, 1, 0));

        assertThat(switched.policy.isRecovered(switched.now)).isTrue();
    }
}
