package org.mfsha.moosefs.recovery;

import static org.assertj.core.api.Assertions.assertThat;
import static org.mfsha.moosefs.recovery.ClientPackets.chunkChanged;
import static org.mfsha.moosefs.recovery.ClientPackets.chunkLocationReply;
import static org.mfsha.moosefs.recovery.ClientPackets.other;
import static org.mfsha.moosefs.recovery.ClientPackets.status;
import static org.mfsha.moosefs.recovery.ClientPackets.truncate;
import static org.mfsha.moosefs.recovery.ClientPackets.write;
import static org.mfsha.moosefs.recovery.RecoveryFixtures.FILE;
import static org.mfsha.moosefs.recovery.RecoveryFixtures.WRITE;
import static org.mfsha.moosefs.recovery.Scenario.FINISHED;

import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.mfsha.moosefs.recovery.Scenario.Mount;
import org.mfsha.moosefs.wire.Packet;

/** Tests how {@link RecoveryPolicy} hands clients over from the proxy to direct connections. */
final class HandoverTest {
    private final Scenario scenario = new Scenario(Map.of());
    private final Mount mount = scenario.reconnect(1);

    private void startHandover() {
        scenario.policy.startHandover();
        scenario.registration(FINISHED);
    }

    @Test
    void closesAfterTheLastReplyAndForwardsNoLaterRequest() {
        mount.assertForwarded(other(418, 1));
        startHandover();
        mount.assertDelayed(other(418, 2));
        assertThat(mount.handedOver).isFalse();

        mount.assertDelivered(status(418, 1, 0));

        assertThat(mount.handedOver).isTrue();
        mount.assertDelayed(other(418, 3));
        scenario.advance(5_000);
        mount.assertMasterReceived();
        assertThat(scenario.policy.delayedRequests()).isZero();
    }

    @Test
    void forwardsOneWayMessagesBeforeAndAfterTheHandover() {
        mount.assertForwarded(other(701, 5));
        startHandover();

        assertThat(mount.handedOver).isTrue();
        mount.assertForwarded(other(701, 5));
    }

    @Test
    void resumesForwardingWhenReplyIsSlowAndRetriesHandoverLater() {
        mount.assertForwarded(write(1, FILE));
        startHandover();
        mount.assertDelayed(other(418, 2));

        scenario.advance(260);
        mount.assertMasterReceived(other(418, 2));
        mount.assertDelivered(status(418, 2, 0));
        scenario.advance(1_900);
        mount.assertForwarded(other(418, 3));
        scenario.advance(100);
        mount.assertDelayed(other(418, 4));
        assertThat(mount.handedOver).isFalse();
    }

    @Test
    void requestThatWaitsForAChunkPreventsTheHandoverForAtMostTenMinutes() {
        mount.assertForwarded(write(1, FILE));
        startHandover();

        scenario.advance(599_000);
        assertThat(mount.handedOver).isFalse();
        scenario.advance(4_000);
        assertThat(mount.handedOver).isTrue();
    }

    @Test
    void retriesHandoverWhenSlowReplyArrivesBeforeClientRepeatsRequest() {
        mount.assertForwarded(write(1, FILE));
        startHandover();
        scenario.advance(1_000);
        mount.assertForwarded(other(418, 2));

        mount.assertDelivered(status(WRITE, 1, 11)); // LOCKED
        mount.assertDelayed(write(1, FILE));
        mount.assertDelivered(status(418, 2, 0));

        assertThat(mount.handedOver).isTrue();
    }

    @Test
    void delaysRequestForLockOfHandedOverClientUntilRequesterIsHandedOver() {
        Mount waiter = waiterForMountsLock();
        scenario.policy.startHandover();
        mount.assertDelivered(Packet.empty(Packet.NOP));
        assertThat(mount.handedOver).isTrue();

        scenario.advance(0);

        waiter.assertMasterReceived();
        assertThat(waiter.handedOver).isTrue();
    }

    @Test
    void forwardsRequestForLockOfHandedOverClientIfRequestersHandoverIsBlocked() {
        Mount waiter = waiterForMountsLock();
        waiter.assertForwarded(other(418, 2));
        startHandover();

        scenario.advance(2_500);
        waiter.assertMasterReceived();
        scenario.advance(300);
        waiter.assertMasterReceived(write(1, FILE));
    }

