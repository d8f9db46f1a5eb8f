package org.mfsha.moosefs.takeover;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.tuple;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.mfsha.moosefs.files.BaseFile;
import org.mfsha.moosefs.files.LogLine;
import org.mfsha.moosefs.files.MetadataException;
import org.mfsha.moosefs.takeover.InheritedState.OpenWrite;
import org.mfsha.moosefs.testing.TestBases;

class TakeoverLinesTest {
    private static final long NOW = 1000;

    @TempDir
    Path directory;

    @Test
    void everySessionThatExistsIsRenewedEvenOneThatSeemsDisconnected() throws Exception {
        TakeoverLines follower = follow(
                sessions(1, 2),
                "990|SESADD(#1,1,0,0000,0,0,999,999,1,9,0,1,0x0,1,x):3",
                "991|SESDEL(1)",
                "992|SESDISCONNECTED(2)");
        assertThat(texts(follower)).containsExactly("1000|SESDISCONNECTED(2)", "1000|SESDISCONNECTED(3)");
    }

    @Test
    void linesAreNumberedOnAndTimeNeverGoesBack() throws Exception {
        TakeoverLines follower = follow(sessions(1, 2), "2000|ACCESS(1)");
        assertThat(follower.at(11, NOW, false, false).lines())
                .containsExactly(
                        new LogLine(11, "2000|SESDISCONNECTED(1)"), new LogLine(12, "2000|SESDISCONNECTED(2)"));
    }

    @Test
    void unlocksAgainTheChunksWhoseUnlockIsInThisHostsFuture() throws Exception {
        TakeoverLines follower = follow(
                Map.of(),
                "999|UNLOCK(70)",
                "1020|UNLOCK(71)",
                "1020|UNLOCK(72)",
                "1021|CHUNKDEL(72,1)",
                "1022|TRUNC(5,0):73");

        assertThat(texts(follower)).containsExactly("1000|UNLOCK(71)", "1000|UNLOCK(73)");
    }

    @Test
    void anUnfinishedTruncationIsUnlockedWhoeverHasTheFileOpen() throws Exception {
        assertThat(texts(follow(Map.of(), "990|ACQUIRE(1,5)", "990|ACQUIRE(2,5)", "995|TRUNC(5,0):77")))
                .containsExactly("1000|UNLOCK(77)");
    }

    @Test
    void anUnfinishedWriteIsUnlockedWhenOneSessionHasTheFileOpen() throws Exception {
        assertThat(texts(follow(
                        Map.of("OPEN 1.0", TestBases.open(1, 5, 2, 5)), "990|RELEASE(2,5)", "995|WRITE(5,0,1,1):77")))
                .containsExactly("1000|UNLOCK(77)");
    }

    @Test
    void keepsWriteLockWhenTwoSessionsHaveTheFileOpen() throws Exception {
        TakeoverLines follower =
                follow(Map.of("OPEN 1.0", TestBases.open(1, 5)), "990|ACQUIRE(2,5)", "995|WRITE(5,3,1,1):77");

        assertThat(texts(follower)).isEmpty();
        assertThat(proxied(follower).inherited().openers(5)).containsExactlyInAnyOrder(1L, 2L);
    }

    @Test
    void leavesWriteLockToTheProxyUnlessNoSessionHasTheFileOpen() throws Exception {
        TakeoverLines.Plan plan = proxied(follow(
                Map.of(), "980|ACQUIRE(1,5)", "985|WRITE(5,3,1,1):77", "986|WRITE(6,0,1,1):78", "995|ACCESS(1)"));

        assertThat(plan.lines()).extracting(LogLine::text).containsExactly("1000|UNLOCK(78)");
        assertThat(plan.inherited().writes())
                .containsExactly(new OpenWrite(77, 5, 3, false, Duration.ofSeconds(71), Duration.ofSeconds(105)));
    }

    @Test
    void listsChunksWhoseWritesEndedRecentlyOrNotAtAll() throws Exception {
        TakeoverLines follower = follow(
                Map.of(),
                "950|WRITE(5,0,1,1):71",
                "950|WRITE(5,1,1,1):72",
                "951|WRITE(6,0,1,1):73",
                "980|UNLOCK(71)",
                "995|UNLOCK(72)");

        assertThat(proxied(follower).inherited().recentWrites())
                .containsExactly(new InheritedState.RecentWrite(72, 5, 1), new InheritedState.RecentWrite(73, 6, 0));
    }

    @Test
    void attributesCreationOnlyToTheSessionThatAcquiresItInTheNextEntry() throws Exception {
        InheritedState inherited = proxied(follow(
                        Map.of(),
                        "990|CREATE(1,a%2Cb,1,420,18,0,0,0):5",
                        "990|ACQUIRE(7,5)",
                        "990|ACQUIRE(8,5)",
                        "991|CREATE(1,node,1,420,18,0,0,0):6",
                        "991|ACQUIRE(7,5)",
                        "991|ACQUIRE(7,6)"))
                .inherited();

        assertThat(inherited.created(7, 1, "a,b".getBytes(US_ASCII))).hasValue(5);
        assertThat(inherited.created(8, 1, "a,b".getBytes(US_ASCII))).isEmpty();
        assertThat(inherited.created(7, 1, "node".getBytes(US_ASCII))).isEmpty();
    }

