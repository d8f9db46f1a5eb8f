package org.mfsha.moosefs.recovery;

import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.mfsha.moosefs.takeover.clients.InheritedState;
import org.mfsha.moosefs.takeover.clients.PreviousMounts;
import org.mfsha.moosefs.takeover.commands.ChunkResolution;

/**
 * Describes the previous master, and so determines which protections the recovery proxy applies. Immutable.
 *
 * <pre>
 * kind of takeover                      CHANGELOG_COMPLETE  REPLIES_DELIVERED  carriedOver
 * switchover; planned adoption          yes                 yes                usually all sessions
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
 * @param outage upper bound for how long the clients have been without a master
 */
public record PreviousMaster(
        InheritedState inherited,
        PreviousMounts mounts,
        ChunkResolution chunks,
        Set<Long> carriedOver,
        Set<Evidence> evidence,
        Duration outage) {
    /** A proven fact about how the previous master has stopped. Without it, the recovery assumes the worst. */
    public enum Evidence {
        /**
         * The changelog has every acknowledged entry. Otherwise the end of a write may be missing, so
         * {@link InheritedLocks} waits less long for it, and {@link ChunkRepair} erases no empty chunk while a
         * chunkserver is absent.
         */
        CHANGELOG_COMPLETE,
        /** The replies to all logged changes were sent, so {@link ResentRequests} checks only late mounts. */
        REPLIES_DELIVERED
    }

    /** Copies the sets. */
    public PreviousMaster {
        carriedOver = Set.copyOf(carriedOver);
        evidence = Set.copyOf(evidence);
    }

    /**
     * Returns the sessions that disconnected while that master was still serving, each with the time since then. The
     * result is empty after a switchover during a recovery. The proxy takes them for dead, and does not report them.
     * The recovery still gives them time to reconnect, so that it can fail their resent requests and overtaken writes.
     */
    public Map<Long, Duration> departed() {
        if (!evidence.contains(Evidence.REPLIES_DELIVERED) || carriedOver.isEmpty()) {
            return mounts.departed(outage, carriedOver);
        }
        // These were absent for a whole recovery, which has reported them. Appends have ignored them since.
        Map<Long, Duration> departed = new HashMap<>(mounts.departed(outage, Set.of()));
        departed.keySet().removeAll(carriedOver);
        return departed;
    }

    /** Returns the sessions that may hold append reservations which the new master does not know. */
    public Set<Long> notCarriedOver() {
        Map<Long, Duration> departed = departed();
        return inherited.sessions().stream()
                .filter(session -> !carriedOver.contains(session) && !departed.containsKey(session))
                .collect(Collectors.toUnmodifiableSet());
    }

    /** Returns whether the new master knows every append that the previous one has acknowledged. */
    public boolean appendsPreserved() {
        return evidence.contains(Evidence.CHANGELOG_COMPLETE) && carriedOver.containsAll(inherited.sessions());
    }
}
