package org.mfsha.lab.shortpause;

import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.CREATE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.Timeout;
import org.mfsha.lab.ProcessSelector;
import org.mfsha.lab.fixture.Cluster;
import org.mfsha.lab.system.Await;
import org.mfsha.moosefs.wire.MasterProbe;
import org.mfsha.moosefs.wire.SessionList.Session;

/** Tests that a mount which is gone neither blocks the other mounts nor causes false warnings. */
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@Tag("long")
@Tag("moosefs")
class LostClientLabTest extends RecoveryTests {
    /** More than a mount has threads. */
    private static final int LOGS = 12;

    /** The proxy waits for the owner of a chunk lock for 81 s. */
    private static final Duration LOCK_WAIT = Duration.ofMinutes(2);

    /** A mount has left only if it did so clearly before the takeover, because the changelog has whole seconds. */
    private static final Duration ABSENCE = Duration.ofSeconds(5);

    /** Runs before the last test, because it expects that no session is reported. */
    @Test
    @Order(2)
    void readerThatHasLeftIsNotReported() throws Exception {
        awaitRecovery();
        try (FileChannel log = FileChannel.open(first.resolve("read.log"), CREATE, APPEND)) {
            append(log, "0").force(true);
            long disconnections = countEntries("|SESDISCONNECTED(");
            assertThat(mount("client2").resolve("read.log")).hasContent("0");
            cluster.lab().kill("client2", new ProcessSelector.Named("mfsmount"));
            Await.until(
                    "the disconnections", Cluster.TIMEOUT, () -> countEntries("|SESDISCONNECTED(") > disconnections);
            cluster.awaitSessionList(standby);
            Thread.sleep(ABSENCE);
            second = cluster.lab().mount("client2");
            cluster.lab().awaitSynchronous(Cluster.TIMEOUT);

            cluster.lab().powerOff(leader);
            appendAndAssertNoWarning(log, "a host loss");
            resetSharedCluster();
            cluster.awaitSessionList(standby);
            cluster.lab().switchover(Optional.empty());
            appendAndAssertNoWarning(log, "a switchover");
        }
        assertThat(second.resolve("read.log")).hasContent("011");
    }

    private void appendAndAssertNoWarning(FileChannel log, String event) throws Exception {
        cluster.awaitLeaderAbove(epoch);
        long start = System.nanoTime();
        append(log, "1");
        System.out.println("an append after " + event + " took " + Duration.ofNanos(System.nanoTime() - start));
        log.force(true);
        awaitRecovery();
        assertThat(cluster.mfsha(standby, "status").output()).doesNotContain("appends-at-risk");
        assertThat(cluster.mfsha(standby, "history").output()).doesNotContain("did not reconnect");
    }

    /** An automounter does this all the time. The changelog does not show that such a mount has been unmounted. */
    @Test
    @Order(1)
    void mountThatIsUnmountedJustBeforeACrashIsNotReported() throws Exception {
        awaitRecovery();
        cluster.lab().awaitSynchronous(Cluster.TIMEOUT);
        int appends = 1;
        try (FileChannel log = FileChannel.open(first.resolve("shared.log"), CREATE, APPEND)) {
            for (; !appendOnTemporaryMount(); appends++) {
                assertThat(appends).as("the unmounts that mfsmaster has missed").isLessThan(5);
            }

            cluster.lab().kill(leader, ProcessSelector.MFSMASTER);
            appendAndAssertNoWarning(log, "a crash");
        }
        assertThat(second.resolve("shared.log")).hasContent("0".repeat(appends) + "1");
        // Otherwise a leader that has not seen the unmount would wait for that session.
        Await.until(
                "the removal of its session",
                Cluster.TIMEOUT,
                () -> disconnectedSessions().isEmpty());
    }

    /**
     * Returns whether mfsmaster has noticed the unmount. It misses about one in a hundred, also without mfsha (see
     * docs/reference/moosefs-defects.md). Such a mount looks like a lost one, so its session is removed.
     */
    private boolean appendOnTemporaryMount() throws Exception {
        long disconnections = countEntries("|SESDISCONNECTED(");
        try (var automount = cluster.lab().mountTemporarily("client2")) {
            Files.writeString(automount.path().resolve("shared.log"), "0", APPEND);
        }
        Await.until("the unmount", Cluster.TIMEOUT, () -> countEntries("|SESDISCONNECTED(") > disconnections);
        List<Session> missed = disconnectedSessions();
        for (Session session : missed) {
            cluster.lab().queryMaster(Cluster.TIMEOUT, master -> master.removeSession(session.id()));
        }
        return missed.isEmpty();
    }

