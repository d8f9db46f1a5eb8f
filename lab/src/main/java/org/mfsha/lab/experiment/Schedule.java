package org.mfsha.lab.experiment;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.stream.Collectors;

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
     * A group of faults that are injected together. Afterwards the cluster must return to a steady state.
     *
     * @param faults one or two faults
     * @param idleMillis the fault-free time before the round
     */
    record Round(List<PlannedFault> faults, long idleMillis) {
        @Override
        public String toString() {
            return faults.stream().map(PlannedFault::toString).collect(Collectors.joining(" + "))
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

    private static Round generateRound(FaultKind kind, List<FaultKind> deck, SplittableRandom random) {
        List<PlannedFault> faults = new ArrayList<>(List.of(planFault(kind, 0, random)));
        if (random.nextDouble() < PAIR_PROBABILITY) {
            deck.stream().filter(kind::canOverlapWith).findFirst().ifPresent(other -> {
                deck.remove(other);
                faults.add(planFault(other, random.nextLong(MAX_DELAY_MILLIS), random));
            });
        }
        return new Round(faults, random.nextLong(MAX_IDLE_MILLIS));
    }

    private static PlannedFault planFault(FaultKind kind, long delayMillis, SplittableRandom random) {
        return new PlannedFault(kind, kind.createFault(random), delayMillis, kind.randomDurationMillis(random));
    }
}
