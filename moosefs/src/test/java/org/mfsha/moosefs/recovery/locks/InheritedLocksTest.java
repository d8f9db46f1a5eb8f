package org.mfsha.moosefs.recovery.locks;

import static org.assertj.core.api.Assertions.assertThat;
import static org.mfsha.moosefs.recovery.ClientPackets.chunkLocationReply;
import static org.mfsha.moosefs.recovery.ClientPackets.onSourceAndName;
import static org.mfsha.moosefs.recovery.ClientPackets.other;
import static org.mfsha.moosefs.recovery.ClientPackets.read;
import static org.mfsha.moosefs.recovery.ClientPackets.reserve;
import static org.mfsha.moosefs.recovery.ClientPackets.status;
import static org.mfsha.moosefs.recovery.ClientPackets.write;
import static org.mfsha.moosefs.recovery.ClientPackets.writeEnd;
import static org.mfsha.moosefs.recovery.RecoveryFixtures.CHUNK;
import static org.mfsha.moosefs.recovery.RecoveryFixtures.END;
import static org.mfsha.moosefs.recovery.RecoveryFixtures.FILE;
import static org.mfsha.moosefs.recovery.RecoveryFixtures.OPEN_IN_BOTH_SESSIONS;
import static org.mfsha.moosefs.recovery.RecoveryFixtures.WRITE;
import static org.mfsha.moosefs.recovery.Scenario.FINISHED;
import static org.mfsha.moosefs.recovery.Scenario.inherited;
import static org.mfsha.moosefs.recovery.Scenario.openWrite;

import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.mfsha.moosefs.recovery.Scenario;
import org.mfsha.moosefs.recovery.Scenario.Mount;
import org.mfsha.moosefs.recovery.clients.Client;
import org.mfsha.moosefs.recovery.protocol.Messages;
import org.mfsha.moosefs.takeover.clients.InheritedState.OpenWrite;
import org.mfsha.moosefs.wire.Packet;

/** Tests how {@code RecoveryPolicy} resolves the chunk locks that the previous master granted. */
final class InheritedLocksTest {
    private static final int CONTINUEOP = 2;

    private final Scenario scenario = new Scenario(OPEN_IN_BOTH_SESSIONS, openWrite(CHUNK, FILE, false));
    private final Mount first = scenario.reconnect(1);
    private final Mount second = scenario.reconnect(2);

    private static Packet unlock() {
        return Messages.unlock(Client.UNLOCK_ID, CHUNK);
    }

    @Test
    void unlocksTheChunkOfAnAbsentMountAsSoonAsThatMountIsKnownToHaveEnded() {
        var hostLoss = new Scenario(OPEN_IN_BOTH_SESSIONS, openWrite(CHUNK, FILE, false));
        hostLoss.registration = Scenario.CHUNKSERVER_ABSENT;
        Mount reader = hostLoss.reconnect(2);
        reader.assertDelayed(read(1, FILE));
        hostLoss.advance(30_000);
        reader.assertMasterReceived();

        hostLoss.policy.mountEnded(1, hostLoss.now);
        hostLoss.advance(10);

        reader.assertMasterReceived(unlock());
    }

    @Test
    void endOfAMountUnlocksItsOwnChunkOfAFileButNotThatOfAnotherRecordedOwner() {
        var hostLoss = new Scenario(OPEN_IN_BOTH_SESSIONS, ownedWrite(CHUNK, 0, 1), ownedWrite(CHUNK + 1, 1, 2));
        hostLoss.registration(FINISHED);
        Mount idle = hostLoss.reconnect(2);
        hostLoss.advance(10_000);
        idle.assertMasterReceived();

        hostLoss.policy.mountEnded(1, hostLoss.now);
        hostLoss.advance(10);

        idle.assertMasterReceived(unlock());
        idle.masterSends(status(END, Client.UNLOCK_ID, 0));
        hostLoss.advance(10_000);
        idle.assertMasterReceived();
    }

    private static OpenWrite ownedWrite(long chunk, long index, long owner) {
        Duration writer = Duration.ofSeconds(81);
        return new OpenWrite(
                chunk, FILE, index, true, false, 0, writer, Duration.ofMinutes(2), 0, Optional.of(Set.of(owner)));
    }

    @Test
    void forwardsAWaiterUnchangedWhenTheOwnerEndsItsWrite() {
        second.assertDelayed(write(1, FILE));

        first.assertForwarded(writeEnd(1, FILE, CHUNK));
        first.assertDelivered(status(END, 1, 0));

        second.assertMasterReceived(write(1, FILE));
    }

