package org.mfsha.agent.config;

import java.io.IOException;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.util.List;

/** Evaluates the addresses in mfsexports.cfg. */
public final class Exports {
    private Exports() {}

    /** Returns whether this node has an address beside the virtual IP, from which its own mounts may connect. */
    public static boolean admitOwnAddress(Config config) throws IOException {
        String text = SettingsFile.EXPORTS.read(config.master().cfg()).orElse("");
        return config.virtualIp()
                .flatMap(virtualIp -> virtualIp.addressInSubnet(config.cluster().self()))
                .filter(own -> admit(SettingsFile.EXPORTS.significantLines(text), own))
                .isPresent();
    }

    /** Returns whether any of these entries applies to a client's IPv4 address. */
    public static boolean admit(List<String> entries, InetAddress client) {
        return entries.stream().anyMatch(entry -> matches(entry.split(" ", 2)[0], toUnsigned(client)));
    }

    /**
     * Matches a client against an address in one of the forms of mfsexports.cfg(5), 4.59.2: {@code *}, an address,
     * address/bits, address/mask or first-last.
     */
    private static boolean matches(String pattern, long client) {
        if (pattern.equals("*")) {
            return true;
        }
        try {
            String[] parts = pattern.split("[-/]", 2);
            long first = toUnsigned(Inet4Address.ofLiteral(parts[0]));
            if (parts.length == 1) {
                return client == first;
            }
            if (pattern.contains("-")) {
                return first <= client && client <= toUnsigned(Inet4Address.ofLiteral(parts[1]));
            }
            long mask = parts[1].contains(".")
                    ? toUnsigned(Inet4Address.ofLiteral(parts[1]))
                    : -1L << (Integer.SIZE - Integer.parseInt(parts[1]));
            return (client & mask) == (first & mask);
        } catch (IllegalArgumentException _) {
            return false; // mfsmaster skips an entry with an invalid address, too.
        }
    }

    private static long toUnsigned(InetAddress address) {
        return Integer.toUnsignedLong(ByteBuffer.wrap(address.getAddress()).getInt());
    }
}
