package org.mfsha.moosefs.takeover;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.tuple;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.mfsha.moosefs.files.ChangelogEntry;
import org.mfsha.moosefs.files.MetadataException;
import org.mfsha.moosefs.files.MetadataFile;
import org.mfsha.moosefs.takeover.clients.InheritedState;
import org.mfsha.moosefs.takeover.clients.InheritedState.OpenWrite;
import org.mfsha.moosefs.takeover.clients.PreviousMounts;
import org.mfsha.moosefs.takeover.commands.ChunkLockTracker;
import org.mfsha.moosefs.takeover.ids.ChunkIdTracker;
import org.mfsha.moosefs.takeover.ids.LostTail;
import org.mfsha.moosefs.takeover.ids.TestReservations;
import org.mfsha.moosefs.testing.TestMetadataFiles;

class TakeoverEntriesTest {
    private static final long NOW = 1000;

    @TempDir
    Path directory;

    @Test
    void treatsEveryFileAsBeingWrittenUntilLocksBeyondLimitHaveExpired() throws Exception {
        TakeoverEntries planner = plannerAfter(Map.of(), "990|ACQUIRE(1,5)", "990|WRITE(5,0,1,1):1");
        for (int i = 0; i < ChunkLockTracker.MAX_LOCKS; i++) {
            planner.accept(new ChangelogEntry(planner.nextVersion(), "995|TRUNC(6," + i + "):" + (2 + i)));
        }

        assertThat(planner.exceededLimits()).containsExactly("locked chunks");
        assertThat(planner.plan(planner.nextVersion(), NOW, LostTail.NONE)
                        .inherited()
                        .writes())
                .extracting(OpenWrite::isLocated, OpenWrite::lockTimeout)
                .containsExactly(tuple(false, Duration.ofSeconds(110)));
        planner.accept(new ChangelogEntry(planner.nextVersion(), "1111|ACCESS(1)"));
        assertThat(planner.exceededLimits()).isEmpty();
    }

    @Test
    void renewsEverySessionOfMooseFs3WithoutListOfConnectedSessions() throws Exception {
        TakeoverEntries planner = plannerAfter(
                sessions(1, 2),
                "990|SESADD(#1,1,0,0000,0,0,999,999,1,9,0,1,0x0,1,x):3",
                "991|SESDEL(1)",
                "992|SESDISCONNECTED(2)");
        assertThat(plannedEntries(planner)).containsExactly("1000|SESDISCONNECTED(2)", "1000|SESDISCONNECTED(3)");
    }

    @Test
    void renewsOnlySessionsOfMooseFs3ThatMayHaveReconnected() throws Exception {
        TakeoverEntries planner = plannerAfter(sessions(1, 2, 3), "900|SESDISCONNECTED(1)", "900|SESDISCONNECTED(2)");
        planner.onConnectedSessions(Set.of(2L), 950);
        planner.accept(new ChangelogEntry(planner.nextVersion(), "960|SESCHANGED(3,#1,1,0,0000,0,0,1,x)"));

        assertThat(plannedEntries(planner)).containsExactly("1000|SESDISCONNECTED(2)", "1000|SESDISCONNECTED(3)");
    }

    @Test
    void sessionOfMooseFs3ThatOpensFileAfterTheListIsConnected() throws Exception {
        TakeoverEntries planner = plannerAfter(sessions(1, 2, 3), "900|SESDISCONNECTED(1)", "900|SESDISCONNECTED(2)");
        planner.onConnectedSessions(Set.of(3L), 990);
        planner.accept(new ChangelogEntry(planner.nextVersion(), "995|ACQUIRE(1,5)"));

        var plan = planner.plan(planner.nextVersion(), NOW, LostTail.NONE);

        assertThat(plan.mounts().disconnectedFor()).containsOnlyKeys(2L);
    }

    @Test
    void ignoresOutdatedListOfConnectedSessions() throws Exception {
        TakeoverEntries planner = plannerAfter(sessions(1), "700|SESDISCONNECTED(1)", "900|ACCESS(1)");
        planner.onConnectedSessions(Set.of(), 750);

        assertThat(plannedEntries(planner)).containsExactly("1000|SESDISCONNECTED(1)");
    }

