package org.mfsha.moosefs.recovery.late;

import static org.assertj.core.api.Assertions.assertThat;
import static org.mfsha.moosefs.recovery.ClientPackets.checkReply;
import static org.mfsha.moosefs.recovery.ClientPackets.chunkLocationReply;
import static org.mfsha.moosefs.recovery.ClientPackets.lengthReply;
import static org.mfsha.moosefs.recovery.ClientPackets.rangeInvalidation;
import static org.mfsha.moosefs.recovery.ClientPackets.status;
import static org.mfsha.moosefs.recovery.ClientPackets.write;
import static org.mfsha.moosefs.recovery.ClientPackets.writeEnd;
import static org.mfsha.moosefs.recovery.RecoveryFixtures.CHUNK;
import static org.mfsha.moosefs.recovery.RecoveryFixtures.END;
import static org.mfsha.moosefs.recovery.RecoveryFixtures.FILE;
import static org.mfsha.moosefs.recovery.RecoveryFixtures.OPEN_IN_BOTH_SESSIONS;
import static org.mfsha.moosefs.recovery.RecoveryFixtures.WRITE;

import java.io.IOException;
import java.time.Duration;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.mfsha.moosefs.recovery.RecoveryPolicy;
import org.mfsha.moosefs.recovery.Scenario;
import org.mfsha.moosefs.recovery.Scenario.Mount;
import org.mfsha.moosefs.recovery.appends.AppendRisks;
import org.mfsha.moosefs.recovery.clients.Client;
import org.mfsha.moosefs.recovery.protocol.Messages;
import org.mfsha.moosefs.takeover.clients.InheritedState;
import org.mfsha.moosefs.wire.Packet;

/** Tests mounts that return after the handover. Sessions 1 and 2 are absent, and session 3 is connected directly. */
final class LateMountsTest {
    private static final Packet QUERY = Messages.chunkQuery(1, new Messages.Slot(FILE, 0));
    private static final Packet NEW_LOCK = write(1, FILE, Messages.USE_RESERVED_SPACE);
    private static final Packet GRANT = chunkLocationReply(WRITE, 1, CHUNK, 2);

    private final Scenario scenario = new Scenario(OPEN_IN_BOTH_SESSIONS);
    private final RecoveryPolicy policy = scenario.policy;

    @BeforeEach
    void handOver() {
        scenario.advance(20_000);
        scenario.startHandover();
    }

    /** Returns the mount when it has applied its invalidation, and may still resend requests. */
    private Mount returnLate(long session) {
        Mount mount = scenario.new Mount(session);
        mount.masterSends(lengthReply(Messages.id(mount.toMaster.removeFirst()), 1));
        mount.assertClientReceived(rangeInvalidation(FILE, 0));
        scenario.advance(110);
        return mount;
    }

    private void recoverIdleMount(long session) {
        returnLate(session);
        scenario.advance(5_000);
    }

    private void appendDirectly() {
        policy.appended(3, FILE, scenario.now);
    }

    private void assertFailed(Mount mount, int type) {
        mount.assertClientReceived(status(type, 1, Messages.EIO));
        assertThat(policy.appendRisks(scenario.now).files()).containsExactly(new AppendRisks.File(FILE, 1));
    }

    @Test
    void needsLoansUntilEachSessionIsRecoveredAndKeepsNoOtherConnection() {
        recoverIdleMount(1);
        assertThat(scenario.reconnect(1).handedOver).isTrue();
        assertThat(scenario.reconnect(3).handedOver).isTrue();
        assertThat(policy.sessionsWithUnknownReservations(scenario.now)).containsExactly(2L);
        assertThat(policy.needsLoans()).isTrue();

        recoverIdleMount(2);

        assertThat(policy.needsLoans()).isFalse();
    }

    @Test
    void needsNoLoansWhenTheAbsentSessionsHaveExpired() {
        scenario.now += Duration.ofDays(7).toNanos();
        scenario.advance(0);

        assertThat(policy.needsLoans()).isFalse();
    }

    @Test
    void endsAnOldWriteUnderANewLockOnTheCurrentChunk() {
        Mount late = returnLate(1);
        late.clientSends(writeEnd(1, FILE, CHUNK - 1));
        late.masterSends(checkReply(1, CHUNK - 1));
        late.masterSends(status(WRITE, 1, 11)); // LOCKED
        scenario.advance(20_000);
        late.masterSends(checkReply(1, CHUNK)); // The other writer has duplicated the chunk.
        late.assertMasterReceived(QUERY, NEW_LOCK, QUERY, NEW_LOCK);

        late.masterSends(GRANT);

        late.assertMasterReceived(writeEnd(1, FILE, CHUNK));
        late.assertDelivered(status(END, 1, 0));
    }

