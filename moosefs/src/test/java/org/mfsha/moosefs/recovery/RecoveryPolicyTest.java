package org.mfsha.moosefs.recovery;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.mfsha.moosefs.recovery.Scenario.CONNECTED;
import static org.mfsha.moosefs.recovery.Scenario.FINISHED;
import static org.mfsha.moosefs.recovery.Scenario.NO_CHUNKSERVER;
import static org.mfsha.moosefs.recovery.Scenario.REGISTERING;
import static org.mfsha.moosefs.recovery.Scenario.inherited;
import static org.mfsha.moosefs.recovery.Scenario.openWrite;
import static org.mfsha.moosefs.recovery.Wire.changed;
import static org.mfsha.moosefs.recovery.Wire.created;
import static org.mfsha.moosefs.recovery.Wire.end;
import static org.mfsha.moosefs.recovery.Wire.found;
import static org.mfsha.moosefs.recovery.Wire.located;
import static org.mfsha.moosefs.recovery.Wire.lookup;
import static org.mfsha.moosefs.recovery.Wire.other;
import static org.mfsha.moosefs.recovery.Wire.read;
import static org.mfsha.moosefs.recovery.Wire.reserve;
import static org.mfsha.moosefs.recovery.Wire.status;
import static org.mfsha.moosefs.recovery.Wire.truncate;
import static org.mfsha.moosefs.recovery.Wire.write;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.mfsha.moosefs.recovery.Scenario.Mount;
import org.mfsha.moosefs.takeover.InheritedState;
import org.mfsha.moosefs.takeover.InheritedState.Creation;
import org.mfsha.moosefs.takeover.InheritedState.RecentWrite;
import org.mfsha.moosefs.wire.Packet;
import org.mfsha.moosefs.wire.ProtocolException;

final class RecoveryPolicyTest {
    private static final int READ = 432;
    private static final int WRITE = 434;
    private static final int END = 436;
    private static final int FILE = 5;
    private static final long CHUNK = 70;
    private static final int CONTINUEOP = 2;
    private static final Map<Long, Set<Long>> OPEN_IN_BOTH = Map.of((long) FILE, Set.of(1L, 2L));

    private static Packet unlock() {
        return Messages.unlock(Client.UNLOCK_ID, CHUNK, FILE);
    }

    @Nested
    final class UnregisteredChunks {
        final Scenario scenario = new Scenario(Map.of());
        final Mount mount = scenario.reconnect(1);

        @Test
        void retriesReadUntilTheChunkHasACopyAndDelaysNoOtherRequest() {
            mount.passes(read(1, FILE));
            mount.masterSends(located(READ, 1, CHUNK, 0));
            mount.passes(other(408, 2));
            mount.gets(status(408, 2, 0));
            assertThat(scenario.policy.delayedRequests()).isOne();

            scenario.advance(10);

            mount.masterReceived(read(1, FILE));
            mount.gets(located(READ, 1, CHUNK, 1));
            assertThat(scenario.policy.delayedRequests()).isZero();
        }

        @Test
        void deliversReadOfAHoleImmediately() {
            mount.passes(read(1, FILE));
            mount.gets(located(READ, 1, 0, 0));
        }

        @ParameterizedTest
        @ValueSource(ints = {8, 12, 21, 43, 45})
        void deliversErrorOnlyFromAnAttemptMadeAfterRegistration(int error) {
            Packet request = truncate(1, FILE, 0, 100);
            mount.passes(request);
            scenario.registration(FINISHED);
            mount.masterSends(status(464, 1, error));
            mount.clientReceived();

            scenario.advance(10);

            mount.masterReceived(request);
            mount.gets(status(464, 1, error));
        }

        @Test
        void deliversErrorThatDoesNotDependOnRegistration() {
            mount.passes(write(1, FILE));
            mount.gets(status(WRITE, 1, 34));
        }

