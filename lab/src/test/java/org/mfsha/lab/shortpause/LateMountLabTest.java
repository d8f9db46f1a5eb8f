package org.mfsha.lab.shortpause;

import static java.nio.file.StandardCopyOption.ATOMIC_MOVE;
import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.CREATE_NEW;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertAll;
import static org.mfsha.lab.shortpause.RecoveryTests.append;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.Future;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.mfsha.lab.ProcessSelector;
import org.mfsha.lab.RecoveryWait;
import org.mfsha.lab.fixture.Cluster;
import org.mfsha.lab.fixture.LostReplyTests;
import org.mfsha.lab.fixture.SmallCluster;
import org.mfsha.lab.load.CachedFile;
import org.mfsha.lab.system.Await;

/**
 * Tests the end of a recovery, and the mounts of client1 that return only after it. A recovery waits for these mounts,
 * so each test checks all protections in one absence.
 */
@Tag("moosefs")
@Timeout(300)
class LateMountLabTest extends LostReplyTests {
    /** Covers a recovery that waits for the chunk lock of an absent mount. */
    private static final Duration TIMEOUT = Duration.ofMinutes(2);

    private static final String CHUNK_REQUESTS = "tcp dport 9421 @ih,0,32 434"; // WRITE_CHUNK
    private static final String CHUNK_DATA = "tcp dport 9422";
    private static final long OLD = 1;
    private static final long NEW = 2;

    /** A change of a file with three chunks, and the number that a read at its offset returns afterwards. */
    private enum Change {
        FIRST_CHUNK(0, NEW),
        LAST_CHUNK(2 * SmallCluster.CHUNK_BYTES, NEW),
        GROWN(2 * SmallCluster.CHUNK_BYTES + Long.BYTES, NEW),
        TRUNCATED(2 * SmallCluster.CHUNK_BYTES, CachedFile.END);

        final long offset;
        final long result;

        Change(long offset, long result) {
            this.offset = offset;
            this.result = result;
        }
    }

    /** The files that client1 has cached, and the content that each written file must have at the end, by name. */
    private final Map<String, CachedFile> cached = new LinkedHashMap<>();

    private final Map<String, String> contents = new LinkedHashMap<>();
    private final List<Future<?>> blockedCalls = new ArrayList<>();
    private final List<Executable> checks = new ArrayList<>();

    /** The directory of a test, on client2. */
    private Path home;

    @BeforeEach
    void createHome() throws Exception {
        cached.clear();
        contents.clear();
        blockedCalls.clear();
        checks.clear();
        awaitRecovery();
        cluster.lab().awaitChunkserverDisks(Cluster.TIMEOUT);
        home = Files.createTempDirectory(second, "home");
    }

    @AfterEach
    void revertFaults() throws Exception {
        cluster.lab().heal("client1");
        cluster.lab().thaw("cs1", ProcessSelector.ALL);
    }

    @Tag("guarantee")
    @Test
    void mountThatReturnsAfterTheRecoveryGetsAllProtections() throws Exception {
        missOneRecovery(CHUNK_REQUESTS);
    }

    @Tag("long")
    @Test
    void mountThatLeftWithChunkLocksGetsAllProtections() throws Exception {
        missOneRecovery(CHUNK_DATA);
    }

    private void missOneRecovery(String droppedWrites) throws Exception {
        cacheFiles("before", "after");
        cutOffWithUnfinishedCalls(droppedWrites, "after.log");
        changeFiles("before");
        cluster.lab().powerOff(leader);
        awaitRecoveryAbove(epoch);
        changeFiles("after");
        overtake("after.log");

        returnAndCheck();
    }

