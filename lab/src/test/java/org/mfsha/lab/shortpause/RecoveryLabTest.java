package org.mfsha.lab.shortpause;

import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.WRITE;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.mfsha.lab.ProcessSelector;
import org.mfsha.lab.control.AgentStatus;
import org.mfsha.lab.fixture.ChunkCopies;
import org.mfsha.lab.fixture.Cluster;
import org.mfsha.lab.system.Await;
import org.mfsha.lab.system.Commands;
import org.mfsha.moosefs.takeover.clients.InheritedState;

/**
 * Tests the recovery proxy with real daemons. Frozen chunkservers prolong the recovery for as long as a test needs. The
 * exports admit only the clients' own addresses, so every test also verifies that the proxy preserves source addresses.
 */
class RecoveryLabTest extends RecoveryTests {
    /**
     * Shorter than the 10 s for which a mount sleeps after a reply that lists no chunk copies (readdata.c). Applies
     * only to reads, for which that sleep is the failure to detect.
     */
    private static final int READ_TIMEOUT_SECONDS = 9;

    private static final String CONTENT = "content";

    @Test
    @Tag("moosefs")
    void delaysOnlyRequestsThatNeedChunkserversThenHandsOverAllClients() throws Exception {
        Path shared = Files.createDirectory(first.resolve("shared"));
        Files.setPosixFilePermissions(shared, PosixFilePermissions.fromString("rwxrwxrwx"));
        List<Path> cold = writeFiles("cold", 6);
        Path lock = Files.createFile(shared.resolve("lock"));
        try (FileChannel holder = FileChannel.open(lock, WRITE)) {
            var held = holder.lock();
            Future<Commands.Result> waiter = startLockWaiter("shared/lock");
            awaitReplication();
            freezeChunkservers();
            cluster.lab().powerOff(leader);
            cluster.awaitLeaderAbove(epoch);

            List<Future<String>> reads = cold.stream()
                    .map(file -> start(() -> Files.readString(file)))
                    .toList();
            Future<Long> space = start(() -> Files.getFileStore(first).getUsableSpace());
            Future<Commands.Result> repair = shell("client1", first, "mfsfilerepair cold0/file");
            Future<Commands.Result> unprivileged = shell(
                    "client1",
                    shared,
                    "setpriv --reuid 65534 --regid 65534 --clear-groups sh -c 'echo new >new && sync new'");
            awaitDelayedRequests(cold.size() + 3);
            Path local = mount(standby, "-o", "mfspassword=secret");
            Files.move(Files.createDirectory(second.resolve("made")), second.resolve("moved"));
            assertThat(local.resolve("moved")).isDirectory();
            assertThat(cluster.recovery().proxiedClients()).isEqualTo(3);

            thawChunkservers();
            long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(READ_TIMEOUT_SECONDS);

            for (Future<String> read : reads) {
                assertThat(read.get(deadline - System.nanoTime(), TimeUnit.NANOSECONDS))
                        .isEqualTo(CONTENT);
            }
            assertThat(result(space)).isPositive();
            assertThat(result(unprivileged)).isEqualTo(new Commands.Result(0, ""));
            awaitRecovery();
            assertThat(result(repair).output()).containsPattern("not changed:\\s+1");
            assertThat(new ChunkCopies(cluster.lab()).countOrVersionMismatches(2))
                    .isEmpty();
            assertThat(local.resolve("shared/new")).hasContent("new");
            assertThat(cluster.on(standby, "sh", "-c", "ss -Htanp state listening state established sport 9421")
                            .output())
                    .contains("mfsmaster")
                    .doesNotContain("java");
            assertThat(waiter).isNotDone();
            held.release();
            assertThat(result(waiter)).isEqualTo(new Commands.Result(0, ""));
        }
    }

    /** Makes client2 wait for a POSIX lock, and returns when its request has arrived on the leader's host. */
    private Future<Commands.Result> startLockWaiter(String file) throws Exception {
        // A waiting request has no changelog entry, so count the packets: CLTOMA_FUSE_POSIX_LOCK with CMD_SET.
        cluster.filterFirst(
                leader,
                "input",
                "ip saddr "
                        + cluster.lab().host("client2").address()
                        + " tcp dport 9421 @ih,0,32 494 @ih,256,8 1 counter");
        Future<Commands.Result> waiter = shell(
                "client2",
                second,
                "python3 -c 'import fcntl; fcntl.lockf(open(\"" + file + "\", \"w\"), fcntl.LOCK_EX)'");
        awaitCountedPackets(leader, 1, "the lock request of client2");
        return waiter;
    }