    @Test
    void takesOverLockImmediatelyWhenEveryPossibleOwnerHasRequestedIt() {
        first.assertDelayed(write(1, FILE));
        second.clientSends(write(1, FILE));

        second.assertMasterReceived(write(1, FILE, CONTINUEOP));
        scenario.advance(2_000);
        first.assertMasterReceived();
    }

    @Test
    void fencesSilentOwnerAndDelaysItsLateWriteEndUntilNewHolderFinishes() {
        second.assertDelayed(write(1, FILE));
        scenario.advance(1_000);
        second.assertMasterReceived(write(1, FILE, CONTINUEOP));
        first.assertDelayed(writeEnd(1, FILE, CHUNK));
        second.assertDelivered(chunkLocationReply(WRITE, 1, CHUNK, 2));
        first.assertDelayed(reserve(2, FILE));
        scenario.advance(30_000);
        first.assertMasterReceived();

        second.assertForwarded(writeEnd(1, FILE, CHUNK));
        second.assertDelivered(status(END, 1, 0));

        first.assertMasterReceived(writeEnd(1, FILE, CHUNK));
        second.assertDelayed(write(1, FILE));
        first.assertDelivered(status(END, 1, 0));
        second.assertMasterReceived(write(1, FILE));
    }

    @Test
    void unlocksAChunkThatTheMasterMustRepair() {
        scenario.registration(FINISHED);
        first.assertDelayed(write(1, FILE));
        first.assertDelayed(reserve(2, FILE));
        scenario.advance(1_000);
        first.assertMasterReceived(write(1, FILE, CONTINUEOP));
        first.assertDelivered(status(WRITE, 1, 45));

        scenario.advance(5_000);
        first.assertMasterReceived(unlock());
        first.masterSends(status(END, Client.UNLOCK_ID, 0));

        for (int retry = 0; retry < 40; retry++) {
            first.assertForwarded(write(1, FILE));
            first.assertDelivered(status(WRITE, 1, 45));
            scenario.advance(500);
        }
        first.assertMasterReceived();
    }

    @Test
    void keepsTheLockOfAChunkThatNeedsRepairWhileItsOwnerMayBeStalled() {
        scenario.registration(Scenario.CHUNKSERVER_ABSENT);
        first.assertDelayed(write(1, FILE));
        scenario.advance(1_000);
        first.assertMasterReceived(write(1, FILE, CONTINUEOP));
        first.assertDelivered(status(WRITE, 1, 45));

        scenario.advance(70_000);

        first.assertMasterReceived();
    }

    @Test
    void keepsAppendsWaitingWhenTheOwnerContinuesLate() {
        second.assertDelayed(reserve(1, FILE));
        scenario.advance(5_000);

        first.assertForwarded(write(1, FILE, CONTINUEOP));
        first.assertDelivered(chunkLocationReply(WRITE, 1, CHUNK, 2));
        scenario.advance(5_000);

        second.assertMasterReceived();
    }

    @Test
    void keepsLockOfAbsentOwnerUntilItHasCertainlyAbortedItsWrite() {
        var absent = new Scenario(Map.of((long) FILE, Set.of(1L)), openWrite(CHUNK, FILE, false));
        Mount other = absent.reconnect(2);
        absent.registration(FINISHED);

        absent.advance(80_000);
        other.assertMasterReceived();

        absent.advance(1_000);
        other.assertMasterReceived(unlock());
    }

    @Test
    void delaysResentEndWhileTheMasterMayBeGrantingTheNextLock() {
        var unlocked = new Scenario(OPEN_IN_BOTH_SESSIONS);
        Mount writer = unlocked.reconnect(1);
        Mount resender = unlocked.reconnect(2);
        writer.assertForwarded(write(1, FILE));

        resender.assertDelayed(writeEnd(1, FILE, CHUNK));
        writer.assertDelivered(chunkLocationReply(WRITE, 1, CHUNK, 2));
        writer.assertForwarded(writeEnd(1, FILE, CHUNK));
        resender.assertMasterReceived();

        writer.assertDelivered(status(END, 1, 0));
        resender.assertMasterReceived(writeEnd(1, FILE, CHUNK));
    }

    @Test
    void keepsLockWhenMasterRejectsWriteEnd() {
        Mount readOnly = scenario.reconnect(3);
        readOnly.assertForwarded(writeEnd(1, FILE, CHUNK));
        readOnly.assertDelivered(status(END, 1, 33));

        second.assertDelayed(read(1, FILE));
    }

