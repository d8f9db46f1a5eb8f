package org.mfsha.agent.serving.vip;

import java.io.IOException;
import java.net.Inet4Address;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.mfsha.agent.cluster.KnownConnections;
import org.mfsha.agent.cluster.codec.ClientConnection;
import org.mfsha.agent.config.Subnet;
import org.mfsha.agent.config.VirtualIpConfig;
import org.mfsha.linux.net.Firewall;
import org.mfsha.linux.net.FirewallProbe;
import org.mfsha.linux.net.HostedNetworks;
import org.mfsha.linux.net.Listeners;
import org.mfsha.linux.net.TcpConnections;
import org.mfsha.moosefs.config.MasterPorts;
import org.mfsha.moosefs.wire.MasterProbe;

/**
 * Announces the virtual IP after it has moved to this host, and manages the firewall rules for its traffic.
 * Thread-safe.
 *
 * <p>An announcement consists of a gratuitous ARP, which directs packets to the new host, and one bogus ACK (a
 * "tickle") for each connection of the previous leader. The client responds to the tickle, this host's kernel does not
 * know the connection and sends a reset, and the client reconnects immediately instead of after a TCP timeout.
 * <p>With several virtual IPs, all of them are announced and filtered together. Methods that concern one address use
 * the first.
 *
 * <p>The next leader cannot reach clients in this host's {@link HostedNetworks}, so this node tickles them itself when
 * it releases the virtual IP, and its firewall resets them.
 */
public interface VirtualIp extends AutoCloseable {
    /** The number of clients that {@link #recentlyEstablished} lists in a second, on average. */
    int LISTED_PER_SECOND = 100;

    /**
     * Creates an empty nftables table for the virtual IP. No
     * traffic is blocked yet.
     *
     * @param ports the ports of this host's mfsmaster, which are fixed while the agent runs
     */
    static VirtualIp open(List<VirtualIpConfig> configs, MasterPorts ports, KnownConnections knownConnections)
            throws IOException {
        return new HostVirtualIp(configs, ports, knownConnections);
    }

    /** Returns the message to report if the interface of the first virtual IP has no link. */
    Optional<String> linkProblem() throws IOException;

    /** Returns the message to report if the interface of any other virtual IP has no link or is missing. */
    Optional<String> secondaryLinkProblem() throws IOException;

    /** Returns the ports on which mfsmaster listens. */
    MasterPorts ports();

    /** Returns the virtual IP with mfsmaster's client port. */
    InetSocketAddress clientEndpoint();

    /**
     * Checks whether another program is listening on mfsmaster's ports. Must not be called while mfsha's own mfsmaster
     * is listening.
     *
     * @return a message for the operator, or empty if the ports are free
     */
    Optional<String> portsInUse() throws IOException;

    /** Returns whether a program on any host accepts connections at {@link #clientEndpoint}. May take a second. */
    boolean acceptsClients();

    /** Returns whether the given process listens on the client port; see {@link Listeners#tcpPortsOf}. */
    boolean isListening(long pid) throws IOException;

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

    /** Returns the established connections of clients, chunkservers and metaloggers to the virtual IP on this host. */
    List<ClientConnection> established() throws IOException;

    /**
     * Like {@link #established}, for periodic calls. Only the chunkservers are current. The other connections may be
     * out of date by 10 s for each thousand, so that the listing takes a fixed share of time.
     */
    default List<ClientConnection> recentlyEstablished() throws IOException {
        return established();
    }

    /**
     * Sends a harmless tickle over the loopback interface, so that the first real announcement is not slowed by
     * initialization.
     */
    void warmUp() throws IOException;

    /**
     * Installs only {@link Firewall.Rule#SUPPRESS_CLOSE} and blocks no other traffic, because an unmanaged mfsmaster
     * may be serving at the virtual IP on this host.
     */
    void applyNonBlockingRules() throws IOException;

    /** Installs the rules that a serving master needs, ahead of a takeover. */
    void prepareTakeover() throws IOException;

    /**
     * Sets the connections to the local mfsmaster whose peers must not receive a TCP reset from this host's kernel if
     * mfsmaster dies.
     */
    void suppressResetsTo(List<ClientConnection> connections) throws IOException;

