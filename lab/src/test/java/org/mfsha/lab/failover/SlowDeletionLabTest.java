package org.mfsha.lab.failover;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.mfsha.lab.Host;
import org.mfsha.lab.HostFaults;
import org.mfsha.lab.HostKind;
import org.mfsha.lab.Lab;
import org.mfsha.lab.ProcessSelector;
import org.mfsha.lab.RequiresLab;
import org.mfsha.lab.SurplusCopies;
import org.mfsha.lab.control.AgentStatus;
import org.mfsha.lab.system.Commands;

/**
 * Tests takeovers while chunkservers are deleting surplus copies from slow disks. The system property
 * {@code mfsha.takeovers} sets the number of host losses, and of switchovers.
 */
@RequiresLab
@Tag("long")
class SlowDeletionLabTest {
    private static final int TAKEOVERS = Integer.getInteger("mfsha.takeovers", 1);
    private static final Duration PER_DELETION = Duration.ofSeconds(5);

    private interface Takeover {
        void run(AgentStatus leader) throws Exception;
    }

    private static void prepare(Cluster cluster) throws IOException {
        HostFaults.enable(cluster.lab());
        for (Host candidate : cluster.lab().hosts(HostKind.CANDIDATE)) {
            Files.write(candidate.etc("mfsexports.cfg"), List.of("* / rw,alldirs,admin,maproot=0:0", "* . rw"));
        }
    }

    private static void assertCopiesSurvive(Cluster cluster, Takeover takeover) throws Exception {
        cluster.restoreSteadyState();
        var surplus = new SurplusCopies(cluster.lab());
        AgentStatus leader = cluster.leader();
        surplus.startDeleting(PER_DELETION);
        takeover.run(leader);
        cluster.awaitLeaderAbove(leader.epoch());
        assertCopiesSurvive(surplus);
    }

    private static void assertCopiesSurvive(SurplusCopies surplus) throws Exception {
        assertThat(surplus.running()).as("deletions that outlast the takeover").isPositive();
        surplus.examineSoon();
        assertThat(surplus.verifyAndRemove()).isEmpty();
    }

    @Test
    @Tag("moosefs")
    @Timeout(value = 20, unit = TimeUnit.MINUTES) // Allows ten repetitions. Every wait has its own timeout.
    void hostLossesAndSwitchoversLeaveEveryFileWithItsGoal() throws Exception {
        try (Cluster cluster = Cluster.start(Cluster.spec().withHosts(2, 1, 3, 1), SlowDeletionLabTest::prepare)) {
            Lab lab = cluster.lab();
            for (int round = 0; round < TAKEOVERS; round++) {
                assertCopiesSurvive(cluster, leader -> lab.powerOff(leader.node()));
                assertCopiesSurvive(cluster, _ -> lab.switchover(Optional.empty()));
            }
        }
    }

    @Test
    void copiesSurviveIfFirewallKeepsCandidatesFromChunkservers() throws Exception {
        try (Cluster cluster = Cluster.start(Cluster.spec().withHosts(2, 1, 2, 1), SlowDeletionLabTest::prepare)) {
            for (String candidate : cluster.candidates()) {
                Commands.Result result = cluster.on(
                        candidate,
                        "nft",
                        "add table ip closed; add chain ip closed out { type filter hook output priority 0; };"
                                + " add rule ip closed out tcp dport 9422 drop");
                assertThat(result.exit()).as(result.output()).isZero();
            }
            assertThat(cluster.mfsha("m2", "doctor").output()).contains("[chunkservers-unreachable]");

            assertCopiesSurvive(cluster, _ -> cluster.lab().switchover(Optional.empty()));
        }
    }

    @Test
    void deletionsOfUnmanagedMasterSurviveAdoptionAndAsynchronousTakeover() throws Exception {
        try (Cluster cluster = Cluster.prepare(Cluster.spec().withHosts(2, 1, 2, 1))) {
            Lab lab = cluster.lab();
            prepare(cluster);
            cluster.setAsynchronous();
            for (Host candidate : lab.hosts(HostKind.CANDIDATE)) {
                Files.writeString(
                        candidate.etc("mfsmaster.cfg"), "REPLICATIONS_DELAY_INIT = 0\n", StandardOpenOption.APPEND);
            }
            var _ = StandaloneMaster.startOnVirtualIp(lab.host("m1"));
            for (String host : List.of("cs1", "cs2", "m1", "m2", "w1")) {
                lab.start(host);
            }
            cluster.awaitNotReady("m1", "m1", "awaiting-adoption");
            cluster.awaitStatus(
                    "m1",
                    "that all nodes are reachable",
                    status -> status.nodes().stream().allMatch(AgentStatus.Node::reachable));
            var surplus = new SurplusCopies(lab);
            surplus.startDeleting(PER_DELETION.multipliedBy(5));

            lab.agent("m1").adopt();
            cluster.restoreSteadyState();
            long epoch = cluster.leader().epoch();
            lab.kill("m1", ProcessSelector.ALL);
            cluster.awaitLeaderAbove(epoch);

            assertCopiesSurvive(surplus);
        }
    }
}
