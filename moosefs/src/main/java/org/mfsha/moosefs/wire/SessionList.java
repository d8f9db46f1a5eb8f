package org.mfsha.moosefs.wire;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.mfsha.moosefs.files.FileName;
import org.mfsha.moosefs.files.Printable;

/**
 * The master's sessions, whether connected or not (sessions.c, sessions_datafill; 3.0.117 and 4.59.2). Immutable.
 *
 * @param sessions without those that have been unmounted or have expired
 * @param pause a time that is several hundred times the master's work for this list. A caller that waits so long
 *     between its requests causes no noticeable load
 */
public record SessionList(List<Session> sessions, Duration pause) {
    private static final MooseVersion BRIEF_MODE_SINCE = new MooseVersion(4, 57, 5);
    private static final byte BRIEF_MODE = (byte) 0xff;

    /** For this mode, the master also counts the open files of each session, one by one. */
    private static final byte FULL_MODE = 2;

    private static final int BYTES_PER_MILLI = 100;
    private static final int OPEN_FILES_PER_MILLI = 10;
    private static final int NEVER_EXPIRES = -1;
    private static final int MAX_MOUNT_POINT_BYTES = 80;
    private static final int MAX_PATH_BYTES = 4096;

    /** Copies the list. */
    public SessionList {
        sessions = List.copyOf(sessions);
    }

    /**
     * The session of one mount.
     *
     * @param address the client's dotted IPv4 address
     * @param mountPoint as the client has stated it, but printable and of at most 80 characters
     * @param exactMountPoint the same as a {@link FileName}, up to the maximum length of a path
     */
    public record Session(long id, String address, String mountPoint, boolean connected, String exactMountPoint) {
        /** Creates a session whose mount point is short and printable. */
        public Session(long id, String address, String mountPoint, boolean connected) {
            this(id, address, mountPoint, connected, mountPoint);
        }
    }

    static Packet request(MooseVersion master) {
        return new Packet(Packet.SESSION_LIST, new byte[] {isBrief(master) ? BRIEF_MODE : FULL_MODE});
    }

    private static boolean isBrief(MooseVersion master) {
        return master.compareTo(BRIEF_MODE_SINCE) >= 0;
    }

    static SessionList parse(Packet packet, MooseVersion master, String peer) throws ProtocolException {
        var in = new PayloadReader("session list from " + peer, packet);
        boolean full = !isBrief(master);
        int counters = full ? in.u16() : 0;
        long openFiles = 0;
        List<Session> sessions = new ArrayList<>();
        while (in.remaining() > 0) {
            long id = in.u32();
            String address = Ipv4.dotted(in.i32());
            if (full) {
                in.skip(4); // version
                openFiles += in.u32();
                in.skip(1); // connections
            }
            int expiresInSeconds = in.i32();
            byte[] info = in.bytes(in.length());
            if (full) {
                in.skip(in.length()); // root directory
                in.skip(1 + 4 * 4 + 2 + 2 * 4 + counters * 8); // flags, mapped ids, limits, operation counts
            }
            if (expiresInSeconds != 0) {
                sessions.add(new Session(id, address, printable(info), expiresInSeconds == NEVER_EXPIRES, exact(info)));
            }
        }
        long millis = packet.payload().length / BYTES_PER_MILLI + openFiles / OPEN_FILES_PER_MILLI;
        return new SessionList(sessions, Duration.ofMillis(millis));
    }

    private static String exact(byte[] info) {
        return FileName.of(Arrays.copyOf(info, Math.min(info.length, MAX_PATH_BYTES)))
                .replace("\0", "");
    }

    /** Replaces backticks too, because they mark the commands that a message recommends. */
    static String printable(byte[] info) {
        var text = new String(info, 0, Math.min(info.length, MAX_MOUNT_POINT_BYTES), StandardCharsets.UTF_8);
        return Printable.of(text.replace("\0", "")).replace('`', '?');
    }
}
