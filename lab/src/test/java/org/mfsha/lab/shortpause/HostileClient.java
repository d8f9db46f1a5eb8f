package org.mfsha.lab.shortpause;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.mfsha.lab.Lab;
import org.mfsha.lab.fixture.Cluster;
import org.mfsha.lab.system.NetworkNamespace;
import org.mfsha.moosefs.wire.MooseVersion;
import org.mfsha.moosefs.wire.Packet;
import org.mfsha.moosefs.wire.PacketChannel;
import org.mfsha.moosefs.wire.ReservationClient;

/**
 * Attacks the master's client port, as any user of a host with a read-only export can. The messages are those of
 * MFSCommunication.h, 3.0.117 and 4.59.2. Not thread-safe, unless stated.
 */
final class HostileClient {
    private static final int REGISTER = 400;
    private static final int STATFS = 402;
    private static final int GETATTR = 408;
    private static final int READ_CHUNK = 432;
    private static final int WRITE_CHUNK_END = 436;
    private static final int CHECK = 440;
    private static final int SETXATTR = 480;
    private static final int SUSTAINED_INODES = 700;

    /** Every mount gets this notification when a chunkserver connects or disconnects (chunks.c). */
    private static final int INVALIDATE_CHUNK_CACHE = 706;

    private static final int NEW_SESSION = 2;
    private static final int RECONNECT = 3;
    private static final int VERSION = new MooseVersion(4, 57, 5).toWire();

    /** Bounds the replies that mfsmaster buffers for a connection that does not read. */
    private static final int MAX_REQUESTS = 9_000;

    private static final long KEEP_ALIVE_NANOS = Duration.ofSeconds(2).toNanos();

    /** The pause between two passes over the connections, which leaves the CPUs of a small machine to the cluster. */
    private static final Duration PAUSE = Duration.ofMillis(20);

    private final NetworkNamespace namespace;
    private final InetSocketAddress master;
    private final AtomicInteger accepted = new AtomicInteger();
    private final ByteBuffer discarded = ByteBuffer.allocateDirect(1 << 16);
    private volatile boolean stopped;

    /**
     * What one connection does after it has resumed its session.
     *
     * @param bytes may end within a message
     * @param reads whether it reads its replies
     * @param lifetime when it is replaced by a new connection
     */
    record Behaviour(int session, ByteBuffer bytes, boolean reads, Duration lifetime) {
        static Behaviour idle(int session) {
            return new Behaviour(session, ByteBuffer.allocate(0), true, Duration.ofHours(1));
        }

        /** Generates a flood of one kind of request, most of which the proxy delays during the registration. */
        static Behaviour generate(SplittableRandom random, List<Integer> sessions, int inode) {
            int type = List.of(STATFS, STATFS, CHECK, READ_CHUNK, READ_CHUNK, GETATTR, WRITE_CHUNK_END, SETXATTR)
                    .get(random.nextInt(8));
            int length = switch (type) {
                case STATFS -> 4;
                case CHECK -> 8;
                case READ_CHUNK -> 13;
                case GETATTR -> 17;
                case WRITE_CHUNK_END -> random.nextInt(24, 38);
                default -> random.nextInt(19_000, 22_000);
            };
            int count = type == SETXATTR ? 20 : random.nextInt(4) == 0 ? random.nextInt(MAX_REQUESTS) : MAX_REQUESTS;
            int idStep = List.of(1, 1, 1, 0, -1).get(random.nextInt(5));
            int indexStep = random.nextInt(2);
            ByteBuffer bytes = ByteBuffer.allocate(count * (8 + length));
            var payload = ByteBuffer.allocate(Math.max(12, length));
            for (int i = 0; i < count; i++) {
                payload.clear().putInt(1 + i * idStep).putInt(inode).putInt(i * indexStep);
                bytes.putInt(type).putInt(length).put(payload.array(), 0, length);
            }
            bytes.flip().limit(Math.max(0, bytes.limit() - (random.nextInt(4) == 0 ? 1 : 0)));
            return new Behaviour(
                    sessions.get(random.nextInt(sessions.size())),
                    bytes,
                    random.nextBoolean(),
                    Duration.ofMillis(random.nextInt(5_000, 60_000)));
        }
    }

    HostileClient(Lab lab, String host) throws IOException {
        this.namespace = lab.host(host).namespace();
        this.master = new InetSocketAddress(Lab.VIRTUAL_IP, lab.spec().ports().clients());
    }

