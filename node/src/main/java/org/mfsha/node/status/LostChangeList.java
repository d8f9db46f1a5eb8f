package org.mfsha.node.status;

import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.mfsha.moosefs.takeover.lost.LostChange;

/**
 * The changes that were lost in a takeover, or one page of that list.
 *
 * @param epoch the epoch that the takeover started
 * @param leader the node that took over, or an empty string if unknown
 * @param previousLeader the node that made the lost changes, or empty if unknown
 * @param count the total number of lost changes
 * @param changes all or some of the lost changes, in order
 */
public record LostChangeList(
        long epoch, String leader, Optional<String> previousLeader, long count, List<Change> changes) {
    public LostChangeList {
        changes = List.copyOf(changes);
    }

    /**
     * One lost change.
     *
     * @param version the version of the changelog entry
     * @param time the time of the change
     * @param operation the MooseFS operation name, or an empty string if it is unknown
     * @param path the affected path, if known
     * @param target the new path, for operations that assign one
     * @param description a human-readable description
     */
    public record Change(
            long version,
            Optional<Instant> time,
            String operation,
            Optional<String> path,
            Optional<String> target,
            String description) {
        /** Converts a lost change that was read from a changelog. */
        public static Change of(LostChange lost) {
            return new Change(
                    lost.version(),
                    Optional.of(lost.seconds()).filter(seconds -> seconds > 0).map(Instant::ofEpochSecond),
                    lost.operation(),
                    lost.path(),
                    lost.target(),
                    lost.description());
        }
    }

    /** Returns a copy with the next page of changes appended. */
    public LostChangeList append(List<Change> more) {
        var all = new ArrayList<>(changes);
        all.addAll(more);
        return new LostChangeList(epoch, leader, previousLeader, count, all);
    }
}