        @Test
        void backsOffAndRetriesImmediatelyWhenAChunkserverConnects() {
            scenario.registration(NO_CHUNKSERVER);
            mount.passes(read(1, FILE));
            for (int interval : new int[] {10, 20, 40, 80, 160, 160}) {
                mount.masterSends(located(READ, 1, CHUNK, 0));
                scenario.advance(interval - 1);
                mount.masterReceived();
                scenario.advance(1);
                mount.masterReceived(read(1, FILE));
            }
            mount.masterSends(located(READ, 1, CHUNK, 0));

            scenario.registration(CONNECTED);

            mount.masterReceived(read(1, FILE));
        }

        @Test
        void removesChunkWithoutCopiesFromLookupReply() {
            mount.passes(lookup(1, "a"));
            mount.masterSends(found(1, FILE, CHUNK, 0));
            mount.clientReceived(found(1, FILE, 0xff));

            mount.passes(lookup(1, "b"));
            mount.gets(found(1, FILE, CHUNK, 1));
            mount.passes(lookup(1, "empty"));
            mount.gets(found(1, FILE, 0, 0));
        }

        @Test
        void delaysChangesOfChunksUntilTheChunkserversAreConnected() {
            scenario.registration(NO_CHUNKSERVER);
            mount.isDelayed(write(1, FILE));
            mount.isDelayed(truncate(2, 6, 0, 100));
            mount.passes(truncate(3, 7, 0, 0));

            scenario.registration(CONNECTED);

            mount.masterReceived(write(1, FILE), truncate(2, 6, 0, 100));
        }

        @Test
        void bypassesTheSpaceTestOnlyUntilTheMasterHasComputedTheSpace() {
            scenario.registration(CONNECTED);
            mount.passes(write(1, FILE));
            mount.masterSends(status(WRITE, 1, 21));
            scenario.advance(10);
            mount.masterReceived(write(1, FILE, 4));

            mount.masterSends(status(WRITE, 1, 21));
            scenario.registration(REGISTERING);
            scenario.advance(20);
            mount.masterReceived(write(1, FILE));
        }

        @Test
        void delaysStatfsUntilSpaceIsKnownAndRepairAndCheckUntilRegistrationHasFinished() {
            scenario.registration(CONNECTED);
            mount.isDelayed(other(402, 1));
            mount.isDelayed(other(466, 2));
            mount.isDelayed(other(440, 3));

            scenario.registration(REGISTERING);
            mount.masterReceived(other(402, 1));
            scenario.registration(FINISHED);
            mount.masterReceived(other(466, 2), other(440, 3));
        }
    }

    @Nested
    final class ContendedChunks {
        final Scenario scenario = new Scenario(Map.of());
        final Mount first = scenario.reconnect(1);
        final Mount second = scenario.reconnect(2);

        @Test
        void forwardsWaitersInOrderWhenTheWriteEndsAndDelaysNoOtherFile() {
            first.passes(write(1, FILE));
            second.isDelayed(write(1, FILE));
            first.gets(located(WRITE, 1, CHUNK, 2));
            second.isDelayed(read(2, FILE));
            second.passes(write(3, 6));
            second.passes(truncate(4, FILE, 0, 0));

            first.passes(end(1, FILE, CHUNK));
            second.masterReceived();
            first.gets(status(END, 1, 0));

            second.masterReceived(write(1, FILE));
        }

        @Test
        void letsReadsOverlapButNotAWriteOvertakeThem() {
            first.passes(read(1, FILE));
            second.passes(read(1, FILE));
            second.isDelayed(write(2, FILE));
            first.gets(located(READ, 1, CHUNK, 1));
            second.masterReceived();

            second.gets(located(READ, 1, CHUNK, 1));

            second.masterReceived(write(2, FILE));
        }

        @Test
        void keepsTheLockOfADisconnectedSessionUntilItExpires() {
            first.passes(write(1, FILE));
            first.gets(located(WRITE, 1, CHUNK, 2));
            scenario.policy.close(first.client, scenario.now);
            second.isDelayed(read(1, FILE));

            scenario.advance(119_990);
            second.masterReceived();
            scenario.advance(10);
            second.masterReceived(read(1, FILE));
        }

        @Test
        void releasesTheChunkWhenTheConnectionOfAForwardedRequestCloses() {
            first.passes(write(1, FILE));
            second.isDelayed(read(1, FILE));

            scenario.policy.close(first.client, scenario.now);
            scenario.advance(0);

            second.masterReceived(read(1, FILE));
        }
    }

