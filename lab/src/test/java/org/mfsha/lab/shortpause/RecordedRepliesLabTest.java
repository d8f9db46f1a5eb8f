package org.mfsha.lab.shortpause;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.mfsha.lab.ClientTools;
import org.mfsha.lab.ProcessSelector;
import org.mfsha.lab.fixture.Cluster;
import org.mfsha.lab.fixture.LostReplyTests;
import org.mfsha.lab.system.Await;

/** Tests that a resent change of a name gets its original reply after a takeover, and that no other request does. */
@Tag("long")
class RecordedRepliesLabTest extends LostReplyTests {
    /** The replies to SYMLINK, MKNOD, MKDIR, UNLINK, RMDIR, RENAME, LINK, UNDEL, PURGE, SNAPSHOT and CREATE. */
    private static final String CHANGE_REPLIES = "{ 415, 417, 419, 421, 423, 425, 427, 459, 461, 469, 483 }";

    private static final int TRASH_BUCKETS = 4096;
    private static final int THREADS = 4;

    /** The changes of a test and their results, by a part of their changelog entries. */
    private final Map<String, Callable<?>> changes = new LinkedHashMap<>();

    private final Map<String, Future<?>> started = new LinkedHashMap<>();

    /** The directory of a test, on client2. */
    private Path home;

    /** A change in a directory. */
    private interface Change {
        Object apply(Path directory) throws Exception;
    }

    @BeforeEach
    void createHome() throws Exception {
        changes.clear();
        started.clear();
        awaitSteadyState();
        home = Files.createTempDirectory(second, "home");
    }

    @Test
    @Tag("moosefs")
    void everyKindOfChangeSucceedsAfterAHostLoss() throws Exception {
        long file = inode(Files.createFile(home.resolve("file")));
        Files.createFile(home.resolve("unlink, 100%"));
        Files.createFile(home.resolve("old"));
        Files.createDirectory(home.resolve("rmdir"));
        Files.createDirectory(home.resolve("sub-old"));
        new ClientTools(cluster.lab().host("client2")).run("mfsmakesnapshot", home + "/file", home + "/rmsnapshot");

        // This comes first. It may restore any name, so it would make all earlier removals ambiguous.
        addInTrash("UNDEL", entry -> rename(entry, entry.resolveSibling("undel").resolve(entry.getFileName())));
        add("CREATE(@,create,", in -> Files.writeString(in.resolve("create"), "data", StandardOpenOption.CREATE_NEW));
        add(
                "CREATE(@,mkdir,",
                in -> Files.createFile(
                        Files.createDirectory(in.resolve("mkdir")).resolve("child")));
        add("CREATE(@,mknod,", in -> mkfifo(in.resolve("mknod")));
        add("SYMLINK(@,symlink,", in -> Files.createSymbolicLink(in.resolve("symlink"), Path.of("file")));
        add("LINK(" + file + ",@,link)", in -> Files.createLink(in.resolve("link"), in.resolve("file")));
        add("MOVE(@,old,", in -> rename(in.resolve("old"), in.resolve("new")));
        add("UNLINK(@,unlink", in -> delete(in.resolve("unlink, 100%")));
        add("UNLINK(@,rmdir)", in -> delete(in.resolve("rmdir")));
        add("SNAPSHOT(" + file + ",@,snapshot,", in -> tools().run("mfsmakesnapshot", in + "/file", in + "/snapshot"));
        add("SNAPSHOT(0,@,rmsnapshot,", in -> tools().run("mfsrmsnapshot", in + "/rmsnapshot"));
        add("CREATE(@,sub-mkdir,", mountHome(), in -> Files.createDirectory(in.resolve("sub-mkdir")));
        add("MOVE(@,sub-old,", mountHome(), in -> rename(in.resolve("sub-old"), in.resolve("sub-new")));
        addInTrash("PURGE", RecordedRepliesLabTest::delete);
        loseReplies();
        loseLeader();

        assertAllSucceed();
        assertThat(home.toFile().list())
                .containsExactlyInAnyOrder(
                        "file create mkdir mknod symlink link new snapshot sub-mkdir sub-new UNDEL".split(" "));
        assertThat(home.resolve("create")).hasContent("data");
        assertThat(home.resolve("mkdir/child")).exists();
    }

