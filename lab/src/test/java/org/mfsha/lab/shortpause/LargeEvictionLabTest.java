package org.mfsha.lab.shortpause;

import static org.assertj.core.api.Assertions.assertThat;
import static org.mfsha.lab.LockingService.FLOCK;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.mfsha.lab.Host;
import org.mfsha.lab.fixture.Cluster;
import org.mfsha.lab.system.Await;
import org.mfsha.lab.system.Commands;
import org.mfsha.moosefs.wire.SessionList.Session;

/** Tests that {@code mfsha evict} finds every lock, whatever the number of mounts and files, or their address. */
@Tag("long")
@Tag("moosefs")
class LargeEvictionLabTest extends LockedFilesTests {
    private static final String PROBLEM = "absent-mount-holds-locks";
    private static final int MOUNTS = Integer.getInteger("mfsha.mounts", 10_000);

    private List<Session> sessions() throws IOException, InterruptedException {
        return cluster.lab()
                .queryMaster(Cluster.TIMEOUT, master -> master.sessions().sessions());
    }

    private int tryLock(String file) throws Exception {
        String path = cluster.lab().mount("client1").resolve(file).toString();
        return cluster.on("client1", "flock", "-n", path, "true").exit();
    }

    @Test
    void listsAndReleasesTheLocksOfAMountWithThousandsOfOpenFiles() throws Exception {
        DeadMounts.create(cluster.lab().host("client2"), name, 1, 2_500, file -> file == 0 || file == 2_499);
        cluster.lab().powerOff("client2");
        cluster.awaitProblem(leader, PROBLEM, "holds locks on 2 files");

        assertThat(evict(address("client2")).output()).contains("2 locked files", name + "-0-0", name + "-0-2499");

        assertThat(tryLock(name + "-0-0")).isZero();
    }

    @Test
    void countsAndEvictsThousandsOfMounts() throws Exception {
        DeadMounts.create(cluster.lab().host("client2"), name, MOUNTS, 1, _ -> true);
        cluster.lab().powerOff("client2");
        Await.until("the complete count", Duration.ofMinutes(2), () -> {
            List<String> listed = cluster.lab()
                    .leader()
                    .map(status -> status.problems(PROBLEM))
                    .orElse(List.of());
            return !listed.isEmpty() && listed.getFirst().contains("hold locks on " + MOUNTS + " files");
        });
        assertThat(tryLock(name + "-0-0")).isOne();

        long start = System.nanoTime();
        Commands.Result result = evict(address("client2"));
        System.out.printf("evicted %d mounts in %d ms%n", MOUNTS, (System.nanoTime() - start) / 1_000_000);

        result.output().lines().filter(line -> line.endsWith(" ...")).forEach(System.out::println);
        assertThat(result.output()).contains("/" + name + "-" + (MOUNTS - 1) + "-0");
        assertThat(tryLock(name + "-0-0")).isZero();
        cluster.lab().switchover(Optional.of(standby)); // It fails unless the standby has kept up.
        String host = address("client2");
        assertThat(sessions()).noneMatch(session -> session.address().equals(host));
    }

    /** A master that has loaded the session from a checkpoint lists its former address until it reconnects. */
    @Test
    void findsAMountByItsNewAddressAfterATakeover() throws Exception {
        String moved = "10.77.0.222";
        Host client = cluster.lab().host("client2");
        startServices("client2", FLOCK);
        cluster.lab().switchover(Optional.of(standby));
        cluster.restoreSteadyState();
        client.namespace().ip("addr", "add", moved + "/32", "dev", "eth0");
        client.namespace().ip("route", "add", Cluster.VIRTUAL_IP, "dev", "eth0", "src", moved);
        try {
            cluster.on("client2", "ss", "-K", "dport", "9421");
            Await.until(
                    "the mount to use its new address",
                    Cluster.TIMEOUT,
                    () -> sessions().stream()
                            .anyMatch(session -> session.address().equals(moved)));
            cluster.lab().powerOff("client2");
            cluster.lab().switchover(Optional.of(leader));

            assertThat(evict(moved).output()).contains("/" + name + "/flock");

            startServices("client1", FLOCK);
        } finally {
            cluster.on("client2", "ip", "addr", "del", moved + "/32", "dev", "eth0");
        }
    }
}
