package org.mfsha.agent.recovery;

import java.time.Duration;
import java.util.Set;
import org.mfsha.moosefs.recovery.RecoveryPolicy;
import org.mfsha.moosefs.recovery.appends.AppendRisks;
import org.mfsha.moosefs.recovery.resends.ResendReport;

/**
 * The state of the recovery proxy, for other threads. The counters are those of
 * {@link org.mfsha.node.status.RecoveryStatus}. Immutable.
 *
 * @param unresolvedOutage see {@link RecoveryPolicy#unresolvedOutage}
 * @param unknownReservations see {@link RecoveryPolicy#sessionsWithUnknownReservations}; empty before the handover
 */
record ProxyReport(
        boolean handingOver,
        int proxiedClients,
        long proxiedClientsTotal,
        int delayedRequests,
        long delayedTotal,
        Duration longestDelay,
        int resolvedCreates,
        int replayedReplies,
        AppendRisks appendRisks,
        ResendReport resends,
        Duration unresolvedOutage,
        Set<Long> unknownReservations) {
    /** The report of a recovery without a proxy. */
    static final ProxyReport NONE = new ProxyReport(
            false, 0, 0, 0, 0, Duration.ZERO, 0, 0, AppendRisks.NONE, ResendReport.NONE, Duration.ZERO, Set.of());

    static ProxyReport of(RecoveryPolicy policy, int connections, long now) {
        boolean handingOver = policy.isHandingOver();
        return new ProxyReport(
                handingOver,
                connections,
                policy.registeredTotal(),
                policy.delayedRequests(),
                policy.delayedTotal(),
                policy.longestDelay(),
                policy.resolvedCreates(),
                policy.replayedReplies(),
                policy.appendRisks(now),
                policy.resendReport(now),
                // The next leader learns the outage of a late mount from AbsentMounts.
                handingOver ? Duration.ZERO : policy.unresolvedOutage(now),
                handingOver ? policy.sessionsWithUnknownReservations(now) : Set.of());
    }

    /** Returns the report of a proxy that has closed all its connections. */
    ProxyReport stopped() {
        return new ProxyReport(
                handingOver,
                0,
                proxiedClientsTotal,
                0,
                delayedTotal,
                longestDelay,
                resolvedCreates,
                replayedReplies,
                appendRisks,
                resends,
                Duration.ZERO,
                unknownReservations);
    }
}