    @Test
    void renewsOnlyConnectedSessionsOfMooseFs4() throws Exception {
        TakeoverEntries planner = plannerAfter(
                Map.of("SESS 1.6", TestMetadataFiles.sessions(1, 2, 3)),
                "900|SESCONNECTED(2)",
                "900|SESCONNECTED(3)",
                "910|SESDISCONNECTED(3)");

        assertThat(planner.needsConnectedSessions()).isFalse();
        assertThat(plannedEntries(planner)).containsExactly("1000|SESDISCONNECTED(2)");
    }

    /** The proxy would wait for that session, and report that its appends are at risk. */
    @Test
    void doesNotInheritSessionThatHasBeenDisconnectedForAnHour() throws Exception {
        TakeoverEntries planner = plannerAfter(
                Map.of(
                        "SESS 1.6",
                        TestMetadataFiles.sessions(1, 2, 3),
                        "OPEN 1.0",
                        TestMetadataFiles.openFiles(1, 5, 2, 5, 3, 5)),
                "2000|SESCONNECTED(3)",
                "2000|SESDISCONNECTED(1)",
                "2001|SESDISCONNECTED(2)");

        InheritedState inherited =
                planner.plan(planner.nextVersion(), 5_600, LostTail.NONE).inherited();
        assertThat(inherited.sessions()).containsExactlyInAnyOrder(2L, 3L);
        assertThat(inherited.openers(5)).containsExactlyInAnyOrder(2L, 3L);
    }

    @Test
    void sessionHasDepartedOnlyIfItLeftBeforeTheOutageWhileAnotherStayed() throws Exception {
        TakeoverEntries planner = plannerAfter(
                Map.of("SESS 1.6", TestMetadataFiles.sessions(1, 2, 3)),
                "2000|SESCONNECTED(3)",
                "2000|SESDISCONNECTED(1)",
                "2007|SESDISCONNECTED(2)");
        Duration outage = Duration.ofSeconds(2);

        PreviousMounts mounts =
                planner.plan(planner.nextVersion(), 2_010, LostTail.NONE).mounts();
        assertThat(mounts.departed(outage, Set.of())).isEqualTo(Map.of(1L, Duration.ofSeconds(10)));
        assertThat(mounts.departed(outage, Set.of(3L))).as("after a switchover").isEmpty();

        planner.accept(new ChangelogEntry(planner.nextVersion(), "2008|SESDISCONNECTED(3)"));
        mounts = planner.plan(planner.nextVersion(), 2_010, LostTail.NONE).mounts();
        assertThat(mounts.departed(outage, Set.of())).isEmpty();
    }

    @Test
    void requiresCheckpointWhenFileMayHaveReturnedToArchiveUnderRealSizeQuota() throws Exception {
        TakeoverEntries planner = plannerAfter(
                Map.of(),
                "1000|SCSET(a,1,1,,0,0,C(0:0:0),K(2:0:255),A(1:0:65:255),T(0:0:0:255),1,(10:2:0),0,0,-):5",
                "1000|QUOTA(2,0,128,0,0,0,0,0,0,0,0,1000,0)",
                "8199|AUTOARCH(3,4294967295,0):1,0",
                "8200|AUTOARCH(4,0,1):0,1");
        assertThat(planner.checkpointForRealSizes()).isEmpty();

        planner.accept(new ChangelogEntry(14, "8200|AUTOARCH(5,4294967295,0):1,0"));
        assertThat(planner.checkpointForRealSizes()).hasValue(15);

        planner.accept(new ChangelogEntry(15, "8201|QUOTA(2,0,0,0,0,0,0,0,0,0,0,0,0)"));
        assertThat(planner.checkpointForRealSizes()).isEmpty();
    }

