package org.mfsha.moosefs.takeover.ids;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.mfsha.moosefs.files.ChangelogEntry;
import org.mfsha.moosefs.files.MetadataFile;
import org.mfsha.moosefs.takeover.TakeoverEntries;
import org.mfsha.moosefs.takeover.lost.Bookkeeping;
import org.mfsha.moosefs.takeover.lost.LostChange;
import org.mfsha.moosefs.takeover.lost.LostChangeDescriber;
import org.mfsha.moosefs.takeover.lost.PathResolver;
import org.mfsha.moosefs.testing.TestMetadataFiles;

class FreeInodeTrackerTest {
    private static final long NOW = 100_000;
    private static final Pattern ONE_CREATED = Pattern.compile("(CREATE.*:(\\d+)|SNAPSHOT.*:(\\d+),0,0,0,0,1)$");

    @TempDir
    Path directory;

    @Test
    void reservesOneInodePerLostEntryAndOneCopyOfTheFileSystem() throws Exception {
        ReservationPlanner planner = plannerAfter("1|SNAPSHOT(5,1,n,0,0,0,[0],18):7,0,0,0,0,500000");

        planner.plan(new LostTail(true, 200_000)).forEach(planner::accept);

        assertThat(planner.reservedInodes().getFirst()).isBetween(1_200_000, 1_220_000);
    }

    @Test
    void lostTakeoverEntriesAreNotReportedEvenIfTheLossStartsAmongThem() throws Exception {
        List<ChangelogEntry> entries = new ArrayList<>(plannerAfter("1|SESSION():5", "1|ACQUIRE(5,2)", "1|TRUNC(2,0):7")
                .takeoverEntries()
                .plan(13, NOW, new LostTail(true, 1))
                .entries());
        entries.add(new ChangelogEntry(13 + entries.size(), NOW + "|CREATE(1,file,1,420,0,0,0,0):4"));
        var describer = new LostChangeDescriber(PathResolver.empty());
        List<LostChange> lost = entries.stream().map(describer::describe).toList();
        assertThat(lost).extracting(LostChange::operation).contains("SNAPSHOT", "CHUNKADD", "NEXTCHUNKID", "SESSION");

        for (int first : new int[] {0, 1, 40}) {
            assertThat(Bookkeeping.removeFrom(lost.subList(first, lost.size()))).containsExactly(lost.getLast());
        }
    }

    @Test
    void largestReservationIsLimitedAndReportedAsUnsafe() throws Exception {
        ReservationPlanner planner = plannerAfter();

        assertThat(planner.plan(LostTail.UNBOUNDED)).hasSizeLessThan(TakeoverEntries.INODE_RESERVATION_ENTRIES);
        assertThat(planner.takeoverEntries().plan(10, NOW, LostTail.UNBOUNDED).idsAreSafe())
                .isFalse();
    }

    @Test
    void endlessTakeoversDoNotExhaustInodeNumbers() throws Exception {
        ReservationPlanner planner = plannerAfter();
        for (int i = 0; i < 50; i++) {
            planner.plan(LostTail.UNBOUNDED).forEach(planner::accept);
        }
        assertThat(planner.reservedInodes().getFirst()).isBetween(128_000_000, 133_000_000);
    }

    @Test
    void needsCheckpointAfterUnknownInodesAreFreedUntilNewHighestInodeIsCreated() throws Exception {
        ReservationPlanner planner = plannerAfter("90000|FREEINODES(86400):4,0,99", "90001|SYMLINK(1,a,b,0,0):12");
        assertThat(planner.takeoverEntries().needsCheckpoint()).isTrue();

        planner.accept("90002|SYMLINK(1,b,b,0,0):13");

        assertThat(planner.takeoverEntries().needsCheckpoint()).isFalse();
        assertThat(planner.reservedInodes()).startsWith(14, 15);
    }

    @Test
    void usesRandomNameForReservationDirectory() throws Exception {
        assertThat(plannerAfter().plan().getFirst())
                .isNotEqualTo(plannerAfter().plan().getFirst());
    }

    @Test
    void creationAllocatesLowestFreeInode() throws Exception {
        assertThat(plannerAfter("1|CREATE(1,a,1,420,0,0,0,0):4", "2|SYMLINK(1,b,a,0,0):6", "3|UNLINK(1,a):4")
                        .reservedInodes())
                .startsWith(10, 13);
    }

    @Test
    void reservesNothingAfterCreationWithUnexpectedInode() throws Exception {
        assertThat(plannerAfter("1|CREATE(1,a,1,420,0,0,0,0):6").plan()).isEmpty();
        assertThat(plannerAfter("1|CREATE(1,a,1,420,0,0,0,0):3").plan()).isEmpty();
        assertThat(plannerAfter("1|CREATE(1,a,1,420,0,0,0,0):9999999999").plan())
                .isEmpty();
    }

