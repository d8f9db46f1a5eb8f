package org.mfsha.core.simulation;

import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import org.mfsha.core.Timing;

/**
 * What one run looks like; drawn from the seed, so that each seed has faults of its own kind.
 *
 * @param candidates number of candidates
 * @param witnesses number of witnesses
 * @param timing the timing of every node
 * @param driftPartsPerMillion the fastest and slowest clock differ from true time by no more than this
 * @param guardLatenessNanos how much too late the dead-man's switch may act
 * @param faults kinds of faults that occur
 * @param meanPauseMillis average time between two faults
 * @param chaosMillis how long faults occur
 * @param calmStart whether the first leader is elected before the first fault
 */
record Settings(
        int candidates,
        int witnesses,
        Timing timing,
        int driftPartsPerMillion,
        long guardLatenessNanos,
        Set<Fault> faults,
        int meanPauseMillis,
        int chaosMillis,
        boolean calmStart) {
    /** Kinds of faults. */
    enum Fault {
        AGENT_CRASH,
        HOST_CRASH,
        PAUSE,
        /** A whole machine stands still, its dead-man's switch too. */
        HOST_PAUSE,
        CUT,
        ONE_WAY_CUT,
        ISOLATION,
        LOSS,
        DUPLICATION,
        DELAY,
        MASTER_LOST,
        MASTER_FAILS_TO_START,
        COLD_STANDBY,
        SLOW_FETCH,
        SWITCHOVER,
        /** An administrator pauses the cluster for some seconds. */
        OPERATOR_PAUSE,
        /** An administrator ends a pause, or tries to. */
        OPERATOR_RESUME,
        /** mfsmaster answers nobody for a while. */
        MASTER_HANGS,
        /** An administrator asks the wrong node, or for a leader that cannot be. */
        ODD_COMMAND,
        CRASH_BETWEEN_ACTIONS,
        PAUSE_BETWEEN_ACTIONS,
        /** A standby goes on voting, but receives no changes. */
        STALE_STANDBY,
        /** An agent that has just started needs a while to find its data, and takes no part before. */
        SLOW_START,
        /** Writing a ballot takes long; the agent does nothing else meanwhile. */
        SLOW_DISK,
        /** A ballot cannot be written; the agent ends. */
        FAILING_DISK,
        /** A host loses everything it ever wrote. It never comes back under its name; a new member takes its place. */
        WIPED_DISK,
        /** A power cut takes the lines with it that were not on disk yet. */
        LOST_TAIL,
        /** A standby's image is gone. */
        IMAGE_LOST,
        /** A standby's image cannot be loaded any more, though its changes can be read. */
        IMAGE_DAMAGED,
        /** An administrator takes a node into maintenance, or out of it. */
        MAINTENANCE,
        /** An administrator accepts what would be lost if a node led that says it must not. */
        FAILOVER,
        /** An administrator adds a node, or removes one. */
        MEMBERS,
        /** A whole room loses its power, all nodes or some; they come back in any order. */
        POWER_CUT,
        /** A host's wall clock is set forward or back by up to a day, or is corrected. */
        WALL_CLOCK_STEP,
        /** An elector is killed; the address that it gave to its host stays there. */
        ELECTOR_CRASH,
        /** The electors do not hear each other, though the agents do. */
        ELECTORS_DEAF,
        /** A hook of an elector runs late, and may be overtaken by the next one. */
        LATE_HOOK,
        /** A hook runs twice. */
        DOUBLE_HOOK,
        /** A hook cannot be started. */
        LOST_HOOK
    }

    /** Drawn apart from the others: seeds without them are what they were before these existed. */
    private static final Set<Fault> OF_PAUSES =
            EnumSet.of(Fault.OPERATOR_PAUSE, Fault.OPERATOR_RESUME, Fault.MASTER_HANGS);

    private static final Set<Fault> OF_ELECTORS = EnumSet.range(Fault.ELECTOR_CRASH, Fault.LOST_HOOK);

    /** Where another program elects nobody pauses, and nobody could give a lost image or ballot back. */
    private static final Set<Fault> NOT_WITH_ELECTORS =
            EnumSet.of(Fault.WIPED_DISK, Fault.IMAGE_LOST, Fault.IMAGE_DAMAGED);

    /** What makes a pause worth looking at. */
    private static final Set<Fault> WORTH_A_PAUSE =
            EnumSet.of(Fault.MASTER_LOST, Fault.AGENT_CRASH, Fault.HOST_CRASH, Fault.ISOLATION);

    /** What interrupts a change of the list of nodes, or keeps it from some of them. */
    private static final Set<Fault> WORTH_A_CHANGE = EnumSet.of(
            Fault.CRASH_BETWEEN_ACTIONS, Fault.HOST_CRASH, Fault.CUT, Fault.ISOLATION, Fault.LOSS, Fault.SWITCHOVER);

    /** What makes it count who comes back first. */
    private static final Set<Fault> WORTH_A_POWER_CUT =
            EnumSet.of(Fault.HOST_CRASH, Fault.LOST_TAIL, Fault.STALE_STANDBY);

    /** What leaves nodes without the latest changes. */
    private static final Set<Fault> WORTH_A_FAILOVER =
            EnumSet.of(Fault.STALE_STANDBY, Fault.HOST_CRASH, Fault.ISOLATION, Fault.MASTER_LOST);

    /** How many nodes of each kind. */
    private record Shape(int candidates, int witnesses) {
        static final List<Shape> USUAL = List.of(
                new Shape(2, 1),
                new Shape(2, 1),
                new Shape(3, 0),
                new Shape(2, 3),
                new Shape(3, 2),
                new Shape(3, 1),
                new Shape(4, 1),
                new Shape(5, 0));
    }

    Settings {
        if (driftPartsPerMillion > worstDrift(timing, guardLatenessNanos)) {
            throw new IllegalArgumentException("the margin does not cover drift and lateness");
        }
    }

    /**
     * The greatest drift that the margin covers. Three clocks measure a fence: the leader's its lease, the voter's the age
     * of its grant, the bidder's its wait. All of them wrong by the drift must still fit the margin.
     */
    private static int worstDrift(Timing timing, long guardLatenessNanos) {
        double measured = 3.0 * timing.leaseNanos() + 2.0 * timing.marginNanos();
        return (int) ((timing.marginNanos() - guardLatenessNanos) / measured * 1e6);
    }

    /**
     * Whether a leader is promised when everything is healed. A host that loses all its data may take changes with it that
     * are nowhere else: the first ones of an epoch before anybody has followed it (seed 1795654347332188), or those of
     * which another host loses the last lines. No leader may go on without them then; that is for an administrator to
     * decide. Whatever becomes of such a cluster, all other promises hold.
     */
    boolean promisesALeader() {
        return !faults.contains(Fault.WIPED_DISK) && !faults.contains(Fault.IMAGE_LOST);
    }

    static Settings drawnFrom(Dice dice) {
        Shape shape = dice.oneOf(Shape.USUAL);
        var faults = EnumSet.noneOf(Fault.class);
        double share = dice.oneOf(List.of(0.15, 0.3, 0.6));
        for (Fault fault : EnumSet.range(Fault.AGENT_CRASH, Fault.IMAGE_DAMAGED)) {
            if (!OF_PAUSES.contains(fault) && dice.chance(share)) {
                faults.add(fault);
            }
        }
        Timing usual = dice.chance(0.7) ? Timing.lan() : Timing.ofMillis(1000, 200, 800, 100);
        Timing timing = timing(faults, usual);
        long lateness = dice.millis(0, 10);
        int worstDrift = worstDrift(timing, lateness);
        return new Settings(
                shape.candidates(),
                shape.witnesses(),
                timing,
                dice.chance(0.3) ? worstDrift : dice.between(0, worstDrift),
                lateness,
                faults,
                dice.oneOf(List.of(80, 300, 1000)),
                dice.between(5_000, 20_000),
                dice.chance(0.8));
    }

    /** For a cluster whose leader other programs elect: no witnesses, and faults of those programs. */
    static Settings withElectorsDrawnFrom(Dice dice) {
        Settings usual = drawnFrom(dice);
        var faults = EnumSet.noneOf(Fault.class);
        faults.addAll(usual.faults());
        faults.removeAll(NOT_WITH_ELECTORS);
        OF_ELECTORS.stream().filter(_ -> dice.chance(0.3)).forEach(faults::add);
        if (dice.chance(0.3)) {
            faults.add(Fault.MASTER_HANGS);
        }
        // Electors take seconds to notice anything, so faults are rarer and last longer.
        return usual.among(faults, dice.oneOf(List.of(300, 1_000, 3_000)))
                .of(dice.between(2, 4), 0, dice.between(10_000, 60_000));
    }

    private Settings of(int otherCandidates, int otherWitnesses, int forMillis) {
        return new Settings(
                otherCandidates,
                otherWitnesses,
                timing,
                driftPartsPerMillion,
                guardLatenessNanos,
                faults,
                meanPauseMillis,
                forMillis,
                calmStart);
    }

    /** With pauses too, or not. */
    Settings withPausesDrawnFrom(Dice dice) {
        var more = EnumSet.noneOf(Fault.class);
        more.addAll(faults);
        if (dice.chance(0.4)) {
            OF_PAUSES.stream().filter(_ -> dice.chance(0.8)).forEach(more::add);
            WORTH_A_PAUSE.stream().filter(_ -> dice.chance(0.5)).forEach(more::add);
        }
        return among(more, meanPauseMillis);
    }

    /** With maintenance and forced failovers too, or not; seldom where there are pauses already. */
    Settings withSteeringDrawnFrom(Dice dice) {
        double share = faults.contains(Fault.OPERATOR_PAUSE) ? 0.1 : 0.3;
        var more = EnumSet.noneOf(Fault.class);
        more.addAll(faults);
        if (dice.chance(share)) {
            more.add(Fault.MAINTENANCE);
        }
        if (dice.chance(share)) {
            more.add(Fault.FAILOVER);
            WORTH_A_FAILOVER.stream().filter(_ -> dice.chance(0.7)).forEach(more::add);
        }
        return more.equals(faults) ? this : among(more, meanPauseMillis);
    }

    /** With power cuts too, or not; they are rarer than other faults. */
    Settings withPowerCutsDrawnFrom(Dice dice) {
        if (!dice.chance(0.25)) {
            return this;
        }
        var more = EnumSet.of(Fault.POWER_CUT);
        more.addAll(faults);
        WORTH_A_POWER_CUT.stream().filter(_ -> dice.chance(0.6)).forEach(more::add);
        return among(more, Math.max(pauseMillis(dice), meanPauseMillis));
    }

    /** Adds steps of the wall clocks to some runs, together with the loss of the leader. */
    Settings withWallClocksDrawnFrom(Dice dice) {
        if (!dice.chance(0.25)) {
            return this;
        }
        var more = EnumSet.of(Fault.WALL_CLOCK_STEP, dice.oneOf(List.of(Fault.HOST_CRASH, Fault.MASTER_LOST)));
        more.addAll(faults);
        return among(more, meanPauseMillis);
    }

    private static int pauseMillis(Dice dice) {
        return dice.oneOf(List.of(1_000, 3_000));
    }

    /** With nodes that come and go, instead of what is replaced or forced by hand, and often among what makes that worth a look. */
    Settings withChangingMembersDrawnFrom(Dice dice) {
        var others = EnumSet.of(Fault.MEMBERS);
        double share = dice.oneOf(List.of(0.2, 1.0));
        faults.stream().filter(_ -> dice.chance(share)).forEach(others::add);
        WORTH_A_CHANGE.stream().filter(_ -> dice.chance(0.5)).forEach(others::add);
        others.removeAll(List.of(Fault.WIPED_DISK, Fault.FAILOVER));
        return among(others, meanPauseMillis);
    }

    /** What voters remember settles slowly: hasten it where a standby may lag behind it. */
    private static Timing timing(Set<Fault> faults, Timing usual) {
        return faults.contains(Fault.STALE_STANDBY) ? Timing.ofMillis(250, 50, 125, 30) : usual;
    }

    /** The same cluster among other faults, with another average pause between them. */
    Settings among(Set<Fault> others, int pauseMillis) {
        Timing other = timing(others, timing);
        return new Settings(
                candidates,
                witnesses,
                other,
                Math.min(driftPartsPerMillion, worstDrift(other, guardLatenessNanos)),
                guardLatenessNanos,
                others,
                pauseMillis,
                chaosMillis,
                calmStart);
    }

    /** The same for two candidates and a witness, where no third one has what a standby lacks, with faults for so long. */
    Settings withOneStandby(int forMillis) {
        return of(2, 1, forMillis);
    }
}
