package org.mfsha.agent.vip;

import java.io.IOException;
import org.mfsha.linux.net.HostedNetworks;

/**
 * Announces the virtual IPs after they have moved to this host. Thread-safe.
 *
 * <p>An announcement consists of a gratuitous ARP, which directs packets to the new host, and one bogus ACK (a
 * "tickle") for each connection of the previous leader. The client responds to the tickle, this host's kernel does not
 * know the connection and sends a reset, and the client reconnects immediately instead of after a TCP timeout.
 *
 * <p>The next leader cannot reach clients in this host's {@link HostedNetworks}, so this node tickles them itself when
 * it releases the virtual IP, and its firewall resets them.
 */
public interface Announcements {
    /**
     * Announces the virtual IP now and repeats the announcement several times in the background, as long as the address
     * is assigned to this host.
     */
    void announce();

    /**
     * Repeats the announcement once, for hosts that have missed it. Sends a gratuitous ARP, and unicast ARPs and
     * tickles for a bounded number of the previous leader's connections whose peers have not reconnected. Successive
     * calls take these connections in turn. Does nothing before {@link #announce}, after {@link #stopAnnouncing}, or
     * while this host does not have the virtual IP. A failure is logged.
     */
    void announceAgain();

    /**
     * Stops the announcements and resets the hosted connections in the background. Called when this node is about to
     * stop serving.
     */
    void stopAnnouncing();

    /**
     * Sends a harmless tickle over the loopback interface, so that the first real announcement is not slowed by
     * initialization.
     */
    void warmUp() throws IOException;

    /**
     * Defends the virtual IP against another host's claim by sending a gratuitous ARP, if the address is assigned to
     * this host.
     *
     * @return whether the virtual IP is assigned to this host
     */
    boolean defend() throws IOException;
}