    @Test
    void lockDirectoriesKeepExactlyOneHolder() throws Exception {
        Files.createDirectory(home.resolve("released"));
        add("CREATE(@,taken,", in -> Files.createDirectory(in.resolve("taken")));
        add("UNLINK(@,released)", in -> delete(in.resolve("released")));
        // The competitor must have looked the name up before it exists, or its kernel would refuse the mkdir.
        cluster.filterFirst("client2", "output", "tcp dport 9421 @ih,0,32 418 counter drop");
        Future<Path> competitor = inBackground(() -> Files.createDirectory(home.resolve("taken")));
        Await.until(
                "the competitor's mkdir",
                Cluster.TIMEOUT,
                () -> !cluster.on("client2", "nft", "list table ip fault")
                        .output()
                        .contains("packets 0 "));
        loseReplies();
        refuseConnections();
        cluster.lab().powerOff(leader);
        removeFilters("client2");

        assertThatThrownBy(() -> result(competitor)).hasCauseInstanceOf(FileAlreadyExistsException.class);
        Files.createDirectory(home.resolve("released"));
        assertThat(started.values()).noneMatch(Future::isDone);
        removeFilters("client1");
        assertAllSucceed();
        assertThat(home.toFile().list()).containsExactlyInAnyOrder("taken", "released");
    }

    /** With a directory as its destination, mfsmakesnapshot does not look up the name that it creates. */
    @Test
    @Tag("moosefs")
    void newRequestsThatEqualAnsweredOnesAreExecuted() throws Exception {
        Files.createFile(home.resolve("file"));
        Files.createFile(home.resolve("removed"));
        Files.createDirectory(home.resolve("backup"));
        add("mkdir", in -> Files.createDirectory(in.resolve("lock")));
        add("unlink", in -> delete(in.resolve("removed")));
        // With one thread for the kernel's requests, each run of the tool gets the same message id.
        Path single = newMount("-s").resolve(home.getFileName());
        add("snapshot", single, in -> tools().run("mfsmakesnapshot", in + "/file", in + "/backup"));
        startChanges();
        assertAllSucceed();
        // The recovery waits a minute for this chunkserver. For an absent mount, it may wait only 3 s.
        cluster.lab().freeze("cs1", ProcessSelector.ALL);
        try {
            loseLeader();
            Files.delete(home.resolve("lock"));
            Files.delete(home.resolve("backup/file"));
            Files.createFile(home.resolve("removed"));

            startChanges();
            assertAllSucceed();
            assertThat(cluster.recovery().active()).isTrue();
        } finally {
            cluster.lab().thaw("cs1", ProcessSelector.ALL);
        }
        assertThat(home.toFile().list()).containsExactlyInAnyOrder("file", "backup", "lock");
        assertThat(home.resolve("backup/file")).exists();
    }

    /** The changes come from several threads of one mount, and each reply waits behind the earlier ones. */
    @Test
    @Tag("moosefs")
    void changesThatOnlyTheKilledMasterHasLoggedSucceed() throws Exception {
        useMode("strict");
        // With these caches, a removal needs no lookup, whose reply would wait too.
        Path cached = newMount("-o", "mfsentrycacheto=600,mfsdirentrycacheto=600,mfsattrcacheto=600")
                .resolve(home.getFileName());
        for (int i = 0; i < THREADS; i++) {
            Path parent = Files.createDirectory(home.resolve("thread" + i));
            Path name = cached.resolve(home.relativize(Files.createDirectory(parent.resolve("name"))));
            assertThat(name).isDirectory();
            changes.put("|UNLINK(" + inode(parent) + ",name)", () -> delete(name));
        }
        cluster.filterFirst(standby, "input", "iifname != lo tcp sport 9419 drop");
        for (var change : changes.entrySet()) {
            started.put(change.getKey(), inBackground(change.getValue()));
            Await.until(
                    change.getKey(), Cluster.TIMEOUT, () -> leaderChangelog().contains(change.getKey()));
        }
        assertThat(String.join("\n", changelog())).doesNotContain(changes.keySet());
        assertThat(started.values()).noneMatch(Future::isDone);
        int logged = cluster.log(standby).length();
        cluster.lab().kill(leader, ProcessSelector.MFSMASTER);
        cluster.awaitLeaderAbove(epoch);
        removeFilters(standby);

        assertAllSucceed();
        cluster.awaitLog(standby, logged, " " + THREADS + " resent requests got their original reply");
    }

