package org.mfsha.moosefs.undelete;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.mfsha.moosefs.files.ChangelogEntry;

/** The tree is {@code /top}, which has the inode 2. */
class RemovalSearchTest {
    private final List<ChangelogEntry> changelog = new ArrayList<>();
    private long nextInode = 100;

    @Test
    void removalOfTheTreeExcludesAnEarlierOneAndListsIt() throws IOException {
        long earlier = remove(100, 2, 3);
        long first = remove(103, 2, 5);
        remove(104, 2, 5);
        log(104, "UNLINK(1,top):2");

        assertThat(search("top")).extracting(Removal::firstVersion).containsExactly(first, earlier);
    }

    @Test
    void removalContinuesAcrossThePauseOfATakeover() throws IOException {
        long first = remove(100, 2, 10);
        remove(106, 2, 2);
        long last = log(106, "UNLINK(1,top):2");

        assertThat(search("top")).containsExactly(new Removal(first, last, 100, 106, 13, List.of(2L)));
    }

    @Test
    void temporaryFilesDoNotExtendARemoval() throws IOException {
        for (int second = 0; second < 100; second++) {
            log(second, "CREATE(2,tmp,1,420,18,5,5,0):9");
            log(second, "UNLINK(2,tmp):9");
        }
        log(100, "CREATE(2,tmp,1,420,18,5,5,0):9");
        long first = remove(100, 2, 20);
        log(100, "UNLINK(1,top):2");

        assertThat(search("top").getFirst().firstVersion()).isEqualTo(first);
    }

    @Test
    void removalsElsewhereAreIgnoredAndThoseInRemovedSubdirectoriesAreNot() throws IOException {
        remove(100, 77, 5);
        long first = remove(100, 3, 5);
        log(100, "UNLINK(2,sub):3");
        log(100, "UNLINK(1,top):2");
        remove(101, 77, 5);

        assertThat(search("top")).extracting(Removal::firstVersion).containsExactly(first);
    }

    @Test
    void pathBelowARemovedDirectoryIsFound() throws IOException {
        log(100, "UNLINK(3,a%2Cb):4");
        log(100, "UNLINK(2,sub):3");
        log(100, "UNLINK(1,top):2");

        assertThat(search("top/sub/a,b")).containsExactly(new Removal(1, 1, 100, 100, 1, List.of(2L, 3L, 4L)));
    }

    @Test
    void recreatedDirectorySelectsTheLargestRemovalOfTheDay() throws IOException {
        long first = remove(100, 2, 5);
        log(100, "UNLINK(1,top):2");
        log(200, "CREATE(1,top,2,511,18,5,5,0):8");
        remove(5_000, 8, 1);

        assertThat(search("top", 8L).getFirst().firstVersion()).isEqualTo(first);
    }

    @Test
    void removalThatWasUndoneDoesNotHideASmallerLaterOne() throws IOException {
        remove(100, 2, 50);
        log(102, "TRASH_RECOVER(100,2,f,0,0,0,0):()");
        long later = remove(104, 2, 2);

        assertThat(search("top", 2L).getFirst().firstVersion()).isEqualTo(later);
    }

    @Test
    void repeatedCommandSelectsTheSameRemovalAlthoughAnEarlierTreeWasLarger() throws IOException {
        remove(100, 7, 50);
        log(100, "UNLINK(1,top):7");
        log(200, "CREATE(1,top,2,511,18,5,5,0):2");
        long first = remove(300, 2, 5);
        log(300, "UNLINK(1,top):2");
        assertThat(search("top").getFirst().firstVersion()).isEqualTo(first);

        log(400, "CREATE(1,top,2,512,0,0,0,0):8");

        assertThat(search("top", 8L).getFirst().firstVersion()).isEqualTo(first);
    }

    @Test
    void largerRemovalOfAnEarlierDayIsNotSelected() throws IOException {
        remove(100, 2, 50);
        remove(200, 77, 1);
        long later = remove(100_000, 2, 2);

        assertThat(search("top", 2L)).extracting(Removal::firstVersion).containsExactly(later);
    }

    @Test
    void renamedPathIsReportedInsteadOfAnOlderRemoval() {
        log(100, "UNLINK(1,top):9");
        log(200, "MOVE(1,top,1,other,0):2");

        assertThatThrownBy(() -> search("top")).hasMessageStartingWith("/top was renamed, not removed");
    }

    @Test
    void unknownPathIsReported() {
        remove(100, 2, 1);

        assertThatThrownBy(() -> search("mnt/mfs/top")).hasMessageContaining("without the mount point");
        assertThatThrownBy(() -> search("other", 5L)).hasMessageContaining("exists, and the archive has no removal");
    }

    private long log(long seconds, String operation) {
        changelog.add(new ChangelogEntry(changelog.size() + 1L, seconds + "|" + operation));
        return changelog.size();
    }

    /** Logs the removal of files, and returns its first version. */
    private long remove(long seconds, long directory, int files) {
        for (int i = 0; i < files; i++) {
            log(seconds, "UNLINK(" + directory + ",f" + i + "):" + nextInode++);
        }
        return changelog.size() - files + 1L;
    }

    private List<Removal> search(String path, Long... present) throws IOException {
        var search = new RemovalSearch(TreePath.parse(path), List.of(present), _ -> false);
        for (ChangelogEntry entry : changelog.reversed()) {
            Optional<NameChange> change = NameChange.of(entry);
            if (change.isPresent() && !search.accept(change.get())) {
                break;
            }
        }
        return search.finish();
    }
}