    @Nested
    final class Appends {
        @Test
        void delaysReservationUntilAResentWriteAndItsSuccessorHaveEnded() {
            var scenario = new Scenario(OPEN_IN_BOTH);
            Mount writer = scenario.reconnect(1);
            Mount appender = scenario.reconnect(2);
            appender.isDelayed(reserve(1, FILE));
            scenario.advance(600);

            for (int job = 0; job < 2; job++) {
                writer.passes(write(1, FILE));
                writer.gets(located(WRITE, 1, CHUNK, 2));
                scenario.advance(3_000);
                writer.passes(end(1, FILE, CHUNK));
                writer.gets(status(END, 1, 0));
                scenario.advance(400);
                appender.masterReceived();
            }
            appender.passes(reserve(2, 6));

            scenario.advance(100);
            appender.masterReceived(reserve(1, FILE));
        }

        @Test
        void delaysReservationBehindTheSameSessionsInheritedWrite() {
            var scenario = new Scenario(Map.of((long) FILE, Set.of(1L)), openWrite(CHUNK, FILE, false));
            Mount mount = scenario.reconnect(1);
            mount.isDelayed(reserve(1, FILE));
            scenario.advance(60_000);

            mount.passes(end(2, FILE, CHUNK));
            mount.gets(status(END, 2, 0));
            scenario.advance(490);
            mount.masterReceived();
            scenario.advance(10);
            mount.masterReceived(reserve(1, FILE));
        }

        @Test
        void waitsForAnAbsentSessionThatHasTheFileOpenUntilItIsPresumedDead() {
            var scenario = new Scenario(OPEN_IN_BOTH);
            Mount appender = scenario.reconnect(2);
            appender.isDelayed(reserve(1, FILE));

            scenario.advance(14_990);
            appender.masterReceived();
            scenario.advance(10);
            appender.masterReceived(reserve(1, FILE));
        }

        @Test
        void waitsOnlyBrieflyForASessionThatHadNoConnectionToThePreviousMaster() {
            var scenario = new Scenario(OPEN_IN_BOTH);
            Mount appender = scenario.reconnect(2);
            appender.isDelayed(reserve(1, FILE));

            scenario.policy.allConnectionsRestored();

            scenario.advance(2_990);
            appender.masterReceived();
            scenario.advance(10);
            appender.masterReceived(reserve(1, FILE));
        }

        @Test
        void doesNotWaitForASessionThatHasUnmounted() {
            var scenario = new Scenario(OPEN_IN_BOTH);
            Mount leaving = scenario.reconnect(1);
            Mount appender = scenario.reconnect(2);
            appender.isDelayed(reserve(1, FILE));
            Packet closeSession = Wire.reconnect(1, 0);
            closeSession.payload()[64] = 6;

            leaving.passes(closeSession);
            scenario.policy.close(leaving.client, scenario.now);

            scenario.advance(700);
            appender.masterReceived(reserve(1, FILE));
        }

        @Test
        void waitsAgainForASessionThatLosesItsConnectionWithBufferedData() {
            var scenario = new Scenario(OPEN_IN_BOTH);
            Mount writer = scenario.reconnect(1);
            Mount appender = scenario.reconnect(2);
            writer.passes(write(1, FILE));
            appender.isDelayed(reserve(1, FILE));
            scenario.advance(20_000);

            scenario.policy.close(writer.client, scenario.now);
            scenario.advance(10_000);
            scenario.reconnect(1);
            scenario.advance(2_500);
            appender.masterReceived();

            scenario.advance(500);
            appender.masterReceived(reserve(1, FILE));
        }

        @Test
        void restartsTheTimeoutsAfterASuspension() {
            var scenario = new Scenario(OPEN_IN_BOTH);
            Mount appender = scenario.reconnect(2);
            appender.isDelayed(reserve(1, FILE));
            scenario.now += Duration.ofMinutes(1).toNanos();

            scenario.policy.resumed(Duration.ofMinutes(1), scenario.now);

            scenario.advance(14_990);
            appender.masterReceived();
        }

