package org.mfsha.moosefs.takeover.commands;

import static org.assertj.core.api.Assertions.assertThat;
import static org.mfsha.moosefs.wire.ChunkserverProbe.Presence.ABSENT;
import static org.mfsha.moosefs.wire.ChunkserverProbe.Presence.HAS_OTHER_VERSION;
import static org.mfsha.moosefs.wire.ChunkserverProbe.Presence.HAS_PREVIOUS_VERSION;
import static org.mfsha.moosefs.wire.ChunkserverProbe.Presence.PRESENT;
import static org.mfsha.moosefs.wire.ChunkserverProbe.Presence.UNKNOWN;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.mfsha.moosefs.files.ChangelogEntry;
import org.mfsha.moosefs.files.MetadataFile;
import org.mfsha.moosefs.layout.FileChunks;
import org.mfsha.moosefs.takeover.TakeoverEntries;
import org.mfsha.moosefs.takeover.clients.InheritedState.OpenWrite;
import org.mfsha.moosefs.takeover.commands.ChunkResolution.Undone;
import org.mfsha.moosefs.takeover.commands.ChunkResolution.Unverified;
import org.mfsha.moosefs.takeover.ids.LostTail;
import org.mfsha.moosefs.takeover.ids.TestReservations;
import org.mfsha.moosefs.testing.TestMetadataFiles;
import org.mfsha.moosefs.wire.ChunkserverProbe.Presence;

/** In the checkpoint, the next chunk id is 1000, and inode 5 has chunk 70 at index 1. */
class ChunkOperationCheckTest {
    private static final long NOW = 100_000;
    private static final long CHECKPOINT_VERSION = 10;
    private static final InetSocketAddress FIRST = new InetSocketAddress("10.0.0.1", 9422);
    private static final InetSocketAddress SECOND = new InetSocketAddress("10.0.0.2", 9422);
    private static final String DUPLICATION = "WRITE(5,1,1,1):2000";
    private static final String SNAPSHOT = "SNAPSHOT(5,1,g,0,0,0,0,0):0,0,0,0,1";

    private final List<ChangelogEntry> changelog = new ArrayList<>();
    private final List<Long> restores = new ArrayList<>();

    /** By inode, the chunk at index 1 in any restored metadata. */
    private final Map<Long, Long> restored = new HashMap<>();

    private boolean restoreFails;
    private long entriesRead;
    private LostTail lost = LostTail.UNACKNOWLEDGED;
    private Set<String> lostHost = Set.of();
    private TakeoverEntries planner;

    @TempDir
    Path directory;

    private final MetadataSource source = new MetadataSource() {
        @Override
        public long checkpointVersion() {
            return CHECKPOINT_VERSION;
        }

        @Override
        public void readEntries(long fromVersion, EntryVisitor visitor) {
            List<ChangelogEntry> read = changelog.subList((int) (fromVersion - CHECKPOINT_VERSION), changelog.size());
            entriesRead += read.size();
            read.forEach(visitor::entry);
        }

        @Override
        public void readFiles(long version, FileChunks.Visitor visitor) throws IOException {
            if (version != CHECKPOINT_VERSION) {
                restores.add(version);
                if (restoreFails) {
                    throw new IOException("out of memory");
                }
            }
            (version == CHECKPOINT_VERSION ? Map.of(5L, 70L) : restored).forEach((inode, chunk) -> {
                visitor.file(inode);
                visitor.chunk(inode, 1, chunk);
            });
        }
    };

    @BeforeEach
    void load() throws IOException {
        load(TestMetadataFiles.chunks(70, 0));
    }

    private void load(byte[] chunks) throws IOException {
        Path file =
                TestMetadataFiles.write(directory.resolve("base"), CHECKPOINT_VERSION, 7, Map.of("CHNK 1.1", chunks));
        planner = TakeoverEntries.from(MetadataFile.open(file), NOW);
        changelog.clear();
        log("9000|CSDBOP(0,167772161,9422,1) 9000|CSDBOP(0,167772162,9422,2) 9000|ACQUIRE(1,5)");
    }

    @AfterEach
    void close() {
        planner.close();
    }

