package org.mfsha.moosefs.recovery;

import java.time.Duration;
import java.util.List;
import java.util.Set;
import org.mfsha.moosefs.takeover.clients.Effect.Operation;
import org.mfsha.moosefs.takeover.clients.RecordedChange;

/**
 * What a leader knows about the mounts that have not been recovered since its takeover, and what the changelog does not
 * show. The standbys fetch it, so that such a mount keeps its protections after the next takeover. Immutable.
 *
 * @param unrecorded the exchanges and appends without a reply record, of which any of these mounts may be the sender
 */
public record AbsentMounts(List<Mount> mounts, Set<Operation> unrecorded) {
    /** The value if no mount is absent, or if the previous leader has reported none. */
    public static final AbsentMounts NONE = new AbsentMounts(List.of(), Set.of());

    /** Limits the overtaken files of all mounts together, and thereby the size of the message to a standby. */
    public static final int MAX_FILES = 512 * 1024;

    /**
     * One absent mount.
     *
     * @param absentFor for how long its requests may have been failing
     * @param recorded the changes whose replies it may not have received, newest first
     * @param hasUnknownReservations whether it may have buffered appends whose offsets the leader does not know
     * @param overtakenFiles the inodes of the files in which its older writes must fail, because another mount has
     *     appended, or the takeover has undone the chunk
     */
    public record Mount(
            long session,
            Duration absentFor,
            List<RecordedChange> recorded,
            boolean hasUnknownReservations,
            Set<Long> overtakenFiles) {
        /** Copies the collections. */
        public Mount {
            recorded = List.copyOf(recorded);
            overtakenFiles = Set.copyOf(overtakenFiles);
        }
    }

    /** Copies the collections. */
    public AbsentMounts {
        mounts = List.copyOf(mounts);
        unrecorded = Set.copyOf(unrecorded);
    }
}
