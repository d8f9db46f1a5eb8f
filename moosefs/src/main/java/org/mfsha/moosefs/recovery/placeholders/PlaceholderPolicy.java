package org.mfsha.moosefs.recovery.placeholders;

import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import org.mfsha.moosefs.placement.PlacementRules;
import org.mfsha.moosefs.placement.Site;
import org.mfsha.moosefs.wire.ChunkProgress;
import org.mfsha.moosefs.wire.ChunkserverList;
import org.mfsha.moosefs.wire.ChunkserverList.Chunkserver;
import org.mfsha.moosefs.wire.ChunkserverList.Disks;
import org.mfsha.moosefs.wire.PlaceholderChunkserver;

/**
 * Decides how many {@linkplain PlaceholderChunkserver placeholder chunkservers} the leader registers with its
 * mfsmaster. One instance serves one mfsmaster. Not thread-safe.
 *
 * <p>If a chunk has no valid copy, and as many outdated ones as its goal, mfsmaster declares those current. It does so
 * even if the current copy is on an absent chunkserver. MooseFS 4 first lowers the goal to the number of connected
 * chunkservers (chunks.c, chunk_do_jobs; 4.57.5 and 4.59.2), so that a single outdated copy is enough at a small site.
 * With as many placeholders as the highest goal, no goal is lowered, whichever real chunkservers mfsmaster counts.
 *
 * <p>The placeholders are registered before any fault, so the protection does not depend on the agent's reaction. They
 * are left out only where they would do harm; see docs/internals/recovery.md, "Outdated copies".
 */
public final class PlaceholderPolicy {
    /** A site with at most this many hosts is small whatever its goals are, because hosts often restart in turn. */
    private static final int SMALL_SITE_HOSTS = 3;

    /** MooseFS 4 allows no higher goal (MFSCommunication.h, MAXLABELSCNT), apart from erasure coding. */
    private static final int MAX_PLACEHOLDERS = 9;

    /** Whether all chunkservers have been connected without a break since every chunk last had all its copies. */
    private boolean repaired;

    /**
     * The state of the site at one moment.
     *
     * @param registrationEnded whether the wait for the real chunkservers after the takeover has ended
     */
    public record Sample(Site site, boolean registrationEnded) {
        private ChunkserverList list() {
            return site.list();
        }

        private ChunkProgress chunks() {
            return site.chunks();
        }
    }

    /** A way in which placeholders keep mfsmaster from its work. */
    public enum Interference {
        /**
         * To move a copy to another disk of the same chunkserver, mfsmaster deletes it first. It does so only if every
         * connected chunkserver has a copy, which a placeholder never has (chunks.c, DELETED_MFR_COPY_TO_MAKE_SPACE).
         */
        MARKED_DISK,
        /**
         * With labels or a separation, a write to a chunk whose goal cannot be reached leaves it in the most
         * urgent repair queue, unless mfsmaster lowers that goal. Other repairs then get no turn, and a request that
         * waits for the chunk's lock is not woken (chunks.c, canbefixed in chunk_do_jobs, and chunk_unlock; 4.57.5).
         */
        UNREACHABLE_GOAL
    }

    /**
     * The result of {@link #decide}.
     *
     * @param count the number of placeholders that should be registered, from 0 to 9
     * @param interference the harm that they may do, which is accepted because data would otherwise be at risk
     */
    public record Decision(int count, Optional<Interference> interference) {}

    /** Evaluates a sample. Call this when mfsmaster starts to listen, and then about once a second. */
    public Decision decide(Sample sample) {
        repaired = isRepaired(sample.list(), sample.chunks());
        if (sample.site().master().major() < 4 || (sample.registrationEnded() && mayWithdraw(sample))) {
            return new Decision(0, Optional.empty());
        }
        int count = count(sample);
        // After a disconnection or a return, the next sample usually ends the interference.
        boolean settled = sample.registrationEnded()
                && !sample.chunks().registering()
                && !sample.chunks().disconnecting();
        return new Decision(count, count > 0 && settled ? interference(sample) : Optional.empty());
    }

    private static int count(Sample sample) {
        ChunkserverList list = sample.list();
        int servers = list.servers().size();
        int goal = sample.chunks().highestGoal();
        // Until the chunkservers have registered, the site is assumed to have all that mfsmaster lists.
        boolean needed = servers > 1 && goal > 1 && (sample.registrationEnded() || !isLarge(sample, _ -> true));
        // A chunk has at most one outdated copy on each chunkserver, so a higher number would add nothing.
        int wanted = needed ? Math.min(goal, servers + 1) : 0;
        // The number does not follow a falling goal, because each disconnection empties the chunk caches of all mounts.
        return Math.min(Math.max(wanted, list.placeholders().size()), MAX_PLACEHOLDERS);
    }

    /**
     * Returns whether mfsmaster has replaced all outdated copies since the last absence. The result stays true while
     * mfsmaster moves chunks away from a disk, and while it processes the disconnection of the placeholders. Neither
     * leaves an outdated copy.
     */
    private boolean isRepaired(ChunkserverList list, ChunkProgress chunks) {
        if (!list.unusable().isEmpty() || chunks.registering()) {
            return false;
        }
        return repaired
                || (!chunks.disconnecting()
                        && chunks.fewestCopies() >= list.servers().size());
    }

    private boolean mayWithdraw(Sample sample) {
        if (sample.list().servers().size() < 2) {
            // mfsmaster forgets an absent chunkserver after some days. It may still have the missing chunks.
            return repaired && sample.chunks().missingChunks() == 0;
        }
        return isLarge(sample, server -> server.disks().hasRegular())
                || (repaired && interference(sample).isPresent())
                || (hasUnreachableGoal(sample) && isHarmlessAbsence(sample));
    }

    private static Optional<Interference> interference(Sample sample) {
        if (hasUnreachableGoal(sample)) {
            return Optional.of(Interference.UNREACHABLE_GOAL);
        }
        return sample.list().servers().stream().anyMatch(server -> server.disks() == Disks.SOME_MARKED)
                ? Optional.of(Interference.MARKED_DISK)
                : Optional.empty();
    }

    private static boolean hasUnreachableGoal(Sample sample) {
        return new PlacementRules(sample.site()).hasUnreachableMatchedGoal();
    }

    /** Returns whether chunkservers are absent, but every chunk has a current copy on the others. */
    private static boolean isHarmlessAbsence(Sample sample) {
        List<Chunkserver> unusable = sample.list().unusable();
        ChunkProgress chunks = sample.chunks();
        // The withdrawal is a disconnection too, and must not undo itself.
        boolean countsAreFinal = !chunks.registering()
                && (!chunks.disconnecting() || sample.list().placeholders().isEmpty());
        return !unusable.isEmpty()
                && unusable.stream().noneMatch(Chunkserver::connected)
                && countsAreFinal
                && chunks.missingChunks() == 0;
    }

    /**
     * Returns whether the loss of any one host leaves enough chunkservers for the highest goal.
     *
     * @param counts selects the chunkservers to consider
     */
    private static boolean isLarge(Sample sample, Predicate<Chunkserver> counts) {
        int hosts = sample.site().hosts(counts).size();
        return hosts > Math.max(SMALL_SITE_HOSTS, sample.chunks().highestGoal());
    }
}