        @Test
        void doesNotWaitAgainForADeadSessionAfterASuspension() {
            var scenario = new Scenario(OPEN_IN_BOTH);
            Mount appender = scenario.reconnect(2);
            scenario.advance(16_000);
            assertThat(scenario.policy.awaitsResends(scenario.now)).isFalse();

            scenario.policy.resumed(Duration.ofMillis(100), scenario.now);
            scenario.advance(1_000);

            appender.passes(reserve(1, FILE));
        }

        @Test
        void waitsForASessionWhoseOtherWritesMayOccupyItsCache() {
            var scenario = new Scenario(OPEN_IN_BOTH);
            scenario.registration(NO_CHUNKSERVER);
            Mount busy = scenario.reconnect(1);
            Mount appender = scenario.reconnect(2);
            busy.isDelayed(write(1, 6));
            appender.isDelayed(reserve(1, FILE));
            scenario.advance(5_000);
            busy.passes(reserve(2, 7));

            scenario.registration(REGISTERING);
            scenario.advance(400);
            appender.masterReceived();
            scenario.advance(100);
            appender.masterReceived(reserve(1, FILE));
        }

        @Test
        void waitsForTheLongestClientSleepAfterALongOutage() {
            var scenario = new Scenario(inherited(OPEN_IN_BOTH, Map.of()), true, Duration.ofMinutes(5));
            scenario.reconnect(1);
            Mount appender = scenario.reconnect(2);
            appender.isDelayed(reserve(1, FILE));

            scenario.advance(10_000);
            appender.masterReceived();
            scenario.advance(500);
            appender.masterReceived(reserve(1, FILE));
        }

        @Test
        void delaysEveryReservationWhileAWriteToAnUnknownFileIsOpen() {
            var scenario = new Scenario(Map.of(9L, Set.of(1L)), openWrite(CHUNK, 0, true));
            Mount mount = scenario.reconnect(1);
            scenario.advance(5_000);
            mount.isDelayed(reserve(1, FILE));

            mount.passes(end(2, 9, CHUNK));
            mount.gets(status(END, 2, 0));
            scenario.advance(0);

            mount.masterReceived(reserve(1, FILE));
        }

        @Test
        void endsTheRecoveryAlthoughAClientNeverStopsWriting() {
            var scenario = new Scenario(Map.of((long) FILE, Set.of(1L)));
            scenario.registration(FINISHED);
            Mount database = scenario.reconnect(1);

            int writes = 0;
            while (!scenario.policy.isRecovered(scenario.now) && writes++ < 1_000) {
                database.passes(write(1, FILE));
                database.gets(located(WRITE, 1, CHUNK, 2));
                database.passes(end(1, FILE, CHUNK));
                database.gets(status(END, 1, 0));
                scenario.advance(100);
            }

            assertThat(writes).isBetween(7 + BufferedWrites.MAX_FOLLOW_UPS, 30);
        }
    }

    @Nested
    final class Caches {
        @Test
        void invalidatesRecentlyWrittenChunksOfOpenFilesAfterTheRegistrationReply() {
            var recent = List.of(new RecentWrite(CHUNK, FILE, 0), new RecentWrite(71, 6, 0));
            var scenario = new Scenario(
                    new InheritedState(List.of(), recent, Set.of(1L), (_, inode) -> inode == FILE, Map.of()),
                    true,
                    Duration.ZERO);
            Mount mount = scenario.new Mount();
            mount.passes(Wire.reconnect(1, Wire.VERSION_4_59_2));

            mount.masterSends(Wire.reconnected(0));

            mount.clientReceived(Wire.reconnected(0), changed(FILE, 0, 0, 0));
        }

        @Test
        void invalidatesWhatWasWrittenWhileASessionWasAway() {
            var scenario = new Scenario(OPEN_IN_BOTH);
            Mount writer = scenario.reconnect(1);
            writer.passes(write(1, FILE));
            writer.gets(located(WRITE, 1, CHUNK, 2));
            writer.passes(end(1, FILE, CHUNK));
            writer.gets(status(END, 1, 0));
            Mount late = scenario.new Mount();
            late.passes(Wire.reconnect(2, Wire.VERSION_4_59_2));

            late.masterSends(Wire.reconnected(0));

            late.clientReceived(Wire.reconnected(0), changed(FILE, 0, 0, 0));
        }

