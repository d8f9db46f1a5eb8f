package org.mfsha.moosefs.recovery.clients;

/**
 * A period in which clients cannot reach the master, or cannot receive its replies. The caller reports the period
 * repeatedly while it lasts, and each instance describes the step from {@code previousAt} to {@code now}. Times are in
 * nanoseconds.
 *
 * @param startedAt the start of the period
 * @param previousAt the time of the previous report, or the start of the period for the first report
 */
public record Suspension(long startedAt, long previousAt, long now) {
    /**
     * Returns the new deadline for a client after this step. An expired deadline is not changed.
     *
     * <p>The deadline is postponed by the length of the step instead of being restarted, so that it still expires if
     * short suspensions are frequent. After a long suspension, TCP and the mount retry only after a long delay. The
     * client therefore gets at least twice the length of the suspension, up to {@code timeout}.
     *
     * @param timeout the most time that the client can need from now
     */
    public long extend(long deadline, long timeout) {
        if (previousAt - deadline >= 0) {
            return deadline;
        }
        return now + Math.max(deadline - previousAt, Math.min(2 * (now - startedAt), timeout));
    }
}
