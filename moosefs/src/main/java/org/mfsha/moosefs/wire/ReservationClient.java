package org.mfsha.moosefs.wire;

import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.net.Inet4Address;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.mfsha.moosefs.wire.AppendReservations.Reserved;
import org.mfsha.moosefs.wire.AppendReservations.Session;

/**
 * Reads a master's {@link AppendReservations}, or restores them in its successor. No client may send requests to the
 * master meanwhile. An instance serves one call. Not thread-safe.
 *
 * <p>A reservation returns the end of the file's earlier ones, so a reservation of 0 bytes is a query (filesystem.c,
 * fs_do_setlength). Any session that may write can send it for any inode. This class joins the session of a mount,
 * which needs the mount's address but neither an export nor a password (matoclserv.c, REGISTER_RECONNECT). The
 * references hold for 3.0.117 and 4.59.2.
 */
public final class ReservationClient {
    private static final Logger LOG = System.getLogger(ReservationClient.class.getName());
    private static final int REGISTER = 400;
    private static final int TRUNCATE = 464;
    /** The magic number of a REGISTER request (MFSCommunication.h, FUSE_REGISTER_BLOB_ACL). */
    public static final String REGISTER_MAGIC = "DjI1GAQDULI5d2YjA26ypc3ovkhjvhciTQVx3CS4nYgtBoUcsljiVpsErJENHaw0";

    private static final byte RECONNECT = 3;
    private static final byte OPENED_UPDATE_RESERVE = 1 | 2 | 8;
    private static final byte ALL_SESSIONS_WITH_DISABLES = 4;
    private static final int READ_ONLY = 1;
    private static final int DISABLE_WRITE = 1 << 15;
    private static final int EPERM = 1;
    private static final int ENOENT = 3;
    private static final long ROOT_INODE = 1;
    private static final int LENGTH_ATTRIBUTE_OFFSET = 27;
    private static final int HASH_LISTS = 1_024; // appendres.c, APPENDRES_HASHSIZE
    private static final int MAX_PAYLOAD_BYTES = 16 << 20;
    /** The requests of one batch fit into the socket's buffers, so sending does not block if the master hangs. */
    private static final int BATCH = 1_000;

    /** Provides privileged access to the master on this host. */
    public interface Access {
        /** Connects to the master as a client with any address. At most one connection is open at a time. */
        PacketChannel.Connection connectAs(Inet4Address source, Duration timeout) throws IOException;

        /** Discards all further messages from the master to its current clients. */
        void muteClients() throws IOException;
    }

    private record Mount(Session session, long openFiles, boolean connected, boolean writable) {}

    private final Access access;
    private final long deadlineNanos;
    private final Set<Long> completeSessions = new HashSet<>();
    private final Map<Long, Reserved> found = new HashMap<>();

    /** @param timeout limits all work of this instance, from now on */
    public ReservationClient(Access access, Duration timeout) {
        this.access = access;
        this.deadlineNanos = System.nanoTime() + timeout.toNanos();
    }

    /**
     * Reads the reservations of as many sessions as the timeout and {@link AppendReservations#MAX_FILES} allow:
     * disconnected sessions first, then those with the fewest open files. A failure is logged, and the result contains
     * what was read until then.
     *
     * <p>The master must not serve afterwards. It remembers each queried length even after the file is deleted, and
     * would start an append to the next file with that inode number there.
     */
    public AppendReservations read() {
        Optional<Session> writer = Optional.empty();
        try {
            List<Mount> mounts = listMounts();
            List<Mount> writers = new ArrayList<>();
            for (Mount mount : mounts) {
                if (mount.writable && mount.openFiles > 0) {
                    writers.add(mount);
                } else {
                    completeSessions.add(mount.session.id());
                }
            }
            // Joining a disconnected session is logged, and fails if the exports have changed since it left.
            mounts.sort(Comparator.comparing(mount -> !mount.connected));
            Set<Inet4Address> refused = new HashSet<>();
            for (Mount mount : mounts) {
                if (writer.isEmpty()
                        && !writers.isEmpty()
                        && mount.writable
                        && !refused.contains(mount.session.address())) {
                    try (PacketChannel channel = connect(mount.session.address())) {
                        if (!join(channel, mount.session)) {
                            refused.add(mount.session.address()); // The master now rejects it for 1 s (iptosesid.c).
                        } else if (reachesFiles(channel)) {
                            writer = Optional.of(mount.session);
                            readMounts(channel, writers);
                        }
                    }
                }
            }
            if (completeSessions.size() < mounts.size()) {
                throw new IOException(
                        writer.isEmpty()
                                ? "mfsmaster did not let the agent join any session"
                                : "more than " + AppendReservations.MAX_FILES + " files are open");
            }
        } catch (IOException e) {
            LOG.log(
                    Level.WARNING,
                    "could not read all append reservations, so appends will wait for the mounts as after a crash: {0}",
                    e.getMessage());
        }
        return new AppendReservations(completeSessions, List.copyOf(found.values()), writer);
    }

