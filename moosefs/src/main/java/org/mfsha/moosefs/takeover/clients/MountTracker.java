package org.mfsha.moosefs.takeover.clients;

import static org.mfsha.moosefs.files.ChangelogOperation.SESSION;

import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.LongStream;
import org.mfsha.moosefs.files.ChangelogEntry;
import org.mfsha.moosefs.files.MetadataException;
import org.mfsha.moosefs.files.MetadataFile;
import org.mfsha.moosefs.files.ParsedEntry;
import org.mfsha.moosefs.takeover.tracking.EscapedName;
import org.mfsha.moosefs.takeover.tracking.TolerantReader;
import org.mfsha.moosefs.takeover.tracking.Tracker;

/**
 * Lists the mounts for the operator, and reserves the session ids that a failed master may have assigned to others.
 * mfsmaster lets a mount resume any session that has its id and address (matoclserv.c, REGISTER_RECONNECT), including
 * that session's root directory, permissions and locks. Not thread-safe.
 */
public final class MountTracker implements Tracker {
    /** Each id needs an entry of its own (sessions.c, sessions_mr_session, 3.0.117 to 4.59.2). */
    public static final int RESERVED_IDS = 1_000;

    /** Session ids wrap around here (sessions.c, sessions_create_session). */
    public static final long END_OF_IDS = 1L << 31;

    private static final int MAX_LISTED = 500;
    private static final int MAX_PATH_LENGTH = 80;
    private static final long UNKNOWN = 0;

    /** SESFLAG_DYNAMICIP (MFSCommunication.h, 3.0.117 to 4.59.2). */
    private static final int DYNAMIC_IP = 2;

    private final SortedMap<Long, String> mounts = new TreeMap<>();
    private final Map<Long, String> addresses = new HashMap<>();
    private final Set<Long> movable = new HashSet<>();
    private boolean listsAll = true;
    private long nextId = UNKNOWN;

    /** Creates a tracker from a checkpoint. Reads the section SESS. */
    public static MountTracker from(MetadataFile checkpoint, TolerantReader reader) throws IOException {
        var tracker = new MountTracker();
        if (!reader.read(checkpoint, "SESS", (record, isHeader) -> {
            if (isHeader) {
                tracker.nextId = record.value("next session");
            } else {
                tracker.put(
                        record.value("session"),
                        record.value("flags"),
                        record.value("peer"),
                        EscapedName.forDisplay(record.content("info")));
            }
            return true;
        })) {
            tracker.invalidate();
        }
        return tracker;
    }

    @Override
    public void accept(ParsedEntry entry) throws MetadataException {
        switch (entry.operation().onSessions()) {
            case ADD -> {
                nextId = entry.numericResult() + 1;
                put(entry.numericResult(), entry, 2);
            }
            case SKIP_ID -> nextId = entry.numericResult() + 1;
            case CHANGE -> put(entry.number(0), entry, 3);
            case DELETE -> {
                mounts.remove(entry.number(0));
                addresses.remove(entry.number(0));
                movable.remove(entry.number(0));
            }
            case NONE, CONNECT, DISCONNECT -> {}
        }
    }

    /** The last arguments are the address and the mount point. A later MooseFS may differ. */
    private void put(long session, ParsedEntry entry, int flagsArgument) throws MetadataException {
        List<String> arguments = entry.arguments();
        int address = arguments.size() - 2;
        if (address >= 0 && arguments.get(address).matches("[0-9]{1,10}")) {
            long flags = flagsArgument < address ? entry.number(flagsArgument) : 0;
            put(session, flags, entry.number(address), EscapedName.forDisplay(arguments.getLast()));
        } else {
            invalidate();
        }
    }

    private void put(long session, long flags, long ip, String path) {
        String address = (ip >>> 24) + "." + ((ip >>> 16) & 0xff) + "." + ((ip >>> 8) & 0xff) + "." + (ip & 0xff);
        if (addresses.size() < SessionTracker.MAX_SESSIONS || addresses.containsKey(session)) {
            addresses.put(session, address);
            var _ = (flags & DYNAMIC_IP) != 0 ? movable.add(session) : movable.remove(session);
        }
        mounts.put(session, address + " " + path.substring(0, Math.min(path.length(), MAX_PATH_LENGTH)));
        if (mounts.size() > MAX_LISTED) {
            mounts.pollLastEntry();
            listsAll = false;
        }
    }

    @Override
    public void acceptUnknown(ChangelogEntry entry) {
        if (SessionTracker.mayAffectSessions(entry)) {
            invalidate();
        }
    }

    private void invalidate() {
        nextId = UNKNOWN;
        listsAll = false;
    }

    /** Returns a line with the address and the mount point of each session, and a last line if some are missing. */
    public List<String> mounts() {
        List<String> lines = new ArrayList<>(mounts.values().stream().distinct().toList());
        if (!listsAll) {
            lines.add("(this list is incomplete)");
        }
        return lines;
    }

    /** Returns the last logged address of each session, up to {@link SessionTracker#MAX_SESSIONS}. */
    public Map<Long, String> hosts() {
        return new HashMap<>(addresses);
    }

    /**
     * Returns those of the {@link #hosts} that have the export option {@code dynamicip}. They can reconnect from
     * another address without an entry (sessions.c, sessions_attach_session; 3.0.117 and 4.59.2).
     */
    public Set<Long> movable() {
        return Set.copyOf(movable);
    }

    /** Returns the entries that reserve session ids, or an empty list if the next id is unknown. */
    public List<String> reservationEntries(long seconds) {
        if (nextId <= UNKNOWN || nextId >= END_OF_IDS - RESERVED_IDS) {
            return List.of();
        }
        return LongStream.range(nextId, nextId + RESERVED_IDS)
                .mapToObj(id -> seconds + "|" + SESSION.format() + ":" + id)
                .toList();
    }
}
