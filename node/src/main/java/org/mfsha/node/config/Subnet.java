package org.mfsha.node.config;

import java.net.Inet4Address;
import java.net.InetAddress;
import java.util.Optional;

/**
 * An IPv4 network, or a single host.
 *
 * @param prefixLength 0 to 32
 */
public record Subnet(Inet4Address address, int prefixLength) {
    /** Parses {@code ADDRESS} or {@code ADDRESS/PREFIX}, without a DNS lookup. */
    static Optional<Subnet> parse(String text) {
        String[] parts = text.split("/", 2);
        Optional<Long> prefix = ValueType.parseLong(parts.length == 2 ? parts[1] : "32")
                .filter(bits -> bits >= 0 && bits <= Integer.SIZE);
        return ValueType.parseIpv4(parts[0])
                .flatMap(address -> prefix.map(bits -> new Subnet(address, bits.intValue())));
    }

    /** Returns whether the address is in this network. */
    public boolean contains(InetAddress other) {
        return other instanceof Inet4Address ipv4 && ConfigChecks.sameNetwork(address, ipv4, prefixLength);
    }

    /** Returns the network in CIDR notation. */
    @Override
    public String toString() {
        return address.getHostAddress() + "/" + prefixLength;
    }
}
