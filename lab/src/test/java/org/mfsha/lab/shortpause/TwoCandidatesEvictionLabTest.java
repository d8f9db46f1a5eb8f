package org.mfsha.lab.shortpause;

import static org.assertj.core.api.Assertions.assertThat;
import static org.mfsha.lab.LockingService.FLOCK;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.mfsha.lab.SmallSite;
import org.mfsha.lab.fixture.Cluster;
import org.mfsha.lab.system.Commands;

/** Tests evictions on a site with two candidates and a witness, where often no switchover is possible. */
@Tag("long")
@Tag("moosefs")
class TwoCandidatesEvictionLabTest extends StalledWriteTests {
    @Override
    protected Cluster startCluster() throws Exception {
        return Cluster.start(
                Cluster.spec().withHosts(2, 1, 0, 2), prepared -> SmallSite.installChunkservers(prepared.lab(), 1));
    }

    @Test
    void evictionOfTheOnlyStandbyUnlocksItsChunk() throws Exception {
        stallWrite(standby);
        cluster.lab().powerOff(standby);

        evict(standby);

        assertServiceRuns("client2");
    }

    /** No chunkserver fails, so mfsmaster has no reason of its own to raise the version. */
    @Test
    void evictionDuringAPauseUnlocksTheChunkAndFencesItsWriter() throws Exception {
        assertThat(cluster.mfsha(leader, "pause")).returns(0, Commands.Result::exit);
        try {
            stallWrite("client2");
            long version = storedVersion();
            cluster.lab().powerOff("client2");

            evict(address("client2"));

            assertServiceRuns("client1");
            assertThat(storedVersion()).as("the chunk's version").isGreaterThan(version);
            assertThat(cluster.chunkservers().placeholders())
                    .noneMatch(server -> server.endpoint().contains(".255:"));
        } finally {
            assertThat(cluster.mfsha(leader, "resume")).returns(0, Commands.Result::exit);
        }
    }

    @Test
    void evictionFailsWhileAMountFromTheVirtualIpKeepsItsLocks() throws Exception {
        try (var mount = cluster.lab().mountTemporarily(leader, "-o", "mfsbind=" + Cluster.VIRTUAL_IP)) {
            running.add(FLOCK.tryStart(cluster.lab().host(leader), mount.path().resolve(name))
                    .orElseThrow());
            cluster.lab().powerOff(leader);
        }
        cluster.awaitProblem(standby, "absent-mount-holds-locks");

        Commands.Result result = cluster.mfsha(standby, "evict", leader, "--yes");

        assertThat(result.exit()).as(result.output()).isOne();
        assertThat(result.output()).contains("may be incomplete", Cluster.VIRTUAL_IP);
        assertLocked(FLOCK);

        evict(leader, "--session", result.output().replaceFirst("(?s).*--session\\s+(\\d+).*", "$1"));

        startServices("client1", FLOCK);
    }
}
