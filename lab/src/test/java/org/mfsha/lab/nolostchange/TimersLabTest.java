package org.mfsha.lab.nolostchange;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.mfsha.lab.Host;
import org.mfsha.lab.MooseFs;
import org.mfsha.lab.ProcessSelector;
import org.mfsha.lab.fixture.BackdatedMaster;
import org.mfsha.lab.fixture.Cluster;
import org.mfsha.lab.fixture.SharedClusterTests;
import org.mfsha.lab.system.Await;
import org.mfsha.lab.system.Commands;

/** Tests state that mfsmaster's timers maintain, after a takeover by a standby whose process started long ago. */
@Tag("long")
class TimersLabTest extends SharedClusterTests {
    private static final int AGE_SECONDS = 1_000;

    /** Longer than the two minutes for which a new master keeps every session. */
    private static final Duration SUSTAIN_TIME = Duration.ofSeconds(160);

    /** mfsmaster deletes sessions every ten seconds, and notices a dead mount at once. */
    private static final Duration EXPIRY_TOLERANCE = Duration.ofSeconds(20);

    /** Longer than the tolerance, and than the interval at which a standby of MooseFS 3 lists the sessions. */
    private static final Duration UNTIL_TAKEOVER = Duration.ofSeconds(35);

    @Override
    protected Cluster startCluster() throws Exception {
        Path supervisor = MooseFs.selected().program("mfssupervisor");
        if (Files.exists(supervisor)) { // The agent expects it next to mfsmaster.
            Files.copy(supervisor, directory.resolve("mfssupervisor"), StandardCopyOption.COPY_ATTRIBUTES);
        }
        return Cluster.start(
                Cluster.spec()
                        .withHosts(2, 1, 1, 2)
                        .withMasterProgram(BackdatedMaster.mfsmaster(directory, AGE_SECONDS)),
                prepared -> {
                    for (String candidate : prepared.candidates()) {
                        Host host = prepared.lab().host(candidate);
                        Files.write(host.etc("mfsexports.cfg"), List.of("* / rw,alldirs,admin,maproot=0:0"));
                        Files.write(
                                host.etc("mfsmaster.cfg"),
                                List.of("SESSION_SUSTAIN_TIME = " + SUSTAIN_TIME.toSeconds()),
                                StandardOpenOption.APPEND);
                    }
                });
    }

    @Tag("moosefs")
    @Test
    @Timeout(300)
    void takeoverDoesNotRenewLockOfDeadClient() throws Exception {
        Path file = Files.createFile(cluster.lab().mount("client1").resolve("image"));
        Path deadMount = cluster.lab().mount("client2");
        long holder = Commands.start(
                List.of("flock", "--no-fork", deadMount.resolve("image").toString(), "sleep", "300"),
                directory.resolve("holder.log"));
        try {
            Await.until("the lock to be acquired", Cluster.TIMEOUT, () -> !isFree(file));
            assertThat(cluster.lab().kill("client2", new ProcessSelector.Named("mfsmount")))
                    .isPositive();
        } finally {
            Commands.run("kill", Long.toString(holder));
        }
        long diedAt = System.nanoTime();

        TimeUnit.NANOSECONDS.sleep(UNTIL_TAKEOVER.toNanos()); // The passing of time is the subject of the test.
        switchOver();
        assertThat(isFree(file))
                .as("the lock is free before its session has expired")
                .isFalse();

        Duration remaining = SUSTAIN_TIME.plus(EXPIRY_TOLERANCE).minusNanos(System.nanoTime() - diedAt);
        Await.until("the session of the dead client to expire", remaining, () -> isFree(file));
    }

    @Test
    void realSizeSurvivesSwitchoverAfterStorageClassHasChanged() throws Exception {
        assumeTrue(Files.exists(program("mfssupervisor")), "MooseFS 3 saves its metadata only on the hour");
        Path mount = cluster.lab().mount("client1");
        Path parent = Files.createDirectory(mount.resolve("parent"));
        Path file = Files.writeString(parent.resolve("file"), "data");
        tool("mfscreatesclass", "-M", mount, "-K", "3", "changing");
        tool("mfssetsclass", "changing", file);
        long withThreeCopies = realSize(parent);
        int offset = cluster.log(standby).length();

        tool("mfsmodifysclass", "-M", mount, "-K", "2", "changing");
        realSize(file); // Corrects the file on the leader, as its loop over all files would within an hour.
        assertThat(realSize(parent)).isPositive().isEqualTo(withThreeCopies / 3 * 2);
        Await.until(
                "a new standby",
                Cluster.TIMEOUT,
                () -> cluster.log(standby).substring(offset).contains("hot standby is loaded"));
        cluster.restoreSteadyState();
        switchOver();

        assertThat(realSize(parent)).isEqualTo(withThreeCopies / 3 * 2);
    }

    private void switchOver() throws Exception {
        cluster.lab().switchover(Optional.of(standby));
        cluster.awaitLeaderAbove(epoch);
    }

    private long realSize(Path path) throws IOException, InterruptedException {
        return Long.parseLong(tool("mfsdirinfo", "-n", "-r", path).strip().split("\\s+", 2)[0]);
    }

    private Path program(String name) throws IOException {
        return cluster.lab().host("client1").moosefs().program(name);
    }

    private String tool(String name, Object... arguments) throws IOException, InterruptedException {
        List<String> command = new ArrayList<>(List.of(program(name).toString()));
        for (Object argument : arguments) {
            command.add(argument.toString());
        }
        Commands.Result result =
                Commands.tryRun(cluster.lab().host("client1").namespace().inside(command));
        assertThat(result.exit()).as(result.output()).isZero();
        return result.output();
    }

    private static boolean isFree(Path file) throws IOException, InterruptedException {
        Commands.Result result = Commands.tryRun(List.of("flock", "-n", "-E", "9", file.toString(), "true"));
        assertThat(result.exit()).as(result.output()).isIn(0, 9);
        return result.exit() == 0;
    }
}
