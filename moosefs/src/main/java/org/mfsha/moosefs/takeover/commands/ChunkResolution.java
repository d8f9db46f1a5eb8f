package org.mfsha.moosefs.takeover.commands;

import java.util.List;
import java.util.Set;

/**
 * The result of a {@link ChunkOperationCheck}. Immutable.
 *
 * @param entries the changelog entries that undo the lost operations, without their timestamps
 * @param undone the operations whose new chunks the entries remove from their files
 * @param emptyChunks the chunks that were allocated for a hole or at the end of a file, and that no chunkserver may
 *     have created
 * @param unverified the operations that may have left a chunk without a valid copy, or whose undo may have aborted
 *     a client's write
 */
public record ChunkResolution(
        List<String> entries, List<Undone> undone, Set<Long> emptyChunks, List<Unverified> unverified) {
    /** The result if the chunkservers have executed every operation, so that there is nothing to undo or report. */
    public static final ChunkResolution NONE = new ChunkResolution(List.of(), List.of(), Set.of(), List.of());

    /** Copies the collections. */
    public ChunkResolution {
        entries = List.copyOf(entries);
        undone = List.copyOf(undone);
        emptyChunks = Set.copyOf(emptyChunks);
        unverified = List.copyOf(unverified);
    }

    /**
     * An operation whose new chunk no longer belongs to any file.
     *
     * @param mayExist whether a chunkserver that did not answer may have the chunk, and a mount may be writing to it
     */
    public record Undone(ChunkOperation operation, boolean mayExist) {}

    /**
     * An operation that must be reported to the operator.
     *
     * @param reason what is known and what the takeover has done, as a clause without file names
     */
    public record Unverified(ChunkOperation operation, String reason) {}
}
