package org.mfsha.moosefs.wire;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.LongFunction;
import org.mfsha.moosefs.files.FileName;

/**
 * Queries a master's liveness and state on its client port (9421), without registering a session. Thread-safe.
 *
 * <p>The kernel accepts connections even if the master hangs, so only a reply proves that the master works. One
 * connection serves any number of requests, one at a time. The master keeps it open as long as a request arrives at
 * least every 10 s (matoclserv.c, unregistered connections).
 */
public final class MasterProbe implements AutoCloseable {
    /** The number of requests that are sent together. The master executes them in a few milliseconds. */
    public static final int MAX_BATCH = 1_000;

    /** Enough for five million open files of one session, which is all that a standby tracks. */
    private static final int MAX_PAYLOAD_BYTES = 20_000_000;

    private static final Duration FIRST_TIMER = Duration.ofMillis(1_200);

    /** MFS_ERROR_NOTFOUND and MFS_ERROR_ACTIVE (MFSCommunication.h, 3.0.117 and 4.59.2). */
    private static final int NO_SUCH_SESSION = 41;

    private static final int SESSION_CONNECTED = 42;

    private final PacketChannel channel;
    private final Duration requestTimeout;
    private final ReentrantLock requestLock = new ReentrantLock();
    private int lastId;
    private Optional<MooseVersion> version = Optional.empty();

    private MasterProbe(PacketChannel channel, Duration requestTimeout) {
        this.channel = channel;
        this.requestTimeout = requestTimeout;
    }

    /** Connects to a master. The timeout applies to connecting and to each later request. */
    public static MasterProbe connect(InetSocketAddress master, Duration requestTimeout) throws IOException {
        return connect(Route.to(master), requestTimeout);
    }

    /** Returns whether a master accepts a connection within a second. It does so even if it is busy or hangs. */
    public static boolean acceptsConnections(InetSocketAddress master) {
        try (MasterProbe _ = connect(master, Duration.ofSeconds(1))) {
            return true;
        } catch (IOException _) {
            return false; // No host has the address, or no process listens.
        }
    }

    /** Uses a connected socket, and closes it with the probe. */
    public static MasterProbe over(Socket socket, Duration requestTimeout) throws IOException {
        return new MasterProbe(new PacketChannel(new TcpConnection(socket), MAX_PAYLOAD_BYTES), requestTimeout);
    }

    /** Connects to a master from a given source address. */
    public static MasterProbe connect(Route route, Duration requestTimeout) throws IOException {
        return new MasterProbe(PacketChannel.connect(route, requestTimeout, MAX_PAYLOAD_BYTES), requestTimeout);
    }

    /**
     * Like {@link #connect}, for a master on this host. The connection cannot reach another host that has taken the
     * address over.
     */
    public static MasterProbe connectLocally(InetSocketAddress master, Duration requestTimeout) throws IOException {
        return new MasterProbe(
                new PacketChannel(TcpConnection.openLocally(master, requestTimeout), MAX_PAYLOAD_BYTES),
                requestTimeout);
    }

    /**
     * Makes a master on this host, which has just started to listen, safe for clients. Its table of requests that wait
     * for a chunk is initialized only by a timer of one second or by a disconnection, and an earlier request of that
     * kind crashes it (matoclserv.c, lwchunkshashtail, 3.0.117 to 4.59.2). The master closes its side of a connection
     * after it has processed the disconnection.
     *
     * @return how long clients must still wait for the timer; not positive if the disconnection was observed
     */
    public static Duration initialize(InetSocketAddress master) {
        long deadline = System.nanoTime() + FIRST_TIMER.toNanos();
        try (TcpConnection connection = TcpConnection.openLocally(master, FIRST_TIMER)) {
            connection.shutdownOutput();
            var channel = new PacketChannel(connection, MAX_PAYLOAD_BYTES);
            if (channel.awaitEnd(Duration.ofNanos(deadline - System.nanoTime()))) {
                return Duration.ZERO;
            }
        } catch (IOException _) {
            // A firewall blocks the connection, or the master has exited. Other checks report both.
        }
        return Duration.ofNanos(deadline - System.nanoTime());
    }

