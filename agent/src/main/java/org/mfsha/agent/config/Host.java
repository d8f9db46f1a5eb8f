package org.mfsha.agent.config;

import java.net.Inet4Address;
import java.net.InetAddress;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/** What this machine tells of itself. Tests answer instead of it. */
public interface Host {
    /** The real one. */
    static Host real() {
        return new LocalHost();
    }

    /**
     * One address of one interface.
     *
     * @param prefixLength of the network it is in, 0 to 32
     */
    record Assigned(String interfaceName, Inet4Address address, int prefixLength) {
        /** Whether another address is in the same network. */
        public boolean hasInNetwork(Inet4Address other) {
            return ConfigChecks.sameNetwork(address, other, prefixLength);
        }
    }

    /** The IPv4 addresses of all interfaces; empty when they cannot be listed. */
    List<Assigned> addresses();

    /** Whether an interface has this address, of either version of IP. */
    default boolean has(InetAddress address) {
        return addresses().stream().anyMatch(assigned -> assigned.address().equals(address));
    }

    /** The interface of a node that runs here: the one in the clients' network if that is known, else that of its first address. */
    default Optional<String> interfaceOf(Node node, Optional<Inet4Address> shared) {
        List<Assigned> own = addresses().stream()
                .filter(assigned -> node.isAt(assigned.address()))
                .toList();
        return own.stream()
                .filter(assigned -> shared.filter(assigned::hasInNetwork).isPresent())
                .findFirst()
                .or(() -> own.stream()
                        .filter(assigned ->
                                assigned.address().equals(node.addresses().primary()))
                        .findFirst())
                .map(Assigned::interfaceName);
    }

    boolean hasInterface(String name);

    boolean isDirectory(Path path);

    boolean isExecutable(Path file);

    boolean isReadable(Path file);

    /** Whether group or others may read or write the file. */
    boolean isOpenToOthers(Path file);
}
