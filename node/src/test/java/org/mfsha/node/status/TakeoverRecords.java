package org.mfsha.node.status;

import java.time.Instant;
import java.util.List;
import java.util.Optional;

/** Creates {@link TakeoverRecord}s for tests that do not depend on their times or phases. */
public final class TakeoverRecords {
    private TakeoverRecords() {}

    /** Returns a completed takeover without known lost changes. */
    public static TakeoverRecord of(
            long epoch, String leader, Optional<String> previousLeader, String reason, boolean hasAllAcked) {
        return new TakeoverRecord(
                epoch,
                leader,
                previousLeader,
                reason,
                Instant.EPOCH,
                Optional.of(Instant.EPOCH),
                List.of(),
                List.of(),
                0,
                hasAllAcked,
                Optional.empty(),
                Optional.empty(),
                Optional.empty(),
                Optional.empty());
    }
}
