package org.mfsha.moosefs.takeover;

import java.io.IOException;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import org.mfsha.moosefs.files.ChangelogEntry;
import org.mfsha.moosefs.files.MetadataException;
import org.mfsha.moosefs.files.MetadataFile;
import org.mfsha.moosefs.files.ParsedEntry;

/**
 * Tracks the client sessions that are certain to exist at the current changelog position. Not thread-safe.
 *
 * <p>In MooseFS 3 the changelog does not show whether a session is connected: a disconnection is logged, but a
 * reconnection is not (sessions.c, sessions_disconnection and sessions_attach_session, 3.0.117). Every existing session
 * is therefore assumed to be able to reconnect.
 *
 * <p>Unrecognized entries: renewing a deleted session aborts the replay, whereas omitting a session makes its client
 * lose its open files unless it reconnects within ten seconds. The names of all session operations start with SES. An
 * unrecognized entry with such a name therefore clears the tracked sessions, and a session is tracked again once a
 * later entry refers to it. Other unrecognized entries are assumed not to affect sessions.
 */
final class SessionTracker implements Tracker {
    /** Further sessions are not tracked. Any client can create sessions, and each outlives its connection by a day. */
    static final int MAX_SESSIONS = 16_384;

    private static final String SESSION_OPERATION_PREFIX = "SES";

    private static final long UNKNOWN_ROOT = 0;

    /** The root inode of each session. */
    private final SortedMap<Long, Long> sessions = new TreeMap<>();

    private boolean complete = true;
    private volatile boolean overflowed;

    private SessionTracker() {}

    /** Creates a tracker with the sessions of a checkpoint, or with none if they cannot be read. */
    static SessionTracker from(MetadataFile checkpoint, TolerantReader reader) throws IOException {
        SessionTracker tracker = new SessionTracker();
        if (!reader.read(
                checkpoint, "SESS", record -> tracker.put(record.value("session"), record.value("root inode")))) {
            tracker.sessions.clear();
            tracker.complete = false;
        }
        return tracker;
    }

    @Override
    public void accept(ParsedEntry entry) throws MetadataException {
        switch (entry.operation()) {
            case "SESADD" -> put(entry.numericResult(), root(entry, 1));
            case "SESCHANGED" -> put(entry.number(0), root(entry, 2));
            case "SESCONNECTED", "SESDISCONNECTED" ->
                put(entry.number(0), sessions.getOrDefault(entry.number(0), UNKNOWN_ROOT));
            case "SESDEL" -> sessions.remove(entry.number(0));
            default -> {
                // Does not affect sessions.
            }
        }
    }

    private void put(long session, long root) {
        if (sessions.size() < MAX_SESSIONS || sessions.containsKey(session)) {
            sessions.put(session, root);
        } else {
            complete = false;
            overflowed = true;
        }
    }

    /** Returns whether a session was omitted because of {@link #MAX_SESSIONS}. Thread-safe. */
    boolean hasOverflowed() {
        return overflowed;
    }

    /**
     * Returns the session's root inode, the argument after the exports checksum (sessions.c, sessions_create_session
     * and sessions_chg_session).
     */
    private static long root(ParsedEntry entry, int argument) throws MetadataException {
        return argument < entry.arguments().size() ? entry.number(argument) : UNKNOWN_ROOT;
    }

    @Override
    public void acceptUnknown(ChangelogEntry entry) {
        if (entry.operation().orElse(SESSION_OPERATION_PREFIX).startsWith(SESSION_OPERATION_PREFIX)) {
            invalidate();
        }
    }

    void invalidate() {
        sessions.clear();
        complete = false;
    }

    /** Returns whether the session is certain not to exist. */
    boolean isAbsent(long session) {
        return complete && !sessions.containsKey(session);
    }

    /** Returns the ids of the existing sessions in ascending order. */
    List<Long> existing() {
        return List.copyOf(sessions.keySet());
    }

    /** Returns whether the session is known to have mounted this directory. */
    boolean isRoot(long session, long inode) {
        return sessions.getOrDefault(session, UNKNOWN_ROOT) == inode;
    }
}
