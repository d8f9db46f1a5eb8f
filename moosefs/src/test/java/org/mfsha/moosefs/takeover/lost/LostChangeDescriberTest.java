package org.mfsha.moosefs.takeover.lost;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.mfsha.moosefs.files.ChangelogEntry;
import org.mfsha.moosefs.files.MetadataException;

class LostChangeDescriberTest {
    @TempDir
    private Path directory;

    @ParameterizedTest
    @CsvSource(
            delimiter = ';',
            quoteCharacter = '~',
            value = {
                "5|CREATE(1,a%2Cb%C3%A4,2,511,18,0,0,0):7; entry 3: created directory \"/a,bä\" as inode 7",
                "5|CREATE(1,%1B[31m%C2%9B31m%7F,1,420,18,0,0,0):7; entry 3: created file \"/?[31m?31m?\" as inode 7",
                "5|UNLINK(2,f):9; entry 3: removed \"f\" in directory inode 2, inode 9",
                "5|MOVE(1,a,2,b):9; entry 3: moved \"/a\" to \"b\" in directory inode 2, inode 9",
                "5|LENGTH(9,100,1); entry 3: set the length of inode 9 to 100 bytes",
                "5|FLOCK(9,1,77,W); entry 3: locked for writing: inode 9, session 1",
                "5|POSIXLOCK(9,1,77,U,0,10,5); entry 3: unlocked: inode 9, session 1",
                "5|MOVE(1,a,2,b,1):0; entry 3: exchanged \"/a\" and \"b\" in directory inode 2",
                "5|TRASH_REMOVE(9); entry 3: purged inode 9 from the trash",
                "5|TRASH_RECOVER(9,1,,0,0,0,0):(p); entry 3: restored inode 9 from the trash",
                "5|ACQUIRE(1,6497); entry 3: session 1 opened inode 6497",
                "5|RELEASE(1,6497); entry 3: session 1 closed inode 6497",
                "5|SETTRASHTIME(9,0,3600,0):1,0,0; entry 3: set the trash time of inode 9",
                "5|ODDITY(9,1):2; entry 3: executed ODDITY(9,1):2",
                "5|CREATE(1); entry 3: 5|CREATE(1)",
                "nonsense; entry 3: nonsense"
            })
    void describesEntryAsText(String text, String expected) {
        assertThat(new LostChangeDescriber(PathResolver.empty())
                        .describe(new ChangelogEntry(3, text))
                        .format())
                .isEqualTo(expected);
    }

    @Test
    void resolvesFullPathFromEarlierCreationsAndMoves() throws IOException {
        List<LostChange> changes = describe(
                List.of(
                        "1: 5|CREATE(1,top,2,511,18,0,0,0):2",
                        "2: 5|CREATE(2,sub,2,511,18,0,0,0):3",
                        "3: 5|CREATE(3,old,1,511,18,0,0,0):4",
                        "4: 6|MOVE(2,sub,2,moved):3"),
                List.of("5: 7|UNLINK(3,old):4", "6: 7|CREATE(3,new,1,511,18,0,0,0):5"));

        assertThat(changes)
                .extracting(LostChange::path)
                .containsExactly(Optional.of("/top/moved/old"), Optional.of("/top/moved/new"));
        assertThat(changes.getFirst().description()).isEqualTo("removed \"/top/moved/old\", inode 4");
        assertThat(changes.getFirst()).returns(7L, LostChange::seconds).returns("UNLINK", LostChange::operation);
    }

    @Test
    void pathKeepsEveryByteOfItsNamesAndDescriptionIsPrintable() throws IOException {
        LostChange change = describe(
                        List.of("1: 5|CREATE(1,a%0Ab%C2%9B,2,511,18,0,0,0):2"),
                        List.of("2: 7|MOVE(2,caf%E9,1,%1B%C5%BC):4"))
                .getFirst();

        assertThat(change.path()).contains("/a\nb\u009b/caf\udce9");
        assertThat(change.target()).contains("/\u001bż");
        assertThat(change.description()).isEqualTo("moved \"/a?b?/caf?\" to \"/?ż\", inode 4");
    }

