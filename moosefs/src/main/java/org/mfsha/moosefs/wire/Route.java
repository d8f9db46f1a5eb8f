package org.mfsha.moosefs.wire;

import java.net.InetAddress;
import java.net.InetSocketAddress;

/**
 * Specifies both ends of a connection to mfsmaster. The source matters because the firewall admits hosts to the
 * metalogger port by address, and the kernel may prefer another address of this host. Immutable.
 *
 * @param source the local address; the wildcard address lets the kernel choose
 * @param master the address and port of mfsmaster
 */
public record Route(InetAddress source, InetSocketAddress master) {
    /** Returns a route for which the kernel chooses the source address. */
    public static Route to(InetSocketAddress master) {
        return new Route(InetAddress.ofLiteral("0.0.0.0"), master);
    }
}
