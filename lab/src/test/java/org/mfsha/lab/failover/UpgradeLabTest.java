package org.mfsha.lab.failover;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThatCode;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.mfsha.lab.MooseFs;
import org.mfsha.lab.ProcessSelector;
import org.mfsha.lab.RequiresLab;
import org.mfsha.lab.control.AgentStatus;
import org.mfsha.lab.system.Await;
import org.mfsha.lab.system.Commands;
import org.mfsha.lab.system.HostProcess;

/** MooseFS is upgraded host by host while applications work, in the order that {@code mfsha doctor} names. */
@Tag("long")
@RequiresLab
@Timeout(400)
class UpgradeLabTest {
    private static final Duration LIMIT = Duration.ofSeconds(60);

    private Cluster cluster;
    private String from;
    private String to;

    @ParameterizedTest
    @CsvSource({"3, stable", "stable, testing"})
    void oneHostAfterTheOtherWithoutAnOutageAndWithoutAWayBack(String before, String after) throws Exception {
        if (after.equals("testing")) {
            assumeThatCode(() -> MooseFs.version(after))
                    .as("Debian testing is available")
                    .doesNotThrowAnyException();
        }
        MooseFs old = MooseFs.version(before);
        MooseFs young = MooseFs.version(after);
        from = old.version().toString();
        to = young.version().toString();
        try (Cluster started = Cluster.start(Cluster.spec().withHosts(2, 1, 2, 3), prepared -> {
                    for (var host : prepared.lab().hosts()) {
                        prepared.lab().install(host.name(), old);
                    }
                });
                Applications applications = new Applications(started)) {
            cluster = started;
            String first = cluster.leader().node();
            String second = cluster.besides(first);
            long begin = System.nanoTime();

            cluster.lab().install(second, young);
            awaitRunning(second, to);
            cluster.awaitProblem(first, "from " + from + " to " + to, "`mfsha switchover " + second + "`");
            assertThat(cluster.mfsha(first, "doctor").output())
                    .contains("MooseFS is being upgraded from " + from + " to " + to, "`mfsha switchover " + second);

            assertThat(cluster.mfsha(second, "verify").output())
                    .as("two versions save the same metadata in different ways: no reason to give up an image")
                    .contains("runs MooseFS " + from);

            switchTo(second);
            applications.assertNothingLostSince(begin);
            cluster.awaitProblem(second, first + " is not hot", "install MooseFS " + to);
            assertThat(cluster.mfsha(second, "switchover", first))
                    .as("an older mfsmaster does not get its place back")
                    .returns(false, result -> result.exit() == 0);
            assertThat(cluster.leader().node()).isEqualTo(second);

            cluster.lab().install(first, young);
            awaitRunning(first, to);
            save(second);
            renew(first);
            long loss = System.nanoTime();
            long epoch = cluster.leader().epoch();
            cluster.lab().powerOff(second);
            assertThat(cluster.awaitLeaderAbove(epoch).node()).isEqualTo(first);
            applications.assertOnlyLastMomentLostSince(loss);
            cluster.lab().powerOn(second);
            cluster.calm();

            long followers = System.nanoTime();
            for (String server : List.of("cs1", "cs2")) {
                upgrade(server, "mfschunkserver", young);
                cluster.lab().start(server);
                Await.until(
                        "the chunkserver " + server,
                        LIMIT,
                        () -> !cluster.mfsha(second, "doctor").output().matches("(?s).*not\\s+connected.*"));
                applications.awaitProgress();
            }
            upgrade("client3", "mfsmount", young);
            Path oldMount = cluster.lab().mount("client1");
            Path youngMount = cluster.lab().mount("client3");
            Files.writeString(youngMount.resolve("by-the-young"), to);
            assertThat(oldMount.resolve("by-the-young")).hasContent(to);
            switchTo(second);
            Files.writeString(oldMount.resolve("by-the-old"), from);
            assertThat(youngMount.resolve("by-the-old")).hasContent(from);
            applications.assertNothingLostSince(followers);
        }
    }

    private void upgrade(String host, String program, MooseFs young) throws Exception {
        cluster.lab().install(host, young);
        // As systemd does: a chunkserver that has the only copy of what was written lately brings it back.
        for (HostProcess process : cluster.lab().processes(host, new ProcessSelector.Named(program))) {
            Commands.run("kill", Long.toString(process.pid()));
        }
        Await.until(
                "the end of the old " + program + " on " + host,
                LIMIT,
                () -> cluster.lab().processes(host, ProcessSelector.ALL).isEmpty());
    }

    private void awaitRunning(String host, String version) throws Exception {
        cluster.awaitStatus(
                host,
                "that it runs " + version + " and is hot",
                status -> status.node(host)
                        .filter(node -> node.hot() && node.moosefs().equals(version))
                        .isPresent());
        cluster.awaitHot(host);
    }

    private void switchTo(String host) throws Exception {
        AgentStatus before = cluster.leader();
        cluster.lab().switchover(Optional.of(host));
        assertThat(cluster.awaitLeaderAbove(before.epoch()).node()).isEqualTo(host);
    }

    /** As every hour. */
    private void save(String leader) throws Exception {
        Path images = cluster.lab().host(leader).var("mfsha").resolve("images");
        String before = saved(images);
        Commands.run(cluster.lab()
                .host(leader)
                .namespace()
                .inside(List.of(
                        cluster.lab()
                                .host(leader)
                                .moosefs()
                                .program("mfssupervisor")
                                .toString(),
                        "-s",
                        "-H",
                        cluster.lab().host(leader).address())));
        Await.until("the leader's saving", LIMIT, () -> !saved(images).equals(before));
    }

    private static String saved(Path images) throws IOException, InterruptedException {
        return Commands.run("sh", "-c", "ls -i --full-time " + images + "/*/metadata.mfs.back");
    }

    /** With what the leader saved. */
    private void renew(String standby) throws Exception {
        cluster.stopAgent(standby);
        Commands.run(
                "rm",
                "-rf",
                cluster.lab().host(standby).var("mfsha").resolve("images").toString());
        cluster.lab().start(standby);
        cluster.awaitHot(standby);
        assertThat(Files.exists(cluster.lab().host(standby).var("mfsha").resolve("images")))
                .isTrue();
    }
}
