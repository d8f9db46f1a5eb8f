package org.mfsha.moosefs.undelete;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.mfsha.moosefs.files.ChangelogEntry;
import org.mfsha.moosefs.undelete.PastTree.Place;
import org.mfsha.moosefs.undelete.Step.Action;
import org.mfsha.moosefs.wire.Acl;
import org.mfsha.moosefs.wire.Inode;

/** Plans the return of the file {@code /f}, which had the inode 2, in cases that take a real mfsmaster a day. */
class PlannerTest {
    private final PastTree tree = new PastTree(1 << 20);
    private final TreeReplay replay = new TreeReplay(tree, 1, true);
    private final Map<Place, Inode> entries = new HashMap<>();
    private long version = 1;

    @BeforeEach
    void removeFile() throws IOException {
        PastEntry entry = tree.add(requireNonNull(tree.inode(Inode.ROOT)), "f", 2);
        tree.path.add(entry);
        entry.inode.type = Inode.Type.FILE;
        entry.inode.lengthOrDevice = 5;
        entry.inode.trashHours = 24;
        log("1000|UNLINK(1,f):2");
    }

    @Test
    void anotherFileWithTheSameInodeNumberIsNotRestored() throws IOException {
        log("90000|CREATE(1,other,1,420,18,0,0,0):2");

        assertThat(plan(file(2, 0644, 5)).outcome).isEqualTo(Outcome.PURGED);
    }

    @Test
    void snapshotThatMayHaveTakenTheInodeNumberRequiresTheSameAttributes() throws IOException {
        log("90000|FREEINODES(86400):1,0,2");
        assertThat(plan(file(2, 0644, 6)).action).isEqualTo(Action.RECOVER);

        log("90001|SNAPSHOT(3,1,copy,0,72,0,[0],18):2,0,0,0,0,1");

        assertThat(plan(file(2, 0644, 6)).outcome).isEqualTo(Outcome.PURGED);
        assertThat(plan(file(2, 0644, 5)).action).isEqualTo(Action.RECOVER);
    }

    @Test
    void unfinishedFileIsContinuedUnlessItWasMovedThere() throws IOException {
        log("2000|CREATE(1,f,1,512,0,0,0,0):7");
        entries.put(new Place(Inode.ROOT, "f"), file(7, 01000, 0));
        assertThat(plan(file(2, 0644, 5)).action).isEqualTo(Action.RESUME);

        log("2001|CREATE(1,g,1,512,0,0,0,0):8");
        log("2002|MOVE(1,g,1,f,0):8");
        entries.put(new Place(Inode.ROOT, "f"), file(8, 01000, 0));

        assertThat(plan(file(2, 0644, 5)).outcome).isEqualTo(Outcome.NAME_IN_USE);
    }

    @Test
    void newFileWithTheSameOwnerSizeAndTimeIsNotTakenForTheRestoredOne() throws IOException {
        log("1000|CREATE(1,f,1,420,18,0,0,0):7");
        entries.put(new Place(Inode.ROOT, "f"), file(7, 0644, 5));

        assertThat(plan(file(2, 0644, 5)).outcome).isEqualTo(Outcome.NAME_IN_USE);
    }

    @Test
    void unfinishedFileIsNotContinuedUnderANameThatAUserHasGivenIt() throws IOException {
        log("2000|CREATE(1,secret,1,512,0,0,0,0):8");
        entries.put(new Place(Inode.ROOT, "f"), file(8, 01000, 0));
        assertThat(plan(file(2, 0644, 5)).outcome)
                .as("after the end of the history")
                .isEqualTo(Outcome.NAME_IN_USE);

        log("2001|LINK(8,1,f)");

        assertThat(plan(file(2, 0644, 5)).outcome).isEqualTo(Outcome.NAME_IN_USE);
    }

    @Test
    void unfinishedFileWithTheChunksOfAnotherIsNotContinued() throws IOException {
        log("2000|CREATE(1,f,1,512,0,0,0,0):7");
        log("2000|APPEND(7,3,0,0)");
        entries.put(new Place(Inode.ROOT, "f"), new Inode(7, Inode.Type.FILE, 01000, 0, 0, 2000, 2000, 1, 5, false));
        assertThat(plan(file(2, 0644, 5)).outcome).isEqualTo(Outcome.NAME_IN_USE);

        log("2001|CREATE(1,f,1,512,0,0,0,0):8");
        log("2001|APPEND(8,2,0,0)");
        entries.put(new Place(Inode.ROOT, "f"), file(8, 01000, 5));

        assertThat(plan(file(2, 0644, 5)).action).isEqualTo(Action.RESUME);
    }

    @Test
    void fileThatMayBeNewerThanTheHistoryRequiresTheSameAttributes() throws IOException {
        assertThat(plan(linkedFile(1000)).action).as("too early for a reuse").isEqualTo(Action.LINK);
        log("90000|ACCESS(1)");

        assertThat(plan(linkedFile(89_999)).action).isEqualTo(Action.LINK);
        assertThat(plan(linkedFile(90_000)).outcome).isEqualTo(Outcome.PURGED);
        var withAnotherOwner = new Inode(2, Inode.Type.FILE, 0644, 9, 0, 0, 90_000, 1, 5, false);
        assertThat(plan(withAnotherOwner).outcome).isEqualTo(Outcome.PURGED);
    }

    /** Returns a file with the number of the removed one, but with another modification time. */
    private static Inode linkedFile(long ctime) {
        return new Inode(2, Inode.Type.FILE, 0, 0, 0, 9, ctime, 1, 5, false);
    }

    private void log(String text) throws IOException {
        replay.apply(new ChangelogEntry(version++, text));
    }

    private static Inode file(long number, int mode, long length) {
        return new Inode(number, Inode.Type.FILE, mode, 0, 0, 0, 0, 0, length, false);
    }

    private Step plan(Inode inTrash) throws IOException {
        var closed = new Permissions(0, 0, 0, Acl.NONE, false);
        var present = new Present(
                List.of(new Inode(Inode.ROOT, Inode.Type.DIRECTORY, 0, 0, 0, 0, 0, 2, 0, false)),
                entries,
                Map.of(Inode.ROOT, closed, inTrash.number(), closed),
                Map.of(inTrash.number(), inTrash),
                true);
        return new Planner(tree, replay, present)
                .plan(TreePath.parse("f"), true)
                .getFirst()
                .getFirst();
    }
}