    @Test
    void entriesContinueVersionSequenceWithNonDecreasingTimestamps() throws Exception {
        TakeoverEntries planner = plannerAfter(sessions(1, 2), "2000|ACCESS(1)");
        assertThat(planner.plan(11, NOW, LostTail.NONE).entries())
                .containsExactly(
                        new ChangelogEntry(11, "2000|SESDISCONNECTED(1)"),
                        new ChangelogEntry(12, "2000|SESDISCONNECTED(2)"));
    }

    @Test
    void repeatsUnlockWhoseTimestampIsAheadOfLocalClock() throws Exception {
        TakeoverEntries planner = plannerAfter(
                Map.of(),
                "999|UNLOCK(70)",
                "1020|UNLOCK(71)",
                "1020|UNLOCK(72)",
                "1021|CHUNKDEL(72,1)",
                "1022|TRUNC(5,0):73");

        assertThat(plannedEntries(planner)).containsExactly("1000|UNLOCK(71)", "1000|UNLOCK(73)");
    }

    @Test
    void unlocksUnfinishedTruncationEvenIfTwoSessionsHaveFileOpen() throws Exception {
        assertThat(plannedEntries(plannerAfter(Map.of(), "990|ACQUIRE(1,5)", "990|ACQUIRE(2,5)", "995|TRUNC(5,0):77")))
                .containsExactly("1000|UNLOCK(77)");
    }

    @Test
    void unlocksUnfinishedWriteWhenTheLastSessionHasClosedTheFile() throws Exception {
        assertThat(plannedEntries(plannerAfter(
                        Map.of("OPEN 1.0", TestMetadataFiles.openFiles(1, 5, 2, 5)),
                        "990|RELEASE(2,5)",
                        "995|WRITE(5,0,1,1):77",
                        "996|RELEASE(1,5)")))
                .containsExactly("1000|UNLOCK(77)");
    }

    @Test
    void keepsWriteLockWhenTwoSessionsHaveTheFileOpen() throws Exception {
        TakeoverEntries planner = plannerAfter(
                Map.of("OPEN 1.0", TestMetadataFiles.openFiles(1, 5)), "990|ACQUIRE(2,5)", "995|WRITE(5,3,1,1):77");

        assertThat(plannedEntries(planner)).isEmpty();
        assertThat(plan(planner).inherited().openers(5)).containsExactlyInAnyOrder(1L, 2L);
    }

    @Test
    void leavesWriteLockToTheProxyUnlessNoSessionHasTheFileOpen() throws Exception {
        TakeoverEntries.Plan plan = plan(plannerAfter(
                Map.of(), "980|ACQUIRE(1,5)", "985|WRITE(5,3,1,1):77", "986|WRITE(6,0,1,1):78", "995|ACCESS(1)"));

        assertThat(plan.entries()).extracting(ChangelogEntry::text).containsExactly("1000|UNLOCK(78)");
        assertThat(plan.inherited().writes())
                .containsExactly(new OpenWrite(
                        77,
                        5,
                        3,
                        false,
                        false,
                        0,
                        Duration.ofSeconds(71),
                        Duration.ofSeconds(105),
                        985,
                        Optional.empty()));
    }

    /** A lock that a snapshot shares would otherwise wait for the absent mount for 81 s. */
    @Test
    void sessionThatDisconnectedBeforeTheGrantCannotOwnTheLock() throws Exception {
        InheritedState inherited = plan(plannerAfter(
                        Map.of(
                                "SESS 1.6",
                                TestMetadataFiles.sessions(1, 2, 3, 4),
                                "OPEN 1.0",
                                TestMetadataFiles.openFiles(1, 5, 2, 5, 3, 5, 4, 5)),
                        "950|SESDISCONNECTED(1)",
                        "950|SESCONNECTED(2)",
                        "950|SESCONNECTED(3)",
                        "950|SESCONNECTED(4)",
                        "985|WRITE(5,3,1,1):77",
                        "985|SESDISCONNECTED(3)",
                        "900|SESDISCONNECTED(4)")) // The clock has been set back.
                .inherited();

        assertThat(inherited.possibleOwners(inherited.writes().getFirst())).containsExactlyInAnyOrder(2L, 3L, 4L);
    }

