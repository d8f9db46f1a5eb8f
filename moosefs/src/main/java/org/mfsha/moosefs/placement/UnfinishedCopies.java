package org.mfsha.moosefs.placement;

import java.util.EnumMap;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.mfsha.moosefs.placement.HostLoss.Answer;
import org.mfsha.moosefs.placement.HostLoss.Kind;
import org.mfsha.moosefs.placement.HostLoss.Obstacle;

/**
 * Prolongs an obstacle until the replications that may have ended it are complete. mfsmaster counts and lists a copy as
 * soon as it has ordered it (chunks.c, chunk_replicate; 4.59.2). Later replications, such as those that
 * balance the disks, are not awaited. Not thread-safe.
 */
final class UnfinishedCopies {
    /** The number of the last awaited replication, by the kind of obstacle that stands for it. */
    private final Map<Kind, Long> awaited = new EnumMap<>(Kind.class);

    /** Nothing is known before the first sample. */
    private Set<Kind> previous = EnumSet.of(Kind.PENDING);

    /**
     * Returns the obstacles to add to those that the next sample has shown.
     *
     * @param addresses those of all connected chunkservers
     */
    List<Obstacle> after(List<Obstacle> found, Replications replications, List<String> addresses) {
        Set<Kind> present = EnumSet.noneOf(Kind.class);
        found.forEach(each -> present.add(each.kind()));
        for (Kind ended : previous) {
            if (!present.contains(ended)) {
                awaited.put(ended.answer() == Answer.YES ? Kind.NEW_CHUNKS : Kind.PENDING, replications.ordered());
            }
        }
        previous = present;
        awaited.values().removeIf(last -> last <= replications.ended());
        return awaited.keySet().stream()
                .filter(kind -> !present.contains(kind))
                .map(kind -> new Obstacle(kind, addresses, "MooseFS is still making copies", Optional.empty()))
                .toList();
    }
}
