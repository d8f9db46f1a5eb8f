package org.mfsha.lab.experiment;

import java.util.List;
import org.mfsha.lab.experiment.Observation.InjectedFault;
import org.mfsha.lab.load.Anomaly;

/** Decides from the times of a fault whether an operation was among the last ones, which the fault may lose. */
final class LossWindow {
    private LossWindow() {}

    /**
     * Returns whether the case applies to the fault, and the operation is within its window.
     *
     * @param loss one of {@link Permitted#LOSSES}
     */
    static boolean covers(Permitted loss, InjectedFault fault, Anomaly lost) {
        if (!loss.appliesTo(fault)) {
            return false;
        }
        List<Long> cuts = fault.powerOffNanos();
        if (loss == Permitted.POWER_CUT_LOSS) {
            // The candidate that runs longest has every confirmed change, so the earlier cuts must lose nothing.
            return isUnsynced(lost, cuts.getLast());
        }
        return switch (fault.kind().loss) {
            case NOTHING -> false;
            case AT_FAULT_START -> isUnreplicated(lost, fault.startNanos(), fault.effectiveNanos());
            case DURING_FAULT -> isUnreplicated(lost, fault.startNanos(), fault.revertedNanos());
            case UNREPLICATED -> isUnreplicated(lost, fault.startNanos(), cuts.getFirst());
            case UNSYNCED -> cuts.stream().anyMatch(cut -> isUnsynced(lost, cut));
        };
    }

    /** The leader became unreachable between the two times, and may have served until its lease expired. */
    private static boolean isUnreplicated(Anomaly lost, long fromNanos, long untilNanos) {
        return overlaps(
                lost, fromNanos - OutageBounds.UNREPLICATED_WINDOW_NANOS, untilNanos + OutageBounds.LAST_LEASE_NANOS);
    }

    private static boolean isUnsynced(Anomaly lost, long cutNanos) {
        return overlaps(
                lost, cutNanos - OutageBounds.UNSYNCED_WINDOW_NANOS, cutNanos + OutageBounds.REPLY_LATENCY_NANOS);
    }

    private static boolean overlaps(Anomaly lost, long fromNanos, long untilNanos) {
        return lost.acknowledgedNanos() - fromNanos >= 0 && lost.writtenNanos() - untilNanos <= 0;
    }
}