    /** Appends entries that are separated by spaces. Those without a time get the current one. */
    private void log(String entries) throws IOException {
        for (String text : entries.split(" +", -1)) {
            changelog.add(new ChangelogEntry(planner.nextVersion(), text.contains("|") ? text : NOW + "|" + text));
            planner.accept(changelog.getLast());
        }
    }

    private ChunkOperationCheck check() {
        return planner.checkChunkOperations(lost, lostHost);
    }

    private ChunkResolution resolve(Presence first, Presence second) {
        ChunkOperationCheck check = check();
        for (ChunkOperation operation : check.operations()) {
            check.replied(FIRST, operation, first);
            check.replied(SECOND, operation, second);
        }
        return check.resolve(source);
    }

    private TakeoverEntries.Plan plan(ChunkResolution resolution) {
        planner.resolved(resolution);
        return planner.plan(planner.nextVersion(), NOW, LostTail.NONE);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "WRITE(5,1,0,1):70",
                DUPLICATION + " UNLOCK(2000)",
                DUPLICATION + " WRITE(5,1,0,1):2000",
                DUPLICATION + " ROLLBACK(5,1,70,2000)",
                DUPLICATION + " 100121|ACCESS(1)",
                DUPLICATION + " FUTURE(5)",
                "TRUNC(5,1):70 SETVERSION(70,1)"
            })
    void asksNothingIfChangelogShowsNoUnfinishedCommand(String entries) throws IOException {
        log(entries);

        assertThat(check().operations()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '!', textBlock = """
            0 ! WRITE(5,1,1,1):2000
            0 ! TRUNC(5,1):2000
            1 ! WRITE(5,1,1,1):70
            1 ! WRITE(5,1,1,1):2000 SETVERSION(2000,2)
            1 ! WRITE(5,1,1,1):70 ROLLBACK(5,1,70,70)
            2 ! TRUNC(5,1):70 UNLOCK(70) WRITE(5,1,0,1):70 UNLOCK(70) TRUNC(5,1):70
            9 ! SETVERSION(70,9) WRITE(5,1,1,1):70
            """)
    void asksForVersionThatPrecededTheCommand(long previousVersion, String entries) throws IOException {
        log(entries);

        assertThat(check().operations())
                .extracting(ChunkOperation::previousVersion)
                .containsExactly(previousVersion);
    }

    /** The silent chunkserver may have made the duplicate, and then have deleted the chunk of a removed snapshot. */
    @ParameterizedTest
    @ValueSource(
            strings = {"UNLINK(1,g):6", "EMPTYTRASH(1):1,0,6", "LENGTH(6,0,1)", "SNAPSHOT(0,1,g,4,0,0,0,0):0,1,0,0,0"})
    void undoesInDoubtOnlyToChunkThatAFileStillHas(String removal) throws IOException {
        log(DUPLICATION + " " + removal);
        restored.put(5L, 2000L);

        ChunkResolution unused = resolve(Presence.ABSENT, Presence.UNKNOWN);
        assertThat(unused.entries()).isEmpty();
        assertThat(unused.unverified())
                .singleElement()
                .satisfies(kept -> assertThat(kept.reason()).contains("may have been deleted"));
        assertThat(resolve(Presence.ABSENT, Presence.ABSENT).entries()).containsExactly("ROLLBACK(5,1,70,2000)");

        restored.put(7L, 70L);
        assertThat(resolve(Presence.ABSENT, Presence.UNKNOWN).entries()).containsExactly("ROLLBACK(5,1,70,2000)");
    }

    @Test
    void followsChangesOfChunkserverList() throws IOException {
        log("CSDBOP(2,167772169,9500,1) CSDBOP(1,167772162,9422,0) CSDBOP(4,167772169,9500,0)");

        assertThat(check().chunkservers()).containsExactly(new InetSocketAddress("10.0.0.9", 9500));
    }

    @Test
    void waitsOnlyForRepliesThatCanChangeTheResult() throws IOException {
        lostHost = Set.of("10.0.0.2");
        log(DUPLICATION);
        ChunkOperationCheck check = check();
        assertThat(check.timeout()).isEqualTo(ChunkOperationCheck.TIMEOUT);

        check.finished(FIRST);
        assertThat(check.timeout()).isEqualTo(ChunkOperationCheck.LOST_HOST_TIMEOUT);

        check.connected(SECOND, false);
        assertThat(check.timeout()).isEqualTo(ChunkOperationCheck.BUSY_TIMEOUT);

        check.replied(SECOND, check.operations().getFirst(), PRESENT);
        assertThat(check.timeout()).isEqualTo(Duration.ZERO);
    }

    @Test
    void keepsOperationThatOneChunkserverHasExecuted() throws IOException {
        log(DUPLICATION + " TRUNC(5,0):70");

        assertThat(resolve(HAS_PREVIOUS_VERSION, PRESENT)).isEqualTo(ChunkResolution.NONE);
        assertThat(entriesRead).isZero();
    }

    @Test
    void undoneWriteIsNeitherAwaitedNorAnnouncedToOtherMounts() throws IOException {
        log(DUPLICATION);

        ChunkResolution resolution = resolve(ABSENT, ABSENT);
        TakeoverEntries.Plan plan = plan(resolution);

        assertThat(plan.entries()).extracting(ChangelogEntry::text).containsExactly(NOW + "|ROLLBACK(5,1,70,2000)");
        assertThat(plan.inherited().writes()).isEmpty();
        assertThat(plan.inherited().recentWrites()).isEmpty();
        assertThat(resolution.unverified()).isEmpty();
        assertThat(resolution.undone()).extracting(Undone::mayExist).containsExactly(false);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '!', textBlock = """
            70   ! WRITE(5,0,1,1):1000 UNLOCK(1000) WRITE(6,1,1,1):1001 UNLOCK(1001) LENGTH(5,67108865,1)
            1000 ! WRITE(5,1,1,1):1000 UNLOCK(1000)
            1000 ! TRUNC(5,1):1000 UNLOCK(1000)
            70   ! WRITE(5,1,1,1):1000 ROLLBACK(5,1,70,1000)
            0    ! LENGTH(5,67108864,1)
            0    ! CREATE(1,f,1,420,0,0,0,0):5
            0    ! SETFILECHUNK(5,1,0)
            0    ! REPAIR(5,1):0
            70   ! REPAIR(5,1):3 APPEND(6,5,0,0)
            70   ! FREEINODES(91000):1,0,9 SNAPSHOT(5,1,g,0,0,0,0,0):0,0,0,0,1
            70   ! FREEINODES(300):1,0,9 LENGTH(5,67108865,1) SNAPSHOT(5,1,g,0,0,0,0,0):0,0,0,0,1
            """)
    void findsPreviousChunkWithoutRestore(long previous, String before) throws IOException {
        log(before + " " + DUPLICATION);

        assertThat(resolve(ABSENT, ABSENT).entries()).containsExactly("ROLLBACK(5,1," + previous + ",2000)");
        assertThat(restores).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"APPEND(5,6,0,0)", "FREEINODES(300):1,0,5 " + SNAPSHOT})
    void restoresMetadataIfChangelogDoesNotShowPreviousChunk(String before) throws IOException {
        log(before + " " + DUPLICATION);
        restored.put(5L, 81L);

        assertThat(resolve(ABSENT, ABSENT).entries()).containsExactly("ROLLBACK(5,1,81,2000)");
        assertThat(restores).containsExactly(changelog.getLast().version());
    }

    @Test
    void readsOnlyRecentEntriesForBusyFile() throws IOException {
        for (int i = 0; i < 3 * ChunkHistory.RECENT_ENTRIES; i++) {
            log("ACCESS(1)");
        }
        log("WRITE(5,1,1,1):1000 UNLOCK(1000) " + DUPLICATION);

        assertThat(resolve(ABSENT, ABSENT).entries()).containsExactly("ROLLBACK(5,1,1000,2000)");
        assertThat(entriesRead).isEqualTo(ChunkHistory.RECENT_ENTRIES + 1);
    }

    @Test
    void needsNoRestoreAfterTheInodeReservationOfAnEarlierTakeover() throws IOException {
        log(DUPLICATION + " " + String.join(" ", TestReservations.operations(1_000)));

        assertThat(resolve(ABSENT, ABSENT).entries()).containsExactly("ROLLBACK(5,1,70,2000)");
        assertThat(restores).isEmpty();
    }

    @Test
    void undoesSnapshotsThatWereMadeAfterTheLostDuplication() throws IOException {
        log(DUPLICATION + " " + SNAPSHOT);
        restored.putAll(Map.of(5L, 2000L, 8L, 70L, 9L, 2000L));

        assertThat(resolve(ABSENT, ABSENT).entries())
                .containsExactlyInAnyOrder("ROLLBACK(5,1,70,2000)", "ROLLBACK(9,1,70,2000)");
    }

    /** mfsmaster would abort the replay, or corrupt its count of the chunk's files. */
    @ParameterizedTest
    @ValueSource(
            strings = {"LENGTH(5,0,1)", "RELEASE(1,5)", "RELEASE(1,5) UNLINK(1,f):5 ACQUIRE(1,5)", "APPEND(5,6,0,0)"})
    void doesNotUndoFileThatNoLongerHasTheChunk(String after) throws IOException {
        log(DUPLICATION + " " + after);

        assertThat(resolve(ABSENT, ABSENT)).isEqualTo(ChunkResolution.NONE);
    }

    @ParameterizedTest
    @ValueSource(strings = {"WRITE(8,1,0,1):70 UNLOCK(70)", "CHUNKDEL(70,1)"})
    void reportsInsteadOfRollingBackToChunkThatHasChanged(String after) throws IOException {
        log(DUPLICATION + " " + after);

        assertOnlyReported(resolve(ABSENT, ABSENT), "chunk 0000000000000046, which was changed or deleted");
    }

    @Test
    void reportsFailedRestore() throws IOException {
        restoreFails = true;
        log("APPEND(5,6,0,0) " + DUPLICATION);

        assertOnlyReported(resolve(ABSENT, ABSENT), "which was not found: out of memory");
    }

    @Test
    void undoesOpenFileEvenIfItsSnapshotsCannotBeFound() throws IOException {
        restoreFails = true;
        log(DUPLICATION + " " + SNAPSHOT);

        ChunkResolution resolution = resolve(ABSENT, ABSENT);

        assertThat(resolution.entries()).containsExactly("ROLLBACK(5,1,70,2000)");
        assertThat(resolution.unverified()).singleElement().asString().contains("not all files that have it");
    }

    @Test
    void undoesAndReportsDuplicationThatOnlySilentChunkserverMayHave() throws IOException {
        log(DUPLICATION);

        ChunkResolution resolution = resolve(ABSENT, UNKNOWN);

        assertThat(resolution.entries()).containsExactly("ROLLBACK(5,1,70,2000)");
        assertThat(resolution.undone()).extracting(Undone::mayExist).containsExactly(true);
        assertThat(resolution.unverified()).singleElement().asString().contains("10.0.0.2:9422");
    }

    @Test
    void keepsDuplicationIfNoChunkserverAnswers() throws IOException {
        log(DUPLICATION);

        assertOnlyReported(resolve(UNKNOWN, UNKNOWN), "2 chunkservers did not answer");
    }

    @ParameterizedTest
    @ValueSource(strings = {"100013|ACCESS(1)", "NEXTCHUNKID(9999)"})
    void keepsDuplicationInDoubtIfItsWriteHasProbablyStartedOrMayHaveEnded(String after) throws IOException {
        log(DUPLICATION + " " + after);

        assertOnlyReported(resolve(ABSENT, UNKNOWN), "a snapshot");
    }

    @Test
    void keepsDuplicationInDoubtIfAcknowledgedEntriesMayBeLost() throws IOException {
        lost = LostTail.UNBOUNDED;
        log(DUPLICATION);

        assertOnlyReported(resolve(ABSENT, UNKNOWN), "a snapshot");
    }

    @ParameterizedTest
    @CsvSource({"true, ACCESS(1)", "false, NEXTCHUNKID(9999)"})
    void newChunkInDoubtIsKeptAndIsEmptyUnlessItsWriteMayHaveEnded(boolean empty, String after) throws IOException {
        log("LENGTH(5,0,1) " + DUPLICATION + " " + after);

        ChunkResolution resolution = resolve(ABSENT, UNKNOWN);

        assertOnlyReported(resolution, "replaces no data");
        assertThat(plan(resolution).inherited().writes())
                .extracting(OpenWrite::empty)
                .containsExactly(empty);
    }

    @Test
    void doesNotBelieveChunkserversThatAreScanningTheirDisks() throws IOException {
        log(DUPLICATION);
        ChunkOperationCheck check = check();
        for (InetSocketAddress server : check.chunkservers()) {
            check.connected(server, true);
            check.replied(server, check.operations().getFirst(), ABSENT);
        }

        assertOnlyReported(check.resolve(source), "scanning");
    }

    @Test
    void undoesToChunkWhoseOwnChangeWasLostToo() throws IOException {
        log(DUPLICATION + " TRUNC(8,1):70");
        ChunkOperationCheck check = check();
        for (InetSocketAddress server : check.chunkservers()) {
            check.replied(server, check.operations().getFirst(), ABSENT);
            check.replied(server, check.operations().getLast(), HAS_PREVIOUS_VERSION);
        }

        assertThat(check.resolve(source).entries()).containsExactly("SETVERSION(70,1)", "ROLLBACK(5,1,70,2000)");
    }

    @Test
    void reportsChunkWhoseCopiesHaveDifferentWrongVersions() throws IOException {
        log("TRUNC(5,1):70");

        assertOnlyReported(resolve(HAS_PREVIOUS_VERSION, HAS_OTHER_VERSION), "left unchanged");
    }

    @Test
    void restoresPreviousVersionIfAllCopiesHaveIt() throws IOException {
        log("SETVERSION(70,9) TRUNC(5,1):70");

        ChunkResolution resolution = resolve(HAS_PREVIOUS_VERSION, ABSENT);

        assertThat(resolution.entries()).containsExactly("SETVERSION(70,9)");
        assertThat(resolution.unverified()).isEmpty();
    }

    @Test
    void keepsVersionThatSilentChunkserverMayHave() throws IOException {
        log("TRUNC(5,1):70");

        assertOnlyReported(resolve(HAS_PREVIOUS_VERSION, UNKNOWN), "left unchanged");
    }

    @Test
    void reportsMissingChunkThatOnlyTheCheckpointShowsAsLocked() throws IOException {
        planner.close();
        load(TestMetadataFiles.chunks(70, (int) NOW + 100));

        assertOnlyReported(resolve(ABSENT, ABSENT), "no chunkserver has executed the operation");
    }

    private static void assertOnlyReported(ChunkResolution resolution, String reason) {
        assertThat(resolution.entries()).isEmpty();
        assertThat(resolution.unverified())
                .map(Unverified::reason)
                .singleElement()
                .asString()
                .contains(reason);
    }

    @ParameterizedTest
    @CsvSource({
        "0, 10.0.0.9, false, true",
        "1, 10.0.0.9, false, false",
        "0, 10.0.0.2, false, false",
        "0, 10.0.0.9, true, false"
    })
    void ignoresSilenceOfAChunkserverOnlyIfItWasAbsentFromTheEntryOn(
            long laterEntries, String lostAddress, boolean running, boolean undone) throws IOException {
        log("SETVERSION(70,9) TRUNC(5,1):70");
        lostHost = Set.of(lostAddress);
        ChunkOperationCheck check = check();
        ChunkOperation operation = check.operations().getFirst();

        check.wasAbsentSince(SECOND, operation.entryVersion() + laterEntries);
        check.replied(FIRST, operation, HAS_PREVIOUS_VERSION);
        if (running) {
            check.connected(SECOND, true);
        }

        assertThat(check.resolve(source).entries()).isEqualTo(undone ? List.of("SETVERSION(70,9)") : List.of());
    }

    @Test
    void stallOfTheCallerDoesNotUseUpTheTimeForReplies() throws IOException {
        log(DUPLICATION);
        ChunkOperationCheck check = check();

        assertThat(check.keepsWaiting(Duration.ofMinutes(1))).isTrue();
        assertThat(Stream.generate(() -> ChunkOperationCheck.WAIT_STEP)
                        .limit(100)
                        .takeWhile(check::keepsWaiting))
                .hasSize(58);
    }
}
