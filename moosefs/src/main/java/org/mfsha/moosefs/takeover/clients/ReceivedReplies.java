package org.mfsha.moosefs.takeover.clients;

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
 * Derives from the changelog which replies a session has certainly received, so that it cannot resend those requests.
 * Not thread-safe.
 *
 * <p>Suppose that mount A makes a change, mount B then creates a file, and A opens that file. A can have learned the
 * file's inode number only from a reply that the master sent after the creation. The replies on a connection arrive in
 * order, so A has also received the reply to its earlier change.
 *
 * <p>The first {@code ACQUIRE} of a file is ignored, because it is logged for the session that creates the file
 * (matoclserv.c, matoclserv_fuse_create, 3.0.117 and 4.59.2).
 */
final class ReceivedReplies {
    /**
     * The maximum number of tracked files, and of tracked sessions. If one is dropped, fewer replies count as received,
     * which is safe.
     */
    private static final int CAPACITY = 4_096;

    private record Creation(long version, boolean opened) {}

    /** The changelog versions between two entries, both excluded. */
    private record Range(long after, long before) {}

    /**
     * The creation of each tracked file, by inode. This map and {@link #bySession} are ordered from the oldest to the
     * newest.
     */
    private final LinkedHashMap<Long, Creation> byInode = new LinkedHashMap<>();

    private final LinkedHashMap<Long, Range> bySession = new LinkedHashMap<>();

    /**
     * The version of the last entry that disconnected a session. Replies to earlier changes may have been lost with
     * that connection.
     */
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

    /**
     * Returns an immutable test that takes a session and the version of a changelog entry. It is true if the session
     * cannot be waiting for the reply to the request that caused this entry.
     */
    BiPredicate<Long, Long> snapshot() {
        Map<Long, Range> ranges = new HashMap<>(bySession);
        return (session, version) -> {
            Range range = ranges.get(session);
            return range != null && range.after < version && version < range.before;
        };
    }
}
