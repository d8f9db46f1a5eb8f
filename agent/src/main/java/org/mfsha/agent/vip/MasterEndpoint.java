package org.mfsha.agent.vip;

import java.io.IOException;
import java.net.Inet4Address;
import java.net.InetSocketAddress;
import java.time.Duration;
import org.mfsha.moosefs.config.MasterPorts;
import org.mfsha.moosefs.wire.MasterProbe;

/**
 * The address and the ports at which this host's mfsmaster serves. They are fixed while the agent runs.
 *
 * @param address the first virtual IP
 */
public record MasterEndpoint(Inet4Address address, MasterPorts ports) {
    /** Returns the address with mfsmaster's client port. */
    public InetSocketAddress clientEndpoint() {
        return at(ports.clients());
    }

    /** Returns the address with the given port. */
    public InetSocketAddress at(int port) {
        return new InetSocketAddress(address, port);
    }

    /** Connects to this host's mfsmaster. */
    public MasterProbe probeMaster(Duration timeout) throws IOException {
        return MasterProbe.connectLocally(clientEndpoint(), timeout);
    }
}
