package org.mfsha.moosefs.takeover;

import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.SequencedMap;
import java.util.function.BiPredicate;
import org.mfsha.moosefs.files.ChangelogOperation.OnFiles;
import org.mfsha.moosefs.files.ChangelogOperation.OnOpenFiles;
import org.mfsha.moosefs.files.ChangelogOperation.OnSessions;
import org.mfsha.moosefs.files.MetadataException;
import org.mfsha.moosefs.files.ParsedEntry;

/**
 * Derives from the changelog which replies a session has certainly received. Not thread-safe.
 *
 * <p>A client that opens another client's new file has learned its inode number from a reply that followed the
 * creation. The replies on a connection arrive in order, so it has also received those to all its earlier changes. A
 * file's first {@code ACQUIRE} proves nothing, because the request that creates the file logs it (matoclserv.c,
 * matoclserv_fuse_create, 3.0.117 and 4.59.2).
 */
final class ReceivedReplies {
    /** Bounds the files and the sessions. Forgetting either only loses evidence. */
    private static final int CAPACITY = 4_096;

    private record Creation(long version, boolean opened) {}

    /** The changelog versions between two entries, both excluded. */
    private record Range(long after, long before) {}

    /** Both maps are ordered from the oldest to the newest. */
    private final LinkedHashMap<Long, Creation> byInode = new LinkedHashMap<>();

    private final LinkedHashMap<Long, Range> bySession = new LinkedHashMap<>();

    /** The version of the last entry with which any session may have lost replies. */
    private long lastDisconnection;

    void accept(ParsedEntry entry) throws MetadataException {
        if (entry.operation().onSessions() == OnSessions.DISCONNECT) {
            lastDisconnection = entry.version();
        } else if (entry.operation().onFiles() == OnFiles.CREATE) {
            put(byInode, entry.numericResult(), new Creation(entry.version(), false));
        } else if (entry.operation().onOpenFiles() == OnOpenFiles.OPEN) {
            opened(entry.number(0), entry.number(1));
        }
    }

    private void opened(long session, long inode) {
        Creation creation = byInode.get(inode);
        Range known = bySession.get(session);
        if (creation != null && !creation.opened) {
            byInode.put(inode, new Creation(creation.version, true));
        } else if (creation != null && (known == null || known.before < creation.version)) {
            put(bySession, session, new Range(lastDisconnection, creation.version));
        }
    }

    private static <T> void put(SequencedMap<Long, T> map, long key, T value) {
        map.putLast(key, value);
        if (map.size() > CAPACITY) {
            map.pollFirstEntry();
        }
    }

    /** Returns an immutable test for whether a session has no unanswered request with the given changelog version. */
    BiPredicate<Long, Long> snapshot() {
        Map<Long, Range> ranges = new HashMap<>(bySession);
        return (session, version) -> {
            Range range = ranges.get(session);
            return range != null && range.after < version && version < range.before;
        };
    }
}