        @Test
        void delaysTruncationUntilTheOtherOpenersCanReceiveTheNewLength() {
            var scenario = new Scenario(OPEN_IN_BOTH);
            Mount mount = scenario.reconnect(1);
            mount.isDelayed(truncate(1, FILE, 0, 0));
            scenario.advance(2_000);

            scenario.reconnect(2);
            scenario.advance(0);

            mount.masterReceived(truncate(1, FILE, 0, 0));
        }
    }

    @Nested
    final class LocksOfThePreviousMaster {
        final Scenario scenario = new Scenario(OPEN_IN_BOTH, openWrite(CHUNK, FILE, false));
        final Mount first = scenario.reconnect(1);
        final Mount second = scenario.reconnect(2);

        @Test
        void forwardsAWaiterUnchangedWhenTheOwnerEndsItsWrite() {
            second.isDelayed(write(1, FILE));

            first.passes(end(1, FILE, CHUNK));
            first.gets(status(END, 1, 0));

            second.masterReceived(write(1, FILE));
        }

        @Test
        void takesTheLockOverImmediatelyWhenEveryCandidateHasAskedForIt() {
            first.isDelayed(write(1, FILE));
            second.sends(write(1, FILE));

            second.masterReceived(write(1, FILE, CONTINUEOP));
            scenario.advance(2_000);
            first.masterReceived();
        }

        @Test
        void fencesASilentOwnerAndKeepsItsLateEndFromUnlockingTheNewHolder() {
            second.isDelayed(write(1, FILE));
            scenario.advance(1_000);
            second.masterReceived(write(1, FILE, CONTINUEOP));
            first.isDelayed(end(1, FILE, CHUNK));
            second.gets(located(WRITE, 1, CHUNK, 2));
            first.isDelayed(reserve(2, FILE));
            scenario.advance(30_000);
            first.masterReceived();

            second.passes(end(1, FILE, CHUNK));
            second.gets(status(END, 1, 0));

            first.masterReceived(end(1, FILE, CHUNK));
            second.isDelayed(write(1, FILE));
            first.gets(status(END, 1, 0));
            second.masterReceived(write(1, FILE));
        }

        @Test
        void unlocksAChunkThatTheMasterMustRepairAndKeepsItsAppendsWaiting() {
            scenario.registration(FINISHED);
            first.isDelayed(write(1, FILE));
            first.isDelayed(reserve(2, FILE));
            scenario.advance(1_000);
            first.masterReceived(write(1, FILE, CONTINUEOP));
            first.gets(status(WRITE, 1, 45));

            scenario.advance(5_000);
            first.masterReceived(unlock());
            first.masterSends(status(END, Client.UNLOCK_ID, 0));

            for (int retry = 0; retry < 40; retry++) {
                first.passes(write(1, FILE));
                first.gets(status(WRITE, 1, 45));
                scenario.advance(500);
            }
            first.masterReceived();
        }

        @Test
        void keepsAppendsWaitingWhenTheOwnerContinuesLate() {
            second.isDelayed(reserve(1, FILE));
            scenario.advance(5_000);

            first.passes(write(1, FILE, CONTINUEOP));
            first.gets(located(WRITE, 1, CHUNK, 2));
            scenario.advance(5_000);

            second.masterReceived();
        }

        @Test
        void keepsTheLockWhenTheMasterRefusesAnEnd() {
            Mount readOnly = scenario.reconnect(3);
            readOnly.passes(end(1, FILE, CHUNK));
            readOnly.gets(status(END, 1, 33));

            second.isDelayed(read(1, FILE));
        }

        @ParameterizedTest
        @ValueSource(ints = {468, 438})
        void forwardsSnapshotImmediatelyAndNoLongerFencesTheOwner(int snapshot) {
            second.passes(other(snapshot, 1));
            second.gets(status(snapshot, 1, 0));
            second.isDelayed(write(1, FILE));
            scenario.advance(60_000);
            second.masterReceived();

            first.passes(end(1, FILE, CHUNK));
            first.gets(status(END, 1, 0));

            second.masterReceived(write(1, FILE));
        }

