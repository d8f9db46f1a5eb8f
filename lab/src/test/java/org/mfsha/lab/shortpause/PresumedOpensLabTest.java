package org.mfsha.lab.shortpause;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertAll;
import static org.mfsha.linux.NativeFunction.INT;
import static org.mfsha.linux.NativeFunction.LONG;
import static org.mfsha.linux.NativeFunction.POINTER;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.mfsha.lab.ClientTools;
import org.mfsha.lab.fixture.Cluster;
import org.mfsha.lab.fixture.LostReplyTests;
import org.mfsha.lab.system.Await;
import org.mfsha.linux.NativeFunction;

/** Tests that a file stays open for its reader although the {@code ACQUIRE} entry was lost with the leader. */
@Tag("long")
@Tag("moosefs")
class PresumedOpensLabTest extends LostReplyTests {
    private static final NativeFunction OPEN = NativeFunction.bind("open", INT, POINTER, INT);
    private static final NativeFunction PREAD = NativeFunction.bind("pread", LONG, INT, POINTER, LONG, LONG);
    private static final NativeFunction FLOCK = NativeFunction.bind("flock", INT, INT, INT);
    private static final NativeFunction CLOSE = NativeFunction.bind("close", INT, INT);
    private static final int O_RDONLY_CLOEXEC = 0x80000;
    private static final int LOCK_EX_NB = 6;
    private static final long SECOND_CHUNK = 1 << 26;
    private static final int ATTEMPTS = 5;
    private static final int ATTEMPT_SECONDS = 3;

    /** @param name the path relative to a mount point */
    private record OpenFile(Path name, long inode, int descriptor) implements AutoCloseable {
        String read(long offset) throws IOException {
            try (Arena arena = Arena.ofConfined()) {
                MemorySegment buffer = arena.allocate(4);
                PREAD.call(descriptor, buffer, 3L, offset);
                return buffer.getString(0);
            }
        }

        @Override
        public void close() throws IOException {
            CLOSE.call(descriptor);
        }
    }

    @Test
    void fileWhoseOpenWasLostCanBeLockedIsInvalidatedAndOutlastsItsRemoval() throws Exception {
        useMode("strict");
        awaitSteadyState();
        // A new mount sends its list of open files, which would repair the loss, only after a minute.
        Path reader = newMount("-o", "mfsattrcacheto=600");
        List<OpenFile> files = openWithoutReplication(reader);
        try (OpenFile locked = files.get(0);
                OpenFile changed = files.get(1);
                OpenFile removed = files.get(2)) {
            for (OpenFile file : files) {
                String entry = lastOpen(file);
                assertThat(countEntries(entry)).as("%s on the standby", entry).isZero();
            }
            loseLeader();
            awaitRecovery(); // Until then, the proxy sends invalidations too.

            assertThat(changed.read(0)).isEqualTo("old");
            Files.writeString(second.resolve(changed.name), "new", StandardOpenOption.WRITE);
            Files.delete(second.resolve(removed.name));
            assertAll(
                    () -> FLOCK.call(locked.descriptor, LOCK_EX_NB),
                    () -> assertThat(removed.read(SECOND_CHUNK)).isEqualTo("end"),
                    () -> Await.until(
                            "the invalidation",
                            Cluster.TIMEOUT,
                            () -> changed.read(0).equals("new")));
        }
    }

    /** Cuts the standby off, and opens three files. An open rightly waits if the machine stalls for a second. */
    private List<OpenFile> openWithoutReplication(Path reader) throws Exception {
        for (int attempt = 0; attempt < ATTEMPTS; attempt++) {
            List<Path> names = createFiles();
            open(reader, names.subList(0, 1)).getFirst().close();
            cluster.filterFirst(standby, "input", "iifname != lo tcp sport { 9419, 9430 } drop");
            Future<List<OpenFile>> opened = inBackground(() -> open(reader, names.subList(1, names.size())));
            try {
                return opened.get(ATTEMPT_SECONDS, TimeUnit.SECONDS);
            } catch (TimeoutException _) {
                removeFilters(standby);
                for (OpenFile file : result(opened)) {
                    file.close();
                }
            }
        }
        throw new AssertionError("the opens for reading have waited for the standby in every attempt");
    }

    /** Returns snapshots, because a mount keeps a file open for a while after it has written it. */
    private List<Path> createFiles() throws Exception {
        var tools = new ClientTools(cluster.lab().host("client2"));
        Path home = Files.createTempDirectory(second, "home");
        tools.run("mfssettrashtime", "0", home.toString());
        try (var file = new RandomAccessFile(home + "/original", "rw")) {
            file.writeBytes("old");
            file.seek(SECOND_CHUNK);
            file.writeBytes("end");
        }
        List<Path> names = new ArrayList<>();
        for (String name : List.of("neighbour", "locked", "changed", "removed")) {
            tools.run("mfsmakesnapshot", home + "/original", home + "/" + name);
            names.add(second.relativize(home.resolve(name)));
        }
        return names;
    }

    /** Also reads, because open(2) can return before the master's reply (mfs_fuse.c, open_in_master). */
    private static List<OpenFile> open(Path mount, List<Path> names) throws IOException {
        List<OpenFile> files = new ArrayList<>();
        for (Path name : names) {
            Path path = mount.resolve(name);
            long inode = (Long) Files.getAttribute(path, "unix:ino");
            int descriptor = (int) OPEN.call(Arena.ofAuto().allocateFrom(path.toString()), O_RDONLY_CLOEXEC);
            files.add(new OpenFile(name, inode, descriptor));
            assertThat(files.getLast().read(0)).isEqualTo("old");
        }
        return files;
    }

    private String lastOpen(OpenFile file) throws IOException {
        return Pattern.compile("ACQUIRE\\(\\d+," + file.inode + "\\)")
                .matcher(leaderChangelog())
                .results()
                .map(MatchResult::group)
                .toList()
                .getLast();
    }
}
