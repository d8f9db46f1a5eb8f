package org.mfsha.linux.net;

import java.io.IOException;
import java.net.Inet4Address;
import java.net.NetworkInterface;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.mfsha.linux.LinuxException;

/** Queries the current addresses and link state of this host's network interfaces. */
public final class InterfaceAddresses {

    // Constants of rtnetlink(7).
    private static final short NEW_ADDRESS = 20;
    private static final short DELETE_ADDRESS = 21;
    private static final short CREATE_WITH_ACK = 0x405;
    private static final byte AF_INET = 2;
    private static final int IFA_LOCAL = 2;

    private InterfaceAddresses() {}

    /**
     * Moves an address behind the others in its subnet. The kernel uses the first one as the source of new connections,
     * even to the others (net/ipv4/fib_frontend.c). One system call removes and adds the address, so it survives a
     * crash of the caller, and its connections stay open.
     *
     * @throws IOException if {@code promote_secondaries} is off, because the other addresses would be removed too
     */
    public static void makeSecondary(String interfaceName, Inet4Address address, int prefixLength) throws IOException {
        Path setting = Path.of("/proc/sys/net/ipv4/conf", interfaceName, "promote_secondaries");
        Path forAll = Path.of("/proc/sys/net/ipv4/conf/all/promote_secondaries");
        if (Files.readString(setting).startsWith("0")
                && Files.readString(forAll).startsWith("0")) {
            throw new IOException(setting + " is 0");
        }
        byte[] header = header(interfaceName, prefixLength);
        byte[] local = Netlink.attribute(IFA_LOCAL, address.getAddress());
        byte[] delete = Netlink.message(DELETE_ADDRESS, Netlink.REQUEST, header, local);
        byte[] add = Netlink.message(NEW_ADDRESS, CREATE_WITH_ACK, header, local);
        execute(ByteBuffer.allocate(2 * add.length).put(delete).put(add));
    }

    /** Adds an address to an interface, until the next boot. */
    public static void add(String interfaceName, Inet4Address address, int prefixLength) throws IOException {
        byte[] local = Netlink.attribute(IFA_LOCAL, address.getAddress());
        byte[] add = Netlink.message(NEW_ADDRESS, CREATE_WITH_ACK, header(interfaceName, prefixLength), local);
        execute(ByteBuffer.allocate(add.length).put(add));
    }

    private static byte[] header(String interfaceName, int prefixLength) throws IOException {
        int index = find(interfaceName)
                .orElseThrow(() -> new IOException("the interface " + interfaceName + " does not exist"))
                .getIndex();
        byte[] header = {AF_INET, (byte) prefixLength, 0, 0, 0, 0, 0, 0};
        ByteBuffer.wrap(header).order(ByteOrder.nativeOrder()).putInt(4, index);
        return header;
    }

    private static void execute(ByteBuffer messages) throws IOException {
        try (Netlink netlink = Netlink.open(Netlink.ROUTE)) {
            int errno = Netlink.errno(netlink.query(messages));
            if (errno != 0) {
                throw LinuxException.of("netlink", errno);
            }
        }
    }

    /** Returns whether the interface exists and has the address. */
    public static boolean has(String interfaceName, Inet4Address address) throws IOException {
        return find(interfaceName)
                .map(found -> found.inetAddresses().anyMatch(address::equals))
                .orElse(false);
    }

    /** Returns whether the interface exists, is up and has a link. */
    public static boolean hasLink(String interfaceName) throws IOException {
        Optional<NetworkInterface> found = find(interfaceName);
        return found.isPresent() && found.get().isUp();
    }

    /**
     * Returns whether the interface has both a link and the address, so that it can receive packets for that address.
     */
    public static boolean hasWithLink(String interfaceName, Inet4Address address) throws IOException {
        Optional<NetworkInterface> found = find(interfaceName);
        return found.isPresent()
                && found.get().inetAddresses().anyMatch(address::equals)
                && found.get().isUp();
    }

    /** Returns the MAC address of the interface; empty if the interface does not exist or is not Ethernet. */
    public static Optional<MacAddress> mac(String interfaceName) throws IOException {
        return link(interfaceName).flatMap(NetworkDevice::mac);
    }

    /** Returns whether the interface exists, and needs ARP in a format that {@link ArpSocket} cannot send. */
    public static boolean hasOtherArp(String interfaceName) throws IOException {
        return link(interfaceName).filter(NetworkDevice::hasOtherArp).isPresent();
    }

    /** A name such as {@code eth0:1} is a label of an address on {@code eth0}. */
    private static Optional<NetworkDevice> link(String interfaceName) throws IOException {
        return NetworkDevice.named(interfaceName.split(":", 2)[0]);
    }

    /**
     * Returns the MAC addresses of all interfaces that are up, starting with the interfaces that have an IPv4 address.
     * By default, Linux answers an ARP request for any local address on any interface (ip-sysctl.rst, arp_ignore).
     */
    public static List<MacAddress> macs() throws IOException {
        Set<String> withAddress = NetworkInterface.networkInterfaces()
                .filter(each -> each.inetAddresses().anyMatch(Inet4Address.class::isInstance))
                .map(NetworkInterface::getName)
                .collect(Collectors.toSet());
        return NetworkDevice.all().stream()
                .filter(NetworkDevice::isUp)
                .sorted(Comparator.comparing(link -> !withAddress.contains(link.name())))
                .flatMap(link -> link.mac().stream())
                .distinct()
                .toList();
    }

    private static Optional<NetworkInterface> find(String interfaceName) throws IOException {
        return Optional.ofNullable(NetworkInterface.getByName(interfaceName));
    }
}
