package org.mfsha.moosefs.recovery.appends;

import static org.assertj.core.api.Assertions.assertThat;
import static org.mfsha.moosefs.recovery.ClientPackets.chunkLocationReply;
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
import static org.mfsha.moosefs.recovery.Scenario.NO_CHUNKSERVER;
import static org.mfsha.moosefs.recovery.Scenario.REGISTERING;
import static org.mfsha.moosefs.recovery.Scenario.inherited;
import static org.mfsha.moosefs.recovery.Scenario.openWrite;

import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.mfsha.moosefs.recovery.ClientPackets;
import org.mfsha.moosefs.recovery.Scenario;
import org.mfsha.moosefs.recovery.Scenario.Mount;
import org.mfsha.moosefs.wire.Packet;

/** Tests that {@code RecoveryPolicy} delays append reservations until the length of the file is final. */
final class AppendReservationTest {
    @Test
    void waitsOnlyBrieflyForASessionThatHadNoConnectionToThePreviousMaster() {
        var scenario = new Scenario(OPEN_IN_BOTH_SESSIONS);
        Mount appender = scenario.reconnect(2);
        appender.assertDelayed(reserve(1, FILE));

        scenario.policy.allConnectionsRestored();

        scenario.advance(2_990);
        appender.assertMasterReceived();
        scenario.advance(10);
        appender.assertMasterReceived(reserve(1, FILE));
    }

    @Test
    void doesNotWaitForASessionThatHasUnmounted() {
        var scenario = new Scenario(OPEN_IN_BOTH_SESSIONS);
        Mount leaving = scenario.reconnect(1);
        Mount appender = scenario.reconnect(2);
        appender.assertDelayed(reserve(1, FILE));
        Packet closeSession = new Packet(400, new byte[81]);
        closeSession.payload()[64] = 6;

        leaving.assertForwarded(closeSession);
        scenario.policy.close(leaving.client, scenario.now);

        scenario.advance(700);
        appender.assertMasterReceived(reserve(1, FILE));
    }

    @Test
    void neitherAwaitsNorReportsASessionThatUnmountedJustBeforeTheTakeover() {
        var scenario = new Scenario(OPEN_IN_BOTH_SESSIONS);
        scenario.restartWithUnmounted(Set.of(1L));
        Mount appender = scenario.reconnect(2);
        appender.assertDelayed(reserve(1, FILE));

        scenario.advance(700);
        appender.assertMasterReceived(reserve(1, FILE));
        scenario.advance(20_000);
        assertThat(scenario.policy.appendRisks(scenario.now)).isEqualTo(new AppendRisks(List.of(), List.of()));
    }

    @Test
    void waitsAgainForASessionThatLosesItsConnectionWithBufferedData() {
        var scenario = new Scenario(OPEN_IN_BOTH_SESSIONS);
        Mount writer = scenario.reconnect(1);
        Mount appender = scenario.reconnect(2);
        writer.assertForwarded(write(1, FILE));
        appender.assertDelayed(reserve(1, FILE));
        scenario.advance(20_000);

        scenario.policy.close(writer.client, scenario.now);
        scenario.advance(10_000);
        scenario.reconnect(1);
        scenario.advance(2_500);
        appender.assertMasterReceived();

        scenario.advance(500);
        appender.assertMasterReceived(reserve(1, FILE));
    }

    @Test
    void stopsWaitingForASessionThatKeepsLosingItsConnectionAndReportsIt() {
        var scenario = new Scenario(OPEN_IN_BOTH_SESSIONS);
        Mount appender = scenario.reconnect(2);
        appender.assertDelayed(reserve(1, FILE));

        for (int seconds = 0; seconds <= 120; seconds += 2) {
            appender.assertMasterReceived();
            scenario.policy.close(scenario.reconnect(1).client, scenario.now);
            scenario.advance(2_000);
        }

        appender.assertMasterReceived(reserve(1, FILE));
        scenario.reconnect(1);
        assertThat(scenario.policy.appendRisks(scenario.now).absentSessions()).containsExactly(1L);
    }

