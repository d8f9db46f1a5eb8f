package org.mfsha.moosefs.takeover.clients;

import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import org.mfsha.moosefs.files.ChangelogEntry;
import org.mfsha.moosefs.files.ChangelogOperation;
import org.mfsha.moosefs.files.MetadataException;
import org.mfsha.moosefs.files.ParsedEntry;
import org.mfsha.moosefs.takeover.clients.InheritedState.OpenFile;
import org.mfsha.moosefs.takeover.tracking.Tracker;
import org.mfsha.moosefs.wire.Packet;
import org.mfsha.moosefs.wire.ReplyRecord;

/**
 * Determines the files that a session may have open although the changelog lacks their {@code ACQUIRE} entries. A
 * takeover opens all of them. The mount's next list of its open files, within about a minute, closes the others
 * (mastercomm.c, fs_send_open_inodes; openfiles.c, of_sync; 3.0.117 to 4.59.2). Not thread-safe.
 *
 * <p>The interposer lets an open for reading pass before a standby has its entry, if the inode number is near one that
 * the session has opened just before. {@code native/interposer/early_opens.c} derives the same ranges from the same
 * entries, and must have the same constants.
 */
public final class PresumedOpens implements Tracker {
    /** A range has this many inode numbers. An open is presumed in a recently used range and in its two neighbours. */
    private static final int RANGE_INODES = 64;

    /** Only this many ranges count, from all sessions together. */
    private static final int MAX_RANGES = 32;

    /** A range counts until the timestamps of the changelog have advanced by more than this. */
    private static final int RANGE_SECONDS = 1;

    /** MATOCL_FUSE_CREATE. */
    private static final int CREATE_REPLY = 483;

    private record Range(long session, long number) {}

    /** The time of each range's last use. The least recently used one comes first. */
    private final LinkedHashMap<Range, Long> usedAt = new LinkedHashMap<>();

    private long latestSeconds;

    /** The inode that the last entry has created, and that entry's version. */
    private OptionalLong createdInode = OptionalLong.empty();

    private long lastVersion;

    @Override
    public void accept(ParsedEntry entry) throws MetadataException {
        latestSeconds = Math.max(latestSeconds, entry.timestampSeconds());
        if (entry.operation() == ChangelogOperation.ACQUIRE && createdInode.orElse(0) != entry.number(1)) {
            usedAt.putLast(new Range(entry.number(0), entry.number(1) / RANGE_INODES), latestSeconds);
            if (usedAt.size() > MAX_RANGES) {
                usedAt.pollFirstEntry();
            }
        }
        lastVersion = entry.version();
        createdInode = entry.operation() == ChangelogOperation.CREATE
                ? OptionalLong.of(entry.numericResult())
                : OptionalLong.empty();
    }

    @Override
    public void acceptUnknown(ChangelogEntry entry) {
        createdInode = OptionalLong.empty();
    }

    /**
     * Returns at most 6,145 files, in a set that the caller may change. They may be open already, or not exist.
     *
     * @param records the reply records by version. If the changelog ends between the two entries of a CREATE request,
     *     its recorded reply gives the session an open file too
     */
    public Set<OpenFile> files(Map<Long, ReplyRecord> records) {
        Set<OpenFile> files = new LinkedHashSet<>();
        usedAt.forEach((range, seconds) -> {
            if (latestSeconds - seconds <= RANGE_SECONDS) {
                long end = (range.number + 2) * RANGE_INODES;
                for (long inode = Math.max(1, (range.number - 1) * RANGE_INODES); inode < end; inode++) {
                    files.add(new OpenFile(range.session, inode));
                }
            }
        });
        ReplyRecord last = records.get(lastVersion);
        if (last != null && last.reply().map(Packet::type).orElse(0) == CREATE_REPLY) {
            createdInode.ifPresent(inode -> files.add(new OpenFile(last.session(), inode)));
        }
        return files;
    }
}
