package org.mfsha.lab.shortpause;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;
import static org.mfsha.linux.NativeFunction.INT;
import static org.mfsha.linux.NativeFunction.POINTER;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.mfsha.lab.MooseFs;
import org.mfsha.lab.ProcessSelector;
import org.mfsha.lab.fixture.Cluster;
import org.mfsha.lab.fixture.LostReplyTests;
import org.mfsha.lab.system.Await;
import org.mfsha.linux.LinuxException;
import org.mfsha.linux.NativeFunction;

/**
 * Tests that a request whose reply was lost with the leader does no silent damage when the mount resends it. These
 * requests are ambiguous even with a reply record, or get no record.
 */
@Tag("long")
class ResentRequestsLabTest extends LostReplyTests {
    private static final NativeFunction RENAMEAT2 =
            NativeFunction.bind("renameat2", INT, INT, POINTER, INT, POINTER, INT);
    private static final int AT_FDCWD = -100;
    private static final int RENAME_EXCHANGE = 2;
    private static final int EIO = 5;
    private static final String UNLINK_REPLY = "421";
    private static final String RENAME_REPLY = "425";

    /** The notification of the new length can precede the reply in its TCP segment. */
    private static final String APPEND_REPLY = "{ 439, 703 }";

    /** The shortest request that exchanges two names of one character, with its header. */
    private static final int RENAME_BYTES = 37;

    private static final int JOBS = 8;
    private static final int HOST_LOSSES = 20;

    @Test
    void exchangeWhoseReplyWasLostFailsAndIsNotUndone() throws Exception {
        assumeExchange();
        Path pair = createPair(first);

        Future<Boolean> exchanged = loseReply(RENAME_REPLY, "|MOVE(", () -> exchange(pair));
        loseLeader();

        assertThat(result(exchanged)).isFalse();
        assertThat(isExchanged(second.resolve(pair.getFileName()))).isTrue();
        assertHistoryNames("exchange in inode " + Files.getAttribute(pair, "unix:ino"));
    }

    /**
     * Exchanges that mfsmaster executes in one iteration get no reply records. Synchronous replication holds their
     * replies, although their entries survive. If the new master executed them again, both calls would succeed, and
     * neither pair would be exchanged.
     */
    @Test
    void simultaneousExchangesWhoseRepliesAreHeldFailAndAreNotUndone() throws Exception {
        assumeExchange();
        useMode("strict");
        // With these caches, an exchange needs no lookup, which the frozen mfsmaster would not answer.
        Path cached = newMount("-o", "mfsentrycacheto=600,mfsdirentrycacheto=600,mfsattrcacheto=600");
        List<Path> pairs = List.of(createPair(cached), createPair(cached));
        awaitSteadyState();
        awaitReplication();
        List<String> entries = new ArrayList<>();
        for (Path pair : pairs) {
            entries.add("|MOVE(" + Files.getAttribute(pair, "unix:ino") + ",a,");
            assertThat(isExchanged(pair)).isFalse();
            assertThat(pair.resolve("b")).isSymbolicLink();
        }
        // No acknowledgement reaches the leader, so it holds the replies.
        cluster.filterFirst(standby, "input", "iifname != lo tcp sport 9419 drop");
        List<Future<Boolean>> calls = new ArrayList<>();
        cluster.lab().freeze(leader, ProcessSelector.MFSMASTER);
        try {
            pairs.forEach(pair -> calls.add(inBackground(() -> exchange(pair))));
            Await.until("both requests to reach the leader", Cluster.TIMEOUT, () -> unreadBytes() >= 2 * RENAME_BYTES);
        } finally {
            cluster.lab().thaw(leader, ProcessSelector.MFSMASTER);
        }
        for (String entry : entries) {
            Await.until(entry, Cluster.TIMEOUT, () -> leaderChangelog().contains(entry));
        }
        assertThat(calls).noneMatch(Future::isDone);
        cluster.lab().kill(leader, ProcessSelector.MFSMASTER);
        cluster.awaitLeaderAbove(epoch);
        removeFilters(standby);

        for (Future<Boolean> call : calls) {
            assertThat(result(call)).as("whether the exchange has succeeded").isFalse();
        }
        assertThat(pairs).allMatch(pair -> isExchanged(second.resolve(pair.getFileName())));
    }

    /** Returns the most bytes that the leader's mfsmaster has yet to read from one client. */
    private long unreadBytes() throws IOException, InterruptedException {
        return cluster.on(leader, "ss", "-Htn", "state", "established", "sport", "=", ":9421")
                .output()
                .lines()
                .mapToLong(line -> Long.parseLong(line.strip().split("\\s+", -1)[0]))
                .max()
                .orElse(0);
    }