    /**
     * Makes the reservations in a master that has not served any client yet.
     *
     * @throws IOException if any of them may be missing
     */
    public void restore(AppendReservations reservations) throws IOException {
        List<Reserved> files = reservations.files();
        if (files.isEmpty()) {
            return;
        }
        Session writer = reservations.writer().orElseThrow();
        try (PacketChannel channel = connect(writer.address())) {
            if (!join(channel, writer)) {
                throw new IOException("mfsmaster refused session " + writer.id() + "; its exports may have changed");
            }
            for (int from = 0; from < files.size(); from += BATCH) {
                List<Reserved> batch = files.subList(from, Math.min(files.size(), from + BATCH));
                channel.sendAll(batch.stream()
                        .map(file -> reserve(file.inode(), file.end() - file.length()))
                        .toList());
                for (Reserved file : batch) {
                    if (receiveState(channel, file.inode())
                            .filter(before -> before.end() != file.length())
                            .isPresent()) {
                        throw new IOException("inode " + file.inode() + " no longer ends at offset " + file.length());
                    }
                }
            }
        }
    }

    /** Lists all sessions (sessions.c, sessions_datafill, mode 4). */
    private List<Mount> listMounts() throws IOException {
        try (PacketChannel channel = connect(Inet4Address.ofLiteral("127.0.0.1"))) {
            PayloadReader in = request(channel, Packet.SESSION_LIST, new byte[] {ALL_SESSIONS_WITH_DISABLES});
            int counters = in.u16();
            List<Mount> mounts = new ArrayList<>();
            while (in.remaining() > 0) {
                var session = new Session(in.u32(), Inet4Address.ofLiteral(Ipv4.dotted(in.i32())));
                in.skip(4); // version
                long openFiles = in.u32();
                boolean connected = in.u8() > 0;
                in.skip(4); // expiry
                in.skip(in.length()); // info string
                in.skip(in.length()); // root directory
                int flags = in.u8();
                in.skip(2 + 4 * 4 + 2 + 2 * 4); // umask, mapped ids, goals, trash times
                int disables = in.i32();
                in.skip(counters * 8);
                mounts.add(new Mount(
                        session, openFiles, connected, (flags & READ_ONLY) == 0 && (disables & DISABLE_WRITE) == 0));
            }
            return mounts;
        }
    }

    private void readMounts(PacketChannel channel, List<Mount> mounts) throws IOException {
        if (version(channel).announcesReservations()) {
            access.muteClients(); // A mount with buffered writes would adopt the master's shorter length.
        }
        mounts.sort(Comparator.comparing(Mount::connected).thenComparingLong(Mount::openFiles));
        long budget = AppendReservations.MAX_FILES;
        // Small sessions are read together, because mfsmaster visits all its connections for each round trip.
        List<Long> batch = new ArrayList<>();
        long batchFiles = 0;
        for (Mount mount : mounts) {
            if (batchFiles + mount.openFiles > BATCH) {
                readSessions(channel, batch);
                batch.clear();
                batchFiles = 0;
            }
            if (mount.openFiles <= budget) {
                budget -= mount.openFiles;
                batchFiles += mount.openFiles;
                batch.add(mount.session.id());
            }
        }
        readSessions(channel, batch);
    }