    @Test
    @Tag("moosefs")
    void keepsAnAppendThatWasStillBufferedAtTheTakeover() throws Exception {
        assertKeepsBufferedAppend("log", () -> {
            cluster.lab().kill(leader, ProcessSelector.MFSMASTER);
            return cluster.awaitLeaderAbove(epoch);
        });
    }

    @Tag("long")
    @Test
    @Tag("moosefs")
    void keepsABufferedAppendAndADelayedReadThroughASecondTakeover() throws Exception {
        Path cold = writeFiles("twice", 1).getFirst();
        List<Future<String>> read = new ArrayList<>();

        assertKeepsBufferedAppend("twice.log", () -> {
            cluster.lab().kill(leader, ProcessSelector.MFSMASTER);
            long interim = cluster.awaitLeaderAbove(epoch).epoch();
            read.add(start(() -> Files.readString(cold)));
            awaitDelayedRequests(1);
            cluster.awaitHot(leader);
            cluster.lab().powerOff(standby);
            return cluster.awaitLeaderAbove(interim);
        });

        assertThat(read.getFirst().get(READ_TIMEOUT_SECONDS, TimeUnit.SECONDS)).isEqualTo(CONTENT);
    }

    /**
     * The first takeover reserves inode numbers with SNAPSHOT entries. If the second one took these for a client's
     * snapshot, the write would wait for the idle mount for 81 s.
     */
    @Tag("long")
    @Test
    @Tag("moosefs")
    void writeTakesItsLockOverAfterTwoCrashesWhileAnotherMountHasTheFileOpen() throws Exception {
        awaitRecovery();
        Files.writeString(first.resolve("locked"), "old");
        awaitReplication();
        try (FileChannel file = FileChannel.open(first.resolve("locked"), WRITE);
                FileChannel idle = FileChannel.open(second.resolve("locked"))) {
            String lockEntry = "|WRITE(" + Files.getAttribute(first.resolve("locked"), "unix:ino") + ",";
            long earlier = countEntries(lockEntry);
            cluster.dropOutput(leader, "tcp sport 9421 @ih,0,32 435"); // The reply to WRITE_CHUNK.
            Future<?> write = start(() -> {
                append(file, CONTENT).force(true);
                return file;
            });
            Await.until("the lock to reach the standby", Cluster.TIMEOUT, () -> countEntries(lockEntry) > earlier);
            freezeChunkservers();
            cluster.lab().kill(leader, ProcessSelector.MFSMASTER);
            long interim = cluster.awaitLeaderAbove(epoch).epoch();
            revertFault(leader);
            cluster.awaitHot(leader);
            cluster.lab().kill(standby, ProcessSelector.MFSMASTER);
            cluster.awaitLeaderAbove(interim);
            assertThat(write).isNotDone();
            thawChunkservers();

            write.get(InheritedState.MAX_WRITE_SECONDS / 2, TimeUnit.SECONDS);
            assertThat(second.resolve("locked")).hasContent(CONTENT);
            assertThat(firstByte(idle)).isEqualTo(CONTENT.charAt(0));
            assertThat(new ChunkCopies(cluster.lab()).contentMismatches()).isEmpty();
        }
    }

    @Tag("long")
    @Test
    void keepsAnAppendThatWasBufferedWhileTheMasterHung() throws Exception {
        assertKeepsBufferedAppend("hung.log", () -> {
            cluster.lab().freeze(leader, ProcessSelector.MFSMASTER);
            return cluster.awaitLeaderAbove(epoch);
        });
    }