        @Test
        void delaysSnapshotWhileALockIsBeingTakenOver() {
            scenario.advance(1_000);
            second.sends(write(1, FILE));
            first.isDelayed(other(468, 1));

            second.gets(located(WRITE, 1, CHUNK, 2));
            scenario.advance(0);

            first.masterReceived(other(468, 1));
        }

        @Test
        void forwardsTheOwnersContinuationEvenAfterASnapshot() {
            second.passes(other(468, 1));

            first.passes(write(1, FILE, CONTINUEOP));
        }

        @Test
        void unlocksForReadersThroughASessionThatMayWrite() {
            first.isDelayed(read(1, FILE));
            scenario.advance(10_000);
            first.masterReceived();
            second.isDelayed(read(1, FILE));

            scenario.advance(0);
            first.masterReceived(unlock());
            first.masterSends(status(END, Client.UNLOCK_ID, 33));
            scenario.advance(0);
            second.masterReceived(unlock());
            second.masterSends(status(END, Client.UNLOCK_ID, 0));

            first.masterReceived(read(1, FILE));
            second.masterReceived(read(1, FILE));
            first.clientReceived();
            second.clientReceived();
        }

        @Test
        void keepsAnOwnerlessLockUntilRegistrationHasFinished() {
            scenario.advance(90_000);
            first.masterReceived();

            scenario.registration(FINISHED);
            assertThat(scenario.policy.isRecovered(scenario.now)).isFalse();
            first.masterReceived(unlock());
            first.masterSends(status(END, Client.UNLOCK_ID, 0));

            assertThat(scenario.policy.isRecovered(scenario.now)).isTrue();
        }

        @Test
        void neverUnlocksAfterTheLockHasExpiredBecauseTheChunkMayBeGone() {
            scenario.advance(120_000);
            scenario.registration(FINISHED);

            first.masterReceived();
            assertThat(scenario.policy.isRecovered(scenario.now)).isTrue();
        }

        @Test
        void waitsLessForAnOwnerWhoseEndMayHaveBeenLostWithTheChangelog() {
            var lossy = new Scenario(
                    inherited(OPEN_IN_BOTH, Map.of(), openWrite(CHUNK, FILE, false)), false, Duration.ZERO);
            lossy.reconnect(1);
            Mount appender = lossy.reconnect(2);
            appender.isDelayed(reserve(1, FILE));

            lossy.advance(19_990);
            appender.masterReceived();
            lossy.advance(20);
            appender.masterReceived(reserve(1, FILE));
        }
    }

    @Nested
    final class ResentCreates {
        final Scenario scenario = new Scenario(
                inherited(Map.of(), Map.of(new Creation(1, 1, "new"), 9L, new Creation(1, 4, "moved"), 8L)),
                true,
                Duration.ZERO);
        final Mount creator = scenario.reconnect(1);
        final Packet exists = status(482, 1, 5);

        private void createFailsAndIsLookedUp() {
            creator.passes(Wire.create(1, "new"));
            creator.masterSends(exists);
            creator.masterReceived(lookup(1, "new"));
        }

        @Test
        void answersTheCreatorWithTheFileItCreatedButOnlyOnce() {
            createFailsAndIsLookedUp();
            creator.masterSends(found(1, 9, 0x10ff));
            creator.clientReceived(created(1, 2, 9));

            createFailsAndIsLookedUp();
            creator.masterSends(found(1, 9, 0x10ff));
            creator.clientReceived(exists);
            assertThat(scenario.policy.resolvedCreates()).isOne();
        }

        @Test
        void keepsTheErrorOfAnotherSession() {
            Mount rival = scenario.reconnect(2);
            rival.passes(Wire.create(1, "new"));
            rival.gets(exists);
        }

        @Test
        void keepsTheErrorForANameThatTheSessionCreatedInAnotherDirectory() {
            creator.passes(Wire.create(1, "moved"));
            creator.gets(exists);
        }

        @Test
        void keepsTheErrorWhenTheNameRefersToAnotherFileOrNone() {
            createFailsAndIsLookedUp();
            creator.masterSends(found(1, 10, 0xff));
            creator.clientReceived(exists);

            createFailsAndIsLookedUp();
            creator.masterSends(status(406, 1, 3));
            creator.clientReceived(exists);
        }

