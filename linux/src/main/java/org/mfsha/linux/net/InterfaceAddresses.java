package org.mfsha.linux.net;

import java.io.IOException;
import java.net.Inet4Address;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** What this host's interfaces are and have, at the moment of the call. */
public final class InterfaceAddresses {
    private static final int ETHERNET_ADDRESS_BYTES = 6;

    private InterfaceAddresses() {}

    /** Whether the interface exists and has the address. */
    public static boolean has(String interfaceName, Inet4Address address) throws IOException {
        return find(interfaceName)
                .map(found -> found.inetAddresses().anyMatch(address::equals))
                .orElse(false);
    }

    /** Whether the interface exists, is up and has a link. */
    public static boolean hasLink(String interfaceName) throws IOException {
        Optional<NetworkInterface> found = find(interfaceName);
        return found.isPresent() && found.get().isUp();
    }

    /** Whether the interface has both a link and the address, so that packets for it can arrive. */
    public static boolean hasWithLink(String interfaceName, Inet4Address address) throws IOException {
        Optional<NetworkInterface> found = find(interfaceName);
        return found.isPresent()
                && found.get().inetAddresses().anyMatch(address::equals)
                && found.get().isUp();
    }

    /** The interface's Ethernet address, if it exists and has one. */
    public static Optional<MacAddress> mac(String interfaceName) throws IOException {
        Optional<NetworkInterface> found = find(interfaceName);
        return found.isPresent()
                ? Optional.ofNullable(found.get().getHardwareAddress()).map(MacAddress::of)
                : Optional.empty();
    }

    /**
     * The Ethernet addresses of the interfaces that are up, first those with an IPv4 address. By default Linux answers an ARP
     * request for any local address on any of them (ip-sysctl.rst, arp_ignore).
     */
    public static List<MacAddress> macs() throws IOException {
        List<MacAddress> withAddress = new ArrayList<>();
        List<MacAddress> others = new ArrayList<>();
        for (NetworkInterface each : NetworkInterface.networkInterfaces().toList()) {
            try {
                byte[] address = each.getHardwareAddress();
                if (address != null && address.length == ETHERNET_ADDRESS_BYTES && each.isUp()) {
                    (each.inetAddresses().anyMatch(Inet4Address.class::isInstance) ? withAddress : others)
                            .add(MacAddress.of(address));
                }
            } catch (SocketException _) {
                // The interface has been removed since it was listed.
            }
        }
        return Stream.concat(withAddress.stream(), others.stream()).distinct().toList();
    }

    /**
     * Whether programs may listen on an address that this host does not have
     * (net.ipv4.ip_nonlocal_bind). It must be off: a standby that lost its gate must fail to bind.
     */
    public static boolean nonlocalBindAllowed() throws IOException {
        return !Files.readString(Path.of("/proc/sys/net/ipv4/ip_nonlocal_bind"))
                .strip()
                .equals("0");
    }

    private static Optional<NetworkInterface> find(String interfaceName) throws IOException {
        return Optional.ofNullable(NetworkInterface.getByName(interfaceName));
    }
}
