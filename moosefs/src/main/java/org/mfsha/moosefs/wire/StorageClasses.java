package org.mfsha.moosefs.wire;

import java.util.List;
import java.util.function.IntPredicate;

/**
 * The master's storage classes (mfsscadmin(1)), as far as they determine where chunks are stored. Immutable.
 *
 * @param endangeredChunks the value of {@link ChunkProgress#endangeredChunks} at the time of the classes' counts
 */
public record StorageClasses(List<StorageClass> classes, long endangeredChunks) {
    /** Copies the list. */
    public StorageClasses {
        classes = List.copyOf(classes);
    }

    /**
     * One class.
     *
     * @param assigned whether any file or directory has it
     * @param create the rule for new chunks
     * @param states the rules for the states keep, archive and trash, in this order. A state that the class does not
     *     define has neither pieces nor chunks
     */
    public record StorageClass(String name, boolean assigned, Rule create, List<State> states) {
        /** Returns the rule for chunks that are neither archived nor in the trash. */
        public Rule keep() {
            return states.getFirst().rule();
        }

        /** Returns whether any chunk has this class. */
        public boolean hasChunks() {
            return states.stream().anyMatch(state -> state.chunks() > 0);
        }
    }

    /**
     * The chunks of a class in one state.
     *
     * @param encoded the number of those that are stored as erasure-coded parts
     * @param belowGoal the number of those that lack a copy or a part
     */
    public record State(Rule rule, long chunks, long encoded, long belowGoal) {}

    /** How firmly mfsmaster follows a rule's labels (mfsscadmin(1), option -m). */
    public enum Mode {
        /** It ignores them if the matching chunkservers are full or overloaded. */
        LOOSE,
        /** It ignores them if the matching chunkservers are full. */
        DEFAULT,
        /** It never ignores them. */
        STRICT
    }

    /**
     * Where the pieces of a chunk belong. A piece is a full copy, or a part of an erasure-coded chunk.
     *
     * @param pieces for each piece, a test of a chunkserver's labels
     * @param needed the number of pieces from which the chunk can be read: 1, or the number of data parts
     * @param hasLabels whether any of these tests is other than {@code *}
     * @param distinct the labels in which the chunkservers must differ, or {@link #ADDRESS}, or {@link #RACK}
     * @param overloaded whether the rule can now be fulfilled only with overloaded chunkservers
     */
    public record Rule(
            List<IntPredicate> pieces, int needed, boolean hasLabels, int distinct, Mode mode, boolean overloaded) {
        /** The bit for {@code /[IP]} (MFSCommunication.h, UNIQ_MASK_IP). */
        public static final int ADDRESS = 1 << 26;

        /** The bit for {@code /[RACK]}. */
        public static final int RACK = 1 << 27;

        /** Returns the lowest number of pieces whose loss makes the chunk unreadable. */
        public int goal() {
            return pieces.size() - needed + 1;
        }

        /** Returns whether the pieces are erasure-coded parts. */
        public boolean isEncoded() {
            return needed > 1;
        }
    }
}
