package org.mfsha.moosefs.takeover.commands;

import java.time.Duration;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import org.mfsha.moosefs.files.ChangelogEntry;
import org.mfsha.moosefs.takeover.clients.ReplyRecords;
import org.mfsha.moosefs.wire.ReplyRecord;

/**
 * Joins the entries that lock chunks with the interposer's records of their owners. A result always includes every
 * session that may be writing under the lock; in any doubt, the owners are unknown. Not thread-safe.
 */
final class LockOwners {
    private Optional<ReplyRecords> records = Optional.empty();

    /** The owners of the locks that were granted before this version are unknown. */
    private long validFrom;

    /** Makes this and later queries use the node's records. */
    void use(ReplyRecords nodeRecords) {
        records = Optional.of(nodeRecords);
    }

    /**
     * Forgets the owners of all earlier locks, because acknowledged entries may be missing before this version. Those
     * may have given a lock to another session.
     */
    void forgetBefore(long version) {
        validFrom = version;
    }

    /** Describes the entry that locks an unlocked chunk. It copies the record now, because the lock can outlast it. */
    ChunkLock.Grant first(ChangelogEntry entry) {
        int checksum = entry.text().hashCode();
        return new ChunkLock.Grant(entry.version(), checksum, false, recorded(entry.version(), checksum));
    }

    /**
     * Describes the entry that locks a chunk again. The former owners remain, because a session that has taken their
     * lock over stops them only when the chunkservers have the new version.
     */
    ChunkLock.Grant renewal(ChangelogEntry entry, ChunkLock.Grant previous) {
        ChunkLock.Grant own = first(entry);
        Optional<Set<Long>> both = own.owners().flatMap(added -> of(previous).map(former -> union(former, added)));
        return new ChunkLock.Grant(
                own.version(), own.checksum(), true, both.filter(all -> all.size() <= ReplyRecord.MAX_OWNERS));
    }

    private static Set<Long> union(Set<Long> former, Set<Long> added) {
        Set<Long> all = new HashSet<>(former);
        all.addAll(added);
        return Set.copyOf(all);
    }

    /** Returns the sessions that may own a lock. A standby that has read the entry from its disk gets them later. */
    Optional<Set<Long>> of(ChunkLock.Grant grant) {
        if (grant.version() < validFrom) {
            return Optional.empty();
        }
        return grant.isRenewal()
                ? grant.owners()
                : grant.owners().or(() -> recorded(grant.version(), grant.checksum()));
    }

    /**
     * Returns whether one session has certainly got both locks, and less than the given time apart. The clocks of two
     * leaders are unrelated, so their records almost never seem that close.
     */
    boolean followsWithin(Duration time, ChunkLock.Grant earlier, ChunkLock.Grant later) {
        Optional<ReplyRecord.Owners> first = recordOf(earlier.version(), earlier.checksum());
        Optional<ReplyRecord.Owners> second = recordOf(later.version(), later.checksum());
        if (first.isEmpty() || second.isEmpty() || earlier.isRenewal() || later.isRenewal()) {
            return false;
        }
        Set<Long> sessions = first.get().sessions();
        long millis = Integer.toUnsignedLong(
                second.get().grantedAtMillis() - first.get().grantedAtMillis());
        return sessions.size() == 1 && sessions.equals(second.get().sessions()) && millis < time.toMillis();
    }

    private Optional<Set<Long>> recorded(long version, int checksum) {
        return recordOf(version, checksum).map(ReplyRecord.Owners::sessions);
    }

    private Optional<ReplyRecord.Owners> recordOf(long version, int checksum) {
        return records.flatMap(all -> all.ownersOf(version, checksum));
    }
}