    /** Creates a session that lists so many files as open, disconnects, and returns the ID of the session. */
    int leaveSession(int openFiles) throws IOException, InterruptedException {
        try (PacketChannel channel = namespace.call(() -> PacketChannel.connect(master, Cluster.TIMEOUT, 1 << 20))) {
            byte[] root = {0, 0, 0, 2, '/', 0};
            channel.send(new Packet(
                    REGISTER,
                    registration(NEW_SESSION, 16)
                            .putInt(VERSION)
                            .put(root)
                            .put(root)
                            .array()));
            byte[] reply = channel.expect(REGISTER + 1, Cluster.TIMEOUT).payload();
            var inodes = ByteBuffer.allocate(openFiles * Integer.BYTES);
            for (int inode = 1; inodes.hasRemaining(); inode++) {
                inodes.putInt(inode);
            }
            channel.send(new Packet(SUSTAINED_INODES, inodes.array()));
            channel.send(new Packet(STATFS, new byte[] {0, 0, 0, 1}));
            var _ = channel.expect(STATFS + 1, INVALIDATE_CHUNK_CACHE, Cluster.TIMEOUT);
            return ByteBuffer.wrap(reply).getInt(Integer.BYTES);
        }
    }

    private static ByteBuffer registration(int code, int furtherBytes) {
        return ByteBuffer.allocate(65 + furtherBytes)
                .put(ReservationClient.REGISTER_MAGIC.getBytes(StandardCharsets.US_ASCII))
                .put((byte) code);
    }

    /** Keeps so many connections until {@link #stop}, and replaces each one that ends. */
    void attack(int count, Supplier<Behaviour> behaviours) throws IOException, InterruptedException {
        List<Connection> connections = new ArrayList<>();
        try {
            while (!stopped) {
                if (connections.size() < count) {
                    namespace.call(() -> {
                        while (connections.size() < count) {
                            connections.add(new Connection(SocketChannel.open(), behaviours.get()));
                        }
                        return true;
                    });
                }
                for (Connection connection : connections) {
                    if (!connection.advance()) {
                        connection.socket.close();
                    }
                }
                connections.removeIf(connection -> !connection.socket.isOpen());
                Thread.sleep(PAUSE);
            }
        } finally {
            for (Connection connection : connections) {
                connection.socket.close();
            }
        }
    }

    /** Returns the number of connections on which the master has accepted the session. Thread-safe. */
    int accepted() {
        return accepted.get();
    }

    /** Makes {@link #attack} return. Thread-safe. */
    void stop() {
        stopped = true;
    }

    private final class Connection {
        final SocketChannel socket;
        final Behaviour behaviour;
        final long openedAt = System.nanoTime();
        final ByteBuffer request = ByteBuffer.allocate(81);

        /** The header, the master's version and process ID, and the status. MooseFS 3 omits the process ID. */
        final ByteBuffer reply = ByteBuffer.allocate(21);

        boolean registered;
        long sentAt = openedAt;

        Connection(SocketChannel socket, Behaviour behaviour) throws IOException {
            this.socket = socket;
            this.behaviour = behaviour;
            ByteBuffer payload = registration(RECONNECT, 8).putInt(behaviour.session);
            request.putInt(REGISTER).putInt(73).put(payload.putInt(VERSION).flip());
            request.flip();
            socket.configureBlocking(false);
            socket.connect(master);
        }

        /** Does what is possible without waiting, and returns whether the connection continues. */
        boolean advance() {
            try {
                return System.nanoTime() - openedAt < behaviour.lifetime.toNanos()
                        && (!socket.finishConnect() || (registered ? exchange() : register()));
            } catch (IOException _) {
                return false; // The proxy or mfsmaster has closed it.
            }
        }

        private boolean register() throws IOException {
            socket.write(request);
            boolean isOpen = socket.read(reply) >= 0;
            registered = reply.position() > 8 && reply.position() >= 8 + reply.getInt(4);
            if (registered && reply.get(7 + reply.getInt(4)) == 0) {
                accepted.incrementAndGet();
            }
            return isOpen;
        }

        private boolean exchange() throws IOException {
            if (behaviour.bytes.hasRemaining()) {
                socket.write(behaviour.bytes);
            } else if (System.nanoTime() - sentAt >= KEEP_ALIVE_NANOS) {
                sentAt = System.nanoTime();
                socket.write(ByteBuffer.allocate(12).putInt(4, Integer.BYTES));
            }
            return !behaviour.reads || socket.read(discarded.clear()) >= 0;
        }
    }
}
