package org.mfsha.lab.shortpause;

import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.WRITE;
import static org.assertj.core.api.Assertions.assertThat;

import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.mfsha.lab.ProcessSelector;
import org.mfsha.lab.RecoveryWait;
import org.mfsha.lab.fixture.AbsentAppender;
import org.mfsha.lab.fixture.Cluster;
import org.mfsha.lab.system.Await;

/**
 * Tests appends and truncations in a file whose mount misses a takeover. The tests that expect a report of no loss run
 * first: a crash revives the session of a recent unmount, whose reservations are unknown until it is removed.
 */
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@Tag("moosefs")
class AbsentMountLabTest extends RecoveryTests {
    /** The second switchover is that of an agent which is stopped. */
    @Tag("long")
    @Test
    @Order(1)
    void absentMountKeepsItsAppendThroughTwoSwitchovers() throws Exception {
        awaitRecovery();
        String content = AbsentAppender.appendAcross(cluster, "absent.log", () -> {
            cluster.lab().switchover(Optional.empty());
            long interim = cluster.awaitLeaderAbove(epoch).epoch();
            cluster.restoreSteadyState();
            cluster.lab()
                    .processes(standby, ProcessSelector.AGENT)
                    .forEach(
                            agent -> ProcessHandle.of(agent.pid()).orElseThrow().destroy());
            return cluster.awaitLeaderAbove(interim);
        });

        assertThat(content).isEqualTo("012");
        awaitStatusText(leader, "no acknowledged change was lost");
    }

    /** The agent can join only the session of a mount that has registered again under the new exports. */
    @Tag("long")
    @Test
    void absentMountKeepsItsAppendIfTheExportsHaveJustChanged() throws Exception {
        awaitRecovery();
        String content = AbsentAppender.appendAcross(cluster, "exports.log", () -> {
            Files.writeString(cluster.lab().host(leader).etc("mfsexports.cfg"), "10.9.9.9 / ro\n", APPEND);
            assertThat(cluster.mfsha(leader, "apply").exit()).isZero();
            int logStart = cluster.log(standby).length();
            cluster.lab().switchover(Optional.empty());
            assertThat(cluster.log(standby).substring(logStart)).contains("restored the append reservations");
            return cluster.awaitLeaderAbove(epoch);
        });

        assertThat(content).isEqualTo("012");
    }

    @Tag("long")
    @Test
    void absentMountsFileIsReportedAfterACrash() throws Exception {
        awaitRecovery();
        AbsentAppender.appendAcross(cluster, "risk.log", () -> {
            cluster.lab().kill(leader, ProcessSelector.MFSMASTER);
            return cluster.awaitLeaderAbove(epoch);
        });

        awaitReportOf("risk.log");
        assertThat(cluster.mfsha("w1", "history").output()).contains("risk.log (inode ");
        assertThat(cluster.mfsha("w1", "status").output()).doesNotContain("no acknowledged change was lost");
        assertThat(cluster.mfsha("w1", "status", "--json").output()).doesNotContain("risk.log");
    }

    @Tag("long")
    @Test
    void switchoverAfterTheRecoveryFromACrashStillReportsTheAbsentMount() throws Exception {
        awaitRecovery();
        AbsentAppender.appendAcross(cluster, "late.log", () -> {
            cluster.lab().kill(leader, ProcessSelector.MFSMASTER);
            long interim = cluster.awaitLeaderAbove(epoch).epoch();
            cluster.restoreSteadyState();
            Files.readString(second.resolve("late.log")); // Shows the proxy that this mount does not own the lock.
            awaitRecovery();
            cluster.lab().switchover(Optional.empty());
            return cluster.awaitLeaderAbove(interim);
        });

        awaitReportOf("late.log");
    }

    /** The report follows the recovery, which waits for the absent mount's chunk lock although the append does not. */
    private void awaitReportOf(String name) throws Exception {
        RecoveryWait.awaitAgent(cluster.lab(), Duration.ofMinutes(2));
        cluster.awaitProblem("w1", "appends-at-risk", "inode " + Files.getAttribute(second.resolve(name), "unix:ino"));
    }

    @Tag("long")
    @Test
    void switchoverDuringTheRecoveryFromACrashStillWaitsForTheAbsentMount() throws Exception {
        awaitRecovery();
        AbsentAppender.appendAcross(cluster, "unknown.log", () -> {
            cluster.lab().freeze("cs1", CHUNKSERVER); // Prolongs the recovery.
            cluster.lab().kill(leader, ProcessSelector.MFSMASTER);
            long interim = cluster.awaitLeaderAbove(epoch).epoch();
            cluster.restoreSteadyState();
            assertThat(cluster.recovery().active()).isTrue();
            cluster.lab().switchover(Optional.empty());
            thawChunkservers();
            return cluster.awaitLeaderAbove(interim);
        });

        awaitReportOf("unknown.log");
    }

    @Tag("long")
    @Test
    void absentMountSeesATruncationAfterItHasReconnected() throws Exception {
        awaitRecovery();
        Path file = mount("client1", "-o", "mfsattrcacheto=600").resolve("truncated");
        Files.writeString(second.resolve("truncated"), "old");
        try (FileChannel reader = FileChannel.open(file);
                FileChannel writer = FileChannel.open(second.resolve("truncated"), WRITE)) {
            // A takeover within 16 s of the write would invalidate the cache anyway.
            Thread.sleep(Duration.ofSeconds(18));
            assertThat(firstByte(reader)).isEqualTo('o');
            assertThat(reader.size()).isEqualTo(3);
            cluster.dropOutput(
                    leader,
                    "tcp sport 9421 ip daddr " + cluster.lab().host("client1").address());
            writer.truncate(0);
            assertThat(reader.size()).as("the cached length").isEqualTo(3);

            cluster.lab().switchover(Optional.empty());

            Await.until("the new length", Cluster.TIMEOUT, () -> reader.size() == 0);
            assertThat(reader.read(ByteBuffer.allocate(1), 0)).isEqualTo(-1);
        }
    }

    /** MooseFS 3 reports the length of a file to its mounts when the agent reads the file's reservations. */
    @Tag("long")
    @Test
    @Order(1)
    void switchoverSendsNoFileLengthToConnectedMounts() throws Exception {
        awaitRecovery();
        try (FileChannel file = FileChannel.open(first.resolve("connected"), CREATE, APPEND)) {
            append(file, "0").force(true);
            cluster.filterFirst("client1", "input", "tcp sport 9421 @ih,0,32 703 counter"); // FLENG_HAS_CHANGED

            cluster.lab().switchover(Optional.empty());

            awaitStatusText(standby, "no acknowledged change was lost");
            assertThat(cluster.on("client1", "nft", "list table ip fault").output())
                    .contains("counter packets 0 ");
        }
    }

    private void awaitStatusText(String host, String text) throws Exception {
        awaitRecovery();
        Await.until(
                text,
                Cluster.TIMEOUT,
                () -> cluster.mfsha(host, "status").output().contains(text));
    }
}
