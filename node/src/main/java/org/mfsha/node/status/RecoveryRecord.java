package org.mfsha.node.status;

import java.util.Optional;

/**
 * The outcome of the recovery after a takeover, as stored in the takeover history. Immutable. Components that are not
 * described here have the same meaning as in {@link RecoveryStatus}. A new component must be an {@link Optional}, so
 * that existing history files can still be read.
 *
 * @param completed false if the next takeover interrupted the recovery; the values are then the last ones that the
 *     leader reported
 * @param durationMillis the duration of the recovery, measured from when mfsmaster started listening
 */
public record RecoveryRecord(
        boolean completed,
        long durationMillis,
        Optional<Long> registrationMillis,
        long copiesRegistered,
        long copiesExpected,
        long proxiedClientsTotal,
        long delayedRequestsTotal,
        int resolvedCreates,
        Optional<String> proxyFailure,
        Optional<AppendOutcome> appends,
        Optional<ResendOutcome> resends,
        Optional<Long> longestDelayMillis) {
    /** Creates the record from the last known status of a recovery. */
    public static RecoveryRecord of(RecoveryStatus last) {
        return new RecoveryRecord(
                !last.active(),
                last.elapsedMillis(),
                last.registrationMillis(),
                last.copiesRegistered(),
                last.copiesExpected(),
                last.proxiedClientsTotal(),
                last.delayedRequestsTotal(),
                last.resolvedCreates(),
                last.proxyFailure(),
                last.appends(),
                last.resends(),
                last.longestDelayMillis());
    }
}
