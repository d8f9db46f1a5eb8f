package org.mfsha.agent.vip;

import java.io.IOException;
import java.net.Inet4Address;
import java.time.Duration;
import java.util.Optional;
import org.mfsha.node.config.VirtualIpConfig;

/** Examines the network links of the virtual IPs, and finds other hosts that claim them. Thread-safe. */
public interface VirtualIpLinks {
    /** Returns whether an interface of this host has an address. */
    boolean hasAddress(Inet4Address address);

    /** Returns the message to report if the interface of the first virtual IP has no link. */
    Optional<String> linkProblem() throws IOException;

    /** Returns the message to report if the interface of any other virtual IP has no link or is missing. */
    Optional<String> secondaryLinkProblem() throws IOException;

    /** Returns whether a program on any host accepts clients at the first virtual IP. May take a second. */
    boolean acceptsClients();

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
}