    private Mount waiterForMountsLock() {
        Mount waiter = scenario.reconnect(2);
        mount.assertForwarded(write(1, FILE));
        mount.assertDelivered(chunkLocationReply(WRITE, 1, 71, 2));
        waiter.assertDelayed(write(1, FILE));
        return waiter;
    }

    @Test
    void cancelsWaitingFileLockRequestsTransparentlyToClient() {
        mount.assertForwarded(ClientPackets.flock(1, 4));
        mount.assertForwarded(ClientPackets.posixLock(2, 1));
        startHandover();
        mount.assertMasterReceived(
                ClientPackets.flock(Client.INTERRUPT_ID, 5), ClientPackets.posixLock(Client.INTERRUPT_ID, 3));

        mount.masterSends(status(492, 1, 46));
        mount.masterSends(status(492, Client.INTERRUPT_ID, 0));
        mount.assertDelivered(status(494, 2, 0)); // Granted before the interrupt arrived.
        assertThat(mount.handedOver).isFalse();
        mount.masterSends(status(494, Client.INTERRUPT_ID, 0));

        assertThat(mount.handedOver).isTrue();
        mount.assertClientReceived();
    }

    @Test
    void waitsForTheEndOfALongReply() throws Exception {
        assertThat(scenario.policy.onLongRequest(mount.client, 480, 1, scenario.now))
                .isTrue();
        startHandover();
        assertThat(mount.handedOver).isFalse();

        scenario.policy.onLongReply(mount.client, 1, scenario.now);
        scenario.advance(0);

        assertThat(mount.handedOver).isTrue();
        assertThat(scenario.policy.onLongRequest(mount.client, 480, 1, scenario.now))
                .isFalse();
        assertThat(scenario.policy.onLongRequest(mount.client, 700, 1, scenario.now))
                .isTrue();
    }

    @Test
    void invalidatesRecentlyWrittenChunksWithTheirLatestVersion() {
        mount.assertDelivered(chunkChanged(FILE, 1, 500, 0, 0, 10));
        mount.assertDelivered(chunkChanged(FILE, 2, 300, 1, 0, 10));

        startHandover();

        mount.assertClientReceived(chunkChanged(FILE, 2, 0, 0));
    }

    @Test
    void invalidatesNewChunkInsteadOfChunkReplacedByClientsOwnWrite() {
        mount.assertDelivered(chunkChanged(FILE, 2, 100, 0));
        mount.assertForwarded(write(1, FILE));
        mount.assertDelivered(chunkLocationReply(WRITE, 1, 71, 2));

        startHandover();

        mount.assertClientReceived(Messages.invalidation(new Messages.Slot(FILE, 0), 71));
    }

    @Test
    void sendsNoInvalidationForChunkOfFileThatClientHasTruncated() {
        mount.assertDelivered(chunkChanged(FILE, 2, 100, 0));
        mount.assertForwarded(truncate(1, FILE, 0, 0));
        mount.assertDelivered(status(464, 1, 0));

        startHandover();

        assertThat(mount.handedOver).isTrue();
        mount.assertClientReceived();
    }

    @Test
    void reportsTheRequestThatBlocksTheHandover() {
        mount.assertForwarded(write(1, FILE));
        startHandover();
        scenario.advance(1_000);

        assertThat(scenario.policy.pendingWork(scenario.now))
                .containsExactly(
                        "the reply to a request of session 1 (type 434, inode " + FILE + ", sent 1000 ms ago)");
    }

    @Test
    void waitsForReplyToMonitoringToolBeforeHandover() {
        Mount tool = scenario.new Mount();
        startHandover();
        scenario.advance(9_000);
        tool.assertForwarded(Packet.empty(Packet.INFO));
        scenario.advance(5_000);
        assertThat(tool.handedOver).isFalse();

        tool.assertDelivered(Packet.empty(Packet.INFO_REPLY));

        assertThat(tool.handedOver).isTrue();
    }

    @Test
    void waitsForAChunkReplyIndefinitelyButForAnUnknownRequestOnlyTwoMinutes() {
        var slow = new Scenario(Map.of());
        Mount reader = slow.reconnect(1);
        Mount unknown = slow.reconnect(2);
        reader.assertForwarded(ClientPackets.read(1, FILE));
        unknown.assertForwarded(ClientPackets.other(9_998, 1));
        slow.policy.startHandover();

        slow.advance(119_000);
        assertThat(unknown.handedOver).isFalse();
        slow.advance(4_000);

        assertThat(unknown.handedOver).isTrue();
        assertThat(reader.handedOver).isFalse();
    }