        @Test
        void keepsTheErrorOfARequestThatCannotBeAResentOne() {
            scenario.advance(700);
            creator.passes(Wire.create(1, "new"));
            creator.gets(exists);
        }

        @Test
        void ignoresTheSessionIdOfARefusedReconnection() {
            Mount impostor = scenario.new Mount();
            impostor.passes(Wire.reconnect(1, Wire.VERSION_4_59_2));
            impostor.gets(Wire.reconnected(1));

            impostor.passes(Wire.create(1, "new"));
            impostor.gets(exists);
        }
    }

    @Nested
    final class Handover {
        final Scenario scenario = new Scenario(Map.of());
        final Mount mount = scenario.reconnect(1);

        private void start() {
            scenario.policy.startHandover();
            scenario.registration(FINISHED);
        }

        @Test
        void closesAfterTheLastReplyAndForwardsNoLaterRequest() {
            mount.passes(other(418, 1));
            start();
            mount.isDelayed(other(418, 2));
            assertThat(mount.handedOver).isFalse();

            mount.gets(status(418, 1, 0));

            assertThat(mount.handedOver).isTrue();
            mount.isDelayed(other(418, 3));
            scenario.advance(5_000);
            mount.masterReceived();
            assertThat(scenario.policy.delayedRequests()).isZero();
        }

        @Test
        void forwardsOneWayMessagesBeforeAndAfterTheHandover() {
            mount.passes(other(701, 5));
            start();

            assertThat(mount.handedOver).isTrue();
            mount.passes(other(701, 5));
        }

        @Test
        void resumesForwardingWhenAReplyTakesLongAndTriesAgainLater() {
            mount.passes(write(1, FILE));
            start();
            mount.isDelayed(other(418, 2));

            scenario.advance(260);
            mount.masterReceived(other(418, 2));
            mount.gets(status(418, 2, 0));
            scenario.advance(1_900);
            mount.passes(other(418, 3));
            scenario.advance(100);
            mount.isDelayed(other(418, 4));
            assertThat(mount.handedOver).isFalse();
        }

        @Test
        void triesAgainWhenTheSlowReplyArrivesAndBeforeTheClientRepeatsItsRequest() {
            mount.passes(write(1, FILE));
            start();
            scenario.advance(1_000);
            mount.passes(other(418, 2));

            mount.gets(status(WRITE, 1, 11)); // LOCKED
            mount.isDelayed(write(1, FILE));
            mount.gets(status(418, 2, 0));

            assertThat(mount.handedOver).isTrue();
        }

        @Test
        void keepsARequestForTheLockOfAHandedOverClientUntilItsOwnHandover() {
            Mount waiter = waiterForMountsLock();
            scenario.policy.startHandover();
            mount.gets(Packet.empty(Packet.NOP));
            assertThat(mount.handedOver).isTrue();

            scenario.advance(0);

            waiter.masterReceived();
            assertThat(waiter.handedOver).isTrue();
        }

        @Test
        void forwardsARequestForTheLockOfAHandedOverClientIfItsOwnHandoverIsBlocked() {
            Mount waiter = waiterForMountsLock();
            waiter.passes(other(418, 2));
            start();

            scenario.advance(2_500);
            waiter.masterReceived();
            scenario.advance(300);
            waiter.masterReceived(write(1, FILE));
        }

        private Mount waiterForMountsLock() {
            Mount waiter = scenario.reconnect(2);
            mount.passes(write(1, FILE));
            mount.gets(located(WRITE, 1, 71, 2));
            waiter.isDelayed(write(1, FILE));
            return waiter;
        }

        @Test
        void withdrawsWaitingLockRequestsWithoutTheClientSeeingIt() {
            mount.passes(Wire.flock(1, 4));
            mount.passes(Wire.posixLock(2, 1));
            start();
            mount.masterReceived(Wire.flock(Client.INTERRUPT_ID, 5), Wire.posixLock(Client.INTERRUPT_ID, 3));

            mount.masterSends(status(492, 1, 46));
            mount.masterSends(status(492, Client.INTERRUPT_ID, 0));
            mount.gets(status(494, 2, 0)); // Granted before the interrupt arrived.
            assertThat(mount.handedOver).isFalse();
            mount.masterSends(status(494, Client.INTERRUPT_ID, 0));

            assertThat(mount.handedOver).isTrue();
            mount.clientReceived();
        }

