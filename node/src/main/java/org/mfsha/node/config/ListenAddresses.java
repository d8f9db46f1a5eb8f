package org.mfsha.node.config;

import java.net.Inet6Address;
import java.net.InetAddress;
import java.util.List;
import java.util.stream.Stream;

/**
 * The value of HTTP_LISTEN. Immutable.
 *
 * @param includesCluster whether it has the item {@value #CLUSTER}
 * @param explicit the other items; a wildcard address is always the only item
 */
public record ListenAddresses(boolean includesCluster, List<InetAddress> explicit) {
    static final String CLUSTER = "cluster";

    /** Debian maps the host's own name to 127.0.1.1. */
    private static final List<InetAddress> LOOPBACK = Stream.of("127.0.0.1", "127.0.1.1", "::1")
            .map(InetAddress::ofLiteral)
            .toList();

    public ListenAddresses {
        explicit = List.copyOf(explicit);
    }

    /**
     * Returns the addresses that {@value #CLUSTER} stands for, if it is included: loopback, the virtual IPs, and the
     * node's own addresses, except for global IPv6 addresses, which the internet can often reach. The host need not
     * have all of them at present.
     */
    public List<InetAddress> implied(Config config) {
        Stream<InetAddress> own = config.cluster().self().addresses().all().stream()
                .filter(address -> !(address instanceof Inet6Address) || isUniqueLocal(address));
        return includesCluster
                ? Stream.concat(Stream.concat(LOOPBACK.stream(), own), config.virtualIpAddresses().stream())
                        .distinct()
                        .toList()
                : List.of();
    }

    /** Returns whether an IPv6 address is in fc00::/7 (RFC 4193). */
    private static boolean isUniqueLocal(InetAddress address) {
        return (address.getAddress()[0] & 0xfe) == 0xfc;
    }
}