    /**
     * Sets the remote hosts that may connect to the metalogger port. The restriction applies from
     * {@link #prepareTakeover} on, so an unmanaged mfsmaster is not affected.
     */
    void allowMetaloggers(List<Subnet> sources) throws IOException;

    /**
     * Immediately denies local users, except for root and the given user, access to the metalogger port of any host.
     */
    void restrictLocalUsers(int uid) throws IOException;

    /**
     * Briefly lets clients notice that mfsmaster closes their connections, as it does when it reloads changed exports
     * (matoclserv.c, matoclserv_reload_sessions, 3.0.117 and 4.59.2). A failure is logged.
     */
    void revealClientCloses();

    /** Reinstalls the firewall rules if they are missing, after {@code nft flush ruleset} or a failed update. */
    void restoreRules() throws IOException;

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

    /** Discards all further messages from mfsmaster to its current clients; see {@link Firewall#mute}. */
    void muteClients() throws IOException;

    /** Listens on one of mfsmaster's ports at another address, without disturbing a takeover. */
    ServerSocket listenForTest(InetSocketAddress local) throws IOException;

    /** See {@link FirewallProbe#isFiltered}. Returns false if the result cannot be read. */
    boolean isFiltered(int port);

    /** Returns whether a client or chunkserver on another host has a working connection to an endpoint of mfsmaster. */
    boolean servesOtherHosts(InetSocketAddress endpoint) throws IOException;

    /** Returns whether mfsmaster is too busy to accept further clients or chunkservers. */
    boolean isOverloaded() throws IOException;

    /** Connects to this host's mfsmaster. */
    default MasterProbe probeMaster(Duration timeout) throws IOException {
        return MasterProbe.connectLocally(clientEndpoint(), timeout);
    }

    /**
     * Blocks incoming traffic from clients and chunkservers before a switchover; replies are still delivered. The rule
     * expires after {@link Firewall#BLOCK_TIMEOUT}.
     */
    void blockClients() throws IOException;

    /**
     * Blocks all clients during an adoption until the new mfsmaster is listening, so that their connections are not
     * refused. A client whose connection is refused sleeps for two seconds (mastercomm.c, 3.0.117).
     *
     * @param orphaned the connections of the killed mfsmaster; the next announcement resets them
     */
    void blockClientsUntilTakeover(List<ClientConnection> orphaned) throws IOException;

    /** Lists the connections to the chunkserver port at all virtual IPs, including those from this host. */
    List<TcpConnections.Connection> chunkserverConnections() throws IOException;

    /** Unblocks the clients after a switchover was cancelled or the new mfsmaster has started to listen. */
    void unblockClients() throws IOException;

    /**
     * Closes the listening sockets of a process that was killed but has not exited yet. The kernel frees its memory
     * first, which takes seconds for a large process.
     * @return whether all ports are free now
     * @throws IOException if the kernel does not support this; the caller must then wait for the exit
     */
    boolean freePorts() throws IOException;

    /**
     * Sends an ARP probe for one of the virtual IPs. Returns empty without probing if the virtual IP is routed, because
     * it is then on the loopback interface.
     *
     * @param timeout how long to wait for a reply
     * @return the MAC address of another host that claims the virtual IP, if any
     */
    Optional<String> probeOwner(VirtualIpConfig probed, Duration timeout) throws IOException;

    /**
     * Waits for an unsolicited ARP claim of the virtual IP, without sending a probe. Returns the sender's MAC address,
     * or empty on timeout.
     */
    Optional<String> nextClaim(Duration timeout) throws IOException;

    /**
     * Defends the virtual IP against another host's claim by sending a gratuitous ARP, if the address is assigned to
     * this host.
     *
     * @return whether the virtual IP is assigned to this host
     */
    boolean defend() throws IOException;

    /** Stops the announcements and deletes the nftables table. */
    @Override
    void close() throws IOException;

    /**
     * Makes the firewall drop the registration of each chunkserver that has one of these addresses. Does nothing if
     * they have not changed.
     */
    void refuseChunkservers(List<Inet4Address> addresses) throws IOException;

    /** Returns the sources of the registrations that the firewall has dropped recently. Can run the nft program. */
    List<Inet4Address> refusedChunkservers() throws IOException;

    /** Makes this host's new connections use its own address as their source, even while it has a virtual IP. */
    void preferOwnAddress() throws IOException;
}
