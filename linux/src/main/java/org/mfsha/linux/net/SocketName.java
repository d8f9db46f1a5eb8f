package org.mfsha.linux.net;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;

/** An IPv4 address and a port as integers, for passing to C functions. */
record SocketName(int address, int port) {
    static SocketName of(InetSocketAddress name) {
        return new SocketName(numberOf(name.getAddress()), name.getPort());
    }

    InetSocketAddress toSocketAddress() {
        return new InetSocketAddress(InetAddress.ofLiteral(Integer.toUnsignedString(address)), port);
    }

    static int numberOf(InetAddress address) {
        return ByteBuffer.wrap(address.getAddress()).getInt();
    }
}
