package org.mfsha.node.status;

import java.util.List;
import java.util.Optional;
import org.mfsha.moosefs.placement.HostLoss;

/**
 * The numbers of chunks that belong to files.
 *
 * @param total all chunks
 * @param missing the chunks without a valid copy
 * @param endangered the chunks that have one copy, although they should have more by now
 * @param singleCopy the chunks that have one copy by design: their storage class keeps or creates only one, or the site
 *     has only one chunkserver
 * @param hostLoss whether the chunks survive the loss of a host; empty if the leader runs release 0.7.0
 */
public record ChunkCounts(long total, long missing, long endangered, long singleCopy, Optional<HostLoss> hostLoss) {
    /** Creates the counts without an answer about the loss of a host. */
    public ChunkCounts(long total, long missing, long endangered, long singleCopy) {
        this(total, missing, endangered, singleCopy, Optional.empty());
    }

    /** Returns the leader's answer, or else the one that follows from the counts. */
    HostLoss judgement() {
        return hostLoss.orElseGet(() -> HostLoss.ofCounts(missing, endangered, singleCopy, List.of()));
    }
}
