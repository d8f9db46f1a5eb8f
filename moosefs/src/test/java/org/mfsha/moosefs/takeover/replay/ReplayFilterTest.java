package org.mfsha.moosefs.takeover.replay;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.mfsha.moosefs.files.ChangelogEntry;
import org.mfsha.moosefs.files.ChangelogFile;
import org.mfsha.moosefs.files.MetadataFile;
import org.mfsha.moosefs.testing.TestMetadataFiles;

final class ReplayFilterTest {
    private static final String WHOLE_FILE = "0,18446744073709551615";

    @TempDir
    private Path directory;

    private ReplayFilter filter;
    private long version = 10;

    /**
     * Loads a checkpoint in which sessions 1 and 2 exist, and owner 7 of session 1 holds an exclusive flock on inode 9.
     */
    @BeforeEach
    void loadCheckpoint() throws IOException {
        byte[] flocks = ByteBuffer.allocate(34)
                .putInt(9)
                .putLong(7)
                .putInt(1)
                .put((byte) 1)
                .array();
        Path checkpoint = TestMetadataFiles.write(
                directory.resolve("metadata.mfs.back"),
                version,
                1,
                Map.of(
                        "SESS 1.5",
                        TestMetadataFiles.sessions(1, 2),
                        "OPEN 1.0",
                        TestMetadataFiles.openFiles(1, 9),
                        "FLCK 1.0",
                        flocks));
        filter = ReplayFilter.from(
                MetadataFile.open(checkpoint), entry -> entry.text().contains("POISON"));
    }

    /** Feeds the operations to the filter and returns those that it masks. */
    private List<String> masked(String... operations) {
        List<String> masked = new ArrayList<>();
        for (String operation : operations) {
            if (!filter.accept(new ChangelogEntry(version++, "1000|" + operation))) {
                masked.add(operation);
            }
        }
        return masked;
    }

    private String[] corrections() {
        return filter.corrections(version, 1000).stream()
                .map(entry -> entry.text().substring("1000|".length()))
                .toArray(String[]::new);
    }

    @Test
    void masksRepeatedOpeningAndClosingOfAFile() {
        assertThat(masked("ACQUIRE(1,9)", "ACQUIRE(2,9)", "ACQUIRE(2,5)", "RELEASE(1,9)", "RELEASE(2,5)"))
                .containsExactly("ACQUIRE(1,9)");
        assertThat(masked("RELEASE(1,9)", "ACQUIRE(1,9)", "ACQUIRE(2,9)"))
                .containsExactly("RELEASE(1,9)", "ACQUIRE(2,9)");
    }

    @Test
    void masksEntriesOfAResumedSessionThatWasNotSaved() {
        String[] entries = {"SESCONNECTED(3)", "SESCHANGED(3,#7,1,0)", "SESDISCONNECTED(3)"};

        assertThat(masked(entries)).containsExactly(entries);
    }

    @Test
    void masksDeletionOfAnUnsavedSessionOnlyIfItHasNoOpenFile() {
        assertThat(masked("ACQUIRE(3,9)", "SESDEL(3)")).isEmpty();
        assertThat(masked("ACQUIRE(4,9)", "RELEASE(4,9)", "SESDEL(4)")).containsExactly("SESDEL(4)");
    }

    @Test
    void masksExtendedAttributeWithoutAName() {
        assertThat(masked("SETXATTR(9,,a,0)", "SETXATTR(9,a,,0)")).containsExactly("SETXATTR(9,,a,0)");
    }

    @Test
    void masksPosixLocksWithAnEmptyOrReversedRange() {
        String[] entries = {"POSIXLOCK(9,1,7,W,5,5,3)", "POSIXLOCK(9,1,7,U,50,20,3)"};
        assertThat(masked("POSIXLOCK(9,1,7,W,0,100,3)")).isEmpty();
        assertThat(filter.lacksLocks()).isFalse();

        assertThat(masked(entries)).containsExactly(entries);
        assertThat(filter.lacksLocks()).isTrue();
    }

    @Test
    void masksUnlockOfSkippedChunkUntilChunkserverReportsIt() {
        assertThat(Stream.of(
                                "CHUNKADD(100,1,9)",
                                "NEXTCHUNKID(90000000)",
                                "UNLOCK(100)",
                                "UNLOCK(101)",
                                "UNLOCK(90000000)",
                                "CHUNKADD(101,1,9)",
                                "UNLOCK(101)")
                        .map(text -> filter.accept(new ChangelogEntry(version++, "1|" + text))))
                .containsExactly(true, true, true, false, true, true, true);
    }

