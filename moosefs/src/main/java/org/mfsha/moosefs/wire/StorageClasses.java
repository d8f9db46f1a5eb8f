package org.mfsha.moosefs.wire;

import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.IntPredicate;
import org.mfsha.moosefs.wire.ChunkserverList.Chunkserver;

/**
 * The master's storage classes (mfsscadmin(1)), as far as they determine the redundancy of chunks. Immutable.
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
     * @param createdCopies the number of copies of a new chunk
     * @param states the rules for the states keep, archive and trash, in this order
     */
    public record StorageClass(String name, boolean assigned, int createdCopies, List<Rule> states) {
        /** Counts the chunks that lack copies, if the chunks of this class start with a single copy. */
        private long awaitingSecondCopy() {
            boolean startsWithOne =
                    createdCopies == 1 || states.getFirst().copies().size() == 1;
            return startsWithOne
                    ? states.stream()
                            .filter(rule -> rule.copies().size() > 1)
                            .mapToLong(Rule::belowGoal)
                            .sum()
                    : 0;
        }
    }

    /**
     * The placement of a class's chunks in one state.
     *
     * @param copies for each copy, a test of a chunkserver's labels. For erasure coding, there is one for each part
     *     that must be lost before the data is
     * @param distinct the labels, or the bits for the address and the rack, in which the chunkservers must differ
     * @param chunks the number of chunks in this state
     * @param belowGoal the number of those that lack a copy
     */
    public record Rule(List<IntPredicate> copies, int distinct, long chunks, long belowGoal) {
        private static final int ADDRESS_OR_RACK = 3 << 26;

        private boolean fitsOnHost(List<Chunkserver> host, List<Chunkserver> all) {
            if (copies.size() < 2 || host.size() < copies.size() || (distinct & ADDRESS_OR_RACK) != 0) {
                return false;
            }
            // If the labels cannot be satisfied at all, the master may use any chunkserver.
            return isSatisfiedBy(host) || !isSatisfiedBy(all);
        }

        private boolean isSatisfiedBy(List<Chunkserver> servers) {
            long groups = servers.stream()
                    .map(server -> server.labels() & distinct)
                    .distinct()
                    .count();
            Map<Chunkserver, IntPredicate> placed = new HashMap<>();
            for (IntPredicate copy : copies) {
                if (!place(copy, servers, placed, new HashSet<>())) {
                    return false;
                }
            }
            return distinct == 0 || groups >= copies.size();
        }

        /** Finds a chunkserver for a copy, and moves other copies if necessary (bipartite matching). */
        private static boolean place(
                IntPredicate copy,
                List<Chunkserver> servers,
                Map<Chunkserver, IntPredicate> placed,
                Set<Chunkserver> tried) {
            for (Chunkserver server : servers) {
                if (copy.test(server.labels()) && tried.add(server)) {
                    IntPredicate other = placed.get(server);
                    if (other == null || place(other, servers, placed, tried)) {
                        placed.put(server, copy);
                        return true;
                    }
                }
            }
            return false;
        }
    }

    /** Returns the number of endangered chunks beyond those of the classes whose chunks start with a single copy. */
    public long unexpectedlyEndangered() {
        return Math.max(
                0,
                endangeredChunks
                        - classes.stream()
                                .mapToLong(StorageClass::awaitingSecondCopy)
                                .sum());
    }

    /**
     * Returns the names of the classes that permit all copies of a chunk on one host, if CHUNKS_UNIQUE_MODE is not set.
     * Only the classes with chunks count. In a file system without chunks, those of its directories do.
     *
     * @param host the connected chunkservers of that host
     * @param all all connected chunkservers
     */
    public List<String> fittingOnHost(List<Chunkserver> host, List<Chunkserver> all) {
        boolean isEmpty =
                classes.stream().flatMap(each -> each.states().stream()).allMatch(rule -> rule.chunks() == 0);
        return classes.stream()
                .filter(each -> each.states().stream()
                        .anyMatch(
                                rule -> (isEmpty ? each.assigned() : rule.chunks() > 0) && rule.fitsOnHost(host, all)))
                .map(StorageClass::name)
                .toList();
    }
}
