package org.mfsha.core.search;

import org.mfsha.core.history.EpochRecord;
import org.mfsha.core.history.Lineage;
import org.mfsha.core.history.Position;
import org.mfsha.core.protocol.Action.VoterState;

/** Detects violations of the safety properties. The history needed for this is stored in the {@link World}. */
final class SafetyChecker {
    private static final int LEADER_BITS = 2;
    private static final int LEADER_MASK = 3;
    private static final int WRITTEN_EPOCHS_OFFSET = 16;

    private final TransitionCache cache;

    SafetyChecker(TransitionCache cache) {
        this.cache = cache;
    }

    static void recordViolation(World world, SafetyProperty property) {
        if (world.get(World.VIOLATION) == 0) {
            world.set(World.VIOLATION, property.id());
        }
    }

    /** Checks S2, S3 and L2 in the given state. */
    void check(World world) {
        int leases = 0;
        int services = 0;
        boolean servesOldEpoch = false;
        for (int node = 0; node < Scenario.NODES; node++) {
            leases += holdsLease(world, node) ? 1 : 0;
            services += world.isServing(node) ? 1 : 0;
            servesOldEpoch |= world.isServing(node) && world.get(World.SERVING_EPOCH, node) < latestServedEpoch(world);
        }
        if (isSuspendedDuringPause(world)) {
            recordViolation(world, SafetyProperty.L2);
        }
        if (leases > 1) {
            recordViolation(world, SafetyProperty.S2);
        }
        if (services > 1 || servesOldEpoch) {
            recordViolation(world, SafetyProperty.S3);
        }
    }

    /** Returns whether a leader is suspended although it is paused. */
    private boolean isSuspendedDuringPause(World world) {
        for (int node = 0; node < Scenario.NODES; node++) {
            if (world.isUp(node)) {
                NodeFacts facts = cache.facts(node, world.get(World.NODE_STATE, node));
                if (facts.paused() && facts.suspended()) {
                    return true;
                }
            }
        }
        return false;
    }

    private boolean holdsLease(World world, int node) {
        return world.isUp(node)
                && cache.facts(node, world.get(World.NODE_STATE, node)).holdsLease();
    }

    /** Checks and records that a node starts serving an epoch. */
    static void onServe(World world, int node, Lineage lineage) {
        int shift = LEADER_BITS * ((int) lineage.epoch() - 1);
        int leader = (world.get(World.SERVED) >> shift) & LEADER_MASK;
        if (leader != 0 && leader != node + 1) {
            recordViolation(world, SafetyProperty.ONE_LEADER_PER_EPOCH);
        }
        for (int epoch = 1; epoch < lineage.epoch(); epoch++) {
            if (hasEntries(world, epoch) && !lineage.contains(epoch)) {
                recordViolation(world, SafetyProperty.NO_EPOCH_DROPPED);
            }
        }
        world.set(World.SERVED, world.get(World.SERVED) | ((node + 1) << shift));
    }

    /** Records that an entry was written in the given epoch. */
    static void onWrite(World world, int epoch) {
        world.setBit(World.SERVED, WRITTEN_EPOCHS_OFFSET + epoch, true);
    }

    static boolean hasEntries(World world, int epoch) {
        return world.bit(World.SERVED, WRITTEN_EPOCHS_OFFSET + epoch);
    }

    private static boolean served(World world, long epoch) {
        return ((world.get(World.SERVED) >> (LEADER_BITS * ((int) epoch - 1))) & LEADER_MASK) != 0;
    }

    private static int latestServedEpoch(World world) {
        int epochs = world.get(World.SERVED) & ((1 << WRITTEN_EPOCHS_OFFSET) - 1);
        return (Integer.SIZE - Integer.numberOfLeadingZeros(epochs) + 1) / LEADER_BITS;
    }

    /** Checks S4 when a node persists an epoch of its own that starts a new log. */
    static void onPersist(World world, int node, ModelReplica local, Votes votes, VoterState voterState) {
        Lineage lineage = voterState.accepted();
        boolean startsLog = lineage.last()
                .filter(record -> record.epoch() == voterState.promised()
                        && Scenario.node(record.leader()) == node
                        && record.firstVersion() != EpochRecord.SAME_LOG)
                .isPresent();
        boolean behind = votes.epoch() == voterState.promised()
                && votes.positions().values().stream()
                        .filter(position -> local.position().version() < position.version())
                        .anyMatch(position -> !isSuperseded(world, position, lineage.withoutLast()));
        if (startsLog && behind) {
            recordViolation(world, SafetyProperty.S4);
        }
    }

    /** Returns whether a later epoch has served that started without the entries up to the given position. */
    private static boolean isSuperseded(World world, Position position, Lineage history) {
        return history.records().stream()
                .anyMatch(record -> record.epoch() > position.epoch()
                        && record.firstVersion() < position.version()
                        && served(world, record.epoch()));
    }
}
