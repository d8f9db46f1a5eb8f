package org.mfsha.moosefs.takeover.clients;

import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.mfsha.moosefs.files.ChangelogEntry;
import org.mfsha.moosefs.files.ChangelogOperation.OnOpenFiles;
import org.mfsha.moosefs.files.ChangelogOperation.OnSessions;
import org.mfsha.moosefs.files.MetadataException;
import org.mfsha.moosefs.files.MetadataFile;
import org.mfsha.moosefs.files.ParsedEntry;
import org.mfsha.moosefs.takeover.tracking.TolerantReader;
import org.mfsha.moosefs.takeover.tracking.Tracker;
import org.mfsha.moosefs.wire.MooseConstants;
import org.mfsha.moosefs.wire.ReplyRecord;

/**
 * Tracks the client sessions that are certain to exist at the current changelog position. Not thread-safe.
 *
 * <p>MooseFS 4 logs when a session disconnects and reconnects. MooseFS 3 logs only the former (sessions.c,
 * sessions_disconnection and sessions_attach_session, 3.0.117), so a session counts as disconnected only if the
 * master's list of connected sessions has recently confirmed that, and the session has opened no file since it
 * disconnected.
 *
 * <p>Unrecognized entries: renewing a deleted session aborts the replay, whereas omitting a session makes its client
 * lose its open files unless it reconnects within ten seconds. The names of all session operations start with SES. An
 * unrecognized entry with such a name therefore clears the tracked sessions, and a session is tracked again once a
 * later entry refers to it. Other unrecognized entries are assumed not to affect sessions.
 */
public final class SessionTracker implements Tracker {
    /** Further sessions are not tracked. Any client can create sessions, and each outlives its connection by a day. */
    public static final int MAX_SESSIONS = 16_384;

    private static final String SESSION_OPERATION_PREFIX = "SES";

    private static final long UNKNOWN_ROOT = 0;

    private static final long CONNECTED = 0;

    /** The layout of the section SESS in MooseFS 4 (sessions.c, sessions_store, 4.57.5 and 4.59.2). */
    private static final int FORMAT_WITH_RECONNECTIONS = 0x16;

    /** A list of connected sessions is ignored if the master has served for longer than this since it was requested. */
    private static final long MAX_LIST_AGE_SECONDS = 120;

    /**
     * A tracked session, with its export and the state of its connection.
     *
     * @param disconnectedAt the time of the last disconnection in seconds since 1970, or {@link #CONNECTED}
     * @param changedBy the highest timestamp up to the session's last entry. It is later than that entry's own if the
     *     clock has been set back.
     */
    private record Session(Export export, long disconnectedAt, long changedBy) {}

    /** The directory that a session has mounted, and whether it is read-only. */
    private record Export(long root, boolean readOnly) {
        static final Export UNKNOWN = new Export(UNKNOWN_ROOT, false);

        static Export of(long root, long flags) {
            return new Export(root, (flags & MooseConstants.READ_ONLY_SESSION) != 0);
        }
    }

    private final SortedMap<Long, Session> sessions = new TreeMap<>();

    /** The last entry of each session that this entry has disconnected. */
    private final Map<Long, ChangelogEntry> disconnections = new HashMap<>();

    private final boolean logsReconnections;

    private Set<Long> listedAsDisconnected = Set.of();
    private long listedAtSeconds;
    private long highestSeconds;
    private boolean complete = true;
    private volatile boolean overflowed;

    private SessionTracker(boolean logsReconnections) {
        this.logsReconnections = logsReconnections;
    }

    /** Creates a tracker with the sessions of a checkpoint, or with none if they cannot be read. */
    public static SessionTracker from(MetadataFile checkpoint, TolerantReader reader) throws IOException {
        SessionTracker tracker = new SessionTracker(checkpoint
                .section("SESS")
                .filter(section -> section.format() == FORMAT_WITH_RECONNECTIONS)
                .isPresent());
        if (!reader.read(
                checkpoint,
                "SESS",
                record -> tracker.put(
                        record.value("session"),
                        Export.of(record.value("root inode"), record.value("flags")),
                        record.value("disconnected")))) {
            tracker.sessions.clear();
            tracker.complete = false;
        }
        return tracker;
    }

