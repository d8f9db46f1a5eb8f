package org.mfsha.linux.guard;

import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.mfsha.linux.Network;

/** Base class for tests of the guard. Creates new network namespaces for each test. */
abstract class GuardFixture {
    static final long LONG_LEASE_MILLIS = 600_000;

    /**
     * A lease that expires during the test. It only has to last until the guard has read the command. A test that acts
     * while the guard is serving uses the long lease and {@link Guard#expireLease}.
     */
    static final long SHORT_LEASE_MILLIS = 2_000;

    static final List<String> SLEEP = List.of("sleep", "1000");

    Network network;

    @BeforeEach
    void createNetwork() throws Exception {
        network = new Network();
    }

    @AfterEach
    void removeNetwork() throws Exception {
        network.close();
    }

    boolean hasVirtualIp() throws Exception {
        return network.hasAddress(network.server(), Network.VIRTUAL_IP);
    }
}
