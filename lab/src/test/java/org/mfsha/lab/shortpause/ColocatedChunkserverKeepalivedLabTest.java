package org.mfsha.lab.shortpause;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.mfsha.lab.Keepalived;
import org.mfsha.lab.fixture.Cluster;

/**
 * Runs {@link ColocatedChunkserverLabTest} with external election, in which the new leader detects the failed host
 * differently.
 */
class ColocatedChunkserverKeepalivedLabTest extends ColocatedChunkserverLabTest {
    @Override
    protected Cluster startCluster() throws Exception {
        return Cluster.start(Cluster.spec().withHosts(2, 0, 2, 2), prepared -> {
            setLongChunkserverWait(prepared);
            prepared.setOnCandidates("ELECTION", "external");
            Keepalived.start(prepared.lab());
        });
    }

    /** Unlike the inherited test, this one is not repeated with MooseFS 3, which plays no part in the election. */
    @Test
    @Timeout(55)
    @Override
    void readsAndWritesDoNotWaitForChunkserverOnFailedHost() throws Exception {
        loseLeaderWithItsChunkserver();
    }
}
