package org.mfsha.moosefs.takeover.commands;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.mfsha.moosefs.files.ChangelogEntry;
import org.mfsha.moosefs.files.MetadataFile;
import org.mfsha.moosefs.takeover.TakeoverEntries;
import org.mfsha.moosefs.takeover.clients.InheritedState;
import org.mfsha.moosefs.takeover.clients.ReplyRecords;
import org.mfsha.moosefs.takeover.ids.LostTail;
import org.mfsha.moosefs.testing.TestMetadataFiles;
import org.mfsha.moosefs.wire.ReplyRecord;
import org.mfsha.moosefs.wire.ReplyRecord.Owners;

/** Tests who can own a chunk lock after a takeover. The sessions 1 to 3 have the file 5 open. */
final class LockOwnersTest {
    private static final long NOW = 1_000;
    private static final String WRITE = "995|WRITE(5,0,0,0):77";

    private final ReplyRecords records = new ReplyRecords();

    @AutoClose
    private TakeoverEntries planner;

    @BeforeEach
    void load(@TempDir Path directory) throws IOException {
        Path file = TestMetadataFiles.write(
                directory.resolve("base"),
                10,
                7,
                Map.of(
                        "SESS 1.6",
                        TestMetadataFiles.sessions(1, 2, 3),
                        "OPEN 1.0",
                        TestMetadataFiles.openFiles(1, 5, 2, 5, 3, 5)));
        planner = TakeoverEntries.from(MetadataFile.open(file), NOW);
        planner.useOwnerRecords(records);
        for (int session = 1; session <= 3; session++) {
            log("990|SESCONNECTED(" + session + ")");
        }
    }

    private void log(String text, Long... owners) throws IOException {
        logAt(0, text, owners);
    }

    private void logAt(int millis, String text, Long... owners) throws IOException {
        if (owners.length > 0) {
            records.addAll(
                    ReplyRecord.ofOwners(planner.nextVersion(), text.hashCode(), new Owners(Set.of(owners), millis))
                            .encode());
        }
        planner.accept(new ChangelogEntry(planner.nextVersion(), text));
    }

    private List<Long> possibleOwners(LostTail lost) {
        InheritedState inherited =
                planner.plan(planner.nextVersion(), NOW, lost).inherited();
        return inherited.possibleOwners(inherited.writes().getLast()).sorted().toList();
    }

    @Test
    void onlyRecordedSessionsCanOwnALock() throws IOException {
        log(WRITE, 1L, 3L);

        assertThat(possibleOwners(LostTail.UNACKNOWLEDGED)).containsExactly(1L, 3L);
    }

    @Test
    void everyOpenerCanOwnALockWithoutARecord() throws IOException {
        log(WRITE, 1L);
        log("995|UNLOCK(77)");
        log(WRITE);

        assertThat(possibleOwners(LostTail.NONE)).containsExactly(1L, 2L, 3L);
    }

    @Test
    void recordOfAnotherLeadersEntryIsIgnored() throws IOException {
        records.add(ReplyRecord.ofOwners(
                planner.nextVersion(), "994|WRITE(5,0,0,0):77".hashCode(), new Owners(Set.of(1L), 0)));
        log(WRITE);

        assertThat(possibleOwners(LostTail.NONE)).containsExactly(1L, 2L, 3L);
    }

    @Test
    void recordCountsIfItArrivesAfterItsEntry() throws IOException {
        log(WRITE);
        records.add(ReplyRecord.ofOwners(planner.nextVersion() - 1, WRITE.hashCode(), new Owners(Set.of(2L), 0)));

        assertThat(possibleOwners(LostTail.NONE)).containsExactly(2L);
    }

    @Test
    void lockKeepsItsOwnerWhileOtherWritesDisplaceTheRecord() throws IOException {
        long version = planner.nextVersion();
        log(WRITE, 2L);
        for (int i = 0; i < 10_000; i++) {
            log("995|WRITE(5,1,0,0):78", 1L);
        }
        log("995|UNLOCK(78)");

        assertThat(records.of(version, 1)).isEmpty();
        assertThat(possibleOwners(LostTail.NONE)).containsExactly(2L);
    }

    @Test
    void ownerRecordsDisplaceNoReplyAndAreFetchedWithTheirEntries() throws IOException {
        var receipt = new ReplyRecord(9, 1, 0, 0, Optional.empty());
        records.add(receipt);
        for (int i = 0; i <= ReplyRecords.CAPACITY; i++) {
            log(WRITE, 1L);
        }

        assertThat(records.snapshot()).containsOnly(Map.entry(9L, receipt));
        assertThat(records.of(planner.nextVersion() - 1, 5))
                .extracting(ReplyRecord::owners)
                .containsExactly(Optional.of(new Owners(Set.of(1L), 0)));
    }

    /** The changelog shows the same two overwrites in each case. The last row has a clock that wraps around. */
    @ParameterizedTest
    @CsvSource({
        "1000, 1299, 1, 1, false",
        "1000, 1300, 1, 1, true",
        "1000, 999, 1, 1, true",
        "1000, 1020, 1, 2, true",
        "1000, 1020, 1 2, 1 2, true",
        "1000, 1020, , 1, true",
        "1000, 1020, 1, , true",
        "2147483640, -2147483640, 1, 1, false"
    })
    void expectsNoLongSleepOnlyIfOneSessionHasWrittenTwiceWithoutAPause(
            int firstMillis, int secondMillis, @Nullable String first, @Nullable String second, boolean sleeps)
            throws IOException {
        logAt(firstMillis, WRITE, sessions(first));
        log("995|UNLOCK(77)");
        logAt(secondMillis, WRITE, sessions(second));
        log("995|UNLOCK(77)");

        InheritedState inherited =
                planner.plan(planner.nextVersion(), NOW, LostTail.NONE).inherited();

        assertThat(inherited.sleepingWrites().containsKey(5L)).isEqualTo(sleeps);
    }

    private static Long[] sessions(@Nullable String list) {
        return list == null
                ? new Long[0]
                : Stream.of(list.split(" ", -1)).map(Long::valueOf).toArray(Long[]::new);
    }

    @Test
    void formerOwnerRemainsWhenItsLockIsTakenOver() throws IOException {
        log(WRITE, 1L);
        log(WRITE, 2L);

        assertThat(possibleOwners(LostTail.NONE)).containsExactly(1L, 2L);
    }

    @Test
    void takenOverLockHasUnknownOwnersIfTheFormerOneIsUnknown() throws IOException {
        log(WRITE);
        log(WRITE, 2L);

        assertThat(possibleOwners(LostTail.NONE)).containsExactly(1L, 2L, 3L);
    }

    @Test
    void recordIsIgnoredByATakeoverThatMayLackAcknowledgedEntriesAndByAllLaterOnes() throws IOException {
        log(WRITE, 1L);
        assertThat(possibleOwners(LostTail.UNBOUNDED)).containsExactly(1L, 2L, 3L);

        for (ChangelogEntry entry :
                planner.plan(planner.nextVersion(), NOW, LostTail.UNBOUNDED).entries()) {
            planner.accept(entry);
        }

        assertThat(possibleOwners(LostTail.NONE)).containsExactly(1L, 2L, 3L);
    }
}
