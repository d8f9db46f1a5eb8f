package org.mfsha.core.simulation;

import java.util.Collections;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import org.mfsha.core.Timing;

/**
 * The parameters of one run. They are generated from the seed, so each seed has its own mix of faults.
 *
 * @param candidates the number of candidates
 * @param witnesses the number of witnesses
 * @param timing the protocol timing of all nodes
 * @param driftPartsPerMillion the maximum drift of any clock from virtual time, in either direction
 * @param guardLatenessNanos how long after its deadline the guard may act
 * @param faults the kinds of faults to inject
 * @param meanFaultIntervalMillis the mean interval between faults
 * @param faultPhaseMillis the duration of the fault injection phase
 * @param faultFreeStart whether the first leader is elected before the first fault
 */
record SimSettings(
        int candidates,
        int witnesses,
        Timing timing,
        int driftPartsPerMillion,
        long guardLatenessNanos,
        Set<Fault> faults,
        int meanFaultIntervalMillis,
        int faultPhaseMillis,
        boolean faultFreeStart) {
    /** Kinds of faults. */
    enum Fault {
        AGENT_CRASH,
        HOST_CRASH,
        AGENT_FREEZE,
        /** A whole host freezes, including its guard. */
        HOST_FREEZE,
        LINK_CUT,
        ONE_WAY_LINK_CUT,
        ISOLATION,
        MESSAGE_LOSS,
        MESSAGE_DUPLICATION,
        MESSAGE_DELAY,
        MASTER_CRASH,
        MASTER_FAILS_TO_START,
        STANDBY_MASTER_CRASH,
        SLOW_FETCH,
        SWITCHOVER,
        /** An operator pauses the cluster for up to a few seconds. */
        OPERATOR_PAUSE,
        /** An operator requests the end of a pause. */
        OPERATOR_RESUME,
        /** mfsmaster temporarily stops replying. */
        MASTER_HANGS,
        /** An operator sends a command to the wrong node, or names an invalid switchover target. */
        INVALID_COMMAND,
        CRASH_BETWEEN_ACTIONS,
        FREEZE_BETWEEN_ACTIONS,
        /** A standby keeps voting but receives no entries. */
        STALE_STANDBY,
        /** A starting agent is slow to find its data, and processes no events until then. */
        SLOW_START,
        /** A write of the voter state is slow and blocks the agent. */
        SLOW_DISK,
        /** A write of the voter state fails, and the agent exits. */
        FAILING_DISK,
        /** A host loses all its data. It never rejoins under its name; a new member replaces it. */
        WIPED_DISK,
        /** A power cut loses entries that were not yet synced to disk. */
        LOST_TAIL,
        /** A standby's replica is deleted. */
        REPLICA_LOST,
        /** A standby's replica can no longer be loaded, but its entries remain readable. */
        REPLICA_CORRUPTED,
        /** An operator turns maintenance mode on or off for a node. */
        MAINTENANCE,
        /** An operator forces a failover on a node that is ineligible, accepting the data loss. */
        FORCED_FAILOVER,
        /** An operator adds or removes a node. */
        MEMBERSHIP_CHANGE,
        /** All or some hosts lose power at the same time, and restart in random order. */
        POWER_CUT,
        /** A host's wall clock is set forward or back by up to a day, or is corrected. */
        WALL_CLOCK_STEP,
        /** A node that does not serve loses its last entries, while its agent runs or when that crashes. */
        LOST_ACKNOWLEDGED_ENTRIES,
        /** A starting agent cannot read its in-sync set. */
        LOST_IN_SYNC_SET,
        /** A failover manager is killed; the virtual IP stays on its host. */
        FAILOVER_MANAGER_CRASH,
        /** The failover managers cannot reach each other, while the agents can. */
        FAILOVER_MANAGER_PARTITION,
        /** A failover manager's hook is delayed, and the next hook may overtake it. */
        LATE_HOOK,
        /** A hook runs twice. */
        DUPLICATE_HOOK,
        /** A hook cannot be started. */
        LOST_HOOK
    }

    /** Faults that are chosen separately from the others, so that they do not change the runs of seeds without them. */
    private static final Set<Fault> PAUSE_FAULTS =
            EnumSet.of(Fault.OPERATOR_PAUSE, Fault.OPERATOR_RESUME, Fault.MASTER_HANGS);

    private static final Set<Fault> FAILOVER_MANAGER_FAULTS =
            EnumSet.range(Fault.FAILOVER_MANAGER_CRASH, Fault.LOST_HOOK);

    /**
     * Faults that are not injected in external election, where a lost replica or voter state could not be restored.
     * External election has no pauses either.
     */
    private static final Set<Fault> INTERNAL_ONLY_FAULTS =
            EnumSet.of(Fault.WIPED_DISK, Fault.REPLICA_LOST, Fault.REPLICA_CORRUPTED);

    /** Faults after which only the operator may be able to restore a leader. */
    private static final Set<Fault> LOST_DATA =
            EnumSet.of(Fault.WIPED_DISK, Fault.REPLICA_LOST, Fault.LOST_ACKNOWLEDGED_ENTRIES);

    /** Faults that put a pause to the test. */
    private static final Set<Fault> COMBINED_WITH_PAUSE =
            EnumSet.of(Fault.MASTER_CRASH, Fault.AGENT_CRASH, Fault.HOST_CRASH, Fault.ISOLATION);

    /** Faults that interrupt a membership change or keep it from reaching some nodes. */
    private static final Set<Fault> COMBINED_WITH_MEMBERSHIP_CHANGE = EnumSet.of(
            Fault.CRASH_BETWEEN_ACTIONS,
            Fault.HOST_CRASH,
            Fault.LINK_CUT,
            Fault.ISOLATION,
            Fault.MESSAGE_LOSS,
            Fault.SWITCHOVER);

    /** Faults that make the restart order after a power cut matter. */
    private static final Set<Fault> COMBINED_WITH_POWER_CUT =
            EnumSet.of(Fault.HOST_CRASH, Fault.LOST_TAIL, Fault.STALE_STANDBY);

    /** Faults that leave nodes without the latest entries. */
    private static final Set<Fault> COMBINED_WITH_FORCED_FAILOVER =
            EnumSet.of(Fault.STALE_STANDBY, Fault.HOST_CRASH, Fault.ISOLATION, Fault.MASTER_CRASH);

    /** The number of nodes of each kind. */
    private record ClusterSize(int candidates, int witnesses) {
        static final List<ClusterSize> COMMON = List.of(
                new ClusterSize(2, 1),
                new ClusterSize(2, 1),
                new ClusterSize(3, 0),
                new ClusterSize(2, 3),
                new ClusterSize(3, 2),
                new ClusterSize(3, 1),
                new ClusterSize(4, 1),
                new ClusterSize(5, 0));
    }

    SimSettings {
        if (driftPartsPerMillion > maxDrift(timing, guardLatenessNanos)) {
            throw new IllegalArgumentException("the drift margin does not cover the clock drift and the guard's delay");
        }
    }

    /**
     * Returns the maximum drift that the margin covers. A fence depends on three clocks: the leader measures its lease,
     * the voter the age of its grant, and the campaigning node its wait. The sum of their errors must fit within the
     * margin.
     */
    private static int maxDrift(Timing timing, long guardLatenessNanos) {
        double measured = 3.0 * timing.leaseNanos() + 2.0 * timing.marginNanos();
        return (int) ((timing.marginNanos() - guardLatenessNanos) / measured * 1e6);
    }

    /**
     * Returns whether a leader is guaranteed once all faults have been healed. A host that loses all its data may have
     * held the only copy of some entries: the first entries of an epoch that no standby has replicated yet (seed
     * 1795654347332188), or entries that another host loses from the end of its log. No node may then take over without
     * them unless an operator decides so. All other invariants still hold for such a cluster.
     */
    boolean guaranteesLeader() {
        return Collections.disjoint(faults, LOST_DATA);
    }

    static SimSettings generate(SeededRandom random) {
        ClusterSize size = random.oneOf(ClusterSize.COMMON);
        var faults = EnumSet.noneOf(Fault.class);
        double probability = random.oneOf(List.of(0.15, 0.3, 0.6));
        for (Fault fault : EnumSet.range(Fault.AGENT_CRASH, Fault.REPLICA_CORRUPTED)) {
            if (!PAUSE_FAULTS.contains(fault) && random.chance(probability)) {
                faults.add(fault);
            }
        }
        Timing base = random.chance(0.7) ? Timing.lan() : Timing.ofMillis(1000, 200, 800, 100);
        Timing timing = timing(faults, base);
        long lateness = random.millis(0, 10);
        int maxDrift = maxDrift(timing, lateness);
        return new SimSettings(
                size.candidates(),
                size.witnesses(),
                timing,
                random.chance(0.3) ? maxDrift : random.between(0, maxDrift),
                lateness,
                faults,
                random.oneOf(List.of(80, 300, 1000)),
                random.between(5_000, 20_000),
                random.chance(0.8));
    }

    /** Generates settings for external election: no witnesses, and additional faults of the failover managers. */
    static SimSettings generateForExternalElection(SeededRandom random) {
        SimSettings base = generate(random);
        var faults = EnumSet.noneOf(Fault.class);
        faults.addAll(base.faults());
        faults.removeAll(INTERNAL_ONLY_FAULTS);
        faults.addAll(random.subset(FAILOVER_MANAGER_FAULTS, 0.3));
        if (random.chance(0.3)) {
            faults.add(Fault.MASTER_HANGS);
        }
        // Failover managers take seconds to react, so faults are less frequent and the fault phase is longer.
        return base.withFaults(faults, random.oneOf(List.of(300, 1_000, 3_000)))
                .withSizeAndDuration(random.between(2, 4), 0, random.between(10_000, 60_000));
    }

    private SimSettings withSizeAndDuration(int newCandidates, int newWitnesses, int durationMillis) {
        return new SimSettings(
                newCandidates,
                newWitnesses,
                timing,
                driftPartsPerMillion,
                guardLatenessNanos,
                faults,
                meanFaultIntervalMillis,
                durationMillis,
                faultFreeStart);
    }

    /** Adds operator pauses and related faults to some runs. */
    SimSettings withRandomPauses(SeededRandom random) {
        var newFaults = EnumSet.noneOf(Fault.class);
        newFaults.addAll(faults);
        if (random.chance(0.4)) {
            newFaults.addAll(random.subset(PAUSE_FAULTS, 0.8));
            newFaults.addAll(random.subset(COMBINED_WITH_PAUSE, 0.5));
        }
        return withFaults(newFaults, meanFaultIntervalMillis);
    }

    /** Adds maintenance mode and forced failovers to some runs, less often if they already have pauses. */
    SimSettings withRandomOperatorCommands(SeededRandom random) {
        double probability = faults.contains(Fault.OPERATOR_PAUSE) ? 0.1 : 0.3;
        var newFaults = EnumSet.noneOf(Fault.class);
        newFaults.addAll(faults);
        if (random.chance(probability)) {
            newFaults.add(Fault.MAINTENANCE);
        }
        if (random.chance(probability)) {
            newFaults.add(Fault.FORCED_FAILOVER);
            newFaults.addAll(random.subset(COMBINED_WITH_FORCED_FAILOVER, 0.7));
        }
        return newFaults.equals(faults) ? this : withFaults(newFaults, meanFaultIntervalMillis);
    }

    /** Adds power cuts to some runs, and makes faults less frequent in those runs. */
    SimSettings withRandomPowerCuts(SeededRandom random) {
        if (!random.chance(0.25)) {
            return this;
        }
        var newFaults = EnumSet.of(Fault.POWER_CUT);
        newFaults.addAll(faults);
        newFaults.addAll(random.subset(COMBINED_WITH_POWER_CUT, 0.6));
        return withFaults(newFaults, Math.max(longFaultIntervalMillis(random), meanFaultIntervalMillis));
    }

    /** Adds steps of the wall clocks to some runs, together with the loss of the leader. */
    SimSettings withRandomWallClockSteps(SeededRandom random) {
        if (!random.chance(0.25)) {
            return this;
        }
        var newFaults = EnumSet.of(Fault.WALL_CLOCK_STEP, random.oneOf(List.of(Fault.HOST_CRASH, Fault.MASTER_CRASH)));
        newFaults.addAll(faults);
        return withFaults(newFaults, meanFaultIntervalMillis);
    }

    /** Adds the loss of acknowledged entries or of in-sync sets to some runs, together with crashes. */
    SimSettings withRandomDamagedFiles(SeededRandom random) {
        List<Fault> damage = random.subset(List.of(Fault.LOST_ACKNOWLEDGED_ENTRIES, Fault.LOST_IN_SYNC_SET), 0.15);
        if (damage.isEmpty()) {
            return this;
        }
        var newFaults = EnumSet.of(Fault.AGENT_CRASH, Fault.HOST_CRASH);
        newFaults.addAll(damage);
        newFaults.addAll(faults);
        return withFaults(newFaults, Math.max(300, meanFaultIntervalMillis));
    }

    /** Removes the faults after which only the operator can restore a leader. */
    SimSettings withoutLostData() {
        var newFaults = EnumSet.noneOf(Fault.class);
        newFaults.addAll(faults);
        newFaults.removeAll(LOST_DATA);
        return withFaults(newFaults, meanFaultIntervalMillis);
    }

    private static int longFaultIntervalMillis(SeededRandom random) {
        return random.oneOf(List.of(1_000, 3_000));
    }

    /** Adds membership changes, often with faults that interrupt them. Removes wiped disks and forced failovers. */
    SimSettings withRandomMembershipChanges(SeededRandom random) {
        var newFaults = EnumSet.of(Fault.MEMBERSHIP_CHANGE);
        double probability = random.oneOf(List.of(0.2, 1.0));
        newFaults.addAll(random.subset(faults, probability));
        newFaults.addAll(random.subset(COMBINED_WITH_MEMBERSHIP_CHANGE, 0.5));
        newFaults.removeAll(List.of(Fault.WIPED_DISK, Fault.FORCED_FAILOVER));
        return withFaults(newFaults, meanFaultIntervalMillis);
    }

    /**
     * Returns a faster timing if standbys can fall behind, because the in-sync set that voters store converges slowly.
     */
    private static Timing timing(Set<Fault> faults, Timing base) {
        return faults.contains(Fault.STALE_STANDBY) ? Timing.ofMillis(250, 50, 125, 30) : base;
    }

    /** Returns a copy with the given faults and mean interval between faults. */
    SimSettings withFaults(Set<Fault> newFaults, int faultIntervalMillis) {
        Timing newTiming = timing(newFaults, timing);
        return new SimSettings(
                candidates,
                witnesses,
                newTiming,
                Math.min(driftPartsPerMillion, maxDrift(newTiming, guardLatenessNanos)),
                guardLatenessNanos,
                newFaults,
                faultIntervalMillis,
                faultPhaseMillis,
                faultFreeStart);
    }

    /**
     * Returns a copy with the given duration of the fault phase, two candidates and one witness, so that no third node
     * has the entries that the standby lacks.
     */
    SimSettings withOneStandby(int durationMillis) {
        return withSizeAndDuration(2, 1, durationMillis);
    }
}
