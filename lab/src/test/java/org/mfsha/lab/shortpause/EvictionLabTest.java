package org.mfsha.lab.shortpause;

import static org.assertj.core.api.Assertions.assertThat;
import static org.mfsha.lab.LockingService.FLOCK;
import static org.mfsha.lab.LockingService.SQLITE;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.mfsha.lab.Host;
import org.mfsha.lab.LockingService;
import org.mfsha.lab.fixture.Cluster;
import org.mfsha.lab.system.Await;
import org.mfsha.lab.system.Commands;
import org.mfsha.lab.system.Mounts;

/** Tests that {@code mfsha evict} releases the locks of a host that is off, and of no other host. */
@Tag("moosefs")
class EvictionLabTest extends LockedFilesTests {
    private static final String PROBLEM = "absent-mount-holds-locks";
    private static final String RETURNED = "evicted-mount-returned";

    @Test
    void servicesOfALostLeaderStartElsewhereAfterItsEviction() throws Exception {
        startServices(leader, FLOCK, SQLITE);
        cluster.lab().powerOff(leader);
        cluster.awaitProblem(standby, PROBLEM, "mfsha evict " + leader);
        assertThat(cluster.mfsha(standby, "status", "--json").output()).doesNotContain(name);

        Commands.Result preview = cluster.mfsha(standby, "evict", leader, "--dry-run");
        assertThat(preview.output()).contains("2 locked files", "/" + name + "/flock", "/" + name + "/sqlite");
        assertThat(cluster.mfsha(standby, "evict", leader).output()).contains("use --yes");
        assertLocked(FLOCK, SQLITE);

        assertThat(evict(leader, "--json").output()).containsIgnoringWhitespaces("\"evicted\":true");
        startServices("client1", FLOCK, SQLITE);
        cluster.awaitNoProblem(standby, PROBLEM);
        evict(leader);
    }

    /** mfsmaster logs the grant before the removal of the session, so the standbys cannot replay it as it is. */
    @Test
    void lockThatAWaiterGetsThroughAnImmediateEvictionSurvivesASwitchover() throws Exception {
        startServices(standby, FLOCK);
        Host client = cluster.lab().host("client1");
        Path log = Files.createTempFile(directory, "waiter", ".log");
        String file = FLOCK.fileIn(mounted("client1")).toString();
        var waiter = new LockingService.Running(
                Commands.start(
                        client.namespace().inside(List.of("flock", file, "sh", "-c", "echo started; sleep 1d")), log),
                Path.of("/dev/null"));
        running.add(waiter);
        cluster.lab().powerOff(standby);

        evict(standby);

        Await.until("the waiter to get the lock", Cluster.TIMEOUT, () -> Files.size(log) > 0);
        cluster.lab().awaitSynchronous(Cluster.TIMEOUT);
        cluster.lab().switchover(Optional.empty());
        assertThat(FLOCK.tryStart(cluster.lab().host(leader), mounted(leader))).isEmpty();
    }

    /** The last leader was off during the eviction, and can learn of it only from another node. */
    @Test
    @Tag("long")
    void evictedClientThatWasOnlyCutOffWritesNothingMoreUnderAnyLeader() throws Exception {
        String absent = cluster.candidates().stream()
                .filter(node -> !node.equals(leader) && !node.equals(standby))
                .findFirst()
                .orElseThrow();
        Path file = mounted("client1").resolve("data");
        Path log = Files.createTempFile(directory, "writer", ".log");
        Path trigger = directory.resolve(name);
        String write = "exec 3<>\"$0\"; flock 3; echo started; until [ -e \"$1\" ]; do sleep 0.1; done;"
                + " while :; do printf old | dd conv=notrunc,fsync status=none of=\"$0\"; sleep 0.1; done";
        List<String> writer =
                List.of("sh", "-c", write, mounted("client2").resolve("data").toString(), "" + trigger);
        Commands.start(cluster.lab().host("client2").namespace().inside(writer), log);
        Await.until("the lock", Cluster.TIMEOUT, () -> Files.size(log) > 0);
        cluster.lab().powerOff(absent);
        cluster.lab().cut("client2");
        evict(address("client2"));
        assertThat(cluster.on("client1", "flock", "-n", "" + file, "sh", "-c", "printf new >\"$0\"", "" + file))
                .returns(0, Commands.Result::exit);

        Files.createFile(trigger);
        cluster.lab().heal("client2");

        assertFenced(leader, file);
        cluster.lab().powerOn(absent);
        cluster.restoreSteadyState();
        cluster.lab().switchover(Optional.of(absent));
        cluster.awaitLeaderAbove(epoch);
        assertFenced(absent, file);

        cluster.lab().powerOff("client2");
        Mounts.detach(cluster.lab().host("client2").mountPoint());
        cluster.lab().powerOn("client2");
        Files.writeString(mounted("client2").resolve("other"), "a new mount works");
        cluster.awaitNoProblem(absent, RETURNED);
    }

