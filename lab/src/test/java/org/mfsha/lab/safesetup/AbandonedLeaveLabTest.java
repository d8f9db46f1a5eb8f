package org.mfsha.lab.safesetup;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.mfsha.lab.Host;
import org.mfsha.lab.fixture.SharedClusterTests;
import org.mfsha.lab.fixture.StandaloneMaster;

/** Tests {@code mfsha leave} after the operator has let another node take over from an interrupted run. */
@Tag("long")
class AbandonedLeaveLabTest extends SharedClusterTests {
    @Test
    void formerLeaderLeavesWithoutBecomingSecondMaster() throws Exception {
        Host host = cluster.lab().host(leader);
        assertThat(cluster.mfsha(leader, "leave", "--yes", "--master").output()).contains("stop the agent");
        assertThat(cluster.mfsha(leader, "leave", "--cancel").output()).contains("may become the leader again");
        cluster.stopAgent(leader);
        cluster.awaitLeaderAbove(epoch);

        String beforeCommit = cluster.mfsha(leader, "leave").output();
        // These files result from an interruption after the commit point.
        Files.writeString(host.var("mfs/metadata.mfs"), "exported");
        Path config = host.etc("mfsha.cfg");
        Files.move(config, Path.of(config + ".leaving-as-master"));
        String afterCommit = cluster.mfsha(leader, "leave", "--yes", "--master").output();

        assertThat(cluster.lab().hasVirtualIp(leader)).as(afterCommit).isFalse();
        assertThat(afterCommit).contains("do NOT start", "has left the cluster");
        StandaloneMaster.awaitDirectoryOutOfUse(host);
        assertThat(beforeCommit).contains("will not start an mfsmaster");
    }
}
