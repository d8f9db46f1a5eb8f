package org.mfsha.lab.failover;

import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.mfsha.lab.RequiresLab;
import org.mfsha.lab.control.AgentStatus;

/**
 * Base class for tests that share one cluster. Before each test, the cluster is restored to a steady state regardless
 * of what the previous test did: all nodes are up, there is a leader, and all other candidates are hot standbys.
 */
@RequiresLab
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
public abstract class SharedClusterTests {
    /** Temporary directory shared by all tests of the class. */
    protected Path directory;

    @AutoClose
    protected Cluster cluster;

    /** The leader at the start of the test. */
    protected String leader;

    /** The first candidate other than the leader. It is a hot standby at the start of the test. */
    protected String standby;

    /** The leader's epoch at the start of the test. */
    protected long epoch;

    /** Starts the cluster. By default it has two candidates, a witness, two chunkservers and two clients. */
    protected Cluster startCluster() throws Exception {
        return Cluster.start(Cluster.spec());
    }

    @BeforeAll
    final void start(@TempDir Path temporary) throws Exception {
        directory = temporary;
        cluster = startCluster();
    }

    @BeforeEach
    protected final void resetSharedCluster() throws IOException, InterruptedException, TimeoutException {
        cluster.restoreSteadyState();
        AgentStatus status = cluster.leader();
        leader = status.node();
        standby = cluster.otherCandidate(leader);
        epoch = status.epoch();
    }
}