    private void readSessions(PacketChannel channel, List<Long> sessions) throws IOException {
        channel.sendAll(sessions.stream()
                .map(id -> new Packet(
                        Packet.LIST_OPEN_FILES,
                        ByteBuffer.allocate(4).putInt(id.intValue()).array()))
                .toList());
        List<Long> all = new ArrayList<>();
        for (int i = 0; i < sessions.size(); i++) {
            PayloadReader inodes = receive(channel, Packet.LIST_OPEN_FILES);
            while (inodes.remaining() > 0) {
                all.add(inodes.u32());
            }
        }
        // Consecutive queries then search the same list of the master's table, which stays in the CPU's cache.
        all.sort(Comparator.comparingLong(inode -> inode % HASH_LISTS));
        for (int from = 0; from < all.size(); from += BATCH) {
            List<Long> batch = all.subList(from, Math.min(all.size(), from + BATCH));
            channel.sendAll(batch.stream().map(inode -> reserve(inode, 0)).toList());
            for (long inode : batch) {
                receiveState(channel, inode)
                        .filter(file -> file.end() > file.length())
                        .ifPresent(file -> found.put(inode, file));
            }
        }
        completeSessions.addAll(sessions);
    }

    private MooseVersion version(PacketChannel channel) throws IOException {
        return MooseVersion.ofWire(
                request(channel, Packet.GET_VERSION, new byte[0]).i32());
    }

    private boolean join(PacketChannel channel, Session session) throws IOException {
        ByteBuffer payload = ByteBuffer.allocate(73)
                .put(REGISTER_MAGIC.getBytes(StandardCharsets.US_ASCII))
                .put(RECONNECT)
                .putInt((int) session.id())
                .putInt(version(channel).toWire());
        PayloadReader reply = request(channel, REGISTER, payload.array());
        reply.skip(Math.max(0, reply.remaining() - 1));
        return reply.u8() == 0;
    }

    /** A session of the trash, or of a deleted directory, gets ENOENT for existing files and for its own root. */
    private boolean reachesFiles(PacketChannel channel) throws IOException {
        PayloadReader reply = request(channel, TRUNCATE, reserve(ROOT_INODE, 0).payload());
        reply.skip(4);
        return reply.u8() == EPERM;
    }

    /** Builds {@code id:32 inode:32 flags:8 uid:32 gid:32 length:64}, with the inode as the message id. */
    static Packet reserve(long inode, long bytes) {
        ByteBuffer payload = ByteBuffer.allocate(25).putInt((int) inode).putInt((int) inode);
        return new Packet(
                TRUNCATE,
                payload.put(OPENED_UPDATE_RESERVE).putLong(0).putLong(bytes).array());
    }

    /** Returns the state before a reservation, or empty if the inode is deleted, immutable or not a file. */
    private Optional<Reserved> receiveState(PacketChannel channel, long inode) throws IOException {
        PayloadReader reply = receive(channel, TRUNCATE);
        if (reply.u32() != inode) {
            throw new ProtocolException("mfsmaster did not reply to the reservation for inode " + inode + " in order");
        }
        if (reply.remaining() == 1) {
            int status = reply.u8();
            if (status != EPERM && status != ENOENT) {
                throw new IOException(
                        "mfsmaster refused the reservation for inode " + inode + " with status " + status);
            }
            return Optional.empty();
        }
        long end = reply.i64();
        reply.skip(LENGTH_ATTRIBUTE_OFFSET);
        return Optional.of(new Reserved(inode, reply.i64(), end));
    }

    private PacketChannel connect(Inet4Address source) throws IOException {
        return new PacketChannel(access.connectAs(source, remaining()), MAX_PAYLOAD_BYTES);
    }

    private PayloadReader request(PacketChannel channel, int type, byte[] payload) throws IOException {
        channel.send(new Packet(type, payload));
        return receive(channel, type);
    }

    /** Receives a reply, and skips the keep-alives and the notifications for the session. */
    private PayloadReader receive(PacketChannel channel, int requestType) throws IOException {
        Optional<Packet> reply = Optional.empty();
        while (reply.isEmpty()) {
            reply = channel.receive(remaining()).filter(packet -> packet.type() == requestType + 1);
        }
        return new PayloadReader("reply from mfsmaster", reply.get());
    }

    private Duration remaining() throws SocketTimeoutException {
        long nanos = deadlineNanos - System.nanoTime();
        if (nanos <= 0) {
            throw new SocketTimeoutException("mfsmaster did not reply to all requests in time");
        }
        return Duration.ofNanos(nanos);
    }
}
