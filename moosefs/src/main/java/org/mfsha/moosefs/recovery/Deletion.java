package org.mfsha.moosefs.recovery;

import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.util.Comparator;

/**
 * Identifies a command that deletes a chunk copy or an erasure-coded part.
 *
 * @param connection the chunkserver's end of its connection to the master: 32 bits of IPv4 address, then 16 of port
 * @param chunk the chunk ID; its highest byte identifies an erasure-coded part (MFSCommunication.h, 4.59.2)
 */
public record Deletion(long connection, long chunk) implements Comparable<Deletion> {
    private static final Comparator<Deletion> ORDER =
            Comparator.comparingLong(Deletion::connection).thenComparingLong(Deletion::chunk);

    /** Returns the {@link #connection} of a chunkserver's IPv4 endpoint. */
    public static long connectionOf(InetSocketAddress endpoint) {
        int address = ByteBuffer.wrap(endpoint.getAddress().getAddress()).getInt();
        return Integer.toUnsignedLong(address) << Short.SIZE | endpoint.getPort();
    }

    /** Returns the dotted IPv4 address from which the chunkserver connected. */
    public String address() {
        return (connection >> 40 & 0xff) + "." + (connection >> 32 & 0xff) + "." + (connection >> 24 & 0xff) + "."
                + (connection >> 16 & 0xff);
    }

    @Override
    public int compareTo(Deletion other) {
        return ORDER.compare(this, other);
    }
}