    @ParameterizedTest
    @ValueSource(ints = {468, 438})
    void forwardsSnapshotIfNoWriteWaitsAndNoLongerFencesTheOwner(int snapshot) {
        scenario.advance(3_000);
        second.assertForwarded(onSourceAndName(snapshot, 1, FILE, "copy"));
        second.assertDelivered(status(snapshot, 1, 0));
        second.assertDelayed(write(1, FILE));
        scenario.advance(60_000);
        second.assertMasterReceived();

        first.assertForwarded(writeEnd(1, FILE, CHUNK));
        first.assertDelivered(status(END, 1, 0));

        second.assertMasterReceived(write(1, FILE));
    }

    @Test
    void takesLockOverAfterTheRemovalOfASnapshot() {
        scenario.advance(3_000);
        second.assertForwarded(onSourceAndName(468, 1, 0, "copy"));
        second.assertDelivered(status(468, 1, 0));

        second.clientSends(write(1, FILE));
        scenario.advance(10_000);

        second.assertMasterReceived(write(1, FILE, CONTINUEOP));
    }

    @Test
    void forwardsOwnersContinuedWriteEvenAfterSnapshot() {
        scenario.advance(3_000);
        second.assertForwarded(onSourceAndName(468, 1, FILE, "copy"));

        first.assertForwarded(write(1, FILE, CONTINUEOP));
    }

    @Test
    void unlocksChunkForReadersThroughSessionWithWriteAccess() {
        first.assertDelayed(read(1, FILE));
        scenario.advance(10_000);
        first.assertMasterReceived();
        second.assertDelayed(read(1, FILE));

        scenario.advance(0);
        first.assertMasterReceived(unlock());
        first.masterSends(status(END, Client.UNLOCK_ID, 33));
        scenario.advance(0);
        second.assertMasterReceived(unlock());
        second.masterSends(status(END, Client.UNLOCK_ID, 0));

        first.assertMasterReceived(read(1, FILE));
        second.assertMasterReceived(read(1, FILE));
        first.assertClientReceived();
        second.assertClientReceived();
    }

    @Test
    void keepsAnOwnerlessLockUntilRegistrationHasFinished() {
        scenario.advance(90_000);
        first.assertMasterReceived();

        scenario.registration(FINISHED);
        assertThat(scenario.policy.isRecovered(scenario.now)).isFalse();
        first.assertMasterReceived(unlock());
        first.masterSends(status(END, Client.UNLOCK_ID, 0));

        assertThat(scenario.policy.isRecovered(scenario.now)).isTrue();
    }

    @Test
    void neverUnlocksAfterTheLockHasExpiredBecauseTheChunkMayBeGone() {
        scenario.advance(120_000);
        scenario.registration(FINISHED);

        first.assertMasterReceived();
        assertThat(scenario.policy.isRecovered(scenario.now)).isTrue();
    }

    @Test
    void repeatsAReadThroughASnapshotAndDeliversOnlyTheFirstReply() {
        int substitute = Integer.MIN_VALUE;
        scenario.advance(3_000);
        second.assertForwarded(onSourceAndName(468, 2, FILE, "copy"));
        second.clientSends(read(1, FILE + 1));
        second.assertMasterReceived(read(substitute, FILE + 1));

        scenario.advance(500);
        second.assertMasterReceived(read(substitute, FILE + 1));
        second.masterSends(chunkLocationReply(Messages.READ_CHUNK, substitute, CHUNK, 2));
        second.assertClientReceived(chunkLocationReply(Messages.READ_CHUNK, 1, CHUNK, 2));

        second.clientSends(read(1, FILE + 2));
        second.masterSends(chunkLocationReply(Messages.READ_CHUNK, substitute, CHUNK, 2));
        second.assertClientReceived();
    }

    @ParameterizedTest
    @ValueSource(ints = {50, 100})
    void keepsAwaitingTheOwnerAfterARepeatedEndOfAnEarlierWrite(int length) {
        var lock = new OpenWrite(
                CHUNK, FILE, 0, false, false, 100, Duration.ofSeconds(81), Duration.ofMinutes(2), 0, Optional.empty());
        var contended = new Scenario(OPEN_IN_BOTH_SESSIONS, lock);
        Mount previous = contended.reconnect(1);
        Mount owner = contended.reconnect(2);
        previous.assertForwarded(writeEnd(1, FILE, CHUNK, length, length));
        previous.assertDelivered(status(END, 1, 0));
        previous.assertDelayed(reserve(1, FILE));
        contended.advance(30_000);
        previous.assertMasterReceived();

        owner.assertForwarded(writeEnd(1, FILE, CHUNK, 200, 200));
        owner.assertDelivered(status(END, 1, 0));
        contended.advance(1_000);

        previous.assertMasterReceived(reserve(1, FILE));
    }

