package org.mfsha.moosefs.takeover.clients;

import java.util.List;
import java.util.Optional;
import java.util.stream.LongStream;
import org.mfsha.moosefs.wire.ProtocolException;
import org.mfsha.moosefs.wire.ReplyRecord;

/**
 * Keeps the latest records that name the {@link ReplyRecord#owners} of a chunk lock. They are apart from the replies,
 * so that many writes displace none of those. Not thread-safe.
 */
final class OwnerRecords {
    /** A record is kept for at least this many further entries. A standby reads it when its entry arrives. */
    static final int CAPACITY = 8_192;

    /** Each record is at the remainder of its version. The table holds no objects, like {@link EntryRing}. */
    private final byte[] encoded = new byte[CAPACITY * ReplyRecord.BYTES];

    /** 0 for an unused slot, because no entry has that version. */
    private final long[] versions = new long[CAPACITY];

    void add(ReplyRecord added) {
        int slot = Math.floorMod(added.version(), CAPACITY);
        versions[slot] = added.version();
        System.arraycopy(added.encode(), 0, encoded, slot * ReplyRecord.BYTES, ReplyRecord.BYTES);
    }

    /** See {@link ReplyRecords#ownersOf}. */
    Optional<ReplyRecord.Owners> ownersOf(long version, int checksum) {
        return find(version).filter(found -> found.checksum() == checksum).flatMap(ReplyRecord::owners);
    }

    /** Returns the records for a number of entries, starting at a version. */
    List<ReplyRecord> of(long firstVersion, int entries) {
        return LongStream.range(0, entries)
                .mapToObj(offset -> find(firstVersion + offset))
                .flatMap(Optional::stream)
                .toList();
    }

    private Optional<ReplyRecord> find(long version) {
        int slot = Math.floorMod(version, CAPACITY);
        if (version == 0 || versions[slot] != version) {
            return Optional.empty();
        }
        try {
            return Optional.of(ReplyRecord.decode(encoded, slot * ReplyRecord.BYTES));
        } catch (ProtocolException e) {
            throw new IllegalStateException("a stored owner record is invalid", e);
        }
    }
}