    /** From its third failure on, a write sleeps for 0.6 s or more without a lock or a request (writedata.c). */
    @Tag("long")
    @ParameterizedTest
    @Tag("moosefs")
    @ValueSource(booleans = {false, true})
    void keepsABufferedAppendWhoseWriteFailsRepeatedly(boolean beforeTakeover) throws Exception {
        awaitRecovery();
        String name = "failing-" + beforeTakeover;
        try (FileChannel one = FileChannel.open(first.resolve(name), CREATE, APPEND);
                FileChannel other = FileChannel.open(second.resolve(name), APPEND)) {
            append(one, "0\n").force(true);
            cluster.filter("client1", "output", "tcp dport 9421 @ih,0,32 436 counter"); // WRITE_CHUNK_END
            cluster.filter("client1", "output", "tcp dport 9422 reject with tcp reset");
            append(one, "1\n");
            awaitCountedPackets("client1", beforeTakeover ? 9 : 1, "failures of the first append");
            cluster.lab().kill(leader, ProcessSelector.MFSMASTER);
            cluster.awaitLeaderAbove(epoch);

            Future<FileChannel> later = start(() -> append(other, "2\n"));
            awaitCountedPackets("client1", beforeTakeover ? 10 : 8, "further failures");
            revertFault("client1");

            result(later).force(true);
            one.force(true);
        }
        assertThat(second.resolve(name)).hasContent("0\n1\n2\n");
    }

    /**
     * MooseFS 3 replicates a chunk when a write ends, even to a chunkserver that has a copy but has not registered it
     * yet, and then forgets that copy (chunks.c, chunk_unlock and chunk_got_replicate_status).
     */
    @Tag("long")
    @Test
    @Tag("moosefs")
    void keepsBothCopiesWhenAWriteEndsBeforeTheSecondIsRegistered() throws Exception {
        awaitRecovery();
        try (FileChannel file = FileChannel.open(first.resolve("unregistered"), CREATE, APPEND)) {
            append(file, "0").force(true);
            cluster.dropOutput("client1", "tcp dport 9421 @ih,0,32 436"); // WRITE_CHUNK_END
            cluster.dropOutput("cs2", "tcp dport 9420 @ih,0,32 109"); // LABELS, which precedes the list of chunks
            Future<Boolean> write = start(() -> {
                append(file, "1").force(true);
                return true;
            });
            awaitCountedPackets("client1", 1, "the end of the write to be dropped");
            cluster.lab().switchover(Optional.empty());
            cluster.awaitLeaderAbove(epoch);
            Await.until(
                    "cs1 to register and cs2 to connect",
                    Cluster.TIMEOUT,
                    () -> cluster.recovery().chunkserversConnected() == 2
                            && cluster.recovery().copiesRegistered() > 0);

            revertFault("client1");
            result(write);
            revertFault("cs2");
            awaitRecovery();
            append(file, "2").force(true);
        }
        assertThat(new ChunkCopies(cluster.lab()).countOrVersionMismatches(2)).isEmpty();
    }

    /** A write stalls only if the frozen chunkserver is the second in its chain, which mfsmaster chooses. */
    @Tag("long")
    @ParameterizedTest
    @Tag("moosefs")
    @ValueSource(booleans = {true, false})
    void keepsAppendsThatAreStalledOnFrozenChunkserver(boolean synchronous) throws Exception {
        List<Path> files = writeFiles("stalled-" + synchronous, 12);
        List<FileChannel> channels = new ArrayList<>();
        List<FileChannel> others = new ArrayList<>();
        try {
            setSynchronous(synchronous ? "on" : "off");
            for (Path file : files) {
                channels.add(FileChannel.open(first.resolve(second.relativize(file)), APPEND));
                others.add(FileChannel.open(file, APPEND));
            }
            awaitReplication();
            long writes = countEntries("|WRITE(");
            cluster.lab().freeze("cs1", CHUNKSERVER);
            for (FileChannel channel : channels) {
                append(channel, "1");
            }
            Await.until(
                    "the chunk locks to reach the standby",
                    Cluster.TIMEOUT,
                    () -> countEntries("|WRITE(") >= writes + files.size());
            int logStart = cluster.log(standby).length();
            cluster.lab().kill(leader, ProcessSelector.MFSMASTER);
            cluster.awaitLeaderAbove(epoch);

            List<Future<FileChannel>> later = others.stream()
                    .map(other -> start(() -> append(other, "2")))
                    .toList();
            // With a complete changelog, the proxy awaits a lock's owner until the owner has given up.
            String report = synchronous ? "takeover is waiting for" : "stalled on an absent chunkserver";
            Await.until(
                    "the proxy to report its wait for the owners of the locks",
                    Cluster.TIMEOUT,
                    () -> later.stream().anyMatch(Future::isDone)
                            || cluster.log(standby).substring(logStart).contains(report));
            thawChunkservers();
            for (Future<FileChannel> append : later) {
                result(append);
            }
        } finally {
            thawChunkservers();
            channels.addAll(others);
            for (FileChannel channel : channels) {
                channel.close();
            }
            setSynchronous("on");
        }
        assertThat(files).allSatisfy(file -> assertThat(file).hasContent(CONTENT + "12"));
    }