    @Test
    void freeInodesEntryReleasesInodesOfRemovedFiles() throws Exception {
        assertThat(plannerAfter("86501|FREEINODES(86400):2,0," + (12 ^ 3)).reservedInodes())
                .startsWith(3, 4, 6, 10, 12, 13);
        assertThat(plannerAfter("86501|FREEINODES(86400):2,0," + (12 ^ 3), "86600|FREEINODES(86400):1,0,11")
                        .reservedInodes())
                .startsWith(3, 4, 6, 10, 11, 12, 13);
    }

    @Test
    void freeInodesEntryDoesNotReleaseOpenInodes() throws Exception {
        assertThat(plannerAfter("5|ACQUIRE(7,3)", "86501|FREEINODES(86400):1,1," + (12 ^ 3))
                        .reservedInodes())
                .startsWith(4, 6, 10, 12, 13);
    }

    /** A standby can neither acknowledge entries nor take over while it processes one. */
    @Test
    void freeInodesEntryDoesNotSearchEverySessionForEveryInode() throws Exception {
        int count = 40_000;
        int[] removed = new int[2 * count];
        for (int i = 0; i < count; i++) {
            removed[2 * i] = 4 + i; // The XOR of these numbers is 0.
        }
        var sections =
                Map.of("NODE 1.4", TestMetadataFiles.inodes(1), "FREE 1.0", TestMetadataFiles.removedInodes(removed));
        Path file = TestMetadataFiles.write(directory.resolve("many"), 10, 7, sections);
        var planner = new ReservationPlanner(TakeoverEntries.from(MetadataFile.open(file), NOW));
        for (int session = 1; session <= 10_000; session++) {
            planner.accept("5|ACQUIRE(" + session + ",5)");
        }
        var threads = ManagementFactory.getThreadMXBean();
        long start = threads.getCurrentThreadCpuTime();

        planner.accept("86501|FREEINODES(86400):" + (count - 1) + ",1,0");

        assertThat(Duration.ofNanos(threads.getCurrentThreadCpuTime() - start)).isLessThan(Duration.ofSeconds(1));
        assertThat(planner.reservedInodes()).startsWith(2, 3, 4, 6);
    }

    @Test
    void reservesNothingWhenFreeInodesEntryDoesNotMatchCheckpoint() throws Exception {
        assertThat(plannerAfter("86501|FREEINODES(86400):2,0,12").plan()).isEmpty();
        assertThat(plannerAfter("86501|FREEINODES(86400):1,1," + (12 ^ 3)).plan())
                .isEmpty();
        assertThat(plannerAfter("90000|FREEINODES(86400):4,0,99").plan()).isEmpty();
        assertThat(plannerAfter("86501|FREEINODES():2").plan()).isEmpty();
    }

    @Test
    void reservesNothingWhenCheckpointIsDeletedBeforeFreeInodesEntry() throws Exception {
        ReservationPlanner planner = plannerAfter();
        Files.delete(directory.resolve("base"));
        planner.accept("86501|FREEINODES(86400):2,0," + (12 ^ 3));
        assertThat(planner.plan()).isEmpty();
    }

    @Test
    void snapshotAllocatesOneInodePerNewObject() throws Exception {
        assertThat(plannerAfter("1|SNAPSHOT(5,1,n,0,0,0,[0],18):7,0,0,0,1,2").reservedInodes())
                .startsWith(10, 13);
        assertThat(plannerAfter("1|SNAPSHOT(0,1,n,128,0,0,[0],18):7,3,0,0,0,0").reservedInodes())
                .startsWith(4, 6);
    }

    @Test
    void reservesNothingWhileNumberOfAllocatedInodesIsUnknown() throws Exception {
        for (String entryWithoutCount : List.of(
                "1|SNAPSHOT(5,1,n,1,0,0,[0],18):7,0,0,1,0,1",
                "1|SNAPSHOT(5,1,n,0,0,0,0,18)",
                "1|UNDEL(5)",
                "1|TRASH_RECOVER(5,1,,0,0,0,0):(p/q)")) {
            assertThat(plannerAfter(entryWithoutCount).plan()).isEmpty();
            assertThat(plannerAfter(entryWithoutCount, "2|CREATE(1,a,1,420,0,0,0,0):10")
                            .reservedInodes())
                    .startsWith(13, 14);
            assertThat(plannerAfter(
                                    entryWithoutCount,
                                    "86501|FREEINODES(86400):2,0," + (12 ^ 3),
                                    "86502|CREATE(1,a,1,420,0,0,0,0):3")
                            .plan())
                    .isEmpty();
        }
    }

