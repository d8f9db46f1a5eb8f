package org.mfsha.moosefs.placement;

import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.OptionalLong;
import java.util.Set;
import java.util.stream.Collectors;
import org.mfsha.moosefs.wire.ChunkserverList.Chunkserver;
import org.mfsha.moosefs.wire.StorageClasses;
import org.mfsha.moosefs.wire.StorageClasses.State;
import org.mfsha.moosefs.wire.StorageClasses.StorageClass;

/**
 * Distinguishes the chunks that have lost their second copy from the new chunks of a class that adds it later.
 * mfsmaster counts both as endangered. Not thread-safe.
 */
final class SingleCopies {
    /** After an absence, for at most this long, a chunk with one copy is presumed to have lost the other one. */
    private static final long MAX_REPAIR_NANOS = Duration.ofHours(1).toNanos();

    private OptionalLong repairingSince = OptionalLong.empty();

    /** The number of new chunks that awaited their second copy before the latest absence. */
    private long usualBacklog;

    private long lastUnexpected;

    /** The absent chunkservers without which every chunk has had a second copy, such as retired ones. */
    private final Set<String> replaced = new HashSet<>();

    /** Returns the number of chunks that have one copy, although they should have more by now. */
    long countEndangered(Site site, long nowNanos) {
        long all = site.chunks().endangeredChunks();
        long unexpected = Math.min(
                all,
                site.classes()
                        .map(known -> countUnexpected(known, new PlacementRules(site)))
                        .orElse(all));
        // A busy master can create a chunk between its two counts, so their difference must appear twice.
        long confirmed = unexpected == all || lastUnexpected > 0 ? unexpected : 0;
        lastUnexpected = unexpected;
        if (!areAbsentOnesReplaced(site)) {
            repairingSince = OptionalLong.of(nowNanos);
        } else if (repairingSince.isEmpty()
                || all <= usualBacklog
                || nowNanos - repairingSince.getAsLong() > MAX_REPAIR_NANOS) {
            repairingSince = OptionalLong.empty();
            usualBacklog = site.chunks().disconnecting() ? usualBacklog : all - unexpected;
        }
        if (site.list().servers().size() < 2) {
            return 0; // A site with a single chunkserver has chosen to keep one copy, whatever its goals are.
        }
        return repairingSince.isPresent() ? all : confirmed;
    }

    private boolean areAbsentOnesReplaced(Site site) {
        List<Chunkserver> unusable = site.list().unusable();
        Set<String> absent = unusable.stream().map(Chunkserver::endpoint).collect(Collectors.toSet());
        replaced.retainAll(absent);
        if (site.list().servers().size() - absent.size() < 2) {
            replaced.clear(); // No new chunk can get its second copy.
        } else if (site.chunks().endangeredChunks() == 0 && !site.chunks().disconnecting()) {
            // A connected chunkserver can report the loss of its disk before that of the chunks.
            unusable.stream().filter(server -> !server.connected()).forEach(server -> replaced.add(server.endpoint()));
        }
        return replaced.containsAll(absent);
    }

    private static long countUnexpected(StorageClasses classes, PlacementRules rules) {
        long expected = classes.classes().stream()
                .filter(SingleCopies::startsWithOneCopy)
                .flatMap(each -> each.states().stream())
                .filter(state -> state.belowGoal() > 0 && rules.canAddSecondCopy(state.rule()))
                .mapToLong(State::belowGoal)
                .sum();
        return Math.max(0, classes.endangeredChunks() - expected);
    }

    private static boolean startsWithOneCopy(StorageClass each) {
        return each.create().goal() == 1 || each.keep().goal() == 1;
    }
}
