package org.mfsha.agent.status;

import java.util.Optional;

/**
 * The outcome of the recovery after a takeover, as stored in the history. Immutable. The other components are those of {@link
 * RecoveryStatus}. A new component must be {@link Optional}, so that existing history files still load.
 *
 * @param completed false if the next takeover interrupted the recovery; the values are then the last ones that the leader reported
 * @param durationMillis from the moment that mfsmaster started to listen
 */
public record RecoveryRecord(
        boolean completed,
        long durationMillis,
        Optional<Long> registrationMillis,
        long copiesRegistered,
        long copiesExpected,
        Optional<Long> proxiedClientsTotal,
        long delayedRequestsTotal,
        int resolvedCreates,
        Optional<String> proxyFailure) {
    /** The outcome of a recovery whose last known state is this one. */
    public static RecoveryRecord of(RecoveryStatus last) {
        return new RecoveryRecord(
                !last.active(),
                last.elapsedMillis(),
                last.registrationMillis(),
                last.copiesRegistered(),
                last.copiesExpected(),
                Optional.of(last.proxiedClientsTotal()),
                last.delayedRequestsTotal(),
                last.resolvedCreates(),
                last.proxyFailure());
    }
}
