package org.mfsha.moosefs.takeover.clients;

import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.LongPredicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.mfsha.moosefs.wire.ProtocolException;
import org.mfsha.moosefs.wire.ReplyRecord;

/**
 * Keeps the latest reply records that a node has received, from any leader. They are only in memory, and outlast the
 * node's replicas and roles. A record may belong to an entry that this node lacks. Thread-safe.
 */
public final class ReplyRecords {
    private static final Logger LOG = System.getLogger(ReplyRecords.class.getName());

    /** The maximum number of records and receipts. Each tracked change has both, and they precede its entry. */
    public static final int CAPACITY = 3 * ChangeHistory.CAPACITY;

    /** A ring in the order of arrival. It holds no objects, for the same reason as {@link EntryRing}. */
    private final byte[] encoded = new byte[CAPACITY * ReplyRecord.BYTES];

    private final long[] versions = new long[CAPACITY];
    private long count;

    private final OwnerRecords owners = new OwnerRecords();
    private Supplier<byte[]> localMaster = () -> new byte[0];

    /** Adds a record or a receipt. Each may arrive more than once. */
    public synchronized void add(ReplyRecord added) {
        if (added.owners().isPresent()) {
            owners.add(added);
            return;
        }
        int slot = (int) (count++ % CAPACITY);
        versions[slot] = added.version();
        System.arraycopy(added.encode(), 0, encoded, slot * ReplyRecord.BYTES, ReplyRecord.BYTES);
    }

    /**
     * Adds consecutive records in the form of {@link ReplyRecord#encode}. An incomplete one at the end is ignored.
     *
     * @throws ProtocolException if one is malformed; those before it are added
     */
    public void addAll(byte[] messages) throws ProtocolException {
        for (int offset = 0; offset + ReplyRecord.BYTES <= messages.length; offset += ReplyRecord.BYTES) {
            add(ReplyRecord.decode(messages, offset));
        }
    }

    /**
     * Includes the records of this node's serving mfsmaster. They are read only when they are needed.
     *
     * @param newRecords returns the encoded records that it has not returned before; must not block
     */
    public synchronized void includeLocalMaster(Supplier<byte[]> newRecords) {
        localMaster = newRecords;
    }

    /** Adds the new records of this node's mfsmaster. Call this before the records of its successor arrive. */
    public synchronized void readLocalMaster() {
        try {
            addAll(localMaster.get());
        } catch (ProtocolException e) {
            LOG.log(Level.WARNING, "ignoring reply records of this node''s mfsmaster: {0}", e.getMessage());
        }
    }

    /** Returns the records for a number of entries, starting at a version. */
    public synchronized List<ReplyRecord> of(long firstVersion, int entries) {
        if (entries == 0) {
            return List.of();
        }
        Map<Long, ReplyRecord> replies = select(version -> version >= firstVersion && version - firstVersion < entries);
        return Stream.concat(replies.values().stream(), owners.of(firstVersion, entries).stream())
                .toList();
    }

    /**
     * Returns who can have got the chunk lock of an entry, and when; empty without a record. Runs in constant
     * time, and does not {@link #readLocalMaster}.
     *
     * @param checksum see {@link ReplyRecord#checksum}
     */
    public synchronized Optional<ReplyRecord.Owners> ownersOf(long version, int checksum) {
        return owners.ownersOf(version, checksum);
    }

    /** Returns a copy of all records other than those of owners, by the versions of their entries. */
    public synchronized Map<Long, ReplyRecord> snapshot() {
        return select(_ -> true);
    }

    private Map<Long, ReplyRecord> select(LongPredicate hasWantedVersion) {
        readLocalMaster();
        Map<Long, ReplyRecord> byVersion = new LinkedHashMap<>();
        for (long number = Math.max(0, count - CAPACITY); number < count; number++) {
            int slot = (int) (number % CAPACITY);
            if (hasWantedVersion.test(versions[slot])) {
                byVersion.merge(versions[slot], decode(slot), ReplyRecords::combine);
            }
        }
        return byVersion;
    }

    private ReplyRecord decode(int slot) {
        try {
            return ReplyRecord.decode(encoded, slot * ReplyRecord.BYTES);
        } catch (ProtocolException e) {
            throw new IllegalStateException("a stored reply record is invalid", e);
        }
    }

    /** The later one may be the receipt, a duplicate, or the record of another leader's entry with this version. */
    private static ReplyRecord combine(ReplyRecord earlier, ReplyRecord later) {
        if (earlier.session() == later.session() && later.thread() == 0) {
            return earlier.received();
        }
        return earlier.checksum() == later.checksum() && later.reply().isPresent() ? earlier : later;
    }
}
