package org.mfsha.moosefs.recovery;

import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.mfsha.moosefs.takeover.clients.InheritedState;
import org.mfsha.moosefs.takeover.clients.PreviousMounts;
import org.mfsha.moosefs.takeover.commands.ChunkResolution;
import org.mfsha.moosefs.wire.AppendReservations.Reserved;

/**
 * Describes the previous master, and so determines which protections the recovery proxy applies. Immutable.
 *
 * <pre>
 * kind of takeover                      CHANGELOG_COMPLETE  REPLIES_DELIVERED  carriedOver
 * switchover                            yes                 yes                usually all sessions
 * planned adoption                      yes                 yes                none
 * switchover during a recovery          yes                 no                 sessions that had returned
 * crash, with a synchronous standby     yes                 no                 none
 * other crash; forced; rollback         no                  no                 none
 * </pre>
 *
 * <p>The proxy's other protections apply after every kind of takeover. Two differences precede the proxy:
 *
 * <ul>
 *   <li>After a crash, the takeover reserves the IDs that lost entries may have assigned. It undoes a doubtful
 *       duplication only if no acknowledged entry is lost. {@code LostTail} is the input of both.
 *   <li>If the previous leader's host may be down, its chunkservers are not awaited ({@code Recovery.FormerPeers}).
 * </ul>
 *
 * @param inherited the state of its clients, as derived from the changelog
 * @param chunks what the takeover has done about its unfinished chunk operations; writes to undone chunks fail
 * @param carriedOver the sessions whose append reservations the new master has, so that no append waits for them
 * @param restored the reservations that the agent has tried to make in the new master
 * @param outage upper bound for how long the clients have been without a master
 * @param absent the mounts that it had not recovered after its own takeover, as of its last report
 */
public record PreviousMaster(
        InheritedState inherited,
        PreviousMounts mounts,
        ChunkResolution chunks,
        Set<Long> carriedOver,
        List<Reserved> restored,
        Set<Evidence> evidence,
        Duration outage,
        AbsentMounts absent) {
    /** A proven fact about how the previous master has stopped. Without it, the recovery assumes the worst. */
    public enum Evidence {
        /**
         * The changelog has every acknowledged entry. Otherwise the end of a write may be missing, so
         * {@code InheritedLocks} waits less long for it, and {@code ChunkRepair} erases no empty chunk while a
         * chunkserver is absent.
         */
        CHANGELOG_COMPLETE,
        /** The replies to all logged changes were sent, so {@code Resends} checks only late mounts. */
        REPLIES_DELIVERED
    }

    /** Copies the collections. */
    public PreviousMaster {
        carriedOver = Set.copyOf(carriedOver);
        restored = List.copyOf(restored);
        evidence = Set.copyOf(evidence);
    }

    /**
     * Returns the sessions that disconnected while that master was still serving, each with the time since then. A
     * switchover during a recovery adds no new ones. The proxy takes them for dead, and does not report them.
     * The recovery still gives them time to reconnect, so that it can fail their resent requests and overtaken writes.
     */
    public Map<Long, Duration> departed() {
        // After a complete switchover, these were absent for a whole recovery, which has reported them.
        Set<Long> ignored = evidence.contains(Evidence.REPLIES_DELIVERED) ? Set.of() : carriedOver;
        Map<Long, Duration> departed = new HashMap<>(mounts.departed(outage, ignored));
        mounts.disconnectedFor().forEach((session, time) -> {
            if (carriedOver.contains(session)) {
                departed.put(session, time);
            }
        });
        departed.keySet().removeAll(withKnownReservations());
        return departed;
    }

    /**
     * Returns the sessions whose reservations the new master really has. A switchover during a recovery also lists the
     * {@link #departed} ones in {@link #carriedOver}, so that no append waits for them.
     */
    Set<Long> withKnownReservations() {
        Set<Long> known = new HashSet<>(carriedOver);
        absent.mounts().stream()
                .filter(AbsentMounts.Mount::hasUnknownReservations)
                .forEach(mount -> known.remove(mount.session()));
        return known;
    }

    /**
     * Returns whether a mount of {@link #absent} has not returned since that report. If it has, its recorded replies
     * could answer new requests.
     */
    boolean isStillAbsent(long session) {
        return evidence.contains(Evidence.CHANGELOG_COMPLETE)
                && inherited.roster().disconnected().contains(session);
    }

    /** Returns the sessions that may hold append reservations which the new master does not know. */
    public Set<Long> notCarriedOver() {
        Map<Long, Duration> departed = departed();
        return inherited.sessions().stream()
                .filter(session -> !carriedOver.contains(session) && !departed.containsKey(session))
                .filter(session -> !mounts.unmounted().contains(session))
                .collect(Collectors.toUnmodifiableSet());
    }

    /** Returns whether the new master knows every append that the previous one has acknowledged. */
    public boolean appendsPreserved() {
        return evidence.contains(Evidence.CHANGELOG_COMPLETE) && carriedOver.containsAll(inherited.sessions());
    }
}