    @Test
    void passesLocksThatDoNotConflict() {
        assertThat(masked(
                        "ACQUIRE(1,5)",
                        "FLOCK(5,1,1,R)",
                        "FLOCK(5,2,1,R)",
                        "FLOCK(5,1,1,U)",
                        "FLOCK(5,2,1,U)",
                        "FLOCK(5,2,1,W)",
                        "POSIXLOCK(5,1,1,W,0,100,3)",
                        "POSIXLOCK(5,1,1,U,40,60,3)",
                        "POSIXLOCK(5,2,1,W,40,60,4)",
                        "POSIXLOCK(5,1,1,R,0,10,3)",
                        "POSIXLOCK(5,2,1,R,5,10,4)",
                        "RELEASE(1,5)",
                        "POSIXLOCK(5,2,1,W," + WHOLE_FILE + ",4)"))
                .isEmpty();
        assertThat(corrections()).isEmpty();
    }

    @Test
    void masksASharedFlockAfterASilentConversionAndGrantsItAtTheTakeover() {
        assertThat(masked("FLOCK(9,2,8,R)")).hasSize(1);

        assertThat(corrections()).containsExactly("FLOCK(9,1,07,U)", "FLOCK(9,1,7,R)", "FLOCK(9,2,8,R)");
        assertThat(masked(corrections())).isEmpty();
        assertThat(filter.lacksLocks()).isFalse();
    }

    @Test
    void masksTheUnlockOfAMaskedFlockAndLeavesTheRemainingOneExclusive() {
        assertThat(masked("FLOCK(9,2,8,R)", "FLOCK(9,2,8,U)")).hasSize(2);

        assertThat(corrections()).isEmpty();
        assertThat(masked("FLOCK(9,1,7,U)")).isEmpty();
    }

    /** Passes the entries that the interposer causes for a conversion by an owner of session 1. */
    private void convert(int inode, int owner, char type) {
        String format = "POSIXLOCK(%d,1,%d,%c,18446744073709551615,18446744073709551615,0)";
        assertThat(masked(format.formatted(inode, owner, type), format.formatted(inode, owner, 'U')))
                .hasSize(2);
    }

    @Test
    void appliesLoggedConversionsInBothDirectionsAtTheTakeover() {
        masked("FLOCK(5,1,1,R)");
        convert(5, 1, 'W');
        convert(9, 7, 'R');

        assertThat(corrections())
                .containsExactly("FLOCK(5,1,01,U)", "FLOCK(5,1,1,W)", "FLOCK(9,1,07,U)", "FLOCK(9,1,7,R)");
        assertThat(masked(corrections())).isEmpty();
        assertThat(filter.lacksLocks()).isFalse();
    }

    @Test
    void correctsNothingAfterAConversionThatIsUndoneOrReleasedOrImpossible() {
        convert(9, 7, 'R');
        convert(9, 7, 'W');
        masked("FLOCK(5,1,1,R)", "FLOCK(6,1,1,R)", "FLOCK(6,2,1,R)", "FLOCK(7,2,1,R)");
        List.of(5, 6, 7, 8).forEach(inode -> convert(inode, 1, 'W'));
        masked("FLOCK(5,1,1,U)");

        assertThat(filter.lacksLocks()).isFalse();
    }

    @Test
    void keepsALoggedConversionToSharedAfterAnotherReaderHasLeft() {
        masked("FLOCK(9,2,8,R)");
        convert(9, 7, 'R');
        masked("FLOCK(9,2,8,U)");

        assertThat(corrections()).containsExactly("FLOCK(9,1,07,U)", "FLOCK(9,1,7,R)");
    }

    @Test
    void finishesTheCorrectionsOfALeaderThatFailedBetweenThem() {
        masked("POSIXLOCK(5,1,1,W,0,9,3)", "POSIXLOCK(5,2,1,W,20,30,4)");

        assertThat(masked("FLOCK(9,1,07,U)", "POSIXLOCK(5,1,01,U," + WHOLE_FILE + ",0)"))
                .isEmpty();

        assertThat(corrections()).contains("FLOCK(9,1,7,W)", "POSIXLOCK(5,1,1,W,0,9,3)");
        assertThat(masked(corrections())).isEmpty();
        assertThat(filter.lacksLocks()).isFalse();
    }