    @Test
    @Tag("moosefs")
    void appendOfChunksWhoseReplyWasLostFailsAndIsNotRepeated() throws Exception {
        Path source = Files.writeString(first.resolve("source"), "data");
        Path target = Files.createFile(first.resolve("target"));

        // Not through Cluster.on, which would block all other commands of the lab.
        var command = new ProcessBuilder(cluster.lab()
                .host("client1")
                .namespace()
                .inside(List.of("mfsappendchunks", target.toString(), source.toString())));
        Future<Integer> tool =
                loseReply(APPEND_REPLY, "|APPEND(", () -> command.start().waitFor());
        loseLeader();

        assertThat(result(tool)).isNotZero();
        assertThat(second.resolve(target.getFileName())).hasSize(4).hasContent("data");
        assertHistoryNames("mfsappendchunks to inode " + Files.getAttribute(target, "unix:ino"));
    }

    @Test
    void unlinkWhoseReplyWasLostDoesNotRemoveTheNewFileOfAnotherMount() throws Exception {
        Path lock = Files.createFile(first.resolve("lock, 100%"));
        Future<Boolean> removed = loseReply(UNLINK_REPLY, "|UNLINK(", () -> Files.deleteIfExists(lock));
        Path next = Files.createFile(second.resolve(lock.getFileName()));
        // The kernel revalidates a name without the directory's lock, so this lookup can precede the resent unlink.
        Future<Boolean> found = inBackground(() -> Files.exists(lock));
        loseLeader();

        assertThatThrownBy(() -> result(removed)).hasMessageContaining("Input/output error");
        assertThat(result(found)).isTrue();
        assertThat(next).exists();
        assertHistoryNames("removal in inode 1");
    }

    /**
     * Two workloads share the host losses. Each rename of the inbox has another target, so its reply record is
     * ambiguous only if the file exists again.
     */
    @Test
    @Timeout(value = 20, unit = TimeUnit.MINUTES)
    void hostLossesUndoNoExchangeSilentlyAndRarelyFailTheRenameOfAFileFromAnotherMount() throws Exception {
        assumeExchange();
        List<String> renameErrors = new ArrayList<>();
        for (int loss = 0; loss < HOST_LOSSES; loss++) {
            resetSharedCluster();
            // Spreads the losses over the period of the inbox's loop.
            Duration offset = Inbox.PROCESSING_TIME.multipliedBy(loss).dividedBy(HOST_LOSSES - 2);
            try (var inbox = new Inbox(Files.createTempDirectory(first, "inbox"), second)) {
                List<Integer> errors = exchangeDuring(() -> {
                    inbox.awaitFiles(3);
                    Thread.sleep(offset);
                    return loseLeader();
                });
                assertThat(errors)
                        .as("errors of each job in host loss %d", loss)
                        .allMatch(count -> count <= 1);
                inbox.awaitFiles(2);
                renameErrors.addAll(inbox.errors);
            }
        }
        System.out.println("errors of mv in " + HOST_LOSSES + " host losses: " + renameErrors);
        assertThat(renameErrors).hasSizeLessThanOrEqualTo(1);
    }

    /** One mount creates a file whenever it is missing. The other reads the file, and renames it a little later. */
    private static final class Inbox implements AutoCloseable {
        static final Duration PROCESSING_TIME = Duration.ofMillis(300);
        private static final Duration POLL_INTERVAL = Duration.ofMillis(20);

        final List<String> errors = new CopyOnWriteArrayList<>();
        private final AtomicInteger files = new AtomicInteger();
        private final List<Future<Object>> jobs;
        private volatile boolean stopped;

        Inbox(Path directory, Path otherMount) {
            Path file = directory.resolve("data.csv");
            Path sameFile = otherMount.resolve(directory.getFileName()).resolve(file.getFileName());
            jobs = List.of(inBackground(() -> produce(file)), inBackground(() -> consume(sameFile)));
        }

        private Object produce(Path file) throws IOException, InterruptedException {
            while (!stopped) {
                if (!Files.exists(file)) {
                    Files.writeString(file, "data");
                }
                Thread.sleep(POLL_INTERVAL);
            }
            return file;
        }

        private Object consume(Path file) throws IOException, InterruptedException {
            while (!stopped) {
                if (Files.exists(file)) {
                    Files.readString(file);
                    Thread.sleep(PROCESSING_TIME);
                    Process mv = new ProcessBuilder("mv", file.toString(), file + "." + files.get()).start();
                    if (mv.waitFor() != 0) {
                        errors.add(mv.errorReader().readLine());
                    }
                    files.incrementAndGet();
                }
                Thread.sleep(POLL_INTERVAL);
            }
            return file;
        }

        void awaitFiles(int count) throws Exception {
            int target = files.get() + count;
            Await.until(
                    "renamed files",
                    Cluster.TIMEOUT,
                    () -> files.get() >= target || jobs.stream().anyMatch(Future::isDone));
        }

