package org.mfsha.linux.net;

import java.io.IOException;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;

/**
 * Reads the kernel's ARP cache, which maps the IPv4 addresses of hosts on the local network to MAC addresses (arp(7)).
 */
final class ArpCache {
    /**
     * The cache of the calling thread's network namespace. The columns are IP address, hardware type, flags, hardware
     * address, mask and interface.
     */
    private static final Path TABLE = Path.of("/proc/thread-self/net/arp");

    private static final int COMPLETE = 2; // ATF_COM, if_arp.h

    private ArpCache() {}

    static Map<Inet4Address, MacAddress> on(String interfaceName) throws IOException {
        Map<Inet4Address, MacAddress> neighbours = new HashMap<>();
        for (String line : Files.readAllLines(TABLE)) {
            String[] fields = line.split(" +", -1);
            if (fields.length == 6 && fields[5].equals(interfaceName) && (Integer.decode(fields[2]) & COMPLETE) != 0) {
                neighbours.put((Inet4Address) InetAddress.getByName(fields[0]), new MacAddress(fields[3]));
            }
        }
        return neighbours;
    }
}
