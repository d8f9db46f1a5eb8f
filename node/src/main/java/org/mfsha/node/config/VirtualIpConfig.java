package org.mfsha.node.config;

import java.net.Inet4Address;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * The settings of the virtual IP, at which clients reach the leader. The host name {@code mfsmaster} resolves to it.
 *
 * @param address the virtual IP
 * @param prefixLength the prefix length of its subnet, 1 to 32
 * @param interfaceName the interface to which the virtual IP is added; the loopback interface for a routed virtual IP
 */
public record VirtualIpConfig(Inet4Address address, int prefixLength, String interfaceName) {
    /**
     * The name of the loopback interface, which holds a routed virtual IP (drivers/net/loopback.c, loopback_net_init).
     */
    public static final String LOOPBACK = "lo";

    /**
     * The interface name of an additional virtual IP for which no interface was found. No real interface can have this
     * name.
     */
    public static final String UNKNOWN_INTERFACE = "no interface";

    /**
     * Returns whether the virtual IP is routed: it is outside this host's subnets, so other hosts cannot find it by
     * ARP.
     */
    public boolean isRouted() {
        return interfaceName.equals(LOOPBACK);
    }

    /**
     * Returns the candidate's address in the subnet of the virtual IP, or empty if it has none there. A /32 virtual IP
     * has no subnet, so the candidate's first IPv4 address is returned.
     */
    public Optional<Inet4Address> addressInSubnet(Node candidate) {
        return candidate.addresses().ipv4().stream()
                .filter(nodeAddress ->
                        prefixLength == Integer.SIZE || ConfigChecks.sameNetwork(nodeAddress, address, prefixLength))
                .findFirst();
    }

    /** Returns the virtual IP in CIDR notation, as {@code ip address} prints it: {@code 10.77.0.100/24}. */
    public String cidr() {
        return address.getHostAddress() + "/" + prefixLength;
    }

    /** Returns the virtual IPs in CIDR notation, separated by commas. */
    public static String format(List<VirtualIpConfig> virtualIps) {
        return virtualIps.stream().map(VirtualIpConfig::cidr).collect(Collectors.joining(", "));
    }
}
