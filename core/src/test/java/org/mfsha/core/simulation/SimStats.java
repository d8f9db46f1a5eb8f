package org.mfsha.core.simulation;

import java.util.EnumMap;
import java.util.Map;
import org.mfsha.core.simulation.SimSettings.Fault;

/** Collects the statistics of one or more runs. Not thread-safe. */
final class SimStats {
    /** The kinds of cluster events that are counted. */
    enum ClusterEvent {
        /** A master starts serving in a new epoch. */
        TAKEOVER,
        /** A takeover that an operator requested. */
        SWITCHOVER,
        /** A node was elected, but its mfsmaster failed to start. */
        FAILED_START,
        SUSPENSION,
        RESUMPTION,
        EPOCH_BUMP,
        /** A node accepts its own epoch with a changed membership. */
        MEMBERSHIP_CHANGED,
        /** A restarted node resumes replicating from a leader. */
        REJOIN,
        /** A new member has replaced a node that lost its disk. */
        REPLACEMENT,
        /** Diverged data is quarantined. */
        QUARANTINE,
        /** A replica was built from the leader's data. */
        REBUILD,
        /**
         * A changelog stream started at too high a version, and the missing entries were fetched from the leader's
         * agent.
         */
        GAP_FILLED,
        ACK_WHILE_LOADING,
        REORDERED_MESSAGE,
        /** A pause takes effect. */
        PAUSE,
        /** A paused leader's mfsmaster fails, and no action is taken. */
        MASTER_DOWN_DURING_PAUSE,
        /** The leader ends a pause early. */
        PAUSE_ENDED_EARLY,
        /** A leader whose agent was restarted ends a pause. */
        PAUSE_ENDED_BY_FORMER_LEADER,
        /** A node starts serving after an operator has accepted the loss of the entries it lacks. */
        FORCED_TAKEOVER,
        /** A non-leader enters maintenance mode. */
        MAINTENANCE,
        COMMAND_ACCEPTED,
        COMMAND_REJECTED,
        /** A failover manager leaves the election because its host is unhealthy. */
        HOST_UNHEALTHY,
        /** Two masters reach each other, and the one with the older epoch stops. */
        MASTER_DEPOSED,
        /** No leader is elected because the only copy of some entries may have been lost. */
        OPERATOR_ACTION_REQUIRED,
        /** Acknowledged entries that a new leader lacks, with one constant for each durability. */
        LOST_ENTRY_LEADER_ONLY,
        LOST_ENTRY_WITH_STANDBY,
        LOST_ENTRY_SYNCHRONOUS
    }

    private final Map<Fault, Long> faults = new EnumMap<>(Fault.class);
    private final Map<ClusterEvent, Long> clusterEvents = new EnumMap<>(ClusterEvent.class);
    private long runs;
    private long events;
    private long virtualNanos;
    private double maxConvergenceFraction;
    private final Map<Ledger.Durability, Long> acknowledged = new EnumMap<>(Ledger.Durability.class);

    void count(Fault fault) {
        faults.merge(fault, 1L, Long::sum);
    }

    void count(ClusterEvent event) {
        count(event, 1);
    }

    void count(ClusterEvent event, long occurrences) {
        clusterEvents.merge(event, occurrences, Long::sum);
    }

    void countAcknowledged(Ledger.Durability durability) {
        acknowledged.merge(durability, 1L, Long::sum);
    }

    /** Records the fraction of the convergence bound that a run needed. */
    void recordConvergence(double fraction) {
        maxConvergenceFraction = Math.max(maxConvergenceFraction, fraction);
    }

    void recordRun(VirtualTime time) {
        runs++;
        events += time.executed();
        virtualNanos += time.now();
    }

    void add(SimStats other) {
        other.faults.forEach((fault, occurrences) -> faults.merge(fault, occurrences, Long::sum));
        other.clusterEvents.forEach(this::count);
        runs += other.runs;
        events += other.events;
        virtualNanos += other.virtualNanos;
        maxConvergenceFraction = Math.max(maxConvergenceFraction, other.maxConvergenceFraction);
        other.acknowledged.forEach((durability, entries) -> acknowledged.merge(durability, entries, Long::sum));
    }

    long occurrences(Fault fault) {
        return faults.getOrDefault(fault, 0L);
    }

    long occurrences(ClusterEvent event) {
        return clusterEvents.getOrDefault(event, 0L);
    }

    long runs() {
        return runs;
    }

    double maxConvergenceFraction() {
        return maxConvergenceFraction;
    }

    /** Returns a one-line summary. */
    String summary() {
        double minutes = virtualNanos / 60e9;
        return String.format(
                java.util.Locale.ROOT,
                "%d seeds, %d events, %.0f minutes of virtual time, %.1f takeovers "
                        + "per minute, slowest convergence at %.0f%% of its bound",
                runs,
                events,
                minutes,
                minutes > 0 ? occurrences(ClusterEvent.TAKEOVER) / minutes : 0,
                100 * maxConvergenceFraction);
    }

    /** Returns the summary followed by all counters. */
    String report() {
        var text = new StringBuilder(summary());
        text.append("\nacknowledged entries by durability:");
        acknowledged.forEach((durability, entries) ->
                text.append("\n  ").append(label(durability)).append(": ").append(entries));
        text.append("\nfaults:");
        for (Fault fault : Fault.values()) {
            text.append("\n  ").append(label(fault)).append(": ").append(occurrences(fault));
        }
        text.append("\ncluster events:");
        for (ClusterEvent event : ClusterEvent.values()) {
            text.append("\n  ").append(label(event)).append(": ").append(occurrences(event));
        }
        return text.toString();
    }

    private static String label(Enum<?> name) {
        return name.name().toLowerCase(java.util.Locale.ROOT).replace('_', ' ');
    }
}