    @Test
    void holdsTheWriterOfASharedFileWhileItsReaderReconnects() {
        var shared = new Scenario(RecoveryFixtures.OPEN_IN_BOTH_SESSIONS);
        Mount writer = shared.reconnect(1);
        Mount reader = shared.reconnect(2);
        writer.assertForwarded(truncate(1, FILE, 0, 0));
        writer.assertDelivered(status(464, 1, 0));

        shared.policy.startHandover();
        shared.registration(FINISHED);

        assertThat(reader.handedOver).isTrue();
        assertThat(writer.handedOver).isFalse();
        writer.assertDelayed(write(1, FILE));
        writer.assertDelayed(truncate(2, FILE, 0, 0));
        writer.assertForwarded(write(3, FILE + 1));
        writer.assertDelivered(chunkLocationReply(WRITE, 3, 71, 2));
        shared.advance(50);
        writer.assertMasterReceived(write(1, FILE), truncate(2, FILE, 0, 0));
        writer.assertDelivered(chunkLocationReply(WRITE, 1, 70, 2));
        writer.assertDelivered(status(464, 2, 0));
        assertThat(writer.handedOver).isTrue();
    }

    @Test
    void invalidatesTheEndOfAFileThatWasTruncatedBeforeItsReaderReconnected() {
        var shared = new Scenario(RecoveryFixtures.OPEN_IN_BOTH_SESSIONS);
        Mount writer = shared.reconnect(1);
        shared.advance(2_500);
        writer.assertForwarded(truncate(1, FILE, 0, 1L << 26));
        writer.assertDelivered(status(464, 1, 0));

        Mount reader = shared.new Mount();
        reader.assertForwarded(ClientPackets.reconnect(2, ClientPackets.VERSION_4_59_2));
        reader.masterSends(ClientPackets.reconnectReply(0));

        reader.assertClientReceived(
                ClientPackets.reconnectReply(0), Messages.invalidation(new Messages.Slot(FILE, 1), 0));
    }

    /** Its time in the proxy is no sign that the master will never reply. */
    @Test
    void awaitsTheReplyToARequestThatWasDelayedForMinutes() {
        var slow = new Scenario(Map.of());
        Mount operator = slow.reconnect(1);
        operator.assertDelayed(other(466, 1));
        slow.advance(180_000);
        slow.registration(Scenario.FINISHED);
        operator.assertMasterReceived(other(466, 1));

        slow.policy.startHandover();
        slow.advance(10);
        assertThat(operator.handedOver).isFalse();

        operator.assertDelivered(status(466, 1, 0));
        assertThat(operator.handedOver).isTrue();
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

    @Test
    void handsOverOnlyAsManyClientsAsTheMastersBacklogHasRoomFor() {
        var site = new Scenario(Map.of());
        List<Scenario.Mount> mounts =
                LongStream.rangeClosed(1, 100).mapToObj(site::reconnect).toList();
        int room = RecoveryPolicy.HANDOVER_BACKLOG;
        site.policy.startHandover();

        site.policy.handOver(room, site.now);
        site.policy.handOver(100, site.now);
        assertThat(mounts).filteredOn(each -> each.handedOver).hasSize(room);
        mounts.getFirst().assertForwarded(ClientPackets.other(408, 1));

        site.policy.handOver(0, site.now);
        assertThat(mounts)
                .as("before they have reacted")
                .filteredOn(each -> each.handedOver)
                .hasSize(room);

        mounts.stream().filter(each -> each.handedOver).forEach(each -> site.policy.close(each.client, site.now));
        site.policy.handOver(room - 5, site.now);
        assertThat(mounts).filteredOn(each -> each.handedOver).hasSize(room + 5);
    }

    @Test
    void handsOverOnlyFiveClientsPerSecondWhileTheMastersBacklogIsFull() {
        var site = new Scenario(Map.of());
        List<Scenario.Mount> mounts =
                LongStream.rangeClosed(1, 100).mapToObj(site::reconnect).toList();
        site.policy.startHandover();

        site.advance(2_000);

        assertThat(mounts).filteredOn(each -> each.handedOver).hasSize(RecoveryPolicy.HANDOVER_BACKLOG + 10);
    }
}
