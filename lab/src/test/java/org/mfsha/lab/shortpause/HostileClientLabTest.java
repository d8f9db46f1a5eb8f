package org.mfsha.lab.shortpause;

import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.CREATE_NEW;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.Callable;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.mfsha.lab.Lab;
import org.mfsha.lab.RecoveryWait;
import org.mfsha.lab.RequiresLab;
import org.mfsha.lab.control.AgentStatus;
import org.mfsha.lab.fixture.Cluster;
import org.mfsha.lab.shortpause.HostileClient.Behaviour;
import org.mfsha.lab.system.Await;

/**
 * Attacks the recovery of real agents, which have their real heap limit, from a host with a read-only export. A mount
 * on another host appends to a file meanwhile. {@code -Dseed=N} generates other attacks.
 */
@RequiresLab
@Tag("long")
@Timeout(value = 5, unit = TimeUnit.MINUTES)
class HostileClientLabTest {
    private static final String HONEST = "client1";
    private static final String HOSTILE = "client2";
    private static final int OPEN_FILES = 250_000;
    private static final int CONNECTIONS = 400;

    /** No event shows that an attack has failed. One that succeeds has filled the heap within this time. */
    private static final Duration ATTACK_TIME = Duration.ofSeconds(35);

    /**
     * Twice the time for which the proxy waits for this attacker: 10 s each until it reads its replies, until it has
     * them, and until its sockets are back.
     */
    private static final Duration RECOVERY_TIMEOUT = Duration.ofSeconds(60);

    private final StringBuilder appended = new StringBuilder();
    private Cluster cluster;
    private Lab lab;
    private HostileClient hostile;
    private Path path;
    private FileChannel file;
    private AgentStatus successor;

    @BeforeEach
    void start() throws Exception {
        cluster = Cluster.start(Cluster.spec(), prepared -> {
            prepared.setOnCandidates("CHUNKSERVER_WAIT_MILLIS", "60000");
            for (String candidate : prepared.candidates()) {
                Files.write(
                        prepared.lab().host(candidate).etc("mfsexports.cfg"),
                        List.of(
                                prepared.lab().host(HONEST).address() + " / rw,alldirs,maproot=0:0",
                                prepared.lab().host(HOSTILE).address() + " / ro"));
            }
        });
        lab = cluster.lab();
        hostile = new HostileClient(lab, HOSTILE);
        lab.awaitChunkserverDisks(Cluster.TIMEOUT);
        path = lab.mount(HONEST).resolve("log");
        file = FileChannel.open(path, CREATE_NEW, APPEND);
        append();
    }

    @AfterEach
    void stop() throws IOException {
        hostile.stop();
        cluster.close();
    }

    @Test
    void sessionWithManyOpenFilesAndManyConnectionsEndsNoAgent() throws Exception {
        int session = hostile.leaveSession(OPEN_FILES);
        awaitReplication();
        switchOver();

        Future<?> attack = attack(() -> Behaviour.idle(session));

        keepAttacking(attack);
        assertRecoversDuring(attack);
    }

    /** The chunkservers are cut off at first, so that the proxy has to keep the requests. */
    @Test
    void generatedFloodsEndNoAgent() throws Exception {
        long seed = Long.getLong("seed", 1);
        System.out.println("seed " + seed);
        var random = new SplittableRandom(seed);
        int inode = ((Number) Files.getAttribute(path, "unix:ino")).intValue();
        List<Integer> sessions = new ArrayList<>(List.of(hostile.leaveSession(OPEN_FILES)));
        while (sessions.size() < 20) {
            sessions.add(hostile.leaveSession(random.nextInt(1, 1_000)));
        }
        awaitReplication();
        for (String server : RecoveryTests.SERVERS) {
            lab.cut(server);
        }
        switchOver();

        Future<?> attack = attack(() -> Behaviour.generate(random, sessions, inode));

        keepAttacking(attack);
        assertThat(cluster.log(successor.node()))
                .as("the attack has reached the proxy's memory limit")
                .contains("the proxy's buffers exceed");
        for (String server : RecoveryTests.SERVERS) {
            lab.heal(server);
        }
        assertRecoversDuring(attack);
    }

    private void awaitReplication() throws Exception {
        cluster.restoreSteadyState();
        lab.awaitSynchronous(Cluster.TIMEOUT);
        append();
    }

    private void switchOver() throws Exception {
        long epoch = cluster.leader().epoch();
        // The request returns only after the recovery, and the attack must start before that.
        var _ = submit(() -> {
            lab.switchover(Optional.empty());
            return true;
        });
        successor = cluster.awaitLeaderAbove(epoch);
    }

    private Future<?> attack(Supplier<Behaviour> behaviours) {
        return submit(() -> {
            hostile.attack(CONNECTIONS, behaviours);
            return true;
        });
    }

    private void keepAttacking(Future<?> attack) throws Exception {
        Await.until("the attacker's connections", RECOVERY_TIMEOUT, () -> hostile.accepted() >= CONNECTIONS / 2);
        long end = System.nanoTime() + ATTACK_TIME.toNanos();
        Await.until("the end of the attack", ATTACK_TIME.plus(Cluster.TIMEOUT), () -> {
            assertThat(attack).isNotDone();
            assertThat(cluster.log(successor.node())).doesNotContain("OutOfMemoryError");
            return System.nanoTime() - end >= 0;
        });
        assertThat(hostile.accepted()).isGreaterThanOrEqualTo(CONNECTIONS);
    }

    private void assertRecoversDuring(Future<?> attack) throws Exception {
        append();
        RecoveryWait.awaitAgent(lab, RECOVERY_TIMEOUT);
        append();

        AgentStatus leader = cluster.leader();
        assertThat(attack).isNotDone();
        assertThat(leader.epoch()).isEqualTo(successor.epoch());
        assertThat(leader.problems("recovery-proxy-failed")).isEmpty();
        assertThat(cluster.log(leader.node()))
                .doesNotContain("OutOfMemoryError")
                .doesNotContainPattern("closing the connection of session \\d+ from "
                        + lab.host(HONEST).address());
        hostile.stop();
        attack.get(Cluster.TIMEOUT.toSeconds(), TimeUnit.SECONDS);
        file.close();
        try (var fresh = lab.mountTemporarily(HONEST)) {
            assertThat(fresh.path().resolve("log")).content().isEqualTo(appended.toString());
        }
    }

    private void append() throws Exception {
        String line = "record at " + appended.length() + "\n";
        submit(() -> {
                    RecoveryTests.append(file, line).force(true);
                    return true;
                })
                .get(Cluster.TIMEOUT.toSeconds(), TimeUnit.SECONDS);
        appended.append(line);
    }

    /** Runs a task on a thread that does not keep the test alive if it hangs in a mount. */
    private static Future<?> submit(Callable<?> task) {
        FutureTask<?> future = new FutureTask<>(task);
        Thread.ofPlatform().daemon().start(future);
        return future;
    }
}