    @Test
    void grantsAMaskedFlockThatOutlivesTheConvertedOne() {
        assertThat(masked("FLOCK(9,2,18446744073709551615,R)", "FLOCK(9,1,7,U)"))
                .hasSize(1);

        assertThat(corrections()).containsExactly("FLOCK(9,2,18446744073709551615,R)");
    }

    @Test
    void masksADuplicateSharedFlock() {
        assertThat(masked("FLOCK(5,1,1,R)", "FLOCK(5,1,1,R)", "FLOCK(5,1,1,U)", "FLOCK(5,1,1,U)"))
                .containsExactly("FLOCK(5,1,1,R)", "FLOCK(5,1,1,U)");
    }

    @Test
    void masksPosixLockThatIsLoggedBeforePreviousHoldersSessionIsDeleted() {
        assertThat(masked(
                        "ACQUIRE(1,5)",
                        "POSIXLOCK(5,1,1,W," + WHOLE_FILE + ",3)",
                        "POSIXLOCK(5,2,1,W,0,100,4)",
                        "SESDEL(1)",
                        "POSIXLOCK(5,2,1,U,0,10,4)"))
                .containsExactly("POSIXLOCK(5,2,1,W,0,100,4)", "POSIXLOCK(5,2,1,U,0,10,4)");

        assertThat(corrections()).containsExactly("POSIXLOCK(5,2,1,W,10,100,4)");
    }

    @Test
    void masksDisconnectionAndDeletionOfSessionMissingFromCheckpoint() {
        assertThat(masked("SESDISCONNECTED(3)", "SESDEL(3)", "SESADD(#1,1,0):4", "SESDEL(4)", "SESDEL(2)"))
                .containsExactly("SESDISCONNECTED(3)", "SESDEL(3)");
    }

    @Test
    void passesEverythingAfterAnEntryOfAnUnknownFormat() {
        assertThat(masked("FLOCK(5,1,1,R,0)", "FLOCK(9,2,8,R)", "SESMERGE(1,3)", "SESDEL(3)"))
                .isEmpty();
    }

    @Test
    void masksNoLocksOrSessionsAfterItWasInvalidated() {
        filter.invalidate();

        assertThat(masked("FLOCK(9,2,8,R)", "SESDEL(3)")).isEmpty();
        assertThat(filter.isComplete()).isFalse();
    }

    @Test
    void stopsTrackingWhenThereAreTooManyLocks() {
        for (int inode = 100; inode < 100 + FileLocks.MAX_LOCKS; inode++) {
            masked("FLOCK(" + inode + ",1,1,R)");
        }

        assertThat(masked("FLOCK(9,2,8,R)")).isEmpty();
        assertThat(filter.isComplete()).isFalse();
    }

    @Test
    void manyRangesOfOneFileDoNotAffectOtherFiles() {
        for (int start = 0; start < 4 * FileLocks.MAX_LOCKS; start += 2) {
            masked("POSIXLOCK(5,1,1,W," + start + "," + (start + 1) + ",3)");
        }

        assertThat(masked("POSIXLOCK(6,1,1,W,0,9,3)", "POSIXLOCK(6,2,1,W,0,9,4)", "FLOCK(9,2,8,R)"))
                .hasSize(2);
        assertThat(filter.isComplete()).isTrue();
    }

    @Test
    void keepsTrackingAFileWithManySharedFlocks() {
        int holders = 5 * FileLocks.MAX_LOCKS_PER_FILE;
        for (String command : List.of("R", "U")) {
            for (int owner = 0; owner < holders; owner++) {
                assertThat(masked("FLOCK(5,1," + owner + "," + command + ")")).isEmpty();
            }
        }

        assertThat(masked("FLOCK(5,1,1,W)", "FLOCK(5,1,2,R)")).containsExactly("FLOCK(5,1,2,R)");
    }

    @Test
    void mergesAdjacentRanges() {
        masked("POSIXLOCK(5,1,1,W,0,9,3)", "POSIXLOCK(5,2,1,W,0,3,4)", "RELEASE(1,5)");
        masked("POSIXLOCK(5,2,1,W,6,9,4)", "POSIXLOCK(5,2,1,W,3,6,4)");

        assertThat(corrections()).endsWith("POSIXLOCK(5,2,1,W,0,9,4)").hasSize(2);
    }