    @Test
    void swapsPathsOfExchangedDirectories() throws IOException {
        List<LostChange> changes = describe(
                List.of(
                        "1: 5|CREATE(1,a,2,511,18,0,0,0):2",
                        "2: 5|CREATE(1,b,2,511,18,0,0,0):3",
                        "3: 6|MOVE(1,a,1,b,1):0"),
                List.of("4: 7|UNLINK(2,f):4", "5: 7|MOVE(1,b,1,a,1):0", "6: 7|UNLINK(2,g):5"));

        assertThat(changes.getFirst().path()).contains("/b/f");
        assertThat(changes.getLast().path()).contains("/a/g");
    }

    @Test
    void quotesUnparsableEntryAndKeepsItsTimestampAndOperation() {
        assertThat(new LostChangeDescriber(PathResolver.empty()).describe(new ChangelogEntry(3, "5|SEAL(a")))
                .returns(5L, LostChange::seconds)
                .returns("SEAL", LostChange::operation)
                .returns("5|SEAL(a", LostChange::description);
    }

    @Test
    void resolvesPathsCreatedByEarlierLostEntries() throws IOException {
        List<LostChange> changes = describe(
                List.of("1: 5|ACCESS(9)"),
                List.of(
                        "2: 5|CREATE(1,d,2,511,18,0,0,0):7",
                        "3: 5|CREATE(7,f,1,511,18,0,0,0):8",
                        "4: 5|MOVE(7,f,7,g):8",
                        "5: 5|LENGTH(8,10,1)",
                        "6: 5|POSIXLOCK(8,1,77,R,0,10,5)"));

        assertThat(changes.get(2))
                .returns(Optional.of("/d/f"), LostChange::path)
                .returns(Optional.of("/d/g"), LostChange::target);
        assertThat(changes.get(3).description()).isEqualTo("set the length of inode 8 (\"/d/g\") to 10 bytes");
        assertThat(changes.get(4).path()).contains("/d/g");
    }

    @Test
    void showsPathRelativeToUnresolvedAncestorDirectory() throws IOException {
        List<LostChange> changes = describe(
                List.of("1: 5|CREATE(44,sub,2,511,18,0,0,0):45"), List.of("2: 5|CREATE(45,f,1,511,18,0,0,0):46"));

        assertThat(changes.getFirst().description())
                .isEqualTo("created file \"sub/f\" in directory inode 44 as inode 46");
        assertThat(changes.getFirst().path()).isEmpty();
    }

    @Test
    void ignoresLaterEntriesOfChangelogWhenResolvingPaths() throws IOException {
        List<LostChange> changes =
                describe(List.of("1: 5|CREATE(1,a,2,511,18,0,0,0):2", "2: 5|UNLINK(2,f):3", "3: 5|MOVE(1,a,1,b):2"), 2);

        assertThat(changes.getFirst().path()).contains("/a/f");
        assertThat(changes).hasSize(2);
    }

    private List<LostChange> describe(List<String> before, List<String> lost) throws IOException {
        Path changelog = Files.write(directory.resolve("changelog.0.mfs"), before);
        return describe(changelog, lost);
    }

    /** Writes the lines to one changelog and describes the entries from {@code fromVersion} onwards as lost. */
    private List<LostChange> describe(List<String> lines, int fromVersion) throws IOException {
        Path changelog = Files.write(directory.resolve("changelog.0.mfs"), lines);
        return describe(changelog, lines.subList(fromVersion - 1, lines.size()));
    }

    private static List<LostChange> describe(Path changelog, List<String> lost) throws IOException {
        List<ChangelogEntry> entries =
                lost.stream().map(LostChangeDescriberTest::parseEntry).toList();
        var describer = new LostChangeDescriber(PathResolver.before(entries, Optional.empty(), List.of(changelog)));
        return entries.stream().map(describer::describe).toList();
    }

    private static ChangelogEntry parseEntry(String text) {
        try {
            return ChangelogEntry.split(text);
        } catch (MetadataException e) {
            throw new AssertionError(e);
        }
    }
}
