package org.mfsha.agent.vip;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import org.mfsha.linux.net.FirewallProbe;

/** Lends mfsmaster's ports on a standby to the test of the clients' paths, until a takeover needs them. Thread-safe. */
public interface StandbyPorts {
    /** Listens on one of mfsmaster's ports at another address, without disturbing a takeover. */
    ServerSocket listenForTest(InetSocketAddress local) throws IOException;

    /** See {@link FirewallProbe#isFiltered}. Returns false if the result cannot be read. */
    boolean isFiltered(int port);

    /**
     * Keeps the client port free for mfsmaster: ends the listener of {@link #listenForTest}, and prevents further ones.
     * With several virtual IPs, mfsmaster listens on all addresses, so the firewall then refuses clients at the others.
     * The caller must call {@link #releaseClientPort} even if this method fails.
     */
    void reserveClientPort() throws IOException;

    /**
     * Ends the reservation. May be called at any time after mfsmaster has started to listen, or the takeover has
     * failed. The other addresses stay refused until this node is prepared or tested as a standby again.
     */
    void releaseClientPort();
}
