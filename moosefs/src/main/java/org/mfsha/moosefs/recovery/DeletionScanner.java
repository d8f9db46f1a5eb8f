package org.mfsha.moosefs.recovery;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.SequencedMap;

/**
 * Finds deletion commands and their replies in the TCP segments between mfsmaster and its chunkservers
 * (MFSCommunication.h, 3.0.117 and 4.59.2). Not thread-safe.
 *
 * <p>It searches for the message header at every offset, so it needs neither the start of a connection nor all of its
 * segments. Other data that looks like a command only causes a needless check after a takeover.
 */
public final class DeletionScanner {
    /** The header of MATOCS_DELETE: its type and the length of its payload, {@code chunk:64 version:32}. */
    private static final long COMMAND = 120L << Integer.SIZE | 12;

    /** The header of CSTOMA_DELETE: its type and the length of its payload, {@code chunk:64 status:8}. */
    private static final long REPLY = 121L << Integer.SIZE | 9;

    /** The length of a header and a chunk ID. */
    private static final int PREFIX_BYTES = 2 * Long.BYTES;

    private static final int OK = 0;
    private static final int NO_CHUNK = 13;

    /** The master's limit for chunkservers (MAXCSCOUNT). */
    private static final int MAX_CONNECTIONS = 10_000;

    private final SequencedMap<Long, Tail> tails = new LinkedHashMap<>();

    /** The last bytes that a connection has sent, and the sequence number that follows them. */
    private record Tail(ByteBuffer bytes, int next) {}

    /**
     * Returns the deletion commands in a TCP segment from mfsmaster. A command that is split between segments is
     * returned for the segment with the last byte of its chunk ID.
     *
     * @param sequence the sequence number of the first byte of the payload
     * @param payload the whole payload, from index 0
     */
    public List<Deletion> commands(long connection, int sequence, ByteBuffer payload) {
        Tail tail = tails.get(connection);
        ByteBuffer before = tail != null && tail.next() == sequence ? tail.bytes() : ByteBuffer.allocate(0);
        ByteBuffer data = ByteBuffer.allocate(before.limit() + payload.limit())
                .put(0, before, 0, before.limit())
                .put(before.limit(), payload, 0, payload.limit());
        int next = sequence + payload.limit();
        boolean retransmitted = tail != null && tail.next() - next > 0;
        if (!retransmitted) {
            int kept = Math.min(data.limit(), PREFIX_BYTES - 1);
            tails.putLast(
                    connection, new Tail(ByteBuffer.allocate(kept).put(0, data, data.limit() - kept, kept), next));
        }
        if (tails.size() > MAX_CONNECTIONS) {
            tails.pollFirstEntry();
        }
        List<Deletion> found = new ArrayList<>();
        for (int at = 0; at + PREFIX_BYTES <= data.limit(); at++) {
            if (data.getLong(at) == COMMAND) {
                found.add(new Deletion(connection, data.getLong(at + Long.BYTES)));
            }
        }
        return found;
    }

    /**
     * Returns the deletions that a segment from a chunkserver reports as finished. Only replies with the status OK or
     * NOCHUNK count. After any other status, such as a timeout, an earlier command for the same copy may still be
     * running.
     */
    public static List<Deletion> finished(long connection, ByteBuffer payload) {
        List<Deletion> found = new ArrayList<>();
        for (int at = 0; at + PREFIX_BYTES < payload.limit(); at++) {
            int status = payload.get(at + PREFIX_BYTES);
            if (payload.getLong(at) == REPLY && (status == OK || status == NO_CHUNK)) {
                found.add(new Deletion(connection, payload.getLong(at + Long.BYTES)));
            }
        }
        return found;
    }
}
