package org.mfsha.agent.config;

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
 * The addresses of one node, one for each of its networks: {@code 10.77.0.11+192.168.7.11+fd00::11}. Immutable.
 *
 * @param all one to three different ones, in the administrator's order
 */
public record Addresses(List<InetAddress> all) {
    private static final int MOST = 3;
    private static final Pattern ZEROS = Pattern.compile("(^|:)0(:0)+(:|$)");

    public Addresses {
        all = List.copyOf(all);
        if (all.isEmpty() || all.size() > MOST || Set.copyOf(all).size() < all.size()) {
            throw new IllegalArgumentException("a node has 1 to " + MOST + " different addresses");
        }
    }

    /**
     * Reads what {@link #toString} writes; never asks a name server.
     *
     * @throws IllegalArgumentException saying what is wrong
     */
    public static Addresses parse(String text) {
        return new Addresses(Stream.of(text.split("\\+", -1))
                .map(String::strip)
                .map(Addresses::ofNode)
                .toList());
    }

    private static InetAddress ofNode(String text) {
        InetAddress address =
                literal(text).orElseThrow(() -> new IllegalArgumentException("'" + text + "' is no address"));
        // A link-local one needs the name of an interface, which differs from host to host.
        if (address.isAnyLocalAddress()
                || address.isMulticastAddress()
                || (address instanceof Inet6Address && address.isLinkLocalAddress())) {
            throw new IllegalArgumentException(text + " does not name one host for all nodes");
        }
        return address;
    }

    /** An IPv4 address in dotted form, or an IPv6 address without brackets and zone; never asks a name server. */
    public static Optional<InetAddress> literal(String text) {
        if (!text.matches("\\d{1,3}(\\.\\d{1,3}){3}|\\p{XDigit}*:[\\p{XDigit}:]+")) {
            return Optional.empty();
        }
        try {
            return Optional.of(InetAddress.ofLiteral(text));
        } catch (IllegalArgumentException _) {
            return Optional.empty();
        }
    }

    /** An address as {@code ip} and browsers write it (RFC 5952, 4.2). */
    public static String text(InetAddress address) {
        String whole = address.getHostAddress();
        return ZEROS.matcher(whole)
                .results()
                .max(Comparator.comparingInt((MatchResult zeros) ->
                                zeros.group().replace(":", "").length())
                        .thenComparingInt(zeros -> -zeros.start()))
                .map(zeros -> whole.substring(0, zeros.start()) + "::" + whole.substring(zeros.end()))
                .orElse(whole);
    }

    /** Those that MooseFS can use. */
    public List<Inet4Address> ipv4() {
        return all.stream()
                .filter(Inet4Address.class::isInstance)
                .map(Inet4Address.class::cast)
                .toList();
    }

    /** Where a node that has no IPv4 reaches this one. */
    public Optional<InetAddress> firstIpv6() {
        return all.stream().filter(Inet6Address.class::isInstance).findFirst();
    }

    public boolean hasIpv6() {
        return firstIpv6().isPresent();
    }

    /** The first IPv4 address, or else the first one. It stays while the node is in the cluster. */
    public InetAddress primary() {
        return ipv4().isEmpty() ? all.getFirst() : ipv4().getFirst();
    }

    /** Whether two nodes have a version of IP in common. */
    public boolean canReach(Addresses other) {
        return (!ipv4().isEmpty() && !other.ipv4().isEmpty()) || (hasIpv6() && other.hasIpv6());
    }

    /** A port at each of them. */
    public List<InetSocketAddress> at(int port) {
        return all.stream().map(address -> new InetSocketAddress(address, port)).toList();
    }

    @Override
    public String toString() {
        return all.stream().map(Addresses::text).collect(Collectors.joining("+"));
    }
}