    @Test
    void disconnectedSessionMayOwnALaterLockWithMooseFs3() throws Exception {
        InheritedState inherited = plan(plannerAfter(
                        sessions(1), "940|ACQUIRE(1,5)", "950|SESDISCONNECTED(1)", "985|WRITE(5,3,1,1):77"))
                .inherited();

        assertThat(inherited.possibleOwners(inherited.writes().getFirst())).containsExactly(1L);
    }

    @Test
    void doesNotAttributeTheLengthOfAnotherFileToAWrite() throws Exception {
        TakeoverEntries planner = plannerAfter(
                Map.of(),
                "980|ACQUIRE(1,5)",
                "990|WRITE(5,0,1,1):71",
                "991|LENGTH(6,9000,1)",
                "991|UNLOCK(71)",
                "995|WRITE(5,0,0,1):71");

        assertThat(plan(planner).inherited().writes())
                .extracting(OpenWrite::previousLength)
                .containsExactly(0L);
    }

    @Test
    void listsChunksWithRecentOrUnfinishedWrites() throws Exception {
        TakeoverEntries planner = plannerAfter(
                Map.of(),
                "950|WRITE(5,0,1,1):71",
                "950|WRITE(5,1,1,1):72",
                "951|WRITE(6,0,1,1):73",
                "978|UNLOCK(71)",
                "980|UNLOCK(72)",
                "995|ACCESS(6)");

        assertThat(plan(planner).inherited().recentWrites())
                .containsExactly(
                        new InheritedState.RecentWrite(72, 5, 1, true), new InheritedState.RecentWrite(73, 6, 0, true));
    }

    @ParameterizedTest
    @CsvSource(delimiter = ';', textBlock = """
            990|RELEASE(2,5); false
            990|SESDEL(2); false
            990|RELEASE(2,6); true
            990|SESDEL(3); true
            950|RELEASE(2,5); true
            """)
    void writerOfARecentWriteMayHaveClosedTheFile(String entry, boolean writerHasFileOpen) throws Exception {
        TakeoverEntries planner = plannerAfter(
                Map.of(),
                "940|ACQUIRE(1,5)",
                "940|ACQUIRE(2,5)",
                "940|ACQUIRE(2,6)",
                "940|WRITE(5,0,1,1):71",
                entry,
                "995|ACCESS(6)");

        assertThat(plan(planner).inherited().recentWrites())
                .containsExactly(new InheritedState.RecentWrite(71, 5, 0, writerHasFileOpen));
    }

    @Test
    void keepsLockOfUnfinishedWriteBeyondNewEndOfFile() throws Exception {
        TakeoverEntries planner = plannerAfter(
                Map.of("OPEN 1.0", TestMetadataFiles.openFiles(1, 5)),
                "990|ACQUIRE(2,5)",
                "995|WRITE(5,3,1,1):77",
                "996|LENGTH(5,100,0)");

        assertThat(plannedEntries(planner)).isEmpty();
        assertThat(planner.plan(planner.nextVersion(), NOW, LostTail.NONE)
                        .inherited()
                        .writes())
                .containsExactly(new OpenWrite(
                        77,
                        5,
                        3,
                        true,
                        false,
                        0,
                        Duration.ofSeconds(80),
                        Duration.ofSeconds(115),
                        995,
                        Optional.empty()));
    }

    @Test
    void deletedSessionNoLongerHoldsFilesOpen() throws Exception {
        assertThat(plannedEntries(plannerAfter(
                        Map.of("OPEN 1.0", TestMetadataFiles.openFiles(2, 5)),
                        "995|WRITE(5,0,1,1):77",
                        "996|SESDEL(2)")))
                .containsExactly("1000|UNLOCK(77)");
    }

    @Test
    void keepsWriteLockAfterSnapshot() throws Exception {
        assertThat(plannedEntries(plannerAfter(
                        Map.of(), "995|WRITE(5,0,1,1):77", "996|SNAPSHOT(5,1,n,0,0,0,[0],18):1,2,3,4,5,6")))
                .isEmpty();
    }

