package org.mfsha.node.status;

import java.util.List;
import java.util.Optional;

/**
 * The effect of a takeover on {@code O_APPEND} writes, whose offsets are not in the changelog. Immutable.
 *
 * @param preserved whether the new master is known to have every append reservation of the previous one
 * @param fileCount the number of files to which an append was admitted because a timeout expired, up to 1,000
 * @param files the first of these files, each with its inode number and the other mount's host; the leader's log lists
 *     all
 * @param absentSessions the first MooseFS sessions with unknown reservations that did not reconnect in time
 * @param absentMounts the hosts and mount points of the first of these sessions, and the number of the others
 */
public record AppendOutcome(
        boolean preserved,
        int fileCount,
        List<String> files,
        List<Long> absentSessions,
        Optional<String> absentMounts) {
    private static final int MAX_FILES = 3;
    private static final int MAX_SESSIONS = 8;

    /** Shortens the lists, so that the status stays short. */
    public AppendOutcome {
        files = files.stream().limit(MAX_FILES).toList();
        absentSessions = absentSessions.stream().limit(MAX_SESSIONS).toList();
    }

    /** Describes the files in which appends may have been overwritten; empty if none is known. */
    public Optional<String> fileWarning() {
        String more =
                fileCount > files.size() ? " and " + (fileCount - files.size()) + " more in the leader's log" : "";
        return fileCount == 0
                ? Optional.empty()
                : Optional.of("appends continued without waiting for another mount that had the file open;"
                        + " if that mount was appending too, records may be missing: " + String.join(", ", files)
                        + more);
    }

    /** Describes the mounts whose buffered appends may be missing; empty if there is none. */
    public Optional<String> absenceWarning() {
        return absentSessions.isEmpty()
                ? Optional.empty()
                : Optional.of(absentMounts.orElse("sessions " + absentSessions)
                        + " did not reconnect in time; appends that were buffered there may be missing");
    }
}
