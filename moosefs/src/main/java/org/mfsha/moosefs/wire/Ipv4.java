package org.mfsha.moosefs.wire;

/** Formats IPv4 addresses, which MooseFS sends as 32-bit numbers. MooseFS does not support IPv6. */
final class Ipv4 {
    private Ipv4() {}

    static String dotted(int bits) {
        return (bits >>> 24) + "." + ((bits >>> 16) & 0xff) + "." + ((bits >>> 8) & 0xff) + "." + (bits & 0xff);
    }
}
