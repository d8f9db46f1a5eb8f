package org.mfsha.moosefs.recovery;

/**
 * One step of a period in which clients cannot reach the master, or receive its replies. Times are in nanoseconds.
 *
 * @param startedAt the start of the period
 * @param previousAt the end of the previous step, or else the start of the period
 */
record Suspension(long startedAt, long previousAt, long now) {
    /**
     * Returns a deadline for a client after this step. Its clock is stopped, so that frequent short suspensions do
     * not keep it from expiring. After a long one, TCP and the mount retry only after a delay that has grown as well.
     *
     * @param timeout the most time that the client can need from now
     */
    long extend(long deadline, long timeout) {
        if (previousAt - deadline >= 0) {
            return deadline;
        }
        return now + Math.max(deadline - previousAt, Math.min(2 * (now - startedAt), timeout));
    }
}
