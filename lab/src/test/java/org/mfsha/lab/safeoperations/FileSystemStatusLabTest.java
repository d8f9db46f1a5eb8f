package org.mfsha.lab.safeoperations;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.FileOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.mfsha.lab.ClientTools;
import org.mfsha.lab.Host;
import org.mfsha.lab.HostKind;
import org.mfsha.lab.Lab;
import org.mfsha.lab.ProcessSelector;
import org.mfsha.lab.RequiresLab;
import org.mfsha.lab.SmallSite;
import org.mfsha.lab.fixture.Cluster;
import org.mfsha.lab.system.Await;
import org.mfsha.moosefs.wire.MasterProbe;

/** Tests what the status reports about chunkservers, mounts and chunks. */
@RequiresLab
@Tag("long")
@Timeout(value = 90, unit = TimeUnit.MINUTES) // Allows an hour of work. Every wait has its own timeout.
class FileSystemStatusLabTest {
    /** By default, one pass of mfsmaster over all chunks. */
    private static final Duration WORK =
            Duration.ofSeconds(Long.getLong("mfsha.workSeconds", Cluster.CHUNK_LOOP.toSeconds()));

    private static final Map<String, String> CLASSES = Map.of(
            "apart",
            "-m S -K A,B",
            "lazy",
            "-C A -K A,C",
            "either",
            "-K A+B,C",
            "scratch",
            "-K *",
            "triple",
            "-C A,B -K 3*");

    /** Each host has two chunkservers with one label, and CHUNKS_UNIQUE_MODE is not set. */
    private static void installLabelledChunkservers(Cluster cluster) throws IOException, InterruptedException {
        char label = 'A';
        for (Host host : cluster.lab().hosts(HostKind.CANDIDATE)) {
            cluster.lab().installChunkserver(host.name());
            cluster.lab().installChunkserver(host.name());
            append(host.etc("mfschunkserver.cfg"), "LABELS = " + label);
            append(host.etc("mfschunkserver2.cfg"), "LABELS = " + label);
            append(host.etc("mfsmaster.cfg"), "CHUNKS_LOOP_MIN_TIME = " + Cluster.CHUNK_LOOP.toSeconds());
            Path exports = host.etc("mfsexports.cfg");
            Files.writeString(exports, Files.readString(exports).replace("alldirs,maproot", "alldirs,admin,maproot"));
            label++;
        }
    }

    private static void append(Path file, String line) throws IOException {
        Files.writeString(file, line + "\n", StandardOpenOption.APPEND);
    }

    @Test
    void ordinaryWorkWithStorageClassesAndLabelsRaisesNoWarning() throws Exception {
        try (Cluster cluster = Cluster.start(
                Cluster.spec().withHosts(3, 0, 0, 1), FileSystemStatusLabTest::installLabelledChunkservers)) {
            Lab lab = cluster.lab();
            lab.awaitChunkserverDisks(Cluster.TIMEOUT);
            var tools = new ClientTools(lab.host("client1"));
            for (var each : CLASSES.entrySet()) {
                Path directory = Files.createDirectory(lab.mount("client1").resolve(each.getKey()));
                tools.createStorageClass(each.getKey(), each.getValue().split(" ", -1));
                tools.run("mfssetsclass", each.getKey(), directory.toString());
            }
            Files.writeString(lab.mount("client1").resolve("apart/first"), "data");
            for (String node : cluster.candidates()) {
                cluster.awaitStatus(
                        node,
                        "no problem",
                        status -> !status.recovering() && status.problems().isEmpty());
                cluster.awaitOutput(node, "status", "Redundant:  yes");
            }

            long deadline = System.nanoTime() + WORK.toNanos();
            for (int round = 0; System.nanoTime() - deadline < 0; round++) {
                work(lab, round);
                // mfsmaster adds the second copy as soon as a write ends, so each attempt starts another chunk.
                try (var out = new FileOutputStream(lab.mount("client1") + "/lazy/unfinished")) {
                    Await.until("a chunk without its second copy", Cluster.TIMEOUT, () -> {
                        out.getChannel().position(out.getChannel().position() + (64 << 20));
                        out.write(new byte[1 << 16]);
                        return lab.queryMaster(Cluster.TIMEOUT, MasterProbe::chunkProgress)
                                        .endangeredChunks()
                                > 0;
                    });
                    assertNoWarning(cluster);
                }
            }

            cluster.awaitOutput("m3", "status", "Chunkservers: 6 connected\nMounts:       1 connected\n");
            cluster.awaitOutput("m3", "status", "with one copy by design");
        }
    }