    @Test
    void removalOfASnapshotSharesNoLockedChunk() throws Exception {
        TakeoverEntries planner = plannerAfter(
                Map.of(),
                "995|ACQUIRE(1,5)",
                "995|WRITE(5,0,1,1):77",
                "996|SNAPSHOT(0,1,n,128,0,0,[0],18):9,1,0,0,0,0");

        assertThat(plan(planner).inherited().writes())
                .extracting(OpenWrite::shared)
                .containsExactly(false);
    }

    @Test
    void inodeReservationOfAnEarlierTakeoverSharesNoLockedChunk() throws Exception {
        TakeoverEntries planner = plannerAfter(Map.of(), "995|ACQUIRE(1,5)", "995|WRITE(5,0,1,1):77");
        for (String operation : TestReservations.operations(1_000)) {
            planner.accept(new ChangelogEntry(planner.nextVersion(), "996|" + operation));
        }

        assertThat(plan(planner).inherited().writes())
                .extracting(OpenWrite::shared)
                .containsExactly(false);
    }

    @Test
    void doesNotUnlockChunksThatWereUnlockedUndoneOrDeleted() throws Exception {
        assertThat(plannedEntries(plannerAfter(
                        Map.of(),
                        "990|WRITE(5,0,1,1):71",
                        "991|UNLOCK(71)",
                        "990|WRITE(5,1,1,1):72",
                        "992|ROLLBACK(5,1,0,72)",
                        "990|TRUNC(5,2):73",
                        "993|CHUNKDEL(73,1)",
                        "994|CHUNKADD(74,1,700000)")))
                .isEmpty();
    }

    @Test
    void treatsLocksOlderThanTwoMinutesAsExpired() throws Exception {
        assertThat(plannedEntries(plannerAfter(Map.of(), "879|TRUNC(5,0):71", "880|TRUNC(5,1):72")))
                .containsExactly("1000|UNLOCK(72)");
    }

    @Test
    void keepsLockFromCheckpointAndReportsItUnlessSetByChunkadd() throws Exception {
        TakeoverEntries planner =
                plannerAfter(Map.of("CHNK 1.1", TestMetadataFiles.chunks(71, 1100, 72, 700_000, 73, 0, 74, 999)));
        assertThat(plannedEntries(planner)).isEmpty();
        assertThat(planner.plan(planner.nextVersion(), NOW, LostTail.NONE)
                        .inherited()
                        .writes())
                .extracting(OpenWrite::chunkId)
                .containsExactly(71L);
    }

    @Test
    void reservesChunkIdsThatFailedLeaderMayHaveAllocated() throws Exception {
        TakeoverEntries planner =
                plannerAfter(Map.of(), "990|CHUNKADD(70,1,5000)", "995|WRITE(5,0,1,1):77", "996|UNLOCK(77)");

        assertThat(plannedEntries(planner)).isEmpty();
        assertThat(planner.plan(planner.nextVersion(), NOW, new LostTail(true, 1))
                        .entries())
                .hasSize(1001)
                .startsWith(new ChangelogEntry(13, "1000|CHUNKADD(78,1,605800)"))
                .endsWith(
                        new ChangelogEntry(1012, "1000|CHUNKADD(1077,1,605800)"),
                        new ChangelogEntry(1013, "1000|NEXTCHUNKID(16778294)"));
    }

    @Test
    void laterTakeoverSkipsChunkIdsOfTakeoverThatItHasNotSeen() {
        assertThat(ChunkIdTracker.afterGap(5, 1_800_000_001))
                .isGreaterThan(ChunkIdTracker.afterGap(5_000, 1_800_000_000) + 1_000_000);
    }

