package org.mfsha.lab.experiment;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.stream.Collectors;
import org.mfsha.lab.Layout;

/**
 * The faults of a chaos run, generated from a seed before the run starts. Kinds are drawn without replacement, so each
 * occurs once before any occurs twice. For the same seed, a shorter schedule is a prefix of a longer one.
 *
 * @param rounds the rounds in execution order
 */
record Schedule(long seed, List<Round> rounds) {
    private static final double PAIR_PROBABILITY = 0.2;
    private static final long MAX_IDLE_MILLIS = 1500;
    private static final long MAX_DELAY_MILLIS = 600;
    private static final List<FaultKind> RESTARTS =
            List.of(FaultKind.HOST_LOST, FaultKind.HOST_REBOOTED, FaultKind.STANDBY_LOST, FaultKind.STANDBY_REBOOTED);

    /**
     * A fault and its timing.
     *
     * @param delayMillis the time from the start of the round until the fault is injected
     * @param durationMillis the time from the injection until the fault is reverted
     */
    record PlannedFault(FaultKind kind, Fault fault, long delayMillis, long durationMillis) {
        @Override
        public String toString() {
            return kind.label() + " " + durationMillis + " ms"
                    + (delayMillis == 0 ? "" : " after " + delayMillis + " ms") + ": " + fault;
        }
    }

    /**
     * A group of faults that are injected together or in turn. Afterwards the cluster must return to a steady state.
     *
     * @param faults one or two faults
     * @param idleMillis the fault-free time before the round
     * @param inTurn whether the second fault starts as soon as the cluster is complete again after the first. Its
     *     chunks are not repaired by then
     */
    record Round(List<PlannedFault> faults, long idleMillis, boolean inTurn) {
        /** Returns the groups of simultaneous faults, in their order. */
        List<List<PlannedFault>> groups() {
            return inTurn ? faults.stream().map(List::of).toList() : List.of(faults);
        }

        @Override
        public String toString() {
            return faults.stream().map(PlannedFault::toString).collect(Collectors.joining(inTurn ? "; next, " : " + "))
                    + "; preceded by an idle time of " + idleMillis + " ms";
        }
    }

    /** Generates the given number of rounds from the given kinds, which must not be empty. */
    static Schedule generate(long seed, int count, Collection<FaultKind> kinds) {
        SplittableRandom random = new SplittableRandom(seed);
        Random shuffler = new Random(seed);
        List<FaultKind> deck = new ArrayList<>();
        List<Round> rounds = new ArrayList<>();
        while (rounds.size() < count) {
            if (deck.isEmpty()) {
                deck.addAll(kinds);
                Collections.shuffle(deck, shuffler);
            }
            rounds.add(generateRound(deck.removeLast(), deck, random.split()));
        }
        return new Schedule(seed, rounds);
    }

    /**
     * Generates a schedule that has each of the kinds exactly once, without idle time. {@code MASTER_BUSY} comes last,
     * because it slows every later start of mfsmaster.
     */
    static Schedule covering(long seed, Collection<FaultKind> kinds) {
        SplittableRandom random = new SplittableRandom(seed);
        List<FaultKind> deck = new ArrayList<>(kinds);
        Collections.shuffle(deck, new Random(seed));
        if (deck.remove(FaultKind.MASTER_BUSY)) {
            deck.addFirst(FaultKind.MASTER_BUSY);
        }
        List<Round> rounds = new ArrayList<>();
        while (!deck.isEmpty()) {
            rounds.add(new Round(
                    generateRound(deck.removeLast(), deck, random.split()).faults(), 0, false));
        }
        return new Schedule(seed, rounds);
    }

    /**
     * Returns a schedule in which every third round, starting with the first, is one that endangers small sites most.
     * Two of three such rounds restart two hosts in turn, and the other one loses the quorum. A run of ten minutes
     * would otherwise often have neither.
     *
     * @param kinds the only kinds that the additional rounds may use
     */
    Schedule withRoundsForSmallSite(Layout layout, Collection<FaultKind> kinds) {
        SplittableRandom random = new SplittableRandom(~seed);
        List<Round> all = new ArrayList<>();
        for (int i = 0; i < rounds.size(); i++) {
            if (i % 6 == 2 && kinds.contains(FaultKind.QUORUM_LOST)) {
                all.add(new Round(List.of(planFault(FaultKind.QUORUM_LOST, 0, random)), 0, false));
            } else if (i % 2 == 0) {
                restartsInTurn(layout, kinds, random).ifPresent(all::add);
            }
            all.add(rounds.get(i));
        }
        return new Schedule(seed, all);
    }

    /**
     * The second fault is always the leader's, which is then another host than the one that has just returned. In a
     * pair it is a reboot, because MooseFS damages a chunk whose only current copy loses power during a write
     * (docs/reference/moosefs-defects.md).
     */
    private static Optional<Round> restartsInTurn(Layout layout, Collection<FaultKind> kinds, SplittableRandom random) {
        List<FaultKind> first = RESTARTS.stream().filter(kinds::contains).toList();
        List<FaultKind> second = first.stream()
                .filter(kind -> kind.role == Topology.Role.LEADER)
                .filter(kind -> layout != Layout.PAIR || kind == FaultKind.HOST_REBOOTED)
                .toList();
        if (second.isEmpty()) {
            return Optional.empty();
        }
        List<PlannedFault> faults = new ArrayList<>();
        for (List<FaultKind> choices : List.of(first, second)) {
            FaultKind kind = choices.get(random.nextInt(choices.size()));
            long bootMillis = FaultKind.HOST_REBOOTED.randomDurationMillis(random);
            faults.add(new PlannedFault(kind, kind.createFault(random), 0, bootMillis));
        }
        return Optional.of(new Round(faults, 0, true));
    }

    private static Round generateRound(FaultKind kind, List<FaultKind> deck, SplittableRandom random) {
        List<PlannedFault> faults = new ArrayList<>(List.of(planFault(kind, 0, random)));
        if (random.nextDouble() < PAIR_PROBABILITY) {
            deck.stream().filter(kind::canOverlapWith).findFirst().ifPresent(other -> {
                deck.remove(other);
                faults.add(planFault(other, random.nextLong(MAX_DELAY_MILLIS), random));
            });
        }
        return new Round(faults, random.nextLong(MAX_IDLE_MILLIS), false);
    }

    private static PlannedFault planFault(FaultKind kind, long delayMillis, SplittableRandom random) {
        return new PlannedFault(kind, kind.createFault(random), delayMillis, kind.randomDurationMillis(random));
    }
}