    /** The former leader has rebooted, so it can know of the absent mounts only from its successor. */
    @Tag("long")
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void mountThatReturnsAfterASecondTakeoverGetsAllProtections(boolean isSwitchover) throws Exception {
        cacheFiles("before", "between", "after");
        cutOffWithUnfinishedCalls(CHUNK_REQUESTS, "between.log", "after.log");
        changeFiles("before");
        cluster.lab().powerOff(leader);
        long interim = awaitRecoveryAbove(epoch);
        changeFiles("between");
        overtake("between.log");
        cluster.restoreSteadyState();
        cluster.awaitSessionList(leader);
        if (isSwitchover) {
            cluster.lab().switchover(Optional.of(leader));
        } else {
            cluster.lab().powerOff(standby);
        }
        awaitRecoveryAbove(interim);
        changeFiles("after");
        overtake("after.log");

        returnAndCheck();
    }

    @Test
    void mountsKeepTheirConnectionsAndAWaitingLockThroughTheHandover() throws Exception {
        try (var waiter = new CachedFile(first.resolve("lock"));
                var holder = new CachedFile(second.resolve("lock"))) {
            holder.lock();
            cluster.lab().freeze("cs1", ProcessSelector.ALL); // Prolongs the recovery.
            cluster.lab().kill(leader, ProcessSelector.MFSMASTER);
            cluster.awaitLeaderAbove(epoch);
            List<String> duringRecovery = connections();
            cluster.filterFirst("client1", "output", "tcp dport 9421 @ih,0,32 492 counter"); // FLOCK
            Future<Long> read = inBackground(() -> waiter.readUnderLock(0));
            Await.until(
                    "the lock request",
                    Cluster.TIMEOUT,
                    () -> !cluster.on("client1", "nft", "list table ip fault")
                            .output()
                            .contains("packets 0 "));
            assertThat(cluster.recovery().active()).isTrue();
            assertThat(cluster.recovery().proxiedClients()).isGreaterThanOrEqualTo(2);

            cluster.lab().thaw("cs1", ProcessSelector.ALL);
            awaitRecovery();

            assertThat(read).isNotDone();
            holder.unlock();
            assertThat(result(read)).isEqualTo(CachedFile.END);
            // The additional mounts of an earlier test may have exited meanwhile.
            assertThat(connections()).hasSizeGreaterThanOrEqualTo(2).isSubsetOf(duringRecovery);
        }
    }

    /** Waits until the master serves both clients, and returns the local addresses of their connections. */
    private List<String> connections() throws Exception {
        List<String> addresses = new ArrayList<>();
        for (String client : List.of("client1", "client2")) {
            Files.createTempDirectory(cluster.lab().mount(client), "served");
            cluster.on(client, "ss", "-Htn", "state", "established", "dport", "9421")
                    .output()
                    .lines()
                    .forEach(line -> addresses.add(line.strip().split(" +", -1)[2]));
        }
        return addresses;
    }

    /** Caches a file for each change in each group. The cached lengths do not expire during the test. */
    private void cacheFiles(String... groups) throws Exception {
        Path view = newView("-o", "mfsattrcacheto=600");
        for (String group : groups) {
            for (Change change : Change.values()) {
                String name = group + "-" + change;
                try (var writer = new CachedFile(home.resolve(name))) {
                    writer.write(Change.FIRST_CHUNK.offset, OLD);
                    writer.write(Change.LAST_CHUNK.offset, OLD);
                }
                var reader = new CachedFile(view.resolve(name));
                cached.put(name, reader);
                assertThat(reader.readUnderLock(change.offset)).isNotEqualTo(change.result);
            }
        }
    }

    /** Changes a group of files on client2. Their readers on client1 then start to wait for the locks. */
    private void changeFiles(String group) throws Exception {
        for (Change change : Change.values()) {
            String name = group + "-" + change;
            try (var writer = new CachedFile(home.resolve(name))) {
                writer.lock();
                if (change == Change.TRUNCATED) {
                    writer.truncate(Long.BYTES);
                } else {
                    writer.write(change.offset, NEW);
                }
                writer.unlock();
            }
            expect("the first read of " + name, change.result, () -> {
                try (CachedFile reader = cached.get(name)) {
                    return reader.readUnderLock(change.offset);
                }
            });
        }
    }

