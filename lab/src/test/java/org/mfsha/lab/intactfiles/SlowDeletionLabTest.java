package org.mfsha.lab.intactfiles;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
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
import org.mfsha.lab.RequiresLab;
import org.mfsha.lab.SurplusCopies;
import org.mfsha.lab.control.AgentStatus;
import org.mfsha.lab.fixture.Cluster;

/**
 * Tests takeovers while chunkservers are deleting surplus copies from slow disks. The system property
 * {@code mfsha.takeovers} sets the number of host losses, and of switchovers.
 */
@RequiresLab
@Tag("long")
class SlowDeletionLabTest {
    private static final int TAKEOVERS = Integer.getInteger("mfsha.takeovers", 1);

    /** The test ends the deletions long before this time. */
    private static final Duration PER_DELETION = Duration.ofMinutes(10);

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
        cluster.lab().awaitChunkserverDisks(Cluster.TIMEOUT);

        assertThat(surplus.running())
                .as("deletions that outlast the registration")
                .isPositive();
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
}
