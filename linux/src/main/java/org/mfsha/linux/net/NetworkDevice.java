package org.mfsha.linux.net;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.mfsha.linux.LinuxException;

/**
 * A network interface as the kernel lists it (rtnetlink(7)). Java's own list lacks the interfaces without an IP
 * address, and cuts each hardware address to six bytes.
 *
 * @param flags the IFF_ bits of netdevice(7)
 * @param mac empty unless the interface is of the type Ethernet
 */
record NetworkDevice(String name, int flags, Optional<MacAddress> mac) {
    private static final short GET_LINK = 18;
    private static final int INFO_BYTES = 16; // struct ifinfomsg
    private static final int IFLA_ADDRESS = 1;
    private static final int IFLA_IFNAME = 3;
    private static final short ARPHRD_ETHER = 1;
    private static final int ENODEV = 19;
    private static final int IFF_UP = 0x1;
    private static final int IFF_LOOPBACK = 0x8;
    private static final int IFF_NOARP = 0x80;

    /** Lists the interfaces of the calling thread's network namespace. */
    static List<NetworkDevice> all() throws IOException {
        List<NetworkDevice> links = new ArrayList<>();
        try (Netlink netlink = Netlink.open(Netlink.ROUTE)) {
            netlink.dump(
                    Netlink.request(Netlink.HEADER_BYTES + INFO_BYTES, GET_LINK, Netlink.REQUEST_DUMP),
                    reply -> links.add(parse(reply)));
        }
        return links;
    }

    /** Returns the interface with this name, if it exists. */
    static Optional<NetworkDevice> named(String name) throws IOException {
        byte[] request =
                Netlink.message(GET_LINK, Netlink.REQUEST, new byte[INFO_BYTES], Netlink.attribute(IFLA_IFNAME, name));
        try (Netlink netlink = Netlink.open(Netlink.ROUTE)) {
            ByteBuffer reply = netlink.query(ByteBuffer.wrap(request));
            int errno = Netlink.errno(reply);
            if (errno != 0 && errno != ENODEV) {
                throw LinuxException.of("netlink", errno);
            }
            return errno == 0 ? Optional.of(parse(reply)) : Optional.empty();
        }
    }

    private static NetworkDevice parse(ByteBuffer reply) {
        boolean isEthernet = reply.getShort(Netlink.HEADER_BYTES + 2) == ARPHRD_ETHER;
        String name = new String(attribute(reply, IFLA_IFNAME).orElseThrow(), StandardCharsets.UTF_8);
        return new NetworkDevice(
                name.replace("\0", ""),
                reply.getInt(Netlink.HEADER_BYTES + 8),
                isEthernet ? attribute(reply, IFLA_ADDRESS).map(MacAddress::of) : Optional.empty());
    }

    /** Each struct rtattr has two bytes for its length and two for its type, and is padded to four bytes. */
    private static Optional<byte[]> attribute(ByteBuffer reply, int type) {
        int offset = Netlink.HEADER_BYTES + INFO_BYTES;
        while (offset < reply.limit()) {
            int length = Short.toUnsignedInt(reply.getShort(offset));
            if (reply.getShort(offset + 2) == type) {
                byte[] content = new byte[length - 4];
                reply.get(offset + 4, content);
                return Optional.of(content);
            }
            offset += Math.ceilDiv(length, 4) * 4;
        }
        return Optional.empty();
    }

    boolean isUp() {
        return (flags & IFF_UP) != 0;
    }

    /** Returns whether the neighbours use ARP in another format than Ethernet's, as on InfiniBand (RFC 4391). */
    boolean hasOtherArp() {
        return mac.isEmpty() && (flags & (IFF_NOARP | IFF_LOOPBACK)) == 0;
    }
}