    @Override
    public void accept(ParsedEntry entry) throws MetadataException {
        highestSeconds = Math.max(highestSeconds, entry.timestampSeconds());
        switch (entry.operation().onSessions()) {
            case ADD -> put(entry.numericResult(), export(entry, 1), CONNECTED);
            case CHANGE -> put(entry.number(0), export(entry, 2), CONNECTED);
            case CONNECT -> put(entry.number(0), exportOf(entry.number(0)), CONNECTED);
            case DISCONNECT -> disconnect(entry);
            case DELETE -> {
                sessions.remove(entry.number(0));
                disconnections.remove(entry.number(0));
            }
            case NONE, SKIP_ID -> {}
        }
        if (!logsReconnections && entry.operation().onOpenFiles() == OnOpenFiles.OPEN) {
            sessions.computeIfPresent(
                    entry.number(0), (_, session) -> new Session(session.export, CONNECTED, highestSeconds));
            disconnections.remove(entry.number(0));
        }
    }

    private void disconnect(ParsedEntry entry) throws MetadataException {
        long session = entry.number(0);
        put(session, exportOf(session), entry.timestampSeconds());
        if (sessions.containsKey(session)) {
            disconnections.put(session, entry.unparsed());
        }
    }

    private void put(long session, Export export, long disconnectedAt) {
        disconnections.remove(session);
        if (sessions.size() < MAX_SESSIONS || sessions.containsKey(session)) {
            sessions.put(session, new Session(export, disconnectedAt, highestSeconds));
        } else {
            complete = false;
            overflowed = true;
        }
    }

    /** Returns whether a session was omitted because of {@link #MAX_SESSIONS}. Thread-safe. */
    public boolean hasOverflowed() {
        return overflowed;
    }

    /**
     * Reads the root inode and the flags, which follow the exports checksum (sessions.c, sessions_create_session and
     * sessions_chg_session).
     */
    private static Export export(ParsedEntry entry, int rootArgument) throws MetadataException {
        int arguments = entry.arguments().size();
        return Export.of(
                rootArgument < arguments ? entry.number(rootArgument) : UNKNOWN_ROOT,
                rootArgument + 1 < arguments ? entry.number(rootArgument + 1) : 0);
    }

    @Override
    public void acceptUnknown(ChangelogEntry entry) {
        if (mayAffectSessions(entry)) {
            invalidate();
        }
    }

    /** Returns whether an entry that is malformed or unrecognized may have changed a session. */
    static boolean mayAffectSessions(ChangelogEntry entry) {
        if (entry.operation().isPresent()) {
            return entry.operation().get().onSessions() != OnSessions.NONE;
        }
        return entry.operationName().orElse(SESSION_OPERATION_PREFIX).startsWith(SESSION_OPERATION_PREFIX);
    }

    /** Records that the tracked sessions may differ from those of mfsmaster. */
    public void invalidate() {
        sessions.clear();
        disconnections.clear();
        complete = false;
    }

    /** Returns whether the session is certain not to exist. */
    public boolean isAbsent(long session) {
        return complete && !sessions.containsKey(session);
    }

    /** Returns the ids of the existing sessions in ascending order. */
    public List<Long> existing() {
        return List.copyOf(sessions.keySet());
    }

    /**
     * Returns the highest id of an existing session. Returns 0 if there is none, and {@link Long#MAX_VALUE} if some
     * sessions are not tracked.
     */
    public long newest() {
        if (!complete) {
            return Long.MAX_VALUE;
        }
        return sessions.isEmpty() ? 0 : sessions.lastKey();
    }

