package org.mfsha.agent.vip;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.List;
import org.mfsha.agent.network.messages.ClientConnection;
import org.mfsha.linux.net.TcpConnections;

/** Lists the TCP connections to this host's mfsmaster at the virtual IPs. Thread-safe. */
public interface MasterConnections {
    /** The number of clients that {@link #recentlyEstablished} lists in a second, on average. */
    int LISTED_PER_SECOND = 100;

    /** Returns the established connections of clients, chunkservers and metaloggers to the virtual IP on this host. */
    List<ClientConnection> established() throws IOException;

    /**
     * Like {@link #established}, for periodic calls. Only the chunkservers are current. The other connections may be
     * out of date by 10 s for each thousand, so that the listing takes a fixed share of time.
     */
    default List<ClientConnection> recentlyEstablished() throws IOException {
        return established();
    }

    /** Lists the connections to the chunkserver port at all virtual IPs, including those from this host. */
    List<TcpConnections.Connection> chunkserverConnections() throws IOException;

    /** Returns whether a client or chunkserver on another host has a working connection to an endpoint of mfsmaster. */
    boolean servesOtherHosts(InetSocketAddress endpoint) throws IOException;

    /** Returns whether mfsmaster is too busy to accept further clients or chunkservers. */
    boolean isOverloaded() throws IOException;
}
