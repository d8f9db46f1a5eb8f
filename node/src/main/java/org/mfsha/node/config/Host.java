package org.mfsha.node.config;

import java.net.Inet4Address;
import java.net.InetAddress;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/**
 * Provides the information about the local host's network interfaces and files that configuration validation needs.
 * Tests supply a fake implementation.
 */
public interface Host {
    /** Returns the implementation that queries the operating system. */
    static Host local() {
        return new LocalHost();
    }

    /**
     * An IPv4 address that is assigned to a network interface.
     *
     * @param prefixLength the prefix length of its subnet, 0 to 32
     */
    record AssignedAddress(String interfaceName, Inet4Address address, int prefixLength) {
        /** Parses the result of {@link #text}. */
        public static AssignedAddress parse(String text) {
            String[] fields = text.split("/| dev ", 3);
            return new AssignedAddress(fields[2], Inet4Address.ofLiteral(fields[0]), Integer.parseInt(fields[1]));
        }

        /** Returns the address with its prefix length, such as {@code 10.77.0.11/24}. */
        public String cidr() {
            return address.getHostAddress() + "/" + prefixLength;
        }

        /** Returns the form that {@code ip address} accepts, such as {@code 10.77.0.11/24 dev eth0}. */
        public String text() {
            return cidr() + " dev " + interfaceName;
        }

        /** Returns whether the given address is in the same subnet. */
        public boolean subnetContains(Inet4Address other) {
            return ConfigChecks.sameNetwork(address, other, prefixLength);
        }
    }

    /** Returns the IPv4 addresses of all interfaces, or an empty list if they cannot be listed. */
    List<AssignedAddress> addresses();

    /** Returns whether any interface has the given IPv4 or IPv6 address. */
    default boolean hasAddress(InetAddress address) {
        return addresses().stream().anyMatch(assigned -> assigned.address().equals(address));
    }

    /**
     * Returns the interface of the local node: the one in the subnet of the virtual IP if there is one, otherwise the
     * one that has the node's primary address.
     */
    default Optional<String> interfaceOf(Node node, Optional<Inet4Address> virtualIp) {
        List<AssignedAddress> nodeAddresses = addresses().stream()
                .filter(assigned -> node.hasAddress(assigned.address()))
                .toList();
        return nodeAddresses.stream()
                .filter(assigned -> virtualIp.filter(assigned::subnetContains).isPresent())
                .findFirst()
                .or(() -> nodeAddresses.stream()
                        .filter(assigned ->
                                assigned.address().equals(node.addresses().primary()))
                        .findFirst())
                .map(AssignedAddress::interfaceName);
    }

    boolean hasInterface(String name);

    /** Returns whether an interface needs ARP but is not Ethernet, so that mfsha cannot announce an address on it. */
    boolean hasOtherArp(String interfaceName);

    boolean isDirectory(Path path);

    boolean isExecutable(Path file);

    boolean isReadable(Path file);

    /** Returns whether group or others can read or write the file. */
    boolean isAccessibleToOthers(Path file);
}
