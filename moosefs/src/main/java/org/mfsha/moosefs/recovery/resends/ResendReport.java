package org.mfsha.moosefs.recovery.resends;

import java.util.List;

/**
 * The outcome of the protection against resent requests. Immutable.
 *
 * @param failed the requests that the proxy failed with {@code EIO}, oldest first; at most 1,000
 * @param absentSessions the sessions that may resend a recorded exchange or {@code mfsappendchunks}, but did not
 *     reconnect in time; in ascending order
 */
public record ResendReport(List<Failure> failed, List<Long> absentSessions) {
    /** Nothing to report. */
    public static final ResendReport NONE = new ResendReport(List.of(), List.of());

    static final int MAX_FAILURES = 1_000;

    /** Copies the lists. */
    public ResendReport {
        failed = List.copyOf(failed);
        absentSessions = List.copyOf(absentSessions);
    }

    /**
     * A request that may or may not have taken effect.
     *
     * @param summary the operation, its inode and its session, in at most 60 ASCII characters and without file names
     * @param details the other inode, if there is one; also without file names
     */
    public record Failure(String summary, String details) {}
}
