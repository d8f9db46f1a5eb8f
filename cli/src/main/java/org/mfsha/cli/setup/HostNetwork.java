package org.mfsha.cli.setup;

import java.io.IOException;
import java.net.Inet4Address;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.mfsha.linux.net.ArpSocket;
import org.mfsha.node.checks.NameResolutionCheck;
import org.mfsha.node.checks.NameResolver;
import org.mfsha.node.config.Host;
import org.mfsha.node.config.Host.AssignedAddress;

/**
 * Provides the network information that setup needs about a host: its name, its addresses and subnets, name resolution,
 * and ARP probes.
 *
 * @param hostName the host's name, without the domain
 * @param addressProbe detects whether another host uses an address
 */
public record HostNetwork(String hostName, Host host, NameResolver resolver, AddressProbe addressProbe) {
    private static final Duration ARP_PROBE_TIMEOUT = Duration.ofMillis(300);

    /** Detects whether another host on the local network uses an IPv4 address. */
    @FunctionalInterface
    public interface AddressProbe {
        /**
         * Probes the network for the given address.
         *
         * @param device the interface on which to send the probe
         * @return the MAC address of another host that uses the address, or empty if no host replies
         */
        Optional<String> findOwner(Inet4Address address, String device) throws IOException;
    }

    /** Returns the network information of the local host. */
    public static HostNetwork ofThisHost() throws IOException {
        String name = Files.readString(Path.of("/proc/sys/kernel/hostname")).strip();
        return new HostNetwork(
                name.replaceFirst("\\..*", ""), Host.local(), NameResolver.ofThisHost(), HostNetwork::probeByArp);
    }

    private static Optional<String> probeByArp(Inet4Address address, String device) throws IOException {
        try (ArpSocket arp = ArpSocket.open(device)) {
            return arp.probe(address, ARP_PROBE_TIMEOUT).map(Object::toString);
        }
    }

    /** Returns the address to which the host name {@code mfsmaster} resolves, unless it is a loopback address. */
    public Optional<Inet4Address> resolveMasterHost() {
        return resolver.resolve(NameResolutionCheck.DEFAULT_MASTER_HOST)
                .filter(address -> !address.isLoopbackAddress());
    }

    /**
     * Returns whether other hosts may know this host's name by one of the addresses. A loopback address, which Debian
     * writes into /etc/hosts, hides the entry in DNS. The name may then point to any address of this host.
     */
    boolean nameMayPointTo(List<Inet4Address> candidates) {
        return resolver.resolve(hostName)
                .filter(address -> !address.isLoopbackAddress())
                .map(candidates::contains)
                .orElseGet(() -> candidates.stream().anyMatch(host::hasAddress));
    }

    /**
     * Returns what the operator must change in DNS before the virtual IP leaves this host; empty if nothing.
     *
     * @param own the address that stays with this host
     * @param namesInUse the names by which this host's own clients and services find the master
     */
    Optional<String> nameAdvice(List<Inet4Address> virtualIps, Inet4Address own, Stream<String> namesInUse) {
        if (!nameMayPointTo(virtualIps)) {
            return Optional.empty();
        }
        String master = NameResolutionCheck.DEFAULT_MASTER_HOST;
        String virtualIp = virtualIps.getFirst().getHostAddress();
        if (Stream.concat(Stream.of(master), namesInUse)
                .anyMatch(name -> name.replaceFirst("\\..*", "").equalsIgnoreCase(hostName))) {
            return Optional.of("Keep the name " + hostName + " at the virtual IP " + virtualIp
                    + ", because clients find the master by it.\nGive this host another name, and point that to "
                    + own.getHostAddress() + " in DNS or /etc/hosts.");
        }
        return Optional.of("Point the name " + hostName + " to " + own.getHostAddress()
                + " in DNS or /etc/hosts, because its old address will move between the hosts."
                + "\nClients and chunkservers must not use that name for the master. If " + master
                + " is an alias of it, first give " + master + " its own entry for " + virtualIp + ".");
    }

    /** Returns the address of this host whose subnet contains the given address. */
    Optional<AssignedAddress> networkOf(Inet4Address address) {
        return addresses().stream()
                .filter(assigned -> assigned.prefixLength() < 32 && assigned.subnetContains(address))
                .findFirst();
    }

    /**
     * Returns an address of this host that is in the same subnet as the virtual IP but is not the virtual IP itself.
     */
    Optional<AssignedAddress> otherAddressInSubnet(Inet4Address virtualIp) {
        return addresses().stream()
                .filter(assigned -> assigned.subnetContains(virtualIp)
                        && !assigned.address().equals(virtualIp))
                .findFirst();
    }

    /** Resolves a name or an address. Returns it only if this host could have it beside the virtual IP. */
    Optional<AssignedAddress> resolveInSubnet(String name, Inet4Address virtualIp) {
        return networkOf(virtualIp)
                .flatMap(network -> resolver.resolve(name)
                        .filter(address -> network.subnetContains(address) && !address.equals(virtualIp))
                        .filter(address -> isHostAddress(address, network.prefixLength()))
                        .map(address -> new AssignedAddress(network.interfaceName(), address, network.prefixLength())));
    }

    /** The first and the last address of a subnet are reserved. */
    private static boolean isHostAddress(Inet4Address address, int prefixLength) {
        int mask = -1 >>> prefixLength;
        int number = ByteBuffer.wrap(address.getAddress()).getInt() & mask;
        return number != 0 && number != mask;
    }

    List<AssignedAddress> addresses() {
        return host.addresses().stream()
                .filter(assigned -> !assigned.address().isLoopbackAddress())
                .toList();
    }
}