    @Test
    @Tag("long")
    void proxiedReplyWaitsForTheSynchronousStandby() throws Exception {
        try {
            setSynchronous("strict");
            freezeChunkservers();
            cluster.lab().switchover(Optional.empty());
            cluster.awaitLeaderAbove(epoch);
            Files.createDirectory(first.resolve("confirmed"));
            assertThat(cluster.recovery().proxiedClients()).isPositive();

            cluster.lab().cut(leader);
            Future<Path> held = start(() -> Files.createDirectory(first.resolve("held")));
            cluster.awaitStatus(
                    standby,
                    "the loss of its standby",
                    status -> !status.node(leader).orElseThrow().reachable());
            assertThat(held).isNotDone();
            cluster.lab().heal(leader);
            result(held);
        } finally {
            cluster.lab().heal(leader);
            setSynchronous("on");
        }
    }

    private void setSynchronous(String mode) throws Exception {
        cluster.setSynchronousMode(mode, cluster.candidates());
        for (String node : cluster.candidates()) {
            cluster.awaitStatus(
                    node, "the new mode", status -> status.synchronous().isEmpty() == mode.equals("off"));
        }
    }

    private void assertKeepsBufferedAppend(String name, Callable<AgentStatus> takeover) throws Exception {
        try (FileChannel one = FileChannel.open(first.resolve(name), CREATE, APPEND);
                FileChannel other = FileChannel.open(second.resolve(name), APPEND)) {
            append(one, "0\n").force(true);
            freezeChunkservers();
            append(one, "1\n");

            takeover.call();
            long delayed = cluster.recovery().delayedRequestsTotal();
            Future<FileChannel> later = start(() -> append(other, "2\n"));
            Await.until(
                    "the second append to be delayed or done",
                    Cluster.TIMEOUT,
                    () -> later.isDone() || cluster.recovery().delayedRequestsTotal() > delayed);
            thawChunkservers();

            result(later).force(true);
            one.force(true);
        }
        assertThat(second.resolve(name)).hasContent("0\n1\n2\n");
    }

    @Test
    @Tag("moosefs")
    void completesCreateWithLostReplyButFailsSameCreateByAnotherClient() throws Exception {
        awaitRecovery();
        cluster.filterFirst("client1", "input", "tcp sport 9421 @ih,0,32 483 drop");
        Future<Commands.Result> creator = shell("client1", first, "set -C; echo mine >exclusive");
        Await.until(
                "the file to be visible on client2", Cluster.TIMEOUT, () -> Files.exists(second.resolve("exclusive")));
        Await.until("the changelog entry to reach the standby", Cluster.TIMEOUT, () -> countEntries(",exclusive,") > 0);

        cluster.lab().powerOff(leader);
        assertThat(creator).isNotDone();
        revertFault("client1");
        cluster.awaitLeaderAbove(epoch);

        assertThat(result(shell("client2", second, "set -C; echo theirs >exclusive"))
                        .exit())
                .isNotZero();
        assertThat(result(creator)).isEqualTo(new Commands.Result(0, ""));
        assertThat(first.resolve("exclusive")).hasContent("mine");
    }