    @Test
    void restartsSessionTimeoutsAfterMasterWasSuspended() {
        var scenario = new Scenario(OPEN_IN_BOTH_SESSIONS);
        Mount appender = scenario.reconnect(2);
        appender.assertDelayed(reserve(1, FILE));
        scenario.now += Duration.ofMinutes(1).toNanos();

        scenario.policy.suspended(Duration.ofMinutes(1), scenario.now);

        scenario.advance(14_990);
        appender.assertMasterReceived();
    }

    /** The mounts give up a registration whose reply is held, and their requests sleep longer with each failure. */
    @Test
    void shortConnectionsDoNotShortenTheTimeForResends() {
        var scenario = new Scenario(OPEN_IN_BOTH_SESSIONS);
        long start = scenario.now;
        Mount writer = scenario.reconnect(1);
        for (int seconds = 1; seconds <= 30; seconds++) {
            scenario.now += Duration.ofSeconds(1).toNanos();
            scenario.policy.suspended(Duration.ofNanos(scenario.now - start), scenario.now);
            scenario.policy.close(writer.client, scenario.now);
            writer = scenario.reconnect(1);
        }
        Mount appender = scenario.reconnect(2);
        scenario.policy.close(writer.client, scenario.now);
        scenario.advance(5_000);
        scenario.reconnect(1);

        appender.assertDelayed(reserve(1, FILE));
        scenario.advance(4_000);
        appender.assertMasterReceived();
        scenario.advance(1_500);
        appender.assertMasterReceived(reserve(1, FILE));
    }

    @Test
    void doesNotWaitAgainForDeadSessionAfterMasterWasSuspended() {
        var scenario = new Scenario(OPEN_IN_BOTH_SESSIONS);
        Mount appender = scenario.reconnect(2);
        scenario.advance(16_000);
        assertThat(scenario.policy.unresolvedOutage(scenario.now)).isZero();

        scenario.policy.suspended(Duration.ofMillis(100), scenario.now);
        scenario.advance(1_000);

        appender.assertForwarded(reserve(1, FILE));
    }

    @Test
    void waitsForASessionWhoseOtherWritesMayOccupyItsCache() {
        var scenario = new Scenario(OPEN_IN_BOTH_SESSIONS);
        scenario.registration(NO_CHUNKSERVER);
        Mount busy = scenario.reconnect(1);
        Mount appender = scenario.reconnect(2);
        busy.assertDelayed(write(1, 6));
        appender.assertDelayed(reserve(1, FILE));
        scenario.advance(5_000);
        busy.assertForwarded(reserve(2, 7));

        scenario.registration(REGISTERING);
        scenario.advance(400);
        appender.assertMasterReceived();
        scenario.advance(100);
        appender.assertMasterReceived(reserve(1, FILE));
    }

    @Test
    void waitsForMaximumClientRetryDelayAfterLongOutage() {
        var scenario = new Scenario(inherited(OPEN_IN_BOTH_SESSIONS), true, Duration.ofMinutes(5));
        scenario.reconnect(1);
        Mount appender = scenario.reconnect(2);
        appender.assertDelayed(reserve(1, FILE));

        scenario.advance(10_000);
        appender.assertMasterReceived();
        scenario.advance(500);
        appender.assertMasterReceived(reserve(1, FILE));
    }