    @Test
    @Tag("moosefs")
    void changesSucceedIfTheMountsReturnOnlyAfterASecondTakeover() throws Exception {
        Files.createFile(home.resolve("old"));
        add("CREATE(@,mkdir,", in -> Files.createDirectory(in.resolve("mkdir")));
        add("MOVE(@,old,", in -> rename(in.resolve("old"), in.resolve("new")));
        loseReplies();
        refuseConnections();
        cluster.lab().kill(leader, ProcessSelector.MFSMASTER);
        long secondEpoch = cluster.awaitLeaderAbove(epoch).epoch();
        cluster.awaitHot(leader);
        cluster.lab().awaitSynchronous(Cluster.TIMEOUT);
        assertThat(started.values()).noneMatch(Future::isDone);
        cluster.lab().powerOff(standby);
        removeFilters("client1");
        cluster.awaitLeaderAbove(secondEpoch);

        assertAllSucceed();
    }

    /** Adds a change with its own mount, because a dropped reply blocks all later ones on its connection. */
    private void add(String entry, Change change) throws Exception {
        add(entry, newMount("-o", "mfsdirentrycacheto=0").resolve(home.getFileName()), change);
    }

    /** @param entry the start of the changelog entry, in which an at sign stands for the inode of {@link #home} */
    private void add(String entry, Path path, Change change) throws IOException {
        changes.put("|" + entry.replace("@", Long.toString(inode(home))), () -> change.apply(path));
    }

    /** Adds a change of a file in the trash, which is named after the operation. */
    private void addInTrash(String operation, Change change) throws Exception {
        Path file = Files.writeString(home.resolve(operation), "data"); // MooseFS 4 keeps no empty files.
        long inode = inode(file);
        Files.delete(file);
        Path entry = newMount("-m").resolve("trash/%03X/%08X|file".formatted(inode % TRASH_BUCKETS, inode));
        add(operation + "(" + inode + ")", entry, change);
    }

    private Path mountHome() throws Exception {
        return newMount("-S", "/" + home.getFileName());
    }

    private void startChanges() {
        changes.forEach((entry, change) -> started.put(entry, inBackground(change)));
    }

    /** Starts each change, and waits until the standby has its entry. */
    private void loseReplies() throws Exception {
        dropReplies(CHANGE_REPLIES);
        for (String entry : changes.keySet()) {
            started.put(entry, inBackground(changes.get(entry)));
            Await.until("the standby to receive " + entry, Cluster.TIMEOUT, () -> countEntries(entry) > 0);
        }
        started.forEach((entry, task) -> assertThat(task).as(entry).isNotDone());
    }

    private void refuseConnections() throws Exception {
        cluster.filterFirst("client1", "output", "tcp dport 9421 tcp flags syn reject with tcp reset");
    }

    private void assertAllSucceed() throws Exception {
        List<String> errors = new ArrayList<>();
        for (var change : started.entrySet()) {
            try {
                result(change.getValue());
            } catch (ExecutionException e) {
                errors.add(change.getKey() + ": " + e.getCause());
            }
        }
        assertThat(errors).isEmpty();
    }

    private ClientTools tools() throws IOException {
        return new ClientTools(cluster.lab().host("client1"));
    }

    private static long inode(Path path) throws IOException {
        return (Long) Files.getAttribute(path, "unix:ino");
    }

    private static Path rename(Path source, Path target) throws IOException {
        return Files.move(source, target, StandardCopyOption.ATOMIC_MOVE);
    }

    private static Path delete(Path path) throws IOException {
        Files.delete(path);
        return path;
    }

    private static Path mkfifo(Path path) throws IOException, InterruptedException {
        Process process = new ProcessBuilder("mkfifo", path.toString()).start();
        if (process.waitFor() != 0) {
            throw new IOException(process.errorReader().readLine());
        }
        return path;
    }
}