    private static void assertNoWarning(Cluster cluster) throws Exception {
        for (String node : cluster.candidates()) {
            assertThat(cluster.lab().agent(node).poll().orElseThrow().problems())
                    .isEmpty();
            String url = "http://" + cluster.lab().host(node).address() + ":9431/redundant";
            assertThat(cluster.on(node, "curl", "-si", url).output()).contains(" 200 ");
        }
    }

    /** Creates, replaces, appends to and reads files of each class, and sometimes mounts and unmounts. */
    private static void work(Lab lab, int round) throws Exception {
        for (String name : CLASSES.keySet()) {
            Path directory = lab.mount("client1").resolve(name);
            Path file = Files.writeString(directory.resolve("file" + round % 20), "round " + round);
            Files.writeString(
                    directory.resolve("log"),
                    Files.readString(file),
                    StandardOpenOption.CREATE,
                    StandardOpenOption.APPEND);
        }
        if (round % 20 == 0) {
            try (var mount = lab.mountTemporarily("client1")) {
                Files.delete(mount.path().resolve("apart/log"));
            }
        }
    }

    @Test
    void witnessNamesAStoppedChunkserverAndRefusedMounts() throws Exception {
        try (Cluster cluster = Cluster.start(
                Cluster.spec().withHosts(2, 1, 0, 1), prepared -> SmallSite.installChunkservers(prepared.lab(), 1))) {
            Lab lab = cluster.lab();
            lab.awaitChunkserverDisks(Cluster.TIMEOUT);
            Files.writeString(lab.mount("client1").resolve("file"), "data");
            String leader = cluster.leader().node();
            String standby = cluster.otherCandidate(leader);
            Path exports = lab.host(leader).etc("mfsexports.cfg");
            String correct = Files.readString(exports);

            lab.kill(standby, new ProcessSelector.Named("mfschunkserver"));
            Files.writeString(exports, "10.78.0.0/24 / rw,alldirs,maproot=0\n");
            assertThat(cluster.mfsha(leader, "apply", "--allow-outage").exit()).isZero();

            cluster.awaitProblem("w1", "chunkservers-disconnected", standby + ":9422");
            cluster.awaitProblem("w1", "all-mounts-refused", mountName(lab, "client1"));
            assertThat(cluster.mfsha("w1", "status").output())
                    .contains("[chunks-endangered] " + standby + ": 1 chunk", "0 connected, 1 REFUSED");
            assertThat(cluster.mfsha(leader, "doctor").output()).contains("[all-mounts-refused]");
            String url = "http://" + lab.host(leader).address() + ":9431/readyz";
            assertThat(cluster.on(leader, "curl", "-si", url).output()).contains(" 503 ");

            Files.writeString(exports, correct);
            assertThat(cluster.mfsha(leader, "apply").exit()).isZero();
            cluster.awaitNoProblem("w1", "all-mounts-refused");
        }
    }

    @Test
    void mountThatMissesATakeoverIsNamedUntilItIsRecovered() throws Exception {
        try (Cluster cluster = Cluster.start(Cluster.spec().withHosts(2, 1, 1, 1))) {
            Lab lab = cluster.lab();
            lab.awaitChunkserverDisks(Cluster.TIMEOUT);
            try (var log =
                    new FileOutputStream(lab.mount("client1").resolve("log").toFile(), true)) {
                log.write(1);
                log.getFD().sync();
                cluster.awaitOutput("w1", "status", "Mounts:       1 connected");
                lab.cut("client1");
                try {
                    lab.kill(cluster.leader().node(), ProcessSelector.MFSMASTER);
                    cluster.awaitOutput("w1", "history", mountName(lab, "client1") + " did not reconnect");
                    cluster.awaitOutput("w1", "status", "0 connected, 1 absent");
                } finally {
                    lab.heal("client1");
                }

                for (String command : List.of("history", "status")) {
                    Await.until(
                            "the " + command + " to drop the mount",
                            Cluster.TIMEOUT,
                            () -> !cluster.mfsha("w1", command).output().contains("not reconnect"));
                }
            }
        }
    }

    private static String mountName(Lab lab, String client) throws IOException {
        return lab.host(client).address() + ":" + lab.host(client).mountPoint();
    }
}
