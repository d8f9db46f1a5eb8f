package org.mfsha.lab.nolostchange;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.FileOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.mfsha.lab.Lab;
import org.mfsha.lab.ProcessSelector;
import org.mfsha.lab.RequiresLab;
import org.mfsha.lab.fixture.Cluster;
import org.mfsha.lab.system.Await;
import org.mfsha.lab.system.Commands;

/** Stops all hosts of a site while a client has a log file open, and tests what the next start reports. */
@RequiresLab
@Tag("long")
class SiteStopLabTest {
    private static final List<String> NODES = List.of("m1", "m2", "w1");

    @AutoClose
    private Cluster cluster;

    private Lab lab;
    private String leader;
    private String standby;
    private long epoch;
    private Path log;

    @BeforeEach
    void start() throws Exception {
        cluster = Cluster.start(Cluster.spec().withHosts(2, 1, 1, 2));
        lab = cluster.lab();
        lab.awaitChunkserverDisks(Cluster.TIMEOUT);
        leader = cluster.leader().node();
        standby = cluster.otherCandidate(leader);
        epoch = cluster.leader().epoch();
        log = lab.mount("client1").resolve("log");
    }

    /** The hosts get the signal of a UPS together, but each stops its agent after its other services. */
    @ParameterizedTest
    @CsvSource({"0, 0, 0", "0, 200, 200", "0, 600, 600", "3000, 0, 500"})
    void hostsThatShutDownTogetherRaiseNoAlarm(long leaderMillis, long standbyMillis, long witnessMillis)
            throws Exception {
        whileLogIsOpen(_ -> {
            Map<String, Long> delays = Map.of(leader, leaderMillis, standby, standbyMillis, "w1", witnessMillis);
            List<Callable<Boolean>> stops = NODES.stream()
                    .<Callable<Boolean>>map(node -> () -> {
                        Thread.sleep(delays.getOrDefault(node, 0L));
                        lab.shutDown(node);
                        return true;
                    })
                    .toList();
            try (var executor = Executors.newVirtualThreadPerTaskExecutor()) {
                for (Future<Boolean> stop : executor.invokeAll(stops)) {
                    assertThat(stop.get()).isTrue();
                }
            }
        });

        assertPlannedStopWithoutAlarm(startAndAppend(NODES));
    }

    @Test
    void commandNamesMountsAndStopsWithoutHandover() throws Exception {
        whileLogIsOpen(_ -> {
            Commands.Result preview = cluster.mfsha("w1", "shutdown", "--dry-run");
            assertThat(preview.output()).contains(lab.host("client1").address());
            assertThat(cluster.leader().epoch()).isEqualTo(epoch);

            Commands.Result result = cluster.mfsha(standby, "shutdown", "--yes");
            assertThat(result.exit()).as(result.output()).isZero();
            for (String node : cluster.candidates()) {
                Await.until(
                        "the exit of " + node,
                        Cluster.TIMEOUT,
                        () -> lab.processes(node, ProcessSelector.ALL).isEmpty());
            }
            lab.powerOff(NODES.toArray(String[]::new));
        });

        // The former leader stays off, so the standby must have the evidence itself.
        assertPlannedStopWithoutAlarm(startAndAppend(List.of(standby, "w1")));
        assertThat(lab.takeoverSince(epoch).orElseThrow().previousLeader()).contains(leader);
    }

    /** MooseFS has confirmed the write, but its data is only in the mount, which loses power. */
    @Test
    void appendThatTheStopHasCutOffIsReported() throws Exception {
        whileLogIsOpen(out -> {
            lab.freeze("cs1", ProcessSelector.ALL);
            out.write("buffered\n".getBytes(UTF_8));
            assertThat(cluster.mfsha(leader, "shutdown", "--yes").exit()).isZero();
            for (String node : NODES) {
                lab.shutDown(node);
            }
        });
        assertThat(Files.readAllLines(lab.host(standby).var("mfsha").resolve("final-drain")))
                .as("the epoch and the version, but no settled session")
                .filteredOn(line -> line.matches("[0-9]+"))
                .hasSize(2);
        lab.powerOff("cs1");
        for (String node : List.of("m1", "m2", "w1", "cs1")) {
            lab.powerOn(node);
        }
        String next = cluster.awaitLeaderAbove(epoch).node();
        try (Lab.TemporaryMount mount = lab.mountTemporarily("client2")) {
            Files.writeString(mount.path().resolve("log"), "after\n", StandardOpenOption.APPEND);
        }

        // The recovery, which reports the risk at its end, first waits for the dead writer's chunk lock.
        Await.until(
                "appends-at-risk",
                Duration.ofMinutes(3),
                () -> lab.agent(next).status().hasProblem("appends-at-risk"));
    }

    private interface Stop {
        void run(FileOutputStream log) throws Exception;
    }

    /** The client's host is switched off last, so that no master sees the end of its mount. */
    private void whileLogIsOpen(Stop stop) throws Exception {
        var out = new FileOutputStream(log.toFile(), true);
        try {
            out.write("before\n".getBytes(UTF_8));
            out.getFD().sync();
            stop.run(out);
        } finally {
            lab.powerOff("client1");
            assertThatThrownBy(out::close).isInstanceOf(IOException.class);
        }
    }

    private String startAndAppend(List<String> nodes) throws Exception {
        for (String node : nodes) {
            lab.powerOn(node);
        }
        String next = cluster.awaitLeaderAbove(epoch).node();
        try (Lab.TemporaryMount mount = lab.mountTemporarily("client2")) {
            Files.writeString(mount.path().resolve("log"), "after\n", StandardOpenOption.APPEND);
            assertThat(mount.path().resolve("log")).hasContent("before\nafter\n");
        }
        Await.until(
                "the end of the recovery",
                Cluster.TIMEOUT,
                () -> lab.history().getLast().hasRecovered());
        return next;
    }

    private void assertPlannedStopWithoutAlarm(String node) throws Exception {
        String history = cluster.mfsha(node, "history").output();
        assertThat(history).doesNotContain("LOST", "unknown", "may be missing");
        assertThat(lab.agent(node).status().hasProblem("appends-at-risk")).isFalse();
        assertThat(lab.history().getLast().reason()).as(history).isEqualTo("planned-stop");
    }
}
