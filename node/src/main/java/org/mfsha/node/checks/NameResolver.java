package org.mfsha.node.checks;

import java.net.Inet4Address;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.Optional;
import java.util.stream.Stream;

/** Resolves host names to IPv4 addresses. */
@FunctionalInterface
public interface NameResolver {
    /** Returns the first IPv4 address of a host name or dotted address, or empty if it does not resolve. */
    Optional<Inet4Address> resolve(String name);

    /** Returns the system resolver, which uses {@code /etc/hosts} and DNS. */
    static NameResolver ofThisHost() {
        return name -> {
            try {
                return Stream.of(InetAddress.getAllByName(name))
                        .filter(Inet4Address.class::isInstance)
                        .map(Inet4Address.class::cast)
                        .findFirst();
            } catch (UnknownHostException _) {
                return Optional.empty();
            }
        };
    }
}