    /** Replication or a snapshot would copy the chunk, and the owner could then change only the original. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void keepsALockThatCannotBeFencedOrWhoseOwnerMayBeStalledUntilItsWriteIsAborted(boolean shared) {
        var lossy =
                new Scenario(inherited(OPEN_IN_BOTH_SESSIONS, openWrite(CHUNK, FILE, shared)), false, Duration.ZERO);
        lossy.registration(shared ? FINISHED : Scenario.CHUNKSERVER_ABSENT);
        Mount connected = lossy.reconnect(1);
        if (shared) {
            connected.assertDelayed(read(1, FILE)); // Leaves only the absent session.
        }

        lossy.advance(80_000);
        connected.assertMasterReceived();
        lossy.advance(1_000);

        connected.assertMasterReceived(unlock());
    }

    @Test
    void aResentEndDoesNotAnnounceAChunkThatHasBeenReplaced() {
        var unlocked = new Scenario(OPEN_IN_BOTH_SESSIONS);
        Mount late = unlocked.reconnect(1);
        Mount writer = unlocked.reconnect(2);
        writer.assertForwarded(write(1, FILE));
        writer.assertDelivered(chunkLocationReply(WRITE, 1, CHUNK + 1, 2));

        late.clientSends(writeEnd(1, FILE, CHUNK, 100, 100));

        Packet expected = writeEnd(1, FILE, CHUNK, 100, 100);
        ByteBuffer.wrap(expected.payload()).putInt(16, -1); // the index
        late.assertMasterReceived(expected);
    }

    @Test
    void snapshotWaitsUntilARefusedWriteHasTakenItsLockOver() {
        scenario.advance(3_000);
        first.clientSends(write(1, FILE));
        first.assertMasterReceived(write(1, FILE, CONTINUEOP));
        first.masterSends(status(Messages.WRITE_CHUNK, 1, 45)); // EAGAIN, because the chunk is not registered yet

        second.assertDelayed(onSourceAndName(468, 1, FILE, "copy"));
        scenario.advance(200);
        first.assertMasterReceived(write(1, FILE, CONTINUEOP));
        first.masterSends(chunkLocationReply(Messages.WRITE_CHUNK, 1, CHUNK, 2));
        scenario.advance(0);

        second.assertMasterReceived(onSourceAndName(468, 1, FILE, "copy"));
    }

    /** The check of their copies can keep all chunkservers from registering for longer than the usual timeout. */
    @Test
    void snapshotWaitsForAResentWriteWhileNoChunkserverHasRegistered() {
        var held = new Scenario(OPEN_IN_BOTH_SESSIONS, openWrite(CHUNK, FILE, false));
        held.registration = Scenario.NO_CHUNKSERVER;
        Mount writer = held.reconnect(1);
        Mount other = held.reconnect(2);
        writer.assertDelayed(write(1, FILE));
        other.assertDelayed(onSourceAndName(468, 1, FILE, "copy"));
        held.advance(20_000);
        other.assertMasterReceived();

        held.registration(Scenario.FINISHED);
        writer.assertMasterReceived(write(1, FILE, CONTINUEOP));
        other.assertMasterReceived();
        writer.masterSends(chunkLocationReply(Messages.WRITE_CHUNK, 1, CHUNK, 2));
        held.advance(0);

        other.assertMasterReceived(onSourceAndName(468, 1, FILE, "copy"));
    }

    @Test
    void snapshotWaitsForResentWritesOnlyUntilTheMountsHaveHadTimeToReconnect() {
        var hostLoss = new Scenario(OPEN_IN_BOTH_SESSIONS, openWrite(CHUNK, FILE, false));
        Mount present = hostLoss.reconnect(2);
        present.assertDelayed(onSourceAndName(468, 1, FILE, "copy"));
        hostLoss.advance(1_000);
        present.assertMasterReceived();

        hostLoss.advance(2_000);

        present.assertMasterReceived(onSourceAndName(468, 1, FILE, "copy"));
    }

    @Test
    void snapshotWaitsOnlyUntilThePossibleOwnersHaveResentTheirRequests() {
        second.assertDelayed(onSourceAndName(468, 1, FILE, "copy"));
        scenario.advance(690);
        second.assertMasterReceived();

        scenario.advance(10);

        second.assertMasterReceived(onSourceAndName(468, 1, FILE, "copy"));
    }
}