    /** Returns whether the changelog shows which sessions are connected. Thread-safe. */
    public boolean logsReconnections() {
        return logsReconnections;
    }

    /** Records the master's list of connected sessions, which was requested at the given time. */
    public void listed(Set<Long> connected, long seconds) {
        listedAsDisconnected = sessions.keySet().stream()
                .filter(session -> !connected.contains(session))
                .collect(Collectors.toUnmodifiableSet());
        listedAtSeconds = seconds;
    }

    /**
     * Returns since when a session has been disconnected, in seconds since 1970; empty if it may be connected.
     *
     * @param lastEntrySeconds the latest timestamp in the changelog
     */
    public OptionalLong disconnectedSince(long id, long lastEntrySeconds) {
        Session session = sessions.get(id);
        boolean confirmed = logsReconnections
                || (listedAsDisconnected.contains(id) && lastEntrySeconds - listedAtSeconds <= MAX_LIST_AGE_SECONDS);
        return session != null && session.disconnectedAt != CONNECTED && confirmed
                ? OptionalLong.of(session.disconnectedAt)
                : OptionalLong.empty();
    }

    /**
     * Returns the sessions that have certainly not reconnected, each with a timestamp. Such a session has caused no
     * entry with a later timestamp. The result is empty with MooseFS 3.
     */
    public Map<Long, Long> absentAfter() {
        return sessions.entrySet().stream()
                .filter(session -> logsReconnections && session.getValue().disconnectedAt != CONNECTED)
                .collect(Collectors.toMap(Map.Entry::getKey, session -> session.getValue().changedBy));
    }

    /**
     * Returns the time since the disconnection of each disconnected session. Returns an empty map if no session is
     * connected, because the master itself may then have been cut off. Both arguments are in seconds since 1970.
     */
    public Map<Long, Duration> disconnectedFor(long lastEntrySeconds, long nowSeconds) {
        Map<Long, Duration> times = new HashMap<>();
        for (long id : sessions.keySet()) {
            disconnectedSince(id, lastEntrySeconds)
                    .ifPresent(since -> times.put(id, Duration.ofSeconds(nowSeconds - since)));
        }
        return times.size() < sessions.size() ? times : Map.of();
    }

    /**
     * Returns the sessions whose clients have unmounted. mfsmaster deletes such a session only up to 120 s later.
     *
     * @param records the reply records by version
     */
    public Set<Long> unmounted(Map<Long, ReplyRecord> records) {
        Set<Long> unmounted = new HashSet<>();
        disconnections.forEach((session, entry) -> {
            ReplyRecord record = records.get(entry.version());
            if (record != null && record.session() == session && record.belongsTo(entry.text())) {
                unmounted.add(session);
            }
        });
        return unmounted;
    }

    /** Lists the tracked sessions. The argument is that of {@link #disconnectedSince}. */
    public InheritedState.Roster roster(long lastEntrySeconds) {
        Set<Long> disconnected = sessions.keySet().stream()
                .filter(id -> disconnectedSince(id, lastEntrySeconds).isPresent())
                .collect(Collectors.toSet());
        return new InheritedState.Roster(sessions.keySet(), disconnected);
    }

    /** Returns the directory that each session has mounted, where that is known. */
    Map<Long, Long> roots() {
        return sessions.keySet().stream()
                .filter(id -> rootOf(id) != UNKNOWN_ROOT)
                .collect(Collectors.toMap(id -> id, this::rootOf));
    }

    /** Returns the sessions that are known to have a read-only export. */
    public Set<Long> readOnly() {
        return sessions.keySet().stream().filter(id -> exportOf(id).readOnly).collect(Collectors.toSet());
    }

    private long rootOf(long id) {
        return exportOf(id).root;
    }

    private Export exportOf(long id) {
        Session session = sessions.get(id);
        return session == null ? Export.UNKNOWN : session.export;
    }
}
