package org.mfsha.agent.config;

import java.net.Inet4Address;
import java.util.Optional;

/**
 * The address under which clients find the leader ({@code mfsmaster} resolves to it).
 *
 * @param address the shared address
 * @param prefixLength of its network, 1 to 32
 * @param interfaceName the interface that gets it; the loopback interface where routers bring packets to it
 */
public record AddressConfig(Inet4Address address, int prefixLength, String interfaceName) {
    /** The interface of an address to which routers bring packets (drivers/net/loopback.c, loopback_net_init). */
    public static final String LOOPBACK = "lo";

    /** Whether it is in no network of this host: neighbours cannot find it by ARP. */
    public boolean isRouted() {
        return interfaceName.equals(LOOPBACK);
    }

    /** A candidate's address in the clients' network; empty when the nodes have none there. A /32 names no network: then the first. */
    public Optional<Inet4Address> beside(Node candidate) {
        return candidate.addresses().ipv4().stream()
                .filter(own -> prefixLength == Integer.SIZE || ConfigChecks.sameNetwork(own, address, prefixLength))
                .findFirst();
    }

    /** As {@code ip address} writes it: {@code 10.77.0.100/24}. */
    public String cidr() {
        return address.getHostAddress() + "/" + prefixLength;
    }
}