    @Tag("long")
    @Test
    void invalidatesPageCacheOfMountThatReconnectsAfterWriteByAnotherMount() throws Exception {
        Files.writeString(second.resolve("cached"), "old");
        try (FileChannel reader = FileChannel.open(first.resolve("cached"))) {
            assertThat(firstByte(reader)).isEqualTo('o');
            cluster.dropOutput("client1", "tcp dport 9421 tcp flags syn");
            cluster.lab().switchover(Optional.empty());
            cluster.awaitLeaderAbove(epoch);

            Files.writeString(second.resolve("cached"), "new", WRITE, StandardOpenOption.SYNC);
            revertFault("client1");

            Await.until("the new content", Cluster.TIMEOUT, () -> firstByte(reader) == 'n');
        }
    }

    @Tag("long")
    @Test
    @Tag("moosefs")
    void returnsMooseFsErrorForLostChunkAfterRegistration() throws Exception {
        Path strict = mount("client2", "-o", "mfserroronlostchunk");
        List<Path> before = chunkFiles();
        writeFiles("lost", 1);
        List<Path> lost =
                chunkFiles().stream().filter(file -> !before.contains(file)).toList();
        for (String server : SERVERS) {
            cluster.lab().powerOff(server);
        }
        for (Path file : lost) {
            Files.delete(file);
        }
        cluster.lab().switchover(Optional.empty());
        cluster.awaitLeaderAbove(epoch);
        Future<Commands.Result> read = shell("client2", strict, "cat lost0/file");
        awaitDelayedRequests(1);

        for (String server : SERVERS) {
            cluster.lab().powerOn(server);
        }

        assertThat(result(read).output()).contains("No such device or address");
    }

    private List<Path> chunkFiles() throws IOException {
        List<Path> files = new ArrayList<>();
        for (String server : SERVERS) {
            try (Stream<Path> all = Files.walk(cluster.lab().host(server).var("hdd"))) {
                all.filter(file -> file.toString().endsWith(".mfs")).forEach(files::add);
            }
        }
        return files;
    }

    private void awaitCountedPackets(String host, int count, String description) throws Exception {
        Await.until(description, Cluster.TIMEOUT, () -> {
            Commands.Result table = cluster.on(host, "nft", "list", "table", "ip", "fault");
            Matcher counter = Pattern.compile("counter packets (\\d+)").matcher(table.output());
            assertThat(counter.find()).as(table.output()).isTrue();
            return Long.parseLong(counter.group(1)) >= count;
        });
    }

    private void freezeChunkservers() throws Exception {
        for (String server : SERVERS) {
            cluster.lab().freeze(server, CHUNKSERVER);
        }
    }

    private void awaitDelayedRequests(int count) throws Exception {
        Await.until(
                count + " delayed requests",
                Cluster.TIMEOUT,
                () -> cluster.recovery().delayedRequests() >= count);
    }

    /** Writes through the first mount and returns the paths on the second, which has nothing cached. */
    private List<Path> writeFiles(String name, int count) throws IOException {
        List<Path> files = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            Path file = Files.createDirectory(first.resolve(name + i)).resolve("file");
            Files.writeString(file, CONTENT);
            files.add(second.resolve(first.relativize(file)));
        }
        return files;
    }

    /**
     * Runs a shell script in the background. {@link Cluster#on} would block all other lab commands until the script
     * exits.
     */
    private Future<Commands.Result> shell(String host, Path workingDirectory, String script) throws IOException {
        Path log = Files.createTempFile(directory, "shell", ".log");
        Path status = Path.of(log + ".status");
        String wrapped = "(cd \"$0\" && " + script + "); echo $? >\"$1.new\"; mv \"$1.new\" \"$1\"";
        Commands.start(
                cluster.lab()
                        .host(host)
                        .namespace()
                        .inside(List.of("sh", "-c", wrapped, workingDirectory.toString(), status.toString())),
                log);
        return start(() -> {
            Await.until("the script to finish: " + script, Cluster.TIMEOUT.multipliedBy(2), () -> Files.exists(status));
            return new Commands.Result(
                    Integer.parseInt(Files.readString(status).strip()),
                    Files.readString(log).strip());
        });
    }

    private static <T> Future<T> start(Callable<T> action) {
        FutureTask<T> task = new FutureTask<>(action);
        Thread.ofPlatform().daemon().name("application").start(task);
        return task;
    }

    private static <T> T result(Future<T> future) throws Exception {
        return future.get(Cluster.TIMEOUT.toSeconds(), TimeUnit.SECONDS);
    }
}