    /**
     * Cuts client1 off while it has buffered writes, and executed requests without a reply. Each has its own mount,
     * because a dropped message blocks all later ones on its connection.
     *
     * @param droppedWrites the packets whose loss keeps the writes in the buffers, in the syntax of nft
     * @param sharedLogs the files that the test passes to {@link #overtake}
     */
    private void cutOffWithUnfinishedCalls(String droppedWrites, String... sharedLogs) throws Exception {
        Map<String, FileChannel> files = new LinkedHashMap<>();
        files.put("own.data", create("own.data", CREATE_NEW, READ, WRITE));
        files.put("own.log", create("own.log", CREATE_NEW, APPEND));
        for (String name : sharedLogs) {
            files.put(name, create(name, CREATE_NEW, APPEND));
        }
        Path created = newView().resolve("created");
        Path renamed = newView().resolve("renamed");
        Files.createFile(home.resolve("old"));

        cluster.filterFirst("client1", "output", droppedWrites + " drop");
        for (var file : files.entrySet()) {
            boolean isShared = List.of(sharedLogs).contains(file.getKey());
            append(file.getValue(), "1");
            contents.put(file.getKey(), isShared ? "02" : "01");
            expect("fsync of " + file.getKey(), isShared ? "java.io.IOException: Input/output error" : "done", () -> {
                try (FileChannel channel = file.getValue()) {
                    channel.force(true);
                    if (file.getKey().equals("own.data")) {
                        // An invalidation with the master's length would hide the byte that was buffered.
                        assertThat(channel.read(ByteBuffer.allocate(1), 1)).isOne();
                    }
                    return "done";
                }
            });
        }
        dropReplies("{ 419, 425 }"); // MKDIR and RENAME
        expect("mkdir", created, () -> Files.createDirectory(created));
        expect("rename", renamed, () -> Files.move(renamed.resolveSibling("old"), renamed, ATOMIC_MOVE));
        Object parent = Files.getAttribute(home, "unix:ino");
        for (String entry : List.of("|CREATE(" + parent + ",created,", "|MOVE(" + parent + ",old,")) {
            Await.until("the standby to receive " + entry, Cluster.TIMEOUT, () -> countEntries(entry) > 0);
        }
        cluster.lab().cut("client1");
        removeFilters("client1");
        cluster.lab().awaitSynchronous(Cluster.TIMEOUT);
    }

    private FileChannel create(String name, OpenOption... options) throws Exception {
        FileChannel file = FileChannel.open(newView().resolve(name), options);
        append(file, "0").force(true);
        return file;
    }

    /** Returns the test's directory on a new mount of client1. */
    private Path newView(String... options) throws Exception {
        return newMount(options).resolve(home.getFileName());
    }

    /** Appends a record on client2, at the offset that client1 has reserved. */
    private void overtake(String log) throws IOException {
        try (FileChannel file = FileChannel.open(home.resolve(log), APPEND)) {
            append(file, "2").force(true);
        }
    }

    /** Starts a call that blocks until client1 returns. Its outcome is its result, or the text of its exception. */
    private void expect(String description, Object outcome, Callable<?> call) {
        Future<Object> task = inBackground(() -> {
            try {
                return call.call();
            } catch (IOException failure) {
                return failure.toString();
            }
        });
        blockedCalls.add(task);
        checks.add(() -> assertThat(result(task)).as(description).isEqualTo(outcome));
    }

    private long awaitRecoveryAbove(long previous) throws Exception {
        long current = cluster.awaitLeaderAbove(previous).epoch();
        RecoveryWait.awaitAgent(cluster.lab(), TIMEOUT);
        return current;
    }

    private void returnAndCheck() throws Exception {
        assertThat(blockedCalls).noneMatch(Future::isDone);
        cluster.lab().heal("client1");
        Await.until("the calls of client1", TIMEOUT, () -> blockedCalls.stream().allMatch(Future::isDone));
        Path uncached = newView();
        contents.forEach((name, content) -> checks.add(() ->
                assertThat(Files.readString(uncached.resolve(name))).as(name).isEqualTo(content)));
        assertAll(checks);
    }
}
