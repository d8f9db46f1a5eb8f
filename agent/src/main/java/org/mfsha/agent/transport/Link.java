package org.mfsha.agent.transport;

import java.net.Inet4Address;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * One way between two agents, as corosync calls it. Immutable.
 *
 * @param local where this agent listens in a network
 * @param remote where the other one listens in the same network
 */
public record Link(InetSocketAddress local, InetSocketAddress remote) {
    /**
     * The first IPv4 address of one node goes with the first of the other, the second with the second, and then the same for IPv6. Both
     * nodes find the same links in the same order. IPv4 comes first because mfsmaster can use it.
     */
    static List<Link> between(List<InetSocketAddress> own, List<InetSocketAddress> theirs) {
        return Stream.of(Inet4Address.class, Inet6Address.class)
                .flatMap(version -> pairs(only(version, own), only(version, theirs)))
                .toList();
    }

    private static List<InetSocketAddress> only(Class<? extends InetAddress> version, List<InetSocketAddress> all) {
        return all.stream().filter(one -> version.isInstance(one.getAddress())).toList();
    }

    private static Stream<Link> pairs(List<InetSocketAddress> own, List<InetSocketAddress> theirs) {
        return IntStream.range(0, Math.min(own.size(), theirs.size()))
                .mapToObj(i -> new Link(own.get(i), theirs.get(i)));
    }
}