    /**
     * Requests the master's version. This is the cheapest request that only a working master replies to
     * (ANTOAN_GET_VERSION, which does not access the metadata).
     *
     * @throws java.net.SocketTimeoutException if the request timed out; the caller must then close this probe
     */
    public MooseVersion version() throws IOException {
        requestLock.lock();
        try {
            int id = ++lastId;
            byte[] payload = ByteBuffer.allocate(4).putInt(id).array();
            Packet reply = exchange(new Packet(Packet.GET_VERSION, payload), Packet.VERSION);
            PayloadReader in = new PayloadReader("version from " + channel.peer(), reply);
            int replyId = in.i32();
            if (replyId != id) {
                throw new ProtocolException(
                        "version reply from " + channel.peer() + " has request id " + replyId + " instead of " + id);
            }
            MooseVersion reported = MooseVersion.ofWire(in.i32());
            version = Optional.of(reported);
            return reported;
        } finally {
            requestLock.unlock();
        }
    }

    /** Requests general information, including the metadata version. */
    public MasterInfo info() throws IOException {
        return MasterInfo.parse(exchangeLocked(Packet.empty(Packet.INFO), Packet.INFO_REPLY), channel.peer());
    }

    /** Requests the list of chunkservers known to the master. */
    public ChunkserverList chunkservers() throws IOException {
        MooseVersion master = masterVersion();
        return ChunkserverList.parse(
                exchangeLocked(Packet.empty(Packet.CSERV_LIST), Packet.CSERV_LIST_REPLY), master, channel.peer());
    }

    /**
     * Removes a disconnected chunkserver from the master's list (matoclserv.c, matoclserv_cserv_command). The master
     * ignores the request if that chunkserver is connected or unknown.
     */
    public void removeChunkserver(InetSocketAddress listed) throws IOException {
        ByteBuffer request = ByteBuffer.allocate(7)
                .put((byte) 0) // MFS_CSSERV_COMMAND_REMOVE
                .put(listed.getAddress().getAddress())
                .putShort((short) listed.getPort());
        var _ = exchangeLocked(new Packet(Packet.CSSERV_COMMAND, request.array()), Packet.CSSERV_COMMAND + 1);
    }

    /** Requests the list of connected clients. */
    public ClientList clients() throws IOException {
        return ClientList.parse(
                exchangeLocked(Packet.empty(Packet.SESSION_LIST), Packet.SESSION_LIST_REPLY), channel.peer());
    }

    /** Requests the counts of registered and expected chunk copies. */
    public ChunkProgress chunkProgress() throws IOException {
        return ChunkProgress.parse(
                exchangeLocked(Packet.empty(Packet.CHUNKS_MATRIX), Packet.CHUNKS_MATRIX_REPLY), channel.peer());
    }

    /**
     * Requests the sessions of all mounts, including the disconnected ones. See {@link SessionList#pause} before you
     * repeat this.
     */
    public SessionList sessions() throws IOException {
        MooseVersion master = masterVersion();
        SessionList all = SessionList.parse(
                exchangeLocked(SessionList.request(master), Packet.SESSION_LIST_REPLY), master, channel.peer());
        return new SessionList(
                all.sessions().stream()
                        .filter(session -> !RootSession.belongsToAgent(session.mountPoint()))
                        .toList(),
                all.pause());
    }

    /**
     * Removes a session, which releases its file locks and closes its files (sessions.c, sessions_force_remove; 3.0.117
     * and 4.59.2). The caller must know that its mount has ended, because a running one would not notice that loss.
     *
     * @return whether the session no longer exists; false if the master has refused, because the session is connected
     */
    public boolean removeSession(long session) throws IOException {
        return removeSessions(List.of(session)).isEmpty();
    }

    /** Like {@link #removeSession}, for up to {@link #MAX_BATCH} sessions. Returns those that are connected. */
    public Set<Long> removeSessions(List<Long> sessions) throws IOException {
        Set<Long> connected = new HashSet<>();
        exchangeEach(sessions, MasterProbe::removalOf, (session, reply) -> {
            int status = new PayloadReader("result of removing a session from " + channel.peer(), reply).u8();
            switch (status) {
                case 0, NO_SUCH_SESSION -> {}
                case SESSION_CONNECTED -> connected.add(session);
                default ->
                    throw new ProtocolException(
                            channel.peer() + " has refused to remove session " + session + " with status " + status);
            }
        });
        return connected;
    }