    /** Waits until the mount has been refused by a leader, unless it changes the file first. */
    private void assertFenced(String node, Path file) throws Exception {
        Await.until(
                "the return of the evicted mount",
                Cluster.TIMEOUT,
                () -> !Files.readString(file).equals("new")
                        || cluster.lab()
                                .leader()
                                .filter(status -> status.node().equals(node))
                                .filter(status -> !status.problems(RETURNED).isEmpty())
                                .isPresent());
        assertThat(file).hasContent("new");
    }

    @Test
    void hostThatAnyNodeCanReachIsNotEvicted() throws Exception {
        startServices(standby, FLOCK);
        Commands.Result running = cluster.mfsha(leader, "evict", standby, "--yes");
        assertThat(running.exit()).isEqualTo(1);
        assertThat(running.output()).contains("sign of life");

        String leaderAddresses = cluster.lab().host(leader).address() + ", " + Cluster.VIRTUAL_IP;
        cluster.dropOutput(standby, "ip daddr { " + leaderAddresses + " }");
        cluster.awaitProblem(leader, PROBLEM, standby);
        assertThat(cluster.mfsha(leader, "evict", standby, "--yes").output()).contains("sign of life", " from ");

        assertLocked(FLOCK);
    }

    @Test
    void connectedClientThatAnswersNoProbeIsNotEvicted() throws Exception {
        startServices("client2", FLOCK);
        cluster.dropOutput("client2", "ip daddr != " + Cluster.VIRTUAL_IP);

        Commands.Result result = cluster.mfsha(standby, "evict", address("client2"), "--yes");

        assertThat(result.output()).contains("sign of life", "is connected");
        assertLocked(FLOCK);
    }

    @Test
    void formerMountOfARebootedClientIsEvictedByItsSession() throws Exception {
        startServices("client2", SQLITE);
        cluster.lab().powerOff("client2");
        cluster.lab().powerOn("client2");
        mounted("client2");
        cluster.awaitProblem(standby, PROBLEM, "has another mount", "--session");
        assertThat(cluster.mfsha(standby, "evict", address("client2"), "--yes").output())
                .contains("sign of life", "--session", "/" + name + "/sqlite");
        String remedy = cluster.leader().problems(PROBLEM).getFirst();

        evict(address("client2"), "--session", remedy.replaceFirst(".*--session (\\d+).*", "$1"));

        startServices("client2", SQLITE);
    }

    /** Without the eviction, the proxy waits for 81 s, which is longer than the timeout. */
    @Test
    void evictionEndsTheWaitForAChunkThatTheLostLeaderWasWriting() throws Exception {
        Path image = mounted(leader).resolve("image");
        String write = "echo confirmed | dd of=\"$0\" conv=fsync status=none; echo started;"
                + " exec 3<>\"$0\"; while printf c | dd of=\"$0\" conv=notrunc status=none >&3; do :; done";
        Path log = Files.createTempFile(directory, "writer", ".log");
        Commands.start(
                cluster.lab().host(leader).namespace().inside(List.of("sh", "-c", write, image.toString())), log);
        Await.until("the first write", Cluster.TIMEOUT, () -> Files.size(log) > 0);
        cluster.dropOutput(leader, "tcp dport 9422");
        Await.until(
                "a write that holds its chunk lock",
                Cluster.TIMEOUT,
                () -> cluster.on(leader, "nft", "list", "table", "ip", "fault")
                        .output()
                        .matches("(?s).*packets [1-9].*"));
        cluster.lab().powerOff(leader);
        cluster.awaitLog(cluster.awaitLeaderAbove(epoch).node(), "to end its write");

        evict(leader);

        Path moved = mounted("client1").resolve("image");
        Duration belowTheWait = Duration.ofSeconds(30);
        assertThat(Await.within("a read", belowTheWait, () -> Files.readString(moved)))
                .isEqualTo("confirmed\n");
        Await.within("a write", belowTheWait, () -> Files.writeString(moved, "moved"));
    }
}