    @Test
    void reservesNextInodesAfterReplayingEarlierReservation() throws Exception {
        ReservationPlanner planner = plannerAfter();
        planner.plan().forEach(planner::accept);
        assertThat(planner.reservedInodes()).startsWith(1104, 1105);
    }

    @Test
    void reservesNothingWhenChangelogIsComplete() throws Exception {
        TakeoverEntries takeoverEntries = plannerAfter().takeoverEntries();
        assertThat(takeoverEntries
                        .plan(takeoverEntries.nextVersion(), NOW, LostTail.NONE)
                        .entries())
                .isEmpty();
        assertThat(takeoverEntries
                        .plan(takeoverEntries.nextVersion(), NOW, LostTail.NONE)
                        .idsAreSafe())
                .isTrue();
    }

    @Test
    void reportsIdsAsUnsafeWhenRequiredReservationIsImpossible() throws Exception {
        TakeoverEntries takeoverEntries = plannerAfter("1|UNDEL(5)").takeoverEntries();
        assertThat(takeoverEntries
                        .plan(takeoverEntries.nextVersion(), NOW, new LostTail(true, 1))
                        .idsAreSafe())
                .isFalse();
        TakeoverEntries fullyTracked = plannerAfter().takeoverEntries();
        assertThat(fullyTracked
                        .plan(fullyTracked.nextVersion(), NOW, new LostTail(true, 1))
                        .idsAreSafe())
                .isTrue();
    }

    @Test
    void reservesNothingAfterUnknownOperation() throws Exception {
        assertThat(plannerAfter("1|MAKE(1,a):4").plan()).isEmpty();
        assertThat(plannerAfter("1|MAKE(1,a):4", "2|CREATE(1,a,1,420,0,0,0,0):6")
                        .plan())
                .isEmpty();
    }

    @Test
    void reportsIdsAsUnsafeWhenCheckpointLayoutIsUnknown() throws Exception {
        Path file = TestMetadataFiles.write(
                directory.resolve("old"),
                10,
                7,
                Map.of("NODE 1.3", new byte[10], "FREE 1.0", TestMetadataFiles.removedInodes()));
        TakeoverEntries takeoverEntries = TakeoverEntries.from(MetadataFile.open(file), NOW);
        assertThat(takeoverEntries.plan(10, NOW, new LostTail(true, 1)).idsAreSafe())
                .isFalse();
    }

    /**
     * Feeds changelog entries to a {@link TakeoverEntries} and returns the planned inode reservations, without chunk
     * and session entries.
     */
    private record ReservationPlanner(TakeoverEntries takeoverEntries) {
        void accept(String text) {
            try {
                takeoverEntries.accept(new ChangelogEntry(takeoverEntries.nextVersion(), text));
            } catch (IOException e) {
                throw new java.io.UncheckedIOException(e);
            }
        }

        List<String> plan() {
            return plan(LostTail.UNACKNOWLEDGED);
        }

        List<String> plan(LostTail lost) {
            return takeoverEntries.plan(takeoverEntries.nextVersion(), NOW, lost).entries().stream()
                    .map(ChangelogEntry::text)
                    .filter(text -> !text.contains("CHUNK"))
                    .filter(text -> !text.contains("SESDISCONNECTED"))
                    .toList();
        }

        List<Integer> reservedInodes() {
            return plan().stream()
                    .flatMap(text -> ONE_CREATED.matcher(text).results())
                    .map(created -> created.group(2) == null ? created.group(3) : created.group(2))
                    .map(Integer::parseInt)
                    .toList();
        }
    }

    /**
     * Returns a planner that has processed the given entries. In its checkpoint, inodes 1, 2, 5, 7, 8 and 9 exist; 12,
     * 3 and 11 were removed; and 4, 6, 10, 13 and above are free.
     */
    private ReservationPlanner plannerAfter(String... texts) throws IOException {
        Path file = TestMetadataFiles.write(
                directory.resolve("base"),
                10,
                7,
                Map.of(
                        "NODE 1.4",
                        TestMetadataFiles.inodes(8, 1, 5, 9, 2, 7),
                        "FREE 1.0",
                        TestMetadataFiles.removedInodes(12, 90, 3, 100, 11, 150)));
        ReservationPlanner planner = new ReservationPlanner(TakeoverEntries.from(MetadataFile.open(file), NOW));
        for (String text : texts) {
            planner.accept(text);
        }
        return planner;
    }
}
