package org.mfsha.lab.traps;

import java.nio.file.Path;
import org.junit.jupiter.api.BeforeAll;
import org.mfsha.lab.failover.SharedClusterTests;

/** Base class for tests in which two clients access the same files. */
abstract class TwoMountsTests extends SharedClusterTests {
    /** The mount point of client1. */
    Path first;

    /** The mount point of client2. */
    Path second;

    @BeforeAll
    final void mount() throws Exception {
        first = cluster.lab().mount("client1");
        second = cluster.lab().mount("client2");
    }
}
