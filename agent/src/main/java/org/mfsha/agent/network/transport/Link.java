package org.mfsha.agent.network.transport;

import java.net.Inet4Address;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * A network path between two agents. The term is taken from corosync. Immutable.
 *
 * @param local the address on which this agent listens in one network
 * @param remote the address on which the other agent listens in the same network
 */
public record Link(InetSocketAddress local, InetSocketAddress remote) {
    /**
     * Pairs the addresses of two nodes by position: the first IPv4 address with the first, the second with the second,
     * and then the same for IPv6. Both nodes compute the same links in the same order. IPv4 links come first because
     * mfsmaster supports only IPv4.
     */
    static List<Link> between(List<InetSocketAddress> localAddresses, List<InetSocketAddress> remoteAddresses) {
        return Stream.of(Inet4Address.class, Inet6Address.class)
                .flatMap(family -> pairs(ofFamily(family, localAddresses), ofFamily(family, remoteAddresses)))
                .toList();
    }

    private static List<InetSocketAddress> ofFamily(Class<? extends InetAddress> family, List<InetSocketAddress> all) {
        return all.stream()
                .filter(address -> family.isInstance(address.getAddress()))
                .toList();
    }

    private static Stream<Link> pairs(List<InetSocketAddress> localAddresses, List<InetSocketAddress> remoteAddresses) {
        return IntStream.range(0, Math.min(localAddresses.size(), remoteAddresses.size()))
                .mapToObj(i -> new Link(localAddresses.get(i), remoteAddresses.get(i)));
    }
}