    /** mfsmaster's list omits the sessions that it knows to be unmounted. */
    private List<Session> disconnectedSessions() throws IOException, InterruptedException {
        return cluster.lab().queryMaster(Cluster.TIMEOUT, MasterProbe::sessions).sessions().stream()
                .filter(session -> !session.connected())
                .toList();
    }

    @Test
    @Order(3)
    @Timeout(value = 5, unit = TimeUnit.MINUTES)
    void appendsThatWaitForAnAbsentMountDoNotBlockOtherOperations() throws Exception {
        awaitRecovery();
        cluster.lab().awaitSynchronous(Cluster.TIMEOUT);
        List<FileChannel> absent = new ArrayList<>();
        for (int i = 0; i < LOGS; i++) {
            absent.add(FileChannel.open(first.resolve("service" + i), CREATE, APPEND));
            append(absent.getLast(), "0").force(true);
        }
        long writes = countEntries("|WRITE(");
        cluster.dropOutput("client1", "tcp dport 9422");
        for (FileChannel log : absent) {
            append(log, "1");
        }
        Await.until("the chunk locks", Cluster.TIMEOUT, () -> countEntries("|WRITE(") >= writes + LOGS);
        cluster.dropOutput("client1", "tcp dport 9421");
        cluster.lab().powerOff(leader);
        cluster.awaitLeaderAbove(epoch);

        List<Future<Path>> appends = IntStream.range(0, LOGS)
                .mapToObj(i -> inBackground(() -> Files.writeString(second.resolve("service" + i), "2", APPEND)))
                .toList();
        Duration slowest = Duration.ZERO;
        while (appends.stream().noneMatch(Future::isDone)) {
            long start = System.nanoTime();
            Files.createTempDirectory(second, "unrelated");
            Duration elapsed = Duration.ofNanos(System.nanoTime() - start);
            slowest = elapsed.compareTo(slowest) > 0 ? elapsed : slowest;
        }
        System.out.println("the slowest unrelated operation took " + slowest);
        Files.createTempDirectory(second, "unrelated");

        assertThat(appends).as("appends that still wait for the absent mount").anyMatch(append -> !append.isDone());
        Await.until(
                "the appends that do not wait",
                Cluster.TIMEOUT,
                () -> appends.stream().filter(Future::isDone).count() >= LOGS - 7);
        List<Boolean> overtaken = appends.stream().map(Future::isDone).toList();
        revertFault("client1");
        for (int i = 0; i < LOGS; i++) {
            FileChannel log = absent.get(i);
            if (overtaken.get(i)) {
                assertThatThrownBy(() -> log.force(true)).hasMessageContaining("Input/output error");
                assertThatThrownBy(log::close).isInstanceOf(IOException.class);
            } else {
                log.close();
            }
        }
        try (var uncached = cluster.lab().mountTemporarily("client2")) {
            for (int i = 0; i < LOGS; i++) {
                appends.get(i).get(LOCK_WAIT.toSeconds(), TimeUnit.SECONDS);
                assertThat(uncached.path().resolve("service" + i)).hasContent(overtaken.get(i) ? "02" : "012");
            }
        }
        Await.until(
                "the end of the recovery", LOCK_WAIT, () -> !cluster.recovery().active());
        Path overtakenLog = cluster.lab().mount("client2").resolve("service" + overtaken.indexOf(true));
        String inode = "inode " + Files.getAttribute(overtakenLog, "unix:ino") + " ";
        String host = cluster.lab().host("client1").address();
        cluster.awaitProblem("w1", "appends-at-risk", host);
        assertThat(cluster.log(standby).lines()).anyMatch(line -> line.contains(inode) && line.contains(host));
        // Only the command looks up the paths. The agent's own status is public.
        assertThat(cluster.mfsha("w1", "status").output()).contains("/service");
        assertThat(cluster.mfsha("w1", "status", "--json").output()).doesNotContain("service");
    }

    private static <T> Future<T> inBackground(Callable<T> call) {
        var task = new FutureTask<>(call);
        Thread.ofPlatform().daemon().start(task);
        return task;
    }
}
