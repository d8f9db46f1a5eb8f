package org.mfsha.lab.nolostchange;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.mfsha.lab.Lab;
import org.mfsha.lab.fixture.Cluster;
import org.mfsha.moosefs.wire.MooseVersion;
import org.mfsha.moosefs.wire.Packet;
import org.mfsha.moosefs.wire.PacketChannel;
import org.mfsha.moosefs.wire.ReservationClient;

/**
 * Sends single requests to mfsmaster from the host {@code client1}, and records their replies. Unlike a mount, it has
 * no cache, and never reconnects or resends a request. The messages are those of MFSCommunication.h, 3.0.117 and
 * 4.59.2. Not thread-safe.
 */
final class RawClient implements AutoCloseable {
    private static final int REGISTER = 400;
    private static final int LOOKUP = 406;
    private static final int MKDIR = 418;
    private static final byte NEW_SESSION = 2;
    private static final int ROOT_INODE = 1;
    private static final int MAX_PAYLOAD_BYTES = 4096;

    /** The length of {@code msgid:32 status:8}. The reply to a successful request is longer. */
    private static final int REFUSAL_BYTES = 5;

    /** MooseFS 3 accepts newer clients, whereas MooseFS 4 refuses those of MooseFS 3. */
    private static final MooseVersion VERSION = new MooseVersion(4, 57, 5);

    /** mfsmaster closes a connection on which it has received nothing for 10 s (matoclserv.c). */
    private static final Duration KEEP_ALIVE_INTERVAL = Duration.ofSeconds(1);

    private final PacketChannel channel;
    private final Map<Integer, Request> requests = new ConcurrentHashMap<>();
    private final CompletableFuture<IOException> failure = new CompletableFuture<>();

    /** A request that has been sent. Thread-safe. */
    final class Request {
        private final int type;
        private final CompletableFuture<Boolean> succeeded = new CompletableFuture<>();

        private Request(int type) {
            this.type = type;
        }

        /** Returns whether any reply has arrived. */
        boolean isAnswered() {
            return succeeded.isDone();
        }

        /** Waits for the reply, and returns whether it reports success. */
        boolean await() throws IOException, InterruptedException {
            try {
                return succeeded.get(Cluster.TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
            } catch (ExecutionException | TimeoutException e) {
                throw new IOException("no reply to a request of type " + type + "; connection error: " + failure(), e);
            }
        }
    }

    private RawClient(PacketChannel channel) {
        this.channel = channel;
    }

    /** Connects to the virtual IP and opens a new session. */
    static RawClient connect(Lab lab) throws IOException, InterruptedException {
        PacketChannel channel = openConnection(lab);
        try {
            ByteBuffer request = ByteBuffer.allocate(MAX_PAYLOAD_BYTES)
                    .put(ReservationClient.REGISTER_MAGIC.getBytes(StandardCharsets.US_ASCII))
                    .put(NEW_SESSION)
                    .putInt(VERSION.toWire());
            request.putInt(1).put((byte) 0); // An empty mount point.
            request.putInt(2).put((byte) '/').put((byte) 0);
            channel.send(packet(REGISTER, request));
            byte[] reply = channel.expect(REGISTER + 1, Cluster.TIMEOUT).payload();
            if (reply.length == 1) {
                throw new IOException("mfsmaster refused a session with status " + reply[0]);
            }
        } catch (IOException e) {
            channel.close();
            throw e;
        }
        var client = new RawClient(channel);
        Thread.ofPlatform().daemon().name("raw-client").start(client::receive);
        return client;
    }

    /** Opens a TCP connection to the client port at the virtual IP, without sending anything. */
    static PacketChannel openConnection(Lab lab) throws IOException, InterruptedException {
        var master = new InetSocketAddress(Lab.VIRTUAL_IP, lab.spec().ports().clients());
        return lab.host("client1").namespace().call(() -> PacketChannel.connect(master, Cluster.TIMEOUT, 1 << 20));
    }

    /** Creates a directory in the root directory. This writes exactly one changelog entry (filesystem.c, fs_mkdir). */
    Request mkdir(String name) throws IOException {
        ByteBuffer request = startRequest(name).putShort((short) 0755).putShort((short) 0); // mode, umask
        return send(MKDIR, putRootUser(request).put((byte) 0)); // copysgid
    }

    /** Creates a directory, and waits for the reply. Returns false if the connection ends without one. */
    boolean mkdirUnlessClosed(String name) throws Exception {
        Request request;
        try {
            request = mkdir(name);
        } catch (IOException _) {
            return false;
        }
        CompletableFuture.anyOf(request.succeeded, failure).get(Cluster.TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
        return request.isAnswered();
    }

    /** Looks up a name in the root directory. This writes no changelog entry. */
    Request lookup(String name) throws IOException {
        return send(LOOKUP, putRootUser(startRequest(name)));
    }

    /** Returns the error that has ended the connection, or empty if it is still open. */
    Optional<IOException> failure() {
        return Optional.ofNullable(failure.getNow(null));
    }

    /** Returns a buffer with {@code msgid:32 inode:32 name:NAME}. */
    private ByteBuffer startRequest(String name) {
        return ByteBuffer.allocate(MAX_PAYLOAD_BYTES)
                .putInt(requests.size() + 1)
                .putInt(ROOT_INODE)
                .put((byte) name.length())
                .put(name.getBytes(StandardCharsets.US_ASCII));
    }

    /** Appends {@code uid:32 gcnt:32 gid:32}. */
    private static ByteBuffer putRootUser(ByteBuffer request) {
        return request.putInt(0).putInt(1).putInt(0);
    }

    private Request send(int type, ByteBuffer payload) throws IOException {
        var request = new Request(type);
        requests.put(payload.getInt(0), request);
        channel.send(packet(type, payload));
        return request;
    }

    private static Packet packet(int type, ByteBuffer payload) {
        byte[] bytes = new byte[payload.flip().remaining()];
        payload.get(bytes);
        return new Packet(type, bytes);
    }

    private void receive() {
        try {
            while (true) {
                Optional<Packet> packet = channel.receive(KEEP_ALIVE_INTERVAL);
                if (packet.isEmpty() || packet.get().type() == Packet.NOP) {
                    channel.send(Packet.empty(Packet.NOP));
                } else {
                    record(packet.get());
                }
            }
        } catch (IOException e) {
            failure.complete(e);
        }
    }

    /** Records a reply. Ignores notifications. */
    private void record(Packet packet) {
        if (packet.payload().length >= REFUSAL_BYTES) {
            Request request = requests.get(ByteBuffer.wrap(packet.payload()).getInt());
            if (request != null && packet.type() == request.type + 1) {
                request.succeeded.complete(packet.payload().length > REFUSAL_BYTES);
            }
        }
    }

    @Override
    public void close() throws IOException {
        channel.close();
    }
}