    @Test
    void identifiesACreationByItsDirectoryAsTheSessionAddressesIt() throws Exception {
        InheritedState inherited = proxied(follow(
                        Map.of(),
                        "989|SESADD(#1,3,0):7",
                        "990|CREATE(3,lock,1,420,18,0,0,0):5",
                        "990|ACQUIRE(7,5)",
                        "990|CREATE(4,lock,1,420,18,0,0,0):6",
                        "990|ACQUIRE(7,6)"))
                .inherited();

        byte[] name = "lock".getBytes(US_ASCII);
        assertThat(inherited.created(7, 1, name)).hasValue(5);
        assertThat(inherited.created(7, 4, name)).hasValue(6);
        assertThat(inherited.created(7, 9, name)).isEmpty();
    }

    @Test
    void anUnfinishedWriteBeyondTheNewEndOfItsFileIsLeftLocked() throws Exception {
        TakeoverLines follower = follow(
                Map.of("OPEN 1.0", TestBases.open(1, 5)),
                "990|ACQUIRE(2,5)",
                "995|WRITE(5,3,1,1):77",
                "996|LENGTH(5,100,0)");

        assertThat(texts(follower)).isEmpty();
        assertThat(follower.at(follower.nextVersion(), NOW, false, false)
                        .inherited()
                        .writes())
                .containsExactly(new OpenWrite(77, 5, 3, true, Duration.ofSeconds(80), Duration.ofSeconds(115)));
    }

    @Test
    void aRemovedSessionNoLongerHoldsFilesOpen() throws Exception {
        assertThat(texts(follow(
                        Map.of("OPEN 1.0", TestBases.open(1, 5, 2, 5)), "995|WRITE(5,0,1,1):77", "996|SESDEL(2)")))
                .containsExactly("1000|UNLOCK(77)");
    }

    @Test
    void aWriteIsLeftLockedAfterASnapshot() throws Exception {
        assertThat(texts(follow(Map.of(), "995|WRITE(5,0,1,1):77", "996|SNAPSHOT(5,1,n,0,0,0,[0],18):1,2,3,4,5,6")))
                .isEmpty();
    }

