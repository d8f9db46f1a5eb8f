package org.mfsha.lab.nolostchange;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Optional;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.mfsha.lab.MooseFs;
import org.mfsha.lab.ProcessSelector;
import org.mfsha.lab.RequiresLab;
import org.mfsha.lab.control.AgentStatus;
import org.mfsha.lab.fixture.ClientWorkload;
import org.mfsha.lab.fixture.Cluster;
import org.mfsha.lab.system.Await;
import org.mfsha.lab.system.Commands;

/** Tests that a candidate keeps the second copy while it loads. A wrapper of mfsmaster makes the load last at will. */
@RequiresLab
class LoadingStandbyLabTest {
    @TempDir
    private Path directory;

    @AutoClose
    private Cluster cluster;

    private Path hold;
    private String first;
    private String second;

    @BeforeEach
    void start() throws Exception {
        hold = directory.resolve("hold");
        Path wrapper = Files.writeString(directory.resolve("mfsmaster"), """
                #!/bin/sh
                case " $* " in *" -a "*) while [ -e '%s' ]; do sleep 0.1; done ;; esac
                exec '%s' "$@"
                """.formatted(
                        hold, MooseFs.selected().program("mfsmaster")));
        Files.setPosixFilePermissions(wrapper, PosixFilePermissions.fromString("rwxr-xr-x"));
        cluster = Cluster.start(Cluster.spec().withMasterProgram(wrapper));
        first = cluster.leader().node();
        second = cluster.otherCandidate(first);
    }

    /** Waits until a candidate acknowledges changes although it has not loaded its replica. */
    private void awaitLoading(String candidate) throws Exception {
        cluster.awaitStatus(
                cluster.otherCandidate(candidate),
                "that " + candidate + " is loading",
                status -> status.isLeader()
                        && status.synchronous().contains(candidate)
                        && status.isNotReady(candidate, "no-replica"));
    }

    /** Cuts the leader's power while the other candidate is loading, and then lets the load finish. */
    private void assertLoadingNodeLosesNothing(String loading, ClientWorkload workload, long since) throws Exception {
        String leader = cluster.otherCandidate(loading);
        awaitLoading(loading);
        workload.awaitProgress();
        AgentStatus status = cluster.leader();
        assertThat(status.synchronous()).containsExactly(loading);
        assertThat(status.node(loading).orElseThrow().hot()).isFalse();

        cluster.lab().powerOff(leader);
        Files.delete(hold);

        assertThat(cluster.awaitLeaderAbove(status.epoch()).node()).isEqualTo(loading);
        workload.assertNothingLostSince(since);
    }

    @Test
    void formerLeaderTakesOverWithEntriesThatItStoredWhileLoading() throws Exception {
        try (var workload = new ClientWorkload(cluster)) {
            long start = System.nanoTime();
            Files.createFile(hold);
            cluster.lab().switchover(Optional.of(second));
            assertThat(cluster.lab().agent(second).status().synchronous())
                    .as("the standbys when the command reports success")
                    .containsExactly(first);
            assertLoadingNodeLosesNothing(first, workload, start);
        }
    }

    @Tag("long")
    @Test
    void storedEntriesSurviveRestartsOfTheAgent() throws Exception {
        try (var workload = new ClientWorkload(cluster)) {
            long start = System.nanoTime();
            Files.createFile(hold);
            cluster.lab().switchover(Optional.of(second));
            workload.awaitProgress();
            cluster.stopAgent(first);
            cluster.lab().start(first);
            assertLoadingNodeLosesNothing(first, workload, start);
        }
    }

    @Tag("long")
    @Test
    void deposedLeaderLeavesOutItsDivergedEntries() throws Exception {
        try (var workload = new ClientWorkload(cluster)) {
            long start = System.nanoTime();
            long epoch = cluster.leader().epoch();
            Files.createFile(hold);
            cluster.lab().cut(first);
            cluster.awaitLeaderAbove(epoch);
            cluster.lab().heal(first);
            assertLoadingNodeLosesNothing(first, workload, start);
        }
    }

    @Tag("long")
    @Test
    void nodeWithoutMetadataStoresEntriesAfterTheDownload() throws Exception {
        try (var workload = new ClientWorkload(cluster)) {
            long start = System.nanoTime();
            Files.createFile(hold);
            cluster.stopAgent(second);
            Commands.run(
                    "rm", "-r", cluster.lab().host(second).var("mfsha/replicas").toString());
            cluster.lab().start(second);
            assertLoadingNodeLosesNothing(second, workload, start);
        }
    }

    @Tag("long")
    @Test
    void standbyWhoseMasterWasKilledStoresEntriesWhileItLoadsADownload() throws Exception {
        try (var workload = new ClientWorkload(cluster)) {
            long start = System.nanoTime();
            Files.createFile(hold);
            cluster.lab().kill(second, ProcessSelector.MFSMASTER);
            assertLoadingNodeLosesNothing(second, workload, start);
        }
    }

    @Tag("long")
    @Test
    void killedLoadDoesNotInterruptReplication() throws Exception {
        try (var workload = new ClientWorkload(cluster)) {
            long start = System.nanoTime();
            Files.createFile(hold);
            cluster.lab().switchover(Optional.of(second));
            awaitLoading(first);
            Await.until(
                    "a load to kill", Cluster.TIMEOUT, () -> cluster.lab().kill(first, ProcessSelector.MFSMASTER) > 0);
            cluster.awaitLog(first, "building a replica from " + second);
            assertThat(cluster.log(first)).contains("(signal 9)").doesNotContain("no longer storing");
            assertLoadingNodeLosesNothing(first, workload, start);
        }
    }
}
