package org.mfsha.node.config;

import java.net.Inet4Address;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The IP addresses of one node, one per network, written as {@code 10.77.0.11+192.168.7.11+fd00::11}. Immutable.
 *
 * @param all one to three distinct unicast addresses, in the configured order
 */
public record Addresses(List<InetAddress> all) {
    private static final int MAX_ADDRESSES = 3;
    private static final Pattern ZEROS = Pattern.compile("(^|:)0(:0)+(:|$)");

    public Addresses {
        all = List.copyOf(all);
        if (all.isEmpty() || all.size() > MAX_ADDRESSES || Set.copyOf(all).size() < all.size()) {
            throw new IllegalArgumentException("a node must have 1 to " + MAX_ADDRESSES + " distinct addresses");
        }
        all.forEach(Addresses::requireUnicast);
    }

    /**
     * Parses the format produced by {@link #toString}, without DNS lookups.
     *
     * @throws IllegalArgumentException if the text is invalid; the message gives the reason
     */
    public static Addresses parse(String text) {
        return new Addresses(Stream.of(text.split("\\+", -1))
                .map(String::strip)
                .map(part -> parseLiteral(part)
                        .orElseThrow(() -> new IllegalArgumentException("'" + part + "' is not a valid IP address")))
                .toList());
    }

    private static void requireUnicast(InetAddress address) {
        // A link-local IPv6 address needs an interface name, which differs from host to host.
        if (address.isAnyLocalAddress()
                || address.isMulticastAddress()
                || (address instanceof Inet6Address && address.isLinkLocalAddress())) {
            throw new IllegalArgumentException(
                    format(address) + " is a wildcard, multicast or link-local address and cannot identify a node");
        }
    }

    /** Parses a dotted IPv4 address, or an IPv6 address without brackets or zone. Performs no DNS lookup. */
    public static Optional<InetAddress> parseLiteral(String text) {
        if (!text.matches("\\d{1,3}(\\.\\d{1,3}){3}|\\p{XDigit}*:[\\p{XDigit}:]+")) {
            return Optional.empty();
        }
        try {
            return Optional.of(InetAddress.ofLiteral(text));
        } catch (IllegalArgumentException _) {
            return Optional.empty();
        }
    }

    /** Formats an address in the compressed form that {@code ip} and browsers use (RFC 5952, 4.2). */
    public static String format(InetAddress address) {
        String uncompressed = address.getHostAddress();
        return ZEROS.matcher(uncompressed)
                .results()
                .max(Comparator.comparingInt((MatchResult zeros) ->
                                zeros.group().replace(":", "").length())
                        .thenComparingInt(zeros -> -zeros.start()))
                .map(zeros -> uncompressed.substring(0, zeros.start()) + "::" + uncompressed.substring(zeros.end()))
                .orElse(uncompressed);
    }

    /** Returns the IPv4 addresses, the only ones that MooseFS can use. */
    public List<Inet4Address> ipv4() {
        return all.stream()
                .filter(Inet4Address.class::isInstance)
                .map(Inet4Address.class::cast)
                .toList();
    }

    /** Returns the first IPv6 address, at which an IPv6-only node reaches this node. */
    public Optional<InetAddress> firstIpv6() {
        return all.stream().filter(Inet6Address.class::isInstance).findFirst();
    }

    public boolean hasIpv6() {
        return firstIpv6().isPresent();
    }

    /**
     * Returns the first IPv4 address, or the first address if there is no IPv4 address. The primary address does not
     * change while the node is a member of the cluster.
     */
    public InetAddress primary() {
        return ipv4().isEmpty() ? all.getFirst() : ipv4().getFirst();
    }

    /** Returns whether the two nodes have an IP version in common. */
    public boolean canReach(Addresses other) {
        return (!ipv4().isEmpty() && !other.ipv4().isEmpty()) || (hasIpv6() && other.hasIpv6());
    }

    /** Returns one socket address with the given port for each address. */
    public List<InetSocketAddress> withPort(int port) {
        return all.stream().map(address -> new InetSocketAddress(address, port)).toList();
    }

    @Override
    public String toString() {
        return all.stream().map(Addresses::format).collect(Collectors.joining("+"));
    }
}
