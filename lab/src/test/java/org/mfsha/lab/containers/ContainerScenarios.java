package org.mfsha.lab.containers;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.mfsha.lab.containers.Deployment.TIMEOUT;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.SecureDirectoryStream;
import java.nio.file.attribute.PosixFileAttributeView;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.mfsha.lab.TestLabs;
import org.mfsha.lab.control.AgentStatus;
import org.mfsha.lab.system.Await;
import org.mfsha.lab.system.Commands;
import org.mfsha.lab.system.Signals;

/** The tests that apply to every container engine. They share one cluster, and each leaves it in its steady state. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@Timeout(300)
abstract class ContainerScenarios<C extends ContainerCluster> {
    /** Long enough for a reply, and shorter than the 10 s after which a client abandons a silent connection. */
    private static final Duration REPLY_TIMEOUT = Duration.ofSeconds(3);

    private static final Set<PosixFilePermission> NEW_MODE = PosixFilePermissions.fromString("rwx--x--x");

    Engine engine;
    C cluster;

    /** Assigns and starts {@link #cluster}. */
    abstract void startCluster() throws Exception;

    @BeforeAll
    void start() throws Exception {
        engine = Engine.start();
        startCluster();
    }

    @AfterAll
    void stop() throws Exception {
        if (engine != null) {
            try (Engine _ = engine) {
                cluster.saveLogs();
            }
        }
    }

    @Test
    void clientsContinueAfterHostLoss() throws Exception {
        cluster.loseHost();
    }

    @Test
    void clientsContinueAfterMfsmasterIsKilled() throws Exception {
        cluster.killMaster();
    }

    @Test
    void stoppingLeaderContainerCausesSwitchover() throws Exception {
        assertThat(cluster.takeOver(cluster::stop, cluster::start).info().reason())
                .isEqualTo("switchover");
    }

    /** Runs first, because other tests leave warnings, such as one about a lost changelog entry. */
    @Test
    @Order(1)
    void doctorFindsNoProblem() throws Exception {
        cluster.awaitSteadyState();
        for (String node : List.of("m1", "m2", "w1")) {
            Commands.Result result = cluster.doctor(node);
            assertThat(result.exit()).as(result.output()).isZero();
        }
    }

    @Test
    void clientsContinueWhileLeaderIsPausedAndAfterItResumes() throws Exception {
        cluster.takeOver(cluster::pause, node -> {
            assertThat(virtualIpOn(node))
                    .as("the virtual IP of the paused node")
                    .isNotEmpty();
            cluster.unpause(node);
            awaitVirtualIpRemoved(node);
        });
    }

    @Test
    void guardWithoutRealTimePriorityFencesMasterInBusyContainer() throws Exception {
        String leader = cluster.awaitSteadyState().node();
        long guard = cluster.pids(leader, "mfsha-guard").getFirst();
        assertThat(Commands.run("chrt", "--pid", Long.toString(guard))).contains("SCHED_OTHER");
        List<Long> agent = cluster.pids(leader, "java");
        // The container reads the state itself, shortly after the lease of 500 ms, because its load also delays this
        // test. The oldest mfsmaster process is the one that serves; the other is its background writer.
        String stateAfterLease = "sh -c '" + busyLoop(2).repeat(4)
                + "master=$(pgrep -o -x mfsmaster); kill -STOP $(pidof java); sleep 0.7; ps -o state= -p $master'";

        cluster.takeOver(
                node -> assertThat(cluster.exec(node, stateAfterLease)).isEqualTo("T"),
                this::awaitVirtualIpRemoved,
                _ -> Signals.CONT.send(agent));
    }

    @ParameterizedTest
    @CsvSource({"on, mfsha-guard", "on, java", "off, mfsha-guard"})
    void resumedMasterCannotReply(String mode, String resumedSecond) throws Exception {
        String name = TestLabs.uniqueName();
        setSynchronous(mode);
        try {
            resumeMasterFirst(
                    mode.equals("on") ? cluster.awaitSteadyState() : cluster.awaitLeader(false), name, resumedSecond);

            assertThat(Files.getPosixFilePermissions(cluster.mount(1).resolve(name)))
                    .isEqualTo(NEW_MODE);
        } finally {
            setSynchronous("on");
        }
    }

    /**
     * Forces the worst case of a pause: client 2 ignores the new leader's announcement and changes a directory after
     * the takeover, and the old mfsmaster resumes before its guard and its agent. Returns when the change is
     * acknowledged. It is a change of the mode through an open descriptor, because that takes a single request.
     *
     * @param resumedSecond the process that resumes after mfsmaster, and must fence it without the third
     */
    private void resumeMasterFirst(AgentStatus leader, String name, String resumedSecond) throws Exception {
        String node = leader.node();
        String client = cluster.clientPid(2);
        Path path = Files.createDirectory(cluster.mount(2).resolve(name));
        String mac = cluster.exec(node, "cat /sys/class/net/eth0/address");
        List<Long> supervisors = cluster.pids(node, "java", "mfsha-guard");
        List<Long> second = cluster.pids(node, resumedSecond);
        try (var stream = Files.newDirectoryStream(path)) {
            var directory = (SecureDirectoryStream<Path>) stream;
            var chmod = new FutureTask<>(() -> {
                directory.getFileAttributeView(PosixFileAttributeView.class).setPermissions(NEW_MODE);
                return true;
            });
            cluster.ip(client, "neighbour replace " + cluster.virtualIp() + " dev eth0 nud permanent lladdr " + mac);
            try {
                Signals.STOP.send(supervisors);
                cluster.pause(node);
                try {
                    cluster.awaitTakeover(leader);
                    Thread.ofPlatform().daemon().start(chmod);
                } finally {
                    cluster.unpause(node);
                }
                assertThatThrownBy(() -> chmod.get(REPLY_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS))
                        .as("the request while only mfsmaster has resumed")
                        .isInstanceOf(TimeoutException.class);
                Signals.CONT.send(second);
                Await.until(
                        "the virtual IP to leave " + node,
                        TIMEOUT,
                        () -> virtualIpOn(node).isEmpty());
            } finally {
                Signals.CONT.send(supervisors);
                cluster.ip(client, "neighbour delete " + cluster.virtualIp() + " dev eth0");
            }
            chmod.get(TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
        }
    }

    private void setSynchronous(String mode) throws IOException, InterruptedException {
        for (String node : Deployment.CANDIDATES) {
            cluster.exec(node, "sed -i 's/^SYNCHRONOUS.*/SYNCHRONOUS = " + mode + "/' /etc/mfs/mfsha.cfg");
            cluster.exec(node, "mfsha reload");
        }
    }

    private String virtualIpOn(String node) throws IOException, InterruptedException {
        return cluster.ip(cluster.initPid(node), "address show to " + cluster.virtualIp());
    }

    private void awaitVirtualIpRemoved(String node) throws IOException, InterruptedException, TimeoutException {
        Await.until(
                "the virtual IP to leave " + node,
                TIMEOUT,
                () -> virtualIpOn(node).isEmpty());
    }

    /** Returns a shell command that starts a process in the background, which uses one CPU for the given time. */
    static String busyLoop(int seconds) {
        return "timeout " + seconds + " yes </dev/null >/dev/null 2>&1 & ";
    }
}