    @Test
    void listsMountsAndReservesFollowingSessionIds() throws Exception {
        TakeoverEntries planner = plannerAfter(
                Map.of(),
                "990|SESADD(#1,1,0,0000,0,0,999,999,1,9,0,1,0x0,167772161,/mnt/a%2Cb):4",
                "991|SESADD(#1,1,0,0000,0,0,999,999,1,9,0,1,0x0,167772162,/gone):5",
                "992|SESDEL(5)");

        assertThat(planner.mounts()).containsExactly("10.0.0.1 /mnt/a,b");
        assertThat(planner.plan(planner.nextVersion(), NOW, LostTail.UNBOUNDED).entries())
                .extracting(ChangelogEntry::text)
                .contains("1000|SESSION():6", "1000|SESSION():1005");
    }

    @Test
    void reservationStartsAtNextChunkIdOfCheckpoint() throws Exception {
        TakeoverEntries planner = plannerAfter(Map.of("CHNK 1.1", TestMetadataFiles.chunks()), "990|TRUNC(5,0):7");

        assertThat(planner.plan(planner.nextVersion(), NOW, new LostTail(true, 1))
                        .entries())
                .extracting(ChangelogEntry::text)
                .contains("1000|CHUNKADD(1000,1,605800)")
                .doesNotContain("1000|CHUNKADD(999,1,605800)");
    }

    @Test
    void ignoresExpiredLockInMooseFs4Checkpoint() throws Exception {
        ByteBuffer chunks = ByteBuffer.allocate(8 + 18 + 9 + 18 + 4 + 18).putLong(100);
        chunks.putLong(71).putInt(1).putInt(999).put((byte) 0).put((byte) 2).put(new byte[9]);
        chunks.putLong(72).putInt(1).putInt(1100).put((byte) 0).put((byte) 1).put(new byte[4]);
        TakeoverEntries planner = plannerAfter(Map.of("CHNK 1.2", chunks.array()));

        assertThat(planner.plan(planner.nextVersion(), 0, LostTail.NONE)
                        .inherited()
                        .writes())
                .extracting(OpenWrite::chunkId, OpenWrite::isLocated)
                .containsExactly(tuple(72L, false));
    }

    @Test
    void recognizesMooseFs4Operations() throws Exception {
        TakeoverEntries planner = plannerAfter(
                sessions(1),
                "990|SESADD(#1,1,8,0000,0,0,999,999,0xFFFF,0,4294967295,0x00000000,2130706433,/mnt):2",
                "990|SESDISCONNECTED(2)",
                "991|SESCONNECTED(2)",
                "991|SCSET(two,1,C(0:0:0),K(2:0:255),A(0:0:0:0),T(0:0:0:0),1,(1:24:0),0,0,FF,FF):10",
                "991|SCECVERSION(2)",
                "992|PATADD(*.tmp,4294967295,4294967295,128,6,0,24,32,1)",
                "993|TRASH_REMOVE(7)",
                "993|TRASH_RECOVER(7,1,,0,0,0,0):(p)",
                "994|MOVE(1,one,1,two,1):0",
                "995|AUTOARCH(5,990,0):1,0",
                "995|ADDATTR(5,1,%00a)",
                "996|EMPTYTRASH(3):1,0,0,12",
                "997|CHUNKFLAGSCLR(9)");

        assertThat(planner.unrecognized()).isEmpty();
        assertThat(plannedEntries(planner)).containsExactly("1000|SESDISCONNECTED(1)", "1000|SESDISCONNECTED(2)");
    }

    @Test
    void unknownEntryInvalidatesSessionsOnlyIfItMayBeSessionOperation() throws Exception {
        assertThat(plannedEntries(plannerAfter(sessions(1, 2), "990|WORMSEAL(1,2)")))
                .containsExactly("1000|SESDISCONNECTED(1)", "1000|SESDISCONNECTED(2)");
        assertThat(plannedEntries(plannerAfter(sessions(1, 2), "990|SESCLOSE(all)")))
                .isEmpty();
        assertThat(plannedEntries(plannerAfter(sessions(1, 2), "990|SESDEL(?)")))
                .isEmpty();
        assertThat(plannedEntries(plannerAfter(sessions(1, 2), "unparsable entry")))
                .isEmpty();
    }