    @Test
    void locksThatEndedAreNotTouchedSoNoUnknownChunkIsNamed() throws Exception {
        assertThat(texts(follow(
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
    void locksOlderThanTwoMinutesHaveRunOut() throws Exception {
        assertThat(texts(follow(Map.of(), "879|TRUNC(5,0):71", "880|TRUNC(5,1):72")))
                .containsExactly("1000|UNLOCK(72)");
    }

    @Test
    void aLockInTheBaseIsLeftAloneAndReportedUnlessItIsChunkadds() throws Exception {
        TakeoverLines follower = follow(Map.of("CHNK 1.1", TestBases.chunks(71, 1100, 72, 700_000, 73, 0, 74, 999)));
        assertThat(texts(follower)).isEmpty();
        assertThat(follower.at(follower.nextVersion(), NOW, false, false)
                        .inherited()
                        .writes())
                .extracting(OpenWrite::chunkId)
                .containsExactly(71L);
    }

    @Test
    void chunkIdsThatALostMasterMayHaveGivenOutAreSetAside() throws Exception {
        TakeoverLines follower = follow(Map.of(), "990|CHUNKADD(70,1,5000)", "995|WRITE(5,0,1,1):77", "996|UNLOCK(77)");

        assertThat(texts(follower)).isEmpty();
        assertThat(follower.at(follower.nextVersion(), NOW, true, false).lines())
                .hasSize(1000)
                .startsWith(new LogLine(13, "1000|CHUNKADD(78,1,605800)"))
                .endsWith(new LogLine(1012, "1000|CHUNKADD(1077,1,605800)"));
    }

    @Test
    void theIdsGoOnFromThoseOfTheBase() throws Exception {
        TakeoverLines follower = follow(Map.of("CHNK 1.1", TestBases.chunks()), "990|TRUNC(5,0):7");

        assertThat(follower.at(follower.nextVersion(), NOW, true, false).lines())
                .extracting(LogLine::text)
                .contains("1000|CHUNKADD(1000,1,605800)")
                .doesNotContain("1000|CHUNKADD(999,1,605800)");
    }

    @Test
    void aLockThatIsOverIsForgottenThoughTheBaseOfAMooseFs4KeepsItsEnd() throws Exception {
        ByteBuffer chunks = ByteBuffer.allocate(8 + 18 + 9 + 18 + 4 + 18).putLong(100);
        chunks.putLong(71).putInt(1).putInt(999).put((byte) 0).put((byte) 2).put(new byte[9]);
        chunks.putLong(72).putInt(1).putInt(1100).put((byte) 0).put((byte) 1).put(new byte[4]);
        TakeoverLines follower = follow(Map.of("CHNK 1.2", chunks.array()));

        assertThat(follower.at(follower.nextVersion(), 0, false, false)
                        .inherited()
                        .writes())
                .extracting(OpenWrite::chunkId, OpenWrite::isLocated)
                .containsExactly(tuple(72L, false));
    }

    @Test
    void changesOfMooseFs4AreUnderstood() throws Exception {
        TakeoverLines follower = follow(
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

        assertThat(follower.notUnderstood()).isEmpty();
        assertThat(texts(follower)).containsExactly("1000|SESDISCONNECTED(1)", "1000|SESDISCONNECTED(2)");
    }

    @Test
    void anUnknownChangeTakesNoSessionAwayUnlessItsNameSaysSo() throws Exception {
        assertThat(texts(follow(sessions(1, 2), "990|WORMSEAL(1,2)")))
                .containsExactly("1000|SESDISCONNECTED(1)", "1000|SESDISCONNECTED(2)");
        assertThat(texts(follow(sessions(1, 2), "990|SESCLOSE(all)"))).isEmpty();
        assertThat(texts(follow(sessions(1, 2), "990|SESDEL(?)"))).isEmpty();
        assertThat(texts(follow(sessions(1, 2), "nobody knows what"))).isEmpty();
    }

    @Test
    void aSessionOfWhichALineSpeaksExistsWhateverWasNotUnderstoodBefore() throws Exception {
        assertThat(texts(follow(Map.of("SESS 9.9", new byte[9]), "990|SESDISCONNECTED(2)", "991|SESCONNECTED(3)")))
                .containsExactly("1000|SESDISCONNECTED(2)", "1000|SESDISCONNECTED(3)");
    }

    @Test
    void whatWasLockedBeforeAnUnknownChangeIsLeftLocked() throws Exception {
        TakeoverLines follower = follow(Map.of(), "995|TRUNC(5,0):71", "995|WRITE(5,1,1,1):72", "996|WORMSEAL(5)");

        assertThat(texts(follower)).isEmpty();
        TakeoverLines.Plan plan = follower.at(follower.nextVersion(), NOW, false, false);
        assertThat(plan.inherited().writes()).extracting(OpenWrite::chunkId).containsExactly(71L, 72L);
    }

    @Test
    void afterAnUnknownChangeOneSessionThatHasAFileOpenCountsAsSeveral() throws Exception {
        assertThat(texts(follow(Map.of(), "994|WORMSEAL(5)", "995|ACQUIRE(1,5)", "995|WRITE(5,3,1,1):77")))
                .isEmpty();
        assertThat(texts(follow(Map.of(), "994|WORMSEAL(5)", "995|WRITE(5,3,1,1):77")))
                .isEmpty();
        assertThat(texts(follow(Map.of("OPEN 1.9", new byte[9]), "995|WRITE(5,3,1,1):77")))
                .isEmpty();
    }

    @Test
    void chunkIdsThatAnUnknownChangeNamesArePassedOver() throws Exception {
        TakeoverLines follower = follow(
                Map.of("CHNK 1.1", TestBases.chunks()), "990|WRITEMANY(5,0,1790000000):1000,1001,1002", "991|SEAL(7)");

        assertThat(follower.at(follower.nextVersion(), NOW, true, false).lines())
                .extracting(LogLine::text)
                .hasSize(1000)
                .contains("1000|CHUNKADD(1003,1,605800)")
                .doesNotContain("1000|CHUNKADD(1002,1,605800)");
    }

    @Test
    void noChunkIdsAreSetAsideWhenTheBaseDoesNotTellWhichAreFree() throws Exception {
        TakeoverLines follower = follow(Map.of("CHNK 2.0", new byte[100]), "990|WRITE(5,0,1,1):7", "991|UNLOCK(7)");

        TakeoverLines.Plan plan = follower.at(follower.nextVersion(), NOW, true, false);
        assertThat(plan.lines()).isEmpty();
        assertThat(plan.numbersAreSafe()).isFalse();
        assertThat(follower.notUnderstood()).containsExactly("section CHNK 2.0");
    }

    @Test
    void aLineThatIsNotTheNextOneIsRefused() throws Exception {
        TakeoverLines follower = follow(Map.of());
        assertThatThrownBy(() -> follower.accept(new LogLine(12, "1|ACCESS(1)")))
                .isInstanceOf(MetadataException.class)
                .hasMessageContaining("expected change 10");
    }

    private Map<String, byte[]> sessions(int... ids) throws IOException {
        return Map.of("SESS 1.5", TestBases.sessions(ids));
    }

    private TakeoverLines follow(Map<String, byte[]> sections, String... texts) throws IOException {
        Path file = TestBases.write(directory.resolve("base"), 10, 7, sections);
        TakeoverLines follower = TakeoverLines.from(BaseFile.open(file), NOW);
        for (String text : texts) {
            follower.accept(new LogLine(follower.nextVersion(), text));
        }
        return follower;
    }

    private static List<String> texts(TakeoverLines follower) {
        return follower.at(follower.nextVersion(), NOW, false, false).lines().stream()
                .map(LogLine::text)
                .toList();
    }

    private static TakeoverLines.Plan proxied(TakeoverLines follower) {
        return follower.at(follower.nextVersion(), NOW, false, true);
    }
}
