package org.mfsha.lab.nolostchange;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.mfsha.lab.ProcessSelector;
import org.mfsha.lab.control.AgentStatus;
import org.mfsha.lab.control.TakeoverInfo;
import org.mfsha.lab.fixture.Cluster;
import org.mfsha.lab.fixture.WorkloadTests;
import org.mfsha.lab.system.Await;
import org.mfsha.lab.system.Commands;
import org.mfsha.lab.watch.SplitBrainMonitor;

/** Tests takeovers and switchovers under client load. */
@Tag("guarantee")
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class TakeoverLabTest extends WorkloadTests {
    @Tag("moosefs")
    @Test
    @Order(1)
    void hostLossLosesNothingAndHostRejoinsAsHotStandby(@TempDir Path directory) throws Exception {
        AgentStatus successor;
        try (SplitBrainMonitor monitor = SplitBrainMonitor.start(cluster.lab(), directory.resolve("wire"))) {
            cluster.lab().awaitSynchronous(Cluster.TIMEOUT);
            long fault = System.nanoTime();
            cluster.lab().powerOff(leader);

            successor = cluster.awaitLeaderAbove(epoch);
            assertThat(successor.node()).isEqualTo(standby);
            workload.assertNothingLostSince(fault);
            assertThat(monitor.servingSequence().getLast()).isEqualTo(standby);
            assertThat(monitor.overlaps()).as(Cluster.SAFETY_VIOLATION).isEmpty();
        }
        assertThat(lastTakeover())
                .returns(standby, TakeoverInfo::leader)
                .returns(Optional.of(leader), TakeoverInfo::previousLeader)
                .matches(takeover -> takeover.listeningAtEpochMillis() > 0);
        cluster.awaitProblem(standby, "node-unreachable", leader);
        cluster.awaitProblem(standby, "no-hot-standby");

        cluster.restoreSteadyState();

        cluster.awaitNoProblemAbout(standby, leader);
        cluster.awaitStatus(
                standby,
                "that " + leader + " has caught up as a hot standby",
                status -> status.node(leader)
                        .filter(node -> node.hot() && node.role().equals("standby"))
                        .filter(node -> node.positionEpoch() == successor.epoch() && node.lagEntries() < 1000)
                        .isPresent());
        assertThat(cluster.leader()).returns(standby, AgentStatus::node).returns(successor.epoch(), AgentStatus::epoch);
    }

    @Test
    @Order(2)
    @Timeout(400)
    void replacesLeaderThatIsPartitionedForLongerThanItsLease(@TempDir Path directory) throws Exception {
        workload.awaitProgress();
        assertStandbyTakesOver(directory, () -> {
            cluster.lab().cut(leader);
            cluster.awaitLeaderAbove(epoch);
            cluster.lab().heal(leader);
        });
    }

    @Test
    @Order(3)
    void switchoverLosesNothing(@TempDir Path directory) throws Exception {
        assertSwitchoverRequestedOn(leader, directory);
    }

    @Tag("long")
    @Test
    @Order(4)
    void standbyForwardsSwitchoverRequestToLeader(@TempDir Path directory) throws Exception {
        assertSwitchoverRequestedOn(standby, directory);
    }

    @Test
    @Order(5)
    void witnessForwardsSwitchoverRequestToLeader(@TempDir Path directory) throws Exception {
        assertSwitchoverRequestedOn("w1", directory);
    }

    private void assertSwitchoverRequestedOn(String node, Path directory) throws Exception {
        try (SplitBrainMonitor monitor = SplitBrainMonitor.start(cluster.lab(), directory.resolve("wire"))) {
            long fault = System.nanoTime();
            cluster.lab().agent(node).switchover(Optional.of(standby));

            assertThat(cluster.awaitLeaderAbove(epoch).node()).isEqualTo(standby);
            workload.assertNothingLostSince(fault);
            assertThat(monitor.servingSequence()).containsExactly(leader, standby);
            assertThat(monitor.overlaps()).as(Cluster.SAFETY_VIOLATION).isEmpty();
        }
        assertThat(lastTakeover()).returns(List.of(), TakeoverInfo::lost);
    }

    @Tag("moosefs")
    @Test
    @Order(6)
    void losesNothingWhenOnlyMfsmasterIsKilled(@TempDir Path directory) throws Exception {
        try (SplitBrainMonitor monitor = SplitBrainMonitor.start(cluster.lab(), directory.resolve("wire"))) {
            long fault = System.nanoTime();
            cluster.lab().kill(leader, ProcessSelector.MFSMASTER);

            assertThat(cluster.awaitLeaderAbove(epoch).node()).isEqualTo(standby);
            workload.assertNothingLostSince(fault);
            assertThat(monitor.servingSequence().getLast()).isEqualTo(standby);
            assertThat(monitor.overlaps()).as(Cluster.SAFETY_VIOLATION).isEmpty();
        }
        cluster.awaitHot(leader);
    }

    @Test
    @Order(7)
    void openFileRemainsWritableAfterLeaderHostFails() throws Exception {
        Path file = cluster.lab().mount("client1").resolve("open");
        try (FileChannel open = FileChannel.open(file, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE)) {
            write(open, "before");

            cluster.lab().powerOff(leader);
            cluster.awaitLeaderAbove(epoch);

            write(open, " and after");
        }
        assertThat(cluster.lab().mount("client2").resolve("open")).hasContent("before and after");
    }

    private static void write(FileChannel file, String text) throws IOException {
        file.write(ByteBuffer.wrap(text.getBytes(StandardCharsets.US_ASCII)));
        file.force(true);
    }

    @Tag("moosefs")
    @Test
    @Order(8)
    void lockOfRunningClientIsStillHeldAfterMfsmasterIsKilled(@TempDir Path directory) throws Exception {
        String name = Files.createFile(cluster.lab().mount("client1").resolve("locked"))
                .getFileName()
                .toString();
        String pathOnClient1 = cluster.lab().mount("client1").resolve(name).toString();
        String pathOnClient2 = cluster.lab().mount("client2").resolve(name).toString();
        long holder = Commands.start(
                cluster.lab().host("client1").namespace().inside(List.of("flock", "-o", pathOnClient1, "sleep", "600")),
                directory.resolve("holder"));
        Await.until("the lock to be acquired", Cluster.TIMEOUT, () -> !isLockFree(pathOnClient2));

        cluster.lab().kill(leader, ProcessSelector.MFSMASTER);
        cluster.awaitLeaderAbove(epoch);

        assertThat(isLockFree(pathOnClient2)).isFalse();
        Commands.run("kill", Long.toString(holder));
        Await.until("the lock to be released", Cluster.TIMEOUT, () -> isLockFree(pathOnClient2));
    }

    private static boolean isLockFree(String file) throws IOException, InterruptedException {
        return Commands.tryRun(List.of("flock", "-n", file, "true")).exit() == 0;
    }

    private TakeoverInfo lastTakeover() throws IOException, InterruptedException {
        return cluster.lab().history().getLast();
    }
}