    @Test
    void renewsSessionsNamedInChangelogWhenSessionSectionLayoutIsUnknown() throws Exception {
        assertThat(plannedEntries(
                        plannerAfter(Map.of("SESS 9.9", new byte[9]), "990|SESDISCONNECTED(2)", "991|SESCONNECTED(3)")))
                .containsExactly("1000|SESDISCONNECTED(2)", "1000|SESDISCONNECTED(3)");
    }

    @Test
    void keepsLocksAcquiredBeforeUnknownOperation() throws Exception {
        TakeoverEntries planner =
                plannerAfter(Map.of(), "995|TRUNC(5,0):71", "995|WRITE(5,1,1,1):72", "996|WORMSEAL(5)");

        assertThat(plannedEntries(planner)).isEmpty();
        TakeoverEntries.Plan plan = planner.plan(planner.nextVersion(), NOW, LostTail.NONE);
        assertThat(plan.inherited().writes()).extracting(OpenWrite::chunkId).containsExactly(71L, 72L);
    }

    @Test
    void keepsWriteLockWhenOpenFilesAreNotFullyKnown() throws Exception {
        assertThat(plannedEntries(
                        plannerAfter(Map.of(), "994|WORMSEAL(5)", "995|ACQUIRE(1,5)", "995|WRITE(5,3,1,1):77")))
                .isEmpty();
        assertThat(plannedEntries(plannerAfter(Map.of(), "994|WORMSEAL(5)", "995|WRITE(5,3,1,1):77")))
                .isEmpty();
        assertThat(plannedEntries(plannerAfter(Map.of("OPEN 1.9", new byte[9]), "995|WRITE(5,3,1,1):77")))
                .isEmpty();
    }

    @Test
    void reservationSkipsChunkIdsThatAppearInUnknownOperation() throws Exception {
        TakeoverEntries planner = plannerAfter(
                Map.of("CHNK 1.1", TestMetadataFiles.chunks()),
                "990|WRITEMANY(5,0,1790000000):1000,1001,1002",
                "991|SEAL(7)");

        assertThat(planner.plan(planner.nextVersion(), NOW, new LostTail(true, 1))
                        .entries())
                .extracting(ChangelogEntry::text)
                .hasSize(1001)
                .contains("1000|CHUNKADD(1003,1,605800)")
                .doesNotContain("1000|CHUNKADD(1002,1,605800)");
    }

    @Test
    void reservesNoChunkIdsWhenChunkSectionLayoutIsUnknown() throws Exception {
        TakeoverEntries planner =
                plannerAfter(Map.of("CHNK 2.0", new byte[100]), "990|WRITE(5,0,1,1):7", "991|UNLOCK(7)");

        TakeoverEntries.Plan plan = planner.plan(planner.nextVersion(), NOW, new LostTail(true, 1));
        assertThat(plan.entries()).isEmpty();
        assertThat(plan.idsAreSafe()).isFalse();
        assertThat(planner.unrecognized()).containsExactly("section CHNK 2.0");
    }

    @Test
    void rejectsEntryWithUnexpectedVersion() throws Exception {
        TakeoverEntries planner = plannerAfter(Map.of());
        assertThatThrownBy(() -> planner.accept(new ChangelogEntry(12, "1|ACCESS(1)")))
                .isInstanceOf(MetadataException.class)
                .hasMessageContaining("expected changelog entry 10");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = ';',
            value = {"CHUNKADD(5000,1,0); 5001", "NEXTCHUNKID(5000); 5000"})
    void reservesChunkIdsAfterThoseThatChunkserversHaveReported(String operation, long firstId) throws Exception {
        TakeoverEntries planner = plannerAfter(Map.of("CHNK 1.1", TestMetadataFiles.chunks()), "990|" + operation);

        assertThat(planner.plan(planner.nextVersion(), NOW, new LostTail(true, 1))
                        .entries()
                        .getFirst()
                        .text())
                .startsWith("1000|CHUNKADD(" + firstId + ",");
    }