        @Override
        public void close() throws IOException {
            stopped = true;
            for (Future<Object> job : jobs) {
                try {
                    result(job);
                } catch (Exception e) {
                    throw new IOException("a job of the inbox failed", e);
                }
            }
        }
    }

    @Test
    void switchoverFailsNoExchange() throws Exception {
        assumeExchange();
        assertThat(exchangeDuring(() -> {
                    cluster.lab().switchover(Optional.of(standby));
                    return cluster.awaitLeaderAbove(epoch);
                }))
                .containsOnly(0);
    }

    /** Runs exchange loops during an event, checks what they have stored, and returns the errors of each. */
    private List<Integer> exchangeDuring(Callable<?> event) throws Exception {
        awaitSteadyState();
        List<ExchangeLoop> jobs = new ArrayList<>();
        try {
            for (int i = 0; i < JOBS; i++) {
                jobs.add(new ExchangeLoop(createPair(i % 2 == 0 ? first : second)));
            }
            awaitProgress(jobs);
            event.call();
            awaitProgress(jobs);
            awaitRecovery(); // Includes the handover.
            awaitProgress(jobs);
        } finally {
            jobs.forEach(job -> job.stopped = true);
        }
        for (ExchangeLoop job : jobs) {
            boolean expected = result(job.task);
            Path otherMount = job.pair.startsWith(first) ? second : first;
            assertThat(isExchanged(otherMount.resolve(job.pair.getFileName())))
                    .as("whether %s is exchanged after %s calls and %s errors", job.pair, job.calls, job.errors)
                    .isEqualTo(expected);
        }
        return jobs.stream().map(job -> job.errors.get()).toList();
    }

    /** Trusts every success, and reads the state only after an error. Its result is the state that it expects. */
    private static final class ExchangeLoop {
        final Path pair;
        final AtomicInteger calls = new AtomicInteger();
        final AtomicInteger errors = new AtomicInteger();
        final Future<Boolean> task;
        volatile boolean stopped;

        ExchangeLoop(Path pair) {
            this.pair = pair;
            this.task = inBackground(this::run);
        }

        private boolean run() throws IOException {
            boolean exchanged = false;
            while (!stopped) {
                if (exchange(pair)) {
                    exchanged = !exchanged;
                } else {
                    errors.incrementAndGet();
                    exchanged = isExchanged(pair);
                }
                calls.incrementAndGet();
            }
            return exchanged;
        }
    }

    private static void awaitProgress(List<ExchangeLoop> jobs) throws Exception {
        for (ExchangeLoop job : jobs) {
            int target = job.calls.get() + 10;
            Await.until(
                    "exchanges in " + job.pair, Cluster.TIMEOUT, () -> job.calls.get() >= target || job.task.isDone());
        }
    }

    private static Path createPair(Path mount) throws IOException {
        Path pair = Files.createTempDirectory(mount, "pair");
        Files.createFile(pair.resolve("a"));
        Files.createSymbolicLink(pair.resolve("b"), Path.of("a"));
        return pair;
    }

    private static boolean isExchanged(Path pair) {
        return Files.isSymbolicLink(pair.resolve("a"));
    }

    /** Returns false if the call failed with EIO. */
    private static boolean exchange(Path pair) throws IOException {
        try (Arena arena = Arena.ofConfined()) {
            RENAMEAT2.call(
                    AT_FDCWD,
                    arena.allocateFrom(pair.resolve("a").toString()),
                    AT_FDCWD,
                    arena.allocateFrom(pair.resolve("b").toString()),
                    RENAME_EXCHANGE);
            return true;
        } catch (LinuxException e) {
            if (e.errno() != EIO) {
                throw e;
            }
            return false;
        }
    }

    private static void assumeExchange() {
        assumeTrue(Files.exists(MooseFs.selected().program("mfssupervisor")), "MooseFS 3 cannot exchange names");
    }

    /** Starts a call on client1, which does not receive the reply, and waits until the standby has its entry. */
    private <T> Future<T> loseReply(String replyType, String entry, Callable<T> call) throws Exception {
        awaitSteadyState();
        awaitReplication();
        long before = countEntries(entry);
        dropReplies(replyType);
        Future<T> task = inBackground(call);
        Await.until("the standby to receive " + entry, Cluster.TIMEOUT, () -> countEntries(entry) > before);
        assertThat(task).isNotDone();
        return task;
    }

    private void assertHistoryNames(String request) throws Exception {
        Await.until(
                "the history to name the " + request,
                Cluster.TIMEOUT,
                () -> cluster.mfsha(standby, "history").output().contains("taken effect: " + request + " by session"));
    }
}