    @Test
    void delaysEveryAppendReservationWhileWriteToUnknownFileIsOpen() {
        var scenario = new Scenario(Map.of(9L, Set.of(1L)), openWrite(CHUNK, 0, true));
        Mount mount = scenario.reconnect(1);
        scenario.advance(5_000);
        mount.assertDelayed(reserve(1, FILE));

        mount.assertForwarded(writeEnd(2, 9, CHUNK));
        mount.assertDelivered(status(END, 2, 0));
        scenario.advance(0);

        mount.assertMasterReceived(reserve(1, FILE));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void completesRecoveryEvenIfClientWritesContinuously(boolean wasWritingAtTakeover) {
        var scenario = new Scenario(Map.of((long) FILE, Set.of(1L)));
        scenario.registration(FINISHED);
        Mount database = scenario.reconnect(1);
        if (wasWritingAtTakeover) {
            database.assertForwarded(writeEnd(1, FILE, CHUNK));
            database.assertDelivered(status(END, 1, 0));
        }

        int writes = 0;
        while (!scenario.policy.isRecovered(scenario.now) && writes++ < 1_000) {
            database.assertForwarded(write(1, FILE));
            database.assertDelivered(chunkLocationReply(WRITE, 1, CHUNK, 2));
            database.assertForwarded(writeEnd(1, FILE, CHUNK));
            database.assertDelivered(status(END, 1, 0));
            scenario.advance(100);
        }

        assertThat(writes).isBetween(7 + BufferedWrites.MAX_FOLLOW_UPS, 30);
    }

    @ParameterizedTest
    @CsvSource({"11, false", "16, false", "34, true"}) // LOCKED, NOTDONE, QUOTA
    void waitsForARefusedWriteOnlyIfTheClientWillRetryIt(int error, boolean forwarded) {
        var scenario = new Scenario(OPEN_IN_BOTH_SESSIONS);
        Mount writer = scenario.reconnect(1);
        Mount appender = scenario.reconnect(2);
        writer.assertForwarded(write(1, FILE));
        writer.assertDelivered(status(WRITE, 1, error));
        appender.assertDelayed(reserve(1, FILE));

        scenario.advance(5_000);

        assertThat(appender.toMaster).hasSize(forwarded ? 1 : 0);
    }

    @Test
    void waitsWhileTheWritesToSeveralChunksKeepBeingRefused() {
        var scenario = new Scenario(OPEN_IN_BOTH_SESSIONS);
        scenario.registration(Scenario.FINISHED);
        Mount writer = scenario.reconnect(1);
        Mount appender = scenario.reconnect(2);
        appender.assertDelayed(reserve(1, FILE));

        // The other chunk's request is always in flight when one is repeated.
        for (int attempt = 0; attempt < 40; attempt++) {
            int index = 1 + attempt % 2;
            Packet request = write(index, FILE);
            ByteBuffer.wrap(request.payload()).putInt(8, index);
            writer.assertForwarded(request);
            if (attempt > 0) {
                writer.assertDelivered(status(WRITE, 3 - index, 43));
            }
            scenario.advance(1_000);
        }

        appender.assertMasterReceived();
    }

    @Test
    void stopsWaitingForAGrantedWriteThatNeverEnds() {
        var scenario = new Scenario(OPEN_IN_BOTH_SESSIONS);
        Mount writer = scenario.reconnect(1);
        Mount appender = scenario.reconnect(2);
        writer.assertForwarded(write(1, FILE));
        writer.assertDelivered(chunkLocationReply(WRITE, 1, CHUNK, 2));
        appender.assertDelayed(reserve(1, FILE));

        scenario.advance(80_000);
        appender.assertMasterReceived();
        assertThat(scenario.policy.pendingWork(scenario.now)).containsExactly("session 1 to end its write to inode 5");
        scenario.advance(1_000);

        appender.assertMasterReceived(reserve(1, FILE));
        assertThat(scenario.policy.delayedTotal()).isOne();
        assertThat(scenario.policy.longestDelay().toMillis()).isBetween(80_000L, 81_000L);
    }

    @Test
    void doesNotReportTheWaitForTheWriteOfALiveMountAsADelay() {
        var scenario = new Scenario(OPEN_IN_BOTH_SESSIONS);
        Mount writer = scenario.reconnect(1);
        Mount other = scenario.reconnect(2);
        writer.assertForwarded(write(1, FILE));
        writer.assertDelivered(chunkLocationReply(WRITE, 1, CHUNK, 2));
        other.assertDelayed(write(1, FILE));

        scenario.advance(60_000);

        other.assertMasterReceived();
        assertThat(scenario.policy.longestDelay()).isZero();
    }

    @Test
    void reportsTheSessionsAndLocksThatItWaitsFor() {
        var scenario = new Scenario(Map.of((long) FILE, Set.of(1L)), Scenario.openWrite(CHUNK, FILE, false));

        assertThat(scenario.policy.pendingWork(scenario.now))
                .containsExactly(
                        "session 1 to reconnect and resend its requests",
                        "one of sessions [1] to end its write to chunk 70 of inode 5");
    }

    @Test
    void waitsForAndReportsOnlySessionsWhoseReservationsWereNotCarriedOver() {
        var scenario = new Scenario(Map.of(5L, Set.of(1L, 2L), 6L, Set.of(2L, 3L)), openWrite(CHUNK, FILE, false));
        scenario.restartWithReservationsOf(Set.of(1L, 2L));
        Mount appender = scenario.reconnect(2);

        appender.assertForwarded(reserve(1, 5));
        appender.assertDelayed(reserve(2, 6));
        assertThat(scenario.policy.appendRisks(scenario.now)).isEqualTo(AppendRisks.NONE);
        scenario.advance(15_000);
        appender.assertMasterReceived(reserve(2, 6));
        appender.assertForwarded(reserve(3, 5));

        assertThat(scenario.policy.appendRisks(scenario.now))
                .isEqualTo(new AppendRisks(List.of(new AppendRisks.File(6, 3)), List.of(3L)));
    }

    @Test
    void awaitsResentWritesOnlyToFilesWhoseReservationsAreUnknown() {
        var scenario = new Scenario(Map.of(5L, Set.of(1L, 2L), 6L, Set.of(2L, 3L)));
        scenario.restartWithReservationsOf(Set.of(1L, 2L));
        scenario.reconnect(1);
        scenario.reconnect(3);
        Mount writer = scenario.reconnect(2);

        writer.assertForwarded(write(1, 5));
        writer.assertForwarded(write(2, 6));

        assertThat(scenario.policy.pendingWork(scenario.now))
                .filteredOn(event -> event.contains("inode"))
                .containsExactly("session 2 to end its write to inode 6");
    }

    @Test
    void reportsAnAppendAfterTheTimeoutForTheOwnerOfAChunkLock() {
        var inherited = Scenario.inherited(OPEN_IN_BOTH_SESSIONS, openWrite(CHUNK, FILE, false));
        var scenario = new Scenario(inherited, false, Duration.ZERO);
        scenario.reconnect(1);
        scenario.reconnect(2).assertDelayed(reserve(1, FILE));

        scenario.advance(21_000);

        assertThat(scenario.policy.appendRisks(scenario.now).inodes()).containsExactly((long) FILE);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void reportsAnAppendOnlyIfAResentWriteDoesNotEnd(boolean ends) {
        var scenario = new Scenario(OPEN_IN_BOTH_SESSIONS);
        Mount writer = scenario.reconnect(1);
        Mount appender = scenario.reconnect(2);
        appender.assertDelayed(reserve(1, FILE));
        writer.assertForwarded(write(1, FILE));
        writer.assertDelivered(chunkLocationReply(WRITE, 1, CHUNK, 2));
        if (ends) {
            writer.assertForwarded(writeEnd(1, FILE, CHUNK));
            writer.assertDelivered(status(END, 1, 0));
        }

        scenario.advance(82_000);

        appender.assertMasterReceived(reserve(1, FILE));
        assertThat(scenario.policy.appendRisks(scenario.now).inodes()).hasSize(ends ? 0 : 1);
    }

    /** The mount had failed often before the takeover. The second end does not show that it has failed again. */
    @Test
    void waitsForTheRetriesOfAFailedAppend() {
        var scenario = new Scenario(OPEN_IN_BOTH_SESSIONS, openWrite(CHUNK, FILE, false));
        Mount writer = scenario.reconnect(1);
        Mount appender = scenario.reconnect(2);
        appender.assertDelayed(reserve(1, FILE));

        for (int sent : new int[] {101, 50, 100}) {
            writer.assertForwarded(writeEnd(1, FILE, CHUNK, 100, sent));
            writer.assertDelivered(status(END, 1, 0));
            scenario.advance(sent == 101 ? 3_000 : 3_300);
            assertThat(appender.toMaster).hasSize(sent == 100 ? 1 : 0);
            writer.assertForwarded(write(1, FILE));
            writer.assertDelivered(chunkLocationReply(WRITE, 1, CHUNK, 2));
        }
        assertThat(scenario.policy.appendRisks(scenario.now)).isEqualTo(AppendRisks.NONE);
    }

    @Test
    void doesNotRecoverAfterASwitchoverWhileAResentWriteIsUnanswered() {
        var scenario = new Scenario(OPEN_IN_BOTH_SESSIONS);
        scenario.restartWithReservationsOf(Set.of(1L, 2L));
        scenario.registration(Scenario.FINISHED);
        scenario.reconnect(2);
        Mount writer = scenario.reconnect(1);
        writer.assertForwarded(write(1, FILE));
        scenario.advance(10_000);
        assertThat(scenario.policy.isRecovered(scenario.now)).isFalse();

        writer.assertDelivered(chunkLocationReply(WRITE, 1, CHUNK, 2));

        assertThat(scenario.policy.isRecovered(scenario.now)).isTrue();
    }

    @Test
    void passesTheBackoffOfAnUnansweredResentWriteToTheSuccessor() {
        var scenario = new Scenario(inherited(OPEN_IN_BOTH_SESSIONS), true, Duration.ofSeconds(5));
        scenario.reconnect(2);
        Mount writer = scenario.reconnect(1);
        writer.assertForwarded(write(1, FILE));
        scenario.advance(20_000);
        scenario.policy.suspended(Duration.ofMillis(100), scenario.now);
        scenario.advance(2_000);
        assertThat(scenario.policy.unresolvedOutage(scenario.now)).isGreaterThan(Duration.ofSeconds(5));

        writer.assertDelivered(chunkLocationReply(WRITE, 1, CHUNK, 2));

        assertThat(scenario.policy.unresolvedOutage(scenario.now)).isZero();
    }

    @Test
    void frequentShortSuspensionsDoNotPreventTheEndOfTheRecovery() {
        var scenario = new Scenario(OPEN_IN_BOTH_SESSIONS);
        scenario.registration(FINISHED);
        scenario.reconnect(1);

        for (int hold = 0; hold < 25; hold++) {
            scenario.now += Duration.ofMillis(310).toNanos();
            scenario.policy.suspended(Duration.ofMillis(310), scenario.now);
            scenario.advance(700);
        }

        assertThat(scenario.policy.isRecovered(scenario.now)).isTrue();
    }

    @Test
    void awaitsThePossibleOwnerOfALockThatReturnsLate() {
        var scenario = new Scenario(Map.of((long) FILE, Set.of(1L)), openWrite(CHUNK, FILE, false));
        scenario.advance(20_000);
        Mount late = scenario.reconnect(1);
        scenario.advance(5_000);

        late.assertDelayed(reserve(1, FILE));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void appendWaitsForAMountThatTheProxyMayHaveTurnedAwayButOnlyForAMinute(boolean gaveUpBeforeTheReply) {
        var site = new Scenario(Map.of(5L, Set.of(1L, 2L)));
        Scenario.Mount appender = site.reconnect(1);
        appender.assertDelayed(ClientPackets.reserve(1, 5));

        if (gaveUpBeforeTheReply) {
            site.policy.close(site.reconnect(2).client, site.now);
        }
        int seconds = 0;
        for (; appender.toMaster.isEmpty() && seconds < 100; seconds++) {
            site.policy.turnedAway(site.now);
            site.advance(1_000);
        }

        assertThat(seconds).isBetween(60, 65);
    }
}