    @Test
    void idsAreUnsafeIfOnlyInodesCanBeReserved() throws Exception {
        TakeoverEntries planner =
                plannerAfter(Map.of("CHNK 2.0", new byte[100], "NODE 1.4", TestMetadataFiles.inodes(1)));

        TakeoverEntries.Plan plan = planner.plan(planner.nextVersion(), NOW, new LostTail(true, 1));

        assertThat(plan.entries()).isNotEmpty();
        assertThat(plan.idsAreSafe()).isFalse();
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = ';',
            value = {"LENGTH(5,67108865,1); false", "LENGTH(5,67108864,1); true", "REPAIR(5,1):0; true"})
    void doesNotTakeOverTheLockOfAChunkThatMayHaveLeftItsFile(String operation, boolean shared) throws Exception {
        TakeoverEntries planner =
                plannerAfter(Map.of(), "980|ACQUIRE(1,5)", "985|WRITE(5,1,1,1):77", "986|" + operation);

        assertThat(plan(planner).inherited().writes())
                .extracting(OpenWrite::shared)
                .containsExactly(shared);
    }

    @Test
    void assumesThatEverySessionHasEveryFileOpenAfterAnUnknownEntry() throws Exception {
        TakeoverEntries planner = plannerAfter(sessions(1, 2), "1020|UNLOCK(71)", "1020|SEAL(7)");

        TakeoverEntries.Plan plan = plan(planner);

        assertThat(plan.inherited().openers(5)).containsExactlyInAnyOrder(1L, 2L);
        assertThat(plan.entries()).noneMatch(entry -> entry.text().contains("UNLOCK"));
        assertThat(planner.unrecognized()).singleElement().asString().contains("SEAL");
    }

    private Map<String, byte[]> sessions(int... ids) throws IOException {
        return Map.of("SESS 1.5", TestMetadataFiles.sessions(ids));
    }

    private TakeoverEntries plannerAfter(Map<String, byte[]> sections, String... texts) throws IOException {
        Path file = TestMetadataFiles.write(directory.resolve("base"), 10, 7, sections);
        TakeoverEntries planner = TakeoverEntries.from(MetadataFile.open(file), NOW);
        for (String text : texts) {
            planner.accept(new ChangelogEntry(planner.nextVersion(), text));
        }
        return planner;
    }

    private static List<String> plannedEntries(TakeoverEntries planner) {
        return planner.plan(planner.nextVersion(), NOW, LostTail.NONE).entries().stream()
                .map(ChangelogEntry::text)
                .toList();
    }

    private static TakeoverEntries.Plan plan(TakeoverEntries planner) {
        return planner.plan(planner.nextVersion(), NOW, LostTail.NONE);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '!', textBlock = """
            40 ! 991|LENGTH(5,40,0) 991|UNLOCK(77)
            0  ! 991|LENGTH(6,40,0) 991|ACCESS(1) 991|UNLOCK(77)
            """)
    void inheritsTheLengthThatThePrecedingWriteToAChunkHasSet(long length, String end) throws Exception {
        TakeoverEntries planner = plannerAfter(
                Map.of(), ("990|ACQUIRE(1,5) 990|WRITE(5,0,1,1):77 " + end + " 991|WRITE(5,0,0,1):77").split(" "));

        assertThat(plan(planner).inherited().writes())
                .extracting(OpenWrite::previousLength)
                .containsExactly(length);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '!', textBlock = """
            4300 ! 994|UNLOCK(77)
            2300 ! 994|UNLOCK(77) 997|ACCESS(1)
            0    ! 994|LENGTH(5,40,0) 994|UNLOCK(77)
            """)
    void expectsARetryAfterWritesThatDidNotExtendTheirFile(long millis, String end) throws Exception {
        String attempts = "990|ACQUIRE(1,5) 990|WRITE(5,0,1,1):77 991|UNLOCK(77) 994|WRITE(5,0,0,1):77 ";
        TakeoverEntries planner = plannerAfter(Map.of(), (attempts + end).split(" "));

        assertThat(plan(planner).inherited().sleepingWrites().getOrDefault(5L, Duration.ZERO))
                .hasMillis(millis);
    }
}
