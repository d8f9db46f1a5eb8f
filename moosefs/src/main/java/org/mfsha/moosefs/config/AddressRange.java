package org.mfsha.moosefs.config;

import java.net.Inet4Address;
import java.net.InetAddress;
import java.nio.ByteBuffer;

/** The IPv4 addresses to which an export or a rack applies, as unsigned numbers. Both ends are included. */
record AddressRange(long first, long last) {
    private static final long ALL = 0xffff_ffffL;

    /**
     * Parses {@code *}, an address, address/bits, address/mask or first-last (mfsexports.cfg(5), 4.59.2).
     *
     * @throws IllegalArgumentException if the text has another form
     */
    static AddressRange parse(String text) {
        if (text.equals("*")) {
            return new AddressRange(0, ALL);
        }
        String[] parts = text.split("[-/]", 2);
        long first = address(parts[0]);
        if (!text.contains("/")) {
            return new AddressRange(first, address(parts[parts.length - 1]));
        }
        long mask = parts[1].matches("0*([12]?[0-9]|3[0-2])") ? mask(Integer.parseInt(parts[1])) : address(parts[1]);
        return new AddressRange(first & mask, first | (mask ^ ALL));
    }

    /** mfsmaster treats /0 like /32, because it shifts a 32-bit value by 32 bits (exports.c, 3.0.117 to 4.59.2). */
    private static long mask(int bits) {
        return bits == 0 ? ALL : (ALL << (Integer.SIZE - bits)) & ALL;
    }

    private static long address(String text) {
        if (!text.matches("[0-9]+([.][0-9]+){3}")) {
            throw new IllegalArgumentException("invalid address " + text);
        }
        return toUnsigned(Inet4Address.ofLiteral(text));
    }

    private static long toUnsigned(InetAddress address) {
        return Integer.toUnsignedLong(ByteBuffer.wrap(address.getAddress()).getInt());
    }

    /** Returns the lowest address other than 0.0.0.0. In a network, no host has that one. */
    InetAddress anyAddress() {
        return Inet4Address.ofLiteral(Long.toString(Math.max(first, 1)));
    }

    boolean contains(InetAddress address) {
        long value = toUnsigned(address);
        return first <= value && value <= last;
    }
}
