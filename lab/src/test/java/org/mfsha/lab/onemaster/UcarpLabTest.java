package org.mfsha.lab.onemaster;

import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.mfsha.lab.Host;
import org.mfsha.lab.Ucarp;
import org.mfsha.lab.fixture.Cluster;
import org.mfsha.lab.system.Commands;

/** Tests external election with ucarp. */
@Tag("guarantee")
class UcarpLabTest extends ExternalElectionLabTests {
    UcarpLabTest() {
        super("ucarp");
    }

    @Override
    List<String> failoverManagerCommand(Host host, int rank) {
        return Ucarp.command(host, rank);
    }

    /**
     * Also adds the virtual IP a second time with a different prefix length, because every instance of the address must
     * be removed.
     */
    @Override
    void moveVirtualIpFrom(Host host, List<Long> pids) throws IOException, InterruptedException {
        host.namespace().ip("address", "add", Cluster.VIRTUAL_IP + "/25", "dev", "eth0");
        Commands.run("kill", "-USR2", pids.getFirst().toString());
    }

    @Override
    String releaseLogMessage() {
        return "switching ucarp to the backup state: mfsha promote: could not promote this node";
    }

    @Tag("long")
    @Test
    void hostReleasesVirtualIpAndAnotherTakesOverWhenUcarpIsKilled() throws Exception {
        Commands.run("kill", "-KILL", failoverManagerPids(leader()).getFirst().toString());

        awaitAnotherServing();
    }
}