    static Stream<Packet> repliesWithoutTheWrittenChunk() {
        return Stream.of(checkReply(1, 0), status(Messages.CHECK, 1, Messages.NOCHUNK), checkReply(1, CHUNK - 1));
    }

    @ParameterizedTest
    @MethodSource("repliesWithoutTheWrittenChunk")
    void failsTheEndOfAnOldWriteIfTheFileHasLostItsChunk(Packet reply) {
        Mount late = returnLate(1);
        late.clientSends(writeEnd(1, FILE, CHUNK));

        late.masterSends(reply);

        late.assertMasterReceived(QUERY);
        late.assertClientReceived(status(END, 1, Messages.EIO));
    }

    @Test
    void endsAnOldWriteToAFileThatHasLeftTheMountedDirectory() {
        Mount late = returnLate(1);
        late.clientSends(writeEnd(1, FILE, CHUNK));

        late.masterSends(status(Messages.CHECK, 1, 3)); // ENOENT

        late.assertMasterReceived(QUERY, NEW_LOCK);
    }

    @Test
    void failsTheEndOfAnOldWriteIfItsNewLockIsRefused() {
        Mount late = returnLate(1);
        late.clientSends(writeEnd(1, FILE, CHUNK));
        late.masterSends(checkReply(1, CHUNK));

        late.masterSends(status(WRITE, 1, 3));

        late.assertClientReceived(status(END, 1, Messages.EIO));
    }

    @Test
    void continuesAnOldWriteOnlyUnderANewLock() {
        Mount late = returnLate(1);

        late.clientSends(write(1, FILE, Messages.CONTINUE_OPERATION));

        late.assertMasterReceived(write(1, FILE));
    }

    @Test
    void noticesTheEndOfAWriteWhoseReplyFollowsTheGrantToTheNextWriter() {
        Mount first = returnLate(1);
        Mount second = returnLate(2);
        first.assertForwarded(write(1, FILE));
        first.assertDelivered(GRANT);
        second.assertForwarded(write(1, FILE));
        first.assertForwarded(writeEnd(1, FILE, CHUNK));

        second.assertDelivered(GRANT);
        first.assertDelivered(status(END, 1, 0));

        scenario.advance(5_000);
        assertThat(first.handedOver).isTrue();
        assertThat(second.handedOver).isFalse();
    }

    @Test
    void failsAWriteAfterADirectAppend() {
        appendDirectly();
        Mount late = returnLate(1);

        late.assertDelayed(write(1, FILE));

        assertFailed(late, WRITE);
    }

    @Test
    void releasesALockThatIsGrantedAfterADirectAppend() {
        Mount late = returnLate(1);
        late.assertForwarded(write(1, FILE));
        appendDirectly();

        late.masterSends(GRANT);

        late.assertMasterReceived(Messages.unlock(Client.UNLOCK_ID, CHUNK));
        late.masterSends(status(END, Client.UNLOCK_ID, 0));
        assertFailed(late, WRITE);
    }

    @Test
    void failsTheEndOfAWriteDuringWhichAnotherMountHasAppended() {
        Mount late = returnLate(1);
        late.assertForwarded(write(1, FILE));
        late.assertDelivered(GRANT);
        scenario.advance(30_000);
        appendDirectly();

        late.assertForwarded(writeEnd(1, FILE, CHUNK));
        late.masterSends(status(END, 1, 0));

        assertFailed(late, END);
    }

    @Test
    void failsNoWriteWhoseReservationsWereCarriedOver() {
        scenario.restartWithReservationsOf(Set.of(1L));
        scenario.startHandover();
        scenario.policy.appended(3, FILE, scenario.now);

        returnLate(1).assertForwarded(write(1, FILE));
    }

    @Test
    void onlyInvalidatesWhenTheMountHasGivenUpItsWrites() {
        appendDirectly();
        scenario.now += InheritedState.ABANDONED_AFTER.toNanos();

        assertThat(policy.sessionsWithUnknownReservations(scenario.now)).isEmpty();
        assertThat(policy.absentMounts(scenario.now).mounts()).isEmpty();
        returnLate(1).assertForwarded(write(1, FILE));
    }

    @Test
    void nextLeaderInvalidatesAndFailsTheOvertakenWrite() throws IOException {
        appendDirectly();
        scenario.restartWithAbsent(policy.absentMounts(scenario.now));
        Mount late = returnLate(1);
        scenario.advance(3_000); // Its sleep has grown since the first takeover.

        late.assertDelayed(write(1, FILE));

        late.assertClientReceived(status(WRITE, 1, Messages.EIO));
    }
}
