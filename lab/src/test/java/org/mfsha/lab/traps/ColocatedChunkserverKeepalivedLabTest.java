package org.mfsha.lab.traps;

import org.mfsha.lab.Keepalived;
import org.mfsha.lab.failover.Cluster;

/** The same cluster with external election, where the new leader learns of the lost host in another way. */
class ColocatedChunkserverKeepalivedLabTest extends ColocatedChunkserverLabTest {
    @Override
    protected Cluster startCluster() throws Exception {
        return Cluster.start(Cluster.spec().withHosts(2, 0, 2, 2), prepared -> {
            waitLongForChunkservers(prepared);
            prepared.setOnCandidates("ELECTION", "external");
            Keepalived.start(prepared.lab());
        });
    }
}