    private static Packet removalOf(long session) {
        ByteBuffer request = ByteBuffer.allocate(5)
                .put((byte) 0) // MFS_SESSION_COMMAND_REMOVE
                .putInt((int) session);
        return new Packet(Packet.SESSION_COMMAND, request.array());
    }

    /** Receives the reply to the request for a number. */
    interface ReplyHandler {
        void accept(long number, Packet reply) throws ProtocolException;
    }

    /** Sends a request of one type for each of up to {@link #MAX_BATCH} numbers, which is its whole payload. */
    void queryEach(int type, List<Long> numbers, ReplyHandler handler) throws IOException {
        exchangeEach(numbers, number -> withNumber(type, number), handler);
    }

    /** Uses one write, because each round trip can include a wait for the standbys. The master replies in order. */
    private void exchangeEach(List<Long> numbers, LongFunction<Packet> requestOf, ReplyHandler handler)
            throws IOException {
        List<Packet> requests = numbers.stream().map(requestOf::apply).toList();
        requestLock.lock();
        try {
            channel.sendAll(requests);
            for (int i = 0; i < numbers.size(); i++) {
                handler.accept(numbers.get(i), channel.expect(requests.get(i).type() + 1, requestTimeout));
            }
        } finally {
            requestLock.unlock();
        }
    }

    private static Packet withNumber(int type, long number) {
        return new Packet(type, ByteBuffer.allocate(4).putInt((int) number).array());
    }

    /** Requests the storage classes. Empty if the layout of this MooseFS version is not known. */
    public Optional<StorageClasses> storageClasses() throws IOException {
        requestLock.lock();
        try {
            MooseVersion master = masterVersion();
            Optional<Packet> request = StorageClassReader.request(master);
            if (request.isEmpty()) {
                return Optional.empty();
            }
            // With one write, so that the master normally changes no chunk between its two replies.
            channel.sendAll(List.of(Packet.empty(Packet.CHUNKS_MATRIX), request.get()));
            Packet matrix = channel.expect(Packet.CHUNKS_MATRIX_REPLY, requestTimeout);
            Packet classes = channel.expect(Packet.SCLASS_INFO + 1, requestTimeout);
            return Optional.of(new StorageClasses(
                    StorageClassReader.parse(classes, master, channel.peer()),
                    ChunkProgress.parse(matrix, channel.peer()).endangeredChunks()));
        } finally {
            requestLock.unlock();
        }
    }

    /** Requests one of a file's paths (matoclserv.c, matoclserv_mass_resolve_paths), decoded as UTF-8. */
    public String path(long inode) throws IOException {
        return paths(List.of(inode)).getFirst();
    }

    /** Like {@link #path}, for each of up to {@link #MAX_BATCH} files. */
    public List<String> paths(List<Long> inodes) throws IOException {
        List<String> paths = new ArrayList<>();
        queryEach(Packet.RESOLVE_PATHS, inodes, (_, reply) -> paths.add(pathIn(reply)));
        return paths;
    }

    private String pathIn(Packet reply) throws ProtocolException {
        PayloadReader in = new PayloadReader("path from " + channel.peer(), reply);
        in.skip(8); // inode, size of all paths
        String path = FileName.of(in.bytes(in.length()));
        // Other forms are "./TRASH (name)", "(deleted)", and "/" for the root (filesystem.c, fs_get_paths_data).
        return path.startsWith("./") || path.equals("(deleted)") || path.equals("/") ? path : "/" + path;
    }

    @Override
    public void close() throws IOException {
        channel.close();
    }

    /** Returns the master's version, requesting it only once. It cannot change during a connection. */
    private MooseVersion masterVersion() throws IOException {
        requestLock.lock();
        try {
            return version.isPresent() ? version.get() : version();
        } finally {
            requestLock.unlock();
        }
    }

    private Packet exchangeLocked(Packet request, int replyType) throws IOException {
        requestLock.lock();
        try {
            return exchange(request, replyType);
        } finally {
            requestLock.unlock();
        }
    }

    private Packet exchange(Packet request, int replyType) throws IOException {
        channel.send(request);
        return channel.expect(replyType, requestTimeout);
    }
}
