package org.mfsha.moosefs.placement;

import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.function.IntPredicate;
import org.mfsha.moosefs.wire.ChunkserverList.Chunkserver;

/** Assigns the pieces of a chunk to groups of chunkservers, at most one to each group (bipartite matching). */
final class Matching {
    private final List<Chunkserver> servers;
    private final List<String> groups;
    private final Map<String, IntPredicate> assigned = new HashMap<>();

    private Matching(List<Chunkserver> servers, Function<Chunkserver, String> groupOf) {
        this.servers = servers;
        this.groups = servers.stream().map(groupOf).toList();
    }

    /** Returns the highest number of pieces that can get a chunkserver with their labels, each in its own group. */
    static int size(List<IntPredicate> pieces, List<Chunkserver> servers, Function<Chunkserver, String> groupOf) {
        var matching = new Matching(servers, groupOf);
        int placed = 0;
        for (IntPredicate piece : pieces) {
            placed += matching.place(piece, new HashSet<>()) ? 1 : 0;
        }
        return placed;
    }

    /** Finds a group for a piece, and moves other pieces if necessary. */
    private boolean place(IntPredicate piece, Set<String> tried) {
        for (int i = 0; i < servers.size(); i++) {
            String group = groups.get(i);
            if (piece.test(servers.get(i).labels()) && tried.add(group)) {
                IntPredicate other = assigned.get(group);
                if (other == null || place(other, tried)) {
                    assigned.put(group, piece);
                    return true;
                }
            }
        }
        return false;
    }
}
