package org.mfsha.moosefs.wire;

import java.util.Arrays;
import java.util.stream.IntStream;

/**
 * The master's counts of chunk copies (matoclserv.c, matoclserv_chunks_matrix; chunks.c, chunk_counters_in_progress and
 * chunk_store_chunkcounters). Only chunks that belong to files are counted. An erasure-coded chunk counts as the number
 * of copies that has the same redundancy.
 *
 * @param registeredCopies copies that chunkservers have registered, up to each chunk's goal
 * @param expectedCopies the sum of the goals
 * @param endangeredChunks chunks that should have several copies and have one
 * @param missingChunks chunks without a valid copy
 * @param registering whether a chunkserver is registering chunks, or did so in the last seconds: up to two with MooseFS
 *     4, up to five before (matocsserv.c and chunks.c, NEWCHUNKDELAY)
 * @param mayHaveSurplus whether a chunk has more copies than its goal. Also true if the counts would not show that
 *     the master has something to delete: if any chunk is erasure-coded, or has a copy on a disk marked for removal
 */
public record ChunkProgress(
        long registeredCopies,
        long expectedCopies,
        long endangeredChunks,
        long missingChunks,
        boolean registering,
        boolean mayHaveSurplus) {
    /** The matrix has a row for each goal and a column for each number of copies, both from 0 to 10. */
    private static final int MATRIX_SIZE = 11;

    private static final int MATRIX_BYTES = MATRIX_SIZE * MATRIX_SIZE * Integer.BYTES;

    /** MooseFS 4 sends two matrices for all chunks, two for those with copies, and then those for erasure coding. */
    private static final int FIRST_ERASURE_MATRIX = 4;

    private static final int CHUNKSERVERS_CONNECTING = 2;

    static ChunkProgress parse(Packet packet, String peer) throws ProtocolException {
        PayloadReader in = new PayloadReader("chunks matrix from " + peer, packet);
        boolean registering = (in.u8() & CHUNKSERVERS_CONNECTING) != 0;
        in.skip(MATRIX_SIZE * 4); // chunks that belong to no file
        long registered = 0;
        long expected = 0;
        long endangered = 0;
        long missing = 0;
        boolean surplus = false;
        for (int goal = 1; goal < MATRIX_SIZE; goal++) {
            for (int copies = 0; copies < MATRIX_SIZE; copies++) {
                long chunks = in.u32();
                registered += chunks * Math.min(copies, goal);
                expected += chunks * goal;
                endangered += copies == 1 && goal > 1 ? chunks : 0;
                missing += copies == 0 ? chunks : 0;
                surplus |= copies > goal && chunks > 0;
            }
        }
        return new ChunkProgress(
                registered, expected, endangered, missing, registering, surplus || mayHideSurplus(packet.payload()));
    }

    /** The second matrix equals the first, except that it leaves out the copies on disks marked for removal. */
    private static boolean mayHideSurplus(byte[] payload) {
        int second = 1 + MATRIX_BYTES;
        return payload.length < second + MATRIX_BYTES
                || !Arrays.equals(payload, 1, second, payload, second, second + MATRIX_BYTES)
                || IntStream.range(1 + FIRST_ERASURE_MATRIX * MATRIX_BYTES, payload.length)
                        .anyMatch(offset -> payload[offset] != 0);
    }
}
