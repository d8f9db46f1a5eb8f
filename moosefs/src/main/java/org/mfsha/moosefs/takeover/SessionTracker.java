package org.mfsha.moosefs.takeover;

import java.io.IOException;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import org.mfsha.moosefs.files.BaseFile;
import org.mfsha.moosefs.files.ChangelogLine;
import org.mfsha.moosefs.files.LogLine;
import org.mfsha.moosefs.files.MetadataException;

/**
 * Which sessions exist for certain at a point of the history. For one thread.
 *
 * <p>In MooseFS 3 it cannot be told from the changelog whether a session is connected: its disconnection is logged, its
 * return is not (sessions.c, sessions_disconnection and sessions_attach_session, 3.0.117). So every session that exists
 * counts as one that may come back.
 *
 * <p>What is not understood: to renew a session that is gone ends the replay, to leave one out costs its client the files it
 * has open, if it is not back within ten seconds. All that mfsmaster logs of sessions has a name that begins with SES. So an
 * unknown change of such a name takes away what was known, until a line speaks of a session again; all others are believed to
 * leave sessions alone.
 */
final class SessionTracker implements Tracker {
    private static final String OF_SESSIONS = "SES";

    private static final long UNKNOWN_ROOT = 0;

    /** The root inode of each session. */
    private final SortedMap<Long, Long> sessions = new TreeMap<>();

    private boolean complete = true;

    private SessionTracker() {}

    /** Starts with the sessions of a base; with none when they cannot be read. */
    static SessionTracker from(BaseFile base, TolerantReader reader) throws IOException {
        SessionTracker tracker = new SessionTracker();
        if (!reader.read(
                base, "SESS", record -> tracker.sessions.put(record.value("session"), record.value("root inode")))) {
            tracker.sessions.clear();
            tracker.complete = false;
        }
        return tracker;
    }

    @Override
    public void accept(ChangelogLine change) throws MetadataException {
        switch (change.operation()) {
            case "SESADD" -> sessions.put(change.numericResult(), root(change, 1));
            case "SESCHANGED" -> sessions.put(change.number(0), root(change, 2));
            case "SESCONNECTED", "SESDISCONNECTED" -> sessions.putIfAbsent(change.number(0), UNKNOWN_ROOT);
            case "SESDEL" -> sessions.remove(change.number(0));
            default -> {
                // no influence on sessions
            }
        }
    }

    /** The root follows the checksum of the exports (sessions.c, sessions_create_session and sessions_chg_session). */
    private static long root(ChangelogLine change, int argument) throws MetadataException {
        return argument < change.arguments().size() ? change.number(argument) : UNKNOWN_ROOT;
    }

    @Override
    public void acceptUnknown(LogLine line) {
        if (line.operation().orElse(OF_SESSIONS).startsWith(OF_SESSIONS)) {
            forget();
        }
    }

    void forget() {
        sessions.clear();
        complete = false;
    }

    /** Whether the session certainly does not exist. */
    boolean isAbsent(long session) {
        return complete && !sessions.containsKey(session);
    }

    /** The sessions that exist now, in the order of their ids. */
    List<Long> existing() {
        return List.copyOf(sessions.keySet());
    }

    /** Whether the session is known to have mounted this directory. */
    boolean isRoot(long session, long inode) {
        return sessions.getOrDefault(session, UNKNOWN_ROOT) == inode;
    }
}
