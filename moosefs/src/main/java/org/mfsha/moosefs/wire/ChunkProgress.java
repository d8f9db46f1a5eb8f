package org.mfsha.moosefs.wire;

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
 * @param disconnecting whether the counts may still include copies on a chunkserver or a disk that has just been lost
 * @param highestMissingGoal the highest goal of a missing chunk; 0 if none is missing
 * @param highestGoal the highest goal of any chunk; 0 if there is no chunk
 * @param fewestCopies the lowest number of copies of a chunk that has some, but fewer than its goal;
 *     {@link Integer#MAX_VALUE} if there is no such chunk
 * @param totalChunks the number of chunks
 * @param singleCopyChunks chunks that should have one copy and have one
 */
public record ChunkProgress(
        long registeredCopies,
        long expectedCopies,
        long endangeredChunks,
        long missingChunks,
        boolean registering,
        boolean disconnecting,
        int highestMissingGoal,
        int highestGoal,
        int fewestCopies,
        long totalChunks,
        long singleCopyChunks) {
    /** The matrix has a row for each goal and a column for each number of copies, both from 0 to 10. */
    private static final int MATRIX_SIZE = 11;

    private static final int CHUNKSERVERS_DISCONNECTING = 1;
    private static final int CHUNKSERVERS_CONNECTING = 2;

    static ChunkProgress parse(Packet packet, String peer) throws ProtocolException {
        PayloadReader in = new PayloadReader("chunks matrix from " + peer, packet);
        int flags = in.u8();
        in.skip(MATRIX_SIZE * 4); // chunks that belong to no file
        long registered = 0;
        long expected = 0;
        long endangered = 0;
        long missing = 0;
        long total = 0;
        long single = 0;
        int highestMissingGoal = 0;
        int highestGoal = 0;
        int fewestCopies = Integer.MAX_VALUE;
        for (int goal = 1; goal < MATRIX_SIZE; goal++) {
            for (int copies = 0; copies < MATRIX_SIZE; copies++) {
                long chunks = in.u32();
                registered += chunks * Math.min(copies, goal);
                expected += chunks * goal;
                endangered += copies == 1 && goal > 1 ? chunks : 0;
                total += chunks;
                single += copies == 1 && goal == 1 ? chunks : 0;
                missing += copies == 0 ? chunks : 0;
                highestGoal = chunks > 0 ? goal : highestGoal;
                if (chunks > 0 && copies == 0) {
                    highestMissingGoal = goal;
                } else if (chunks > 0 && copies < goal) {
                    fewestCopies = Math.min(fewestCopies, copies);
                }
            }
        }
        return new ChunkProgress(
                registered,
                expected,
                endangered,
                missing,
                (flags & CHUNKSERVERS_CONNECTING) != 0,
                (flags & CHUNKSERVERS_DISCONNECTING) != 0,
                highestMissingGoal,
                highestGoal,
                fewestCopies,
                total,
                single);
    }
}
