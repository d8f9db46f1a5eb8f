package org.mfsha.core.election;

import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import org.mfsha.core.NodeId;
import org.mfsha.core.protocol.Message.Grant;
import org.mfsha.core.protocol.SyncStandbys;

/**
 * Tracks the runtime's latest request for synchronous standbys on its way to the disks of a quorum. Immutable.
 *
 * @param requested the latest request; empty until the first one of a leadership
 * @param requestedAt the time of that request
 * @param announced the request on which the in-sync set is based
 * @param isAnswered whether the core has reported to the runtime that a quorum has stored the requested set
 */
record Announcement(
        Optional<SyncStandbys> requested,
        long requestedAt,
        Optional<SyncStandbys> announced,
        Storage storage,
        boolean isAnswered) {
    static final Announcement NONE =
            new Announcement(Optional.empty(), 0, Optional.empty(), new Storage(0, 0, Set.of()), true);

    /**
     * The other voters that have stored the present members of the in-sync set.
     *
     * @param firstSerial the serial of the first set with these members
     * @param firstRound the first lease request that carried that set
     */
    record Storage(long firstSerial, long firstRound, Set<NodeId> voters) {
        Storage {
            voters = Set.copyOf(voters);
        }

        /** A voter that does not report what it has stored confirms only that it has received the set. */
        private boolean isConfirmedBy(Grant grant) {
            return grant.storedSerial().map(serial -> serial >= firstSerial).orElse(grant.round() >= firstRound);
        }
    }

    /** Records a request. A repeated one is answered again, because the runtime may have missed the response. */
    Announcement requesting(SyncStandbys request, long now) {
        boolean isRepeated = requested.equals(Optional.of(request));
        return new Announcement(Optional.of(request), isRepeated ? requestedAt : now, announced, storage, false);
    }

    boolean isAnnounced() {
        return announced.equals(requested);
    }

    /** Returns whether announcing the request would leave every standby as eligible as it is. */
    boolean keepsAllStandbys() {
        SyncStandbys next = requested.orElseThrow();
        return announced
                .map(current -> current.synchronous()
                        && next.synchronous()
                        && next.standbys().containsAll(current.standbys()))
                .orElse(true);
    }

    Announcement announcing() {
        return new Announcement(requested, requestedAt, requested, storage, isAnswered);
    }

    /** Records that the leader has issued a set with other members, which no voter has stored yet. */
    Announcement issued(long serial, long round) {
        return new Announcement(requested, requestedAt, announced, new Storage(serial, round, Set.of()), isAnswered);
    }

    Announcement withGrant(NodeId voter, Grant grant) {
        if (!storage.isConfirmedBy(grant)) {
            return this;
        }
        var voters = new HashSet<>(storage.voters());
        voters.add(voter);
        var next = new Storage(storage.firstSerial(), storage.firstRound(), voters);
        return new Announcement(requested, requestedAt, announced, next, isAnswered);
    }

    Announcement answered() {
        return new Announcement(requested, requestedAt, announced, storage, true);
    }
}