    @Test
    void masksEntriesInTheFileButNotForItsReaders() throws IOException {
        Path changelog = Files.writeString(
                directory.resolve("changelog.0.mfs"), "10: 1|FLOCK(9,2,8,R)\n11: 1|ACCESS(1)\n12: 1|POISON(1)\n");
        List<String> replayed = new ArrayList<>();

        filter.applyTo(changelog, entry -> replayed.add(entry.text()));

        assertThat(changelog).hasContent("10: 1|IDLE()#FLOCK(9,2,8,R)\n11: 1|ACCESS(1)\n12: 1|IDLE()#POISON(1)\n");
        assertThat(replayed).containsExactly("1|IDLE()", "1|ACCESS(1)", "1|IDLE()");
        try (ChangelogFile journal = ChangelogFile.open(changelog, 10)) {
            assertThat(journal.append(new ChangelogEntry(10, "1|FLOCK(9,2,8,R)")))
                    .isInstanceOf(ChangelogFile.AppendResult.Duplicate.class);
        }
    }

    @Test
    void padsGroupIdsOfSnapshotEntryInFileButNotForItsReaders() throws IOException {
        String entry = "1|SNAPSHOT(4,2,[12],9,72,1002,[1002,0,5],18):6,0,0,0,0,1";
        Path changelog = Files.writeString(directory.resolve("changelog.0.mfs"), "10: " + entry + "\n");

        filter.applyTo(changelog, _ -> {});

        assertThat(changelog).hasContent("10: 1|SNAPSHOT(4,2,[12],9,72,1002,[01002,0,05],18):6,0,0,0,0,1");
        assertThat(ChangelogEntry.split(Files.readString(changelog).strip())).isEqualTo(new ChangelogEntry(10, entry));
    }

    @Test
    void knowsThePosixLocksOfTheCheckpoint() throws IOException {
        // inode, owner, session, pid, start, end, type, and an end marker (posixlocks.c, posix_lock_store)
        byte[] locks = ByteBuffer.allocate(2 * 37)
                .putInt(9)
                .putLong(7)
                .putInt(1)
                .putInt(3)
                .putLong(10)
                .putLong(20)
                .put((byte) 2)
                .array();
        Path checkpoint = TestMetadataFiles.write(directory.resolve("posix"), version, 1, Map.of("PLCK 1.0", locks));
        filter = ReplayFilter.from(MetadataFile.open(checkpoint), _ -> false);

        assertThat(masked("POSIXLOCK(9,2,8,R,0,10,4)", "POSIXLOCK(9,2,8,R,19,30,4)"))
                .containsExactly("POSIXLOCK(9,2,8,R,19,30,4)");
    }

    @Test
    void isIncompleteIfTheLocksOfTheCheckpointHaveAnUnknownFormat() throws IOException {
        Path checkpoint =
                TestMetadataFiles.write(directory.resolve("future"), version, 1, Map.of("PLCK 9.0", new byte[50]));

        assertThat(ReplayFilter.from(MetadataFile.open(checkpoint), _ -> false).isComplete())
                .isFalse();
    }

    @ParameterizedTest
    @ValueSource(strings = {"RELEASE(1,9)", "SESDEL(1)"})
    void releasesAFlockWithItsFileOrSession(String release) {
        assertThat(masked(release, "FLOCK(9,2,8,W)")).isEmpty();
    }

    @Test
    void masksOnlyTheSecondRemovalOfASession() {
        assertThat(masked("SESDEL(1)", "SESDEL(1)")).hasSize(1);
    }

    @Test
    void numbersCorrectionsConsecutively() {
        masked("FLOCK(9,2,8,R)");

        assertThat(filter.corrections(50, 1000))
                .extracting(ChangelogEntry::version)
                .containsExactly(50L, 51L, 52L);
    }

    @Test
    void padsTheGroupsOfASnapshotEvenIfNoEntryIsMasked() throws IOException {
        Path changelog =
                Files.writeString(directory.resolve("snapshot"), "10: 1000|SNAPSHOT(2,1,a,0,0,0,[100],18):3\n");

        filter.applyTo(changelog, _ -> {});

        assertThat(changelog).content().contains("[0100]");
    }
}
