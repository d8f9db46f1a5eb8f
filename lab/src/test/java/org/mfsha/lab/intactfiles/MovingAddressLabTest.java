package org.mfsha.lab.intactfiles;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.mfsha.lab.Lab;
import org.mfsha.lab.LabSpec;
import org.mfsha.lab.MooseFs;
import org.mfsha.lab.RequiresLab;
import org.mfsha.lab.SmallSite;
import org.mfsha.lab.StoredChunk;
import org.mfsha.lab.control.AgentStatus;
import org.mfsha.lab.fixture.Cluster;
import org.mfsha.lab.fixture.SmallCluster;
import org.mfsha.lab.system.Await;
import org.mfsha.moosefs.wire.ChunkserverList.Chunkserver;

/** Tests a trio in which a chunkserver on the leader m1 is restarted with the virtual IP as its address. */
@RequiresLab
@Tag("long")
class MovingAddressLabTest {
    private static final String PROBLEM = "chunkserver-address-moves";
    private static final String LISTEN = "CSSERV_LISTEN_HOST = " + Lab.VIRTUAL_IP;
    private static final String BIND = "BIND_HOST = " + Lab.VIRTUAL_IP;
    private static final int FILES = 120;

    @AutoClose
    private SmallCluster site;

    private Cluster cluster;
    private Lab lab;

    private void start(int copies, int chunkserversPerHost) throws Exception {
        start(Cluster.spec(), copies, chunkserversPerHost);
    }

    private void start(LabSpec spec, int copies, int chunkserversPerHost) throws Exception {
        site = SmallCluster.start(
                spec.withHosts(3, 0, 0, 1), new SmallSite(copies, chunkserversPerHost, false, false, 0), List.of());
        cluster = site.cluster();
        lab = site.lab();
        moveLeaderTo("m1");
    }

    /** A refused chunkserver of MooseFS 3 changes to an older protocol. */
    @Test
    @Tag("moosefs")
    void noFileBecomesWrongWithThreeCopies() throws Exception {
        start(3, 1);
        overwriteWhileAnotherHostLeads("mfschunkserver.cfg", 3);
    }

    @Test
    void writesContinueWithTwoCopiesAndASecondChunkserverOnAnotherPort() throws Exception {
        start(2, 2);
        overwriteWhileAnotherHostLeads("mfschunkserver2.cfg", 6);
    }

    @Test
    void chunkserverThatConnectsFromTheVirtualIpIsListedWithItsHostsAddress() throws Exception {
        start(3, 1);

        restartChunkserver("mfschunkserver.cfg", BIND);

        Await.until("three chunkservers", Cluster.TIMEOUT, () -> connected().size() == 3);
        assertThat(connected())
                .extracting(Chunkserver::address)
                .contains(lab.host("m1").address())
                .doesNotContain(Lab.VIRTUAL_IP);
    }

    private void overwriteWhileAnotherHostLeads(String configuration, int chunkservers) throws Exception {
        write("old");
        restartChunkserver(configuration, LISTEN);
        Await.until(
                "the chunkserver's registration or its refusal",
                Cluster.TIMEOUT,
                () -> connected().size() == chunkservers
                        || lab.leader()
                                .filter(status -> status.hasProblem(PROBLEM))
                                .isPresent());

        moveLeaderTo("m2");
        write("new");
        moveLeaderTo("m1");

        assertThat(wrongFiles("new")).isEmpty();
        assertRefusalIsReported();
        Path file = lab.host("m1").etc(configuration);
        assertThat(cluster.mfsha("m1", "doctor").output())
                .containsIgnoringWhitespaces(
                        file + ":" + Files.readAllLines(file).size() + ": CSSERV_LISTEN_HOST is a virtual IP");

        killChunkserver(configuration);
        startChunkserver(configuration, "CSSERV_LISTEN_HOST = *");
        lab.awaitChunkserverDisks(chunkservers, Cluster.TIMEOUT);
        assertThat(wrongFiles("new")).isEmpty();
        assertThat(StoredChunk.findDefects(lab, List.of("files"), Cluster.TIMEOUT))
                .isEmpty();
        cluster.awaitNoProblem("m1", PROBLEM);
    }

    /**
     * Awaits each report by itself. The previous leader's report ends after the switchover, and the new leader's begins
     * only with the chunkserver's next attempt, so the problem can be missing in between.
     */
    private void assertRefusalIsReported() throws Exception {
        cluster.awaitProblem("m3", PROBLEM, "m1", "CSSERV_LISTEN_HOST = *", "restart");
        AgentStatus status = cluster.awaitStatus("m1", "the refusal", each -> each.hasProblem(PROBLEM));
        assertThat(status.problems(PROBLEM)).hasSize(1);
        assertThat(status.problems("chunkservers-disconnected")).isEmpty();
        cluster.awaitOutput("m1", "status", "CRITICAL [" + PROBLEM + "]");
    }

    private void moveLeaderTo(String node) throws Exception {
        if (!cluster.leader().node().equals(node)) {
            cluster.awaitHot(node);
            lab.switchover(Optional.of(node));
        }
    }

    private List<Chunkserver> connected() throws IOException, InterruptedException {
        return cluster.chunkservers().servers().stream()
                .filter(Chunkserver::connected)
                .toList();
    }

    /** Restarts a chunkserver that is connected. */
    private void restartChunkserver(String configuration, String setting) throws Exception {
        int before = connected().size();
        killChunkserver(configuration);
        Await.until(
                "the end of its connection", Cluster.TIMEOUT, () -> connected().size() < before);
        startChunkserver(configuration, setting);
    }

    /** This command waits until the process has released its lock, which the next one needs. */
    private void killChunkserver(String configuration) throws Exception {
        String program = MooseFs.selected().program("mfschunkserver").toString();
        String file = lab.host("m1").etc(configuration).toString();
        assertThat(cluster.on("m1", program, "-c", file, "kill").exit()).isZero();
    }

    private void startChunkserver(String configuration, String setting) throws Exception {
        Files.writeString(lab.host("m1").etc(configuration), setting + "\n", StandardOpenOption.APPEND);
        lab.start("m1");
    }

    private static String content(String generation, int number) {
        return (generation + number + "\n").repeat(10_000);
    }

    /** Overwrites the files in place, so that they keep their chunks. */
    private void write(String generation) throws Exception {
        Path directory = Files.createDirectories(lab.mount("client1").resolve("files"));
        SmallCluster.join(IntStream.range(0, FILES)
                .mapToObj(number -> site.submit(() -> Files.writeString(
                        directory.resolve("file" + number),
                        content(generation, number),
                        StandardOpenOption.CREATE,
                        StandardOpenOption.WRITE,
                        StandardOpenOption.SYNC)))
                .toList());
    }

    private List<Integer> wrongFiles(String generation) throws Exception {
        try (var fresh = lab.mountTemporarily("client1")) {
            var reading = site.submit(() -> {
                var wrong = new ArrayList<Integer>();
                for (int number = 0; number < FILES; number++) {
                    if (!Files.readString(fresh.path().resolve("files/file" + number))
                            .equals(content(generation, number))) {
                        wrong.add(number);
                    }
                }
                return wrong;
            });
            SmallCluster.join(List.of(reading));
            return reading.get();
        }
    }
}