        @Test
        void waitsForTheEndOfALongReply() throws Exception {
            assertThat(scenario.policy.onLongRequest(mount.client, 480, 1, scenario.now))
                    .isTrue();
            start();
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
            mount.gets(changed(FILE, 1, 500, 0, 0, 10));
            mount.gets(changed(FILE, 2, 300, 1, 0, 10));

            start();

            mount.clientReceived(changed(FILE, 2, 0, 0));
        }

        @Test
        void doesNotAnnounceAChunkThatTheClientsOwnWriteHasReplaced() {
            mount.gets(changed(FILE, 2, 100, 0));
            mount.passes(write(1, FILE));
            mount.gets(located(WRITE, 1, 71, 2));

            start();

            mount.clientReceived(Messages.invalidation(new Messages.Slot(FILE, 0), 71));
        }

        @Test
        void doesNotAnnounceAChunkOfAFileThatTheClientHasTruncated() {
            mount.gets(changed(FILE, 2, 100, 0));
            mount.passes(truncate(1, FILE, 0, 0));
            mount.gets(status(464, 1, 0));

            start();

            assertThat(mount.handedOver).isTrue();
            mount.clientReceived();
        }

        @Test
        void reportsTheRequestThatBlocksTheHandover() {
            mount.passes(write(1, FILE));
            start();
            scenario.advance(1_000);

            assertThat(scenario.policy.pendingWork(scenario.now))
                    .containsExactly(
                            "the reply to a request of session 1 (type 434, inode " + FILE + ", sent 1000 ms ago)");
        }

        @Test
        void letsAMonitoringToolFinish() {
            Mount tool = scenario.new Mount();
            start();
            scenario.advance(9_000);
            tool.passes(Packet.empty(Packet.INFO));
            scenario.advance(5_000);
            assertThat(tool.handedOver).isFalse();

            tool.gets(Packet.empty(Packet.INFO_REPLY));

            assertThat(tool.handedOver).isTrue();
        }
    }

    @Nested
    final class UnusualInput {
        final Scenario scenario = new Scenario(Map.of());
        final Mount mount = scenario.reconnect(1);

        @Test
        void forwardsUnknownAndMalformedMessagesUnchanged() {
            scenario.registration(NO_CHUNKSERVER);
            mount.passes(other(9_000, 1));
            mount.gets(status(9_000, 1, 45));
            mount.passes(other(WRITE, 2));
            mount.gets(status(WRITE, 2, 45));
            mount.passes(Packet.empty(WRITE));
            mount.gets(Packet.empty(9_001));
        }

        @Test
        void rejectsARegistrationThatTheReplyToAnEarlierOneCouldConfirm() {
            Mount impostor = scenario.new Mount();
            byte[] getRandom = new byte[65];
            getRandom[64] = 1;
            impostor.passes(new Packet(400, getRandom));

            assertThatThrownBy(() -> impostor.sends(Wire.reconnect(2, Wire.VERSION_4_59_2)))
                    .hasCauseInstanceOf(ProtocolException.class);
        }

        @Test
        void dropsADelayedRequestWhoseIdTheClientReuses() {
            scenario.registration(NO_CHUNKSERVER);
            mount.isDelayed(write(1, FILE));
            mount.passes(other(408, 1));

            scenario.registration(REGISTERING);

            mount.masterReceived();
        }

        @Test
        void rejectsAClientWithTooManyUnansweredRequests() {
            assertThatThrownBy(() -> {
                        for (int id = 1; id < 20_000; id++) {
                            scenario.policy.onRequest(mount.client, other(466, id), scenario.now);
                        }
                    })
                    .isInstanceOf(ProtocolException.class)
                    .hasMessageContaining("unanswered requests");

            scenario.policy.close(mount.client, scenario.now);
            assertThat(scenario.policy.delayedRequests()).isZero();
        }
    }
}
