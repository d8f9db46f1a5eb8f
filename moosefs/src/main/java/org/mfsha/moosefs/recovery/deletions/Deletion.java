package org.mfsha.moosefs.recovery.deletions;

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

    /** Returns the {@link #connection} from an IPv4 address, given in network byte order, and a port. */
    public static long connectionOf(byte[] address, int port) {
        return Integer.toUnsignedLong(ByteBuffer.wrap(address).getInt()) << Short.SIZE | port;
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
