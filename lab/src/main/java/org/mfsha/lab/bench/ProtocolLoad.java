package org.mfsha.lab.bench;

import java.io.EOFException;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.SocketTimeoutException;
import java.net.StandardSocketOptions;
import java.nio.ByteBuffer;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.mfsha.lab.Lab;
import org.mfsha.moosefs.wire.ReservationClient;

/**
 * Sends metadata requests to mfsmaster as fast as it replies, with one outstanding request per connection. It speaks
 * the protocol of mfsmount (MFSCommunication.h, 3.0.117 and 4.59.2), because FUSE would use more CPU time than
 * mfsmaster and hide any difference. mfsmaster closes a connection that is silent for 10 s. Not thread-safe.
 */
final class ProtocolLoad implements AutoCloseable {
    private static final int REGISTER = 400;
    private static final int GETATTR = 408;
    private static final int MKDIR = 418;
    private static final int RMDIR = 422;
    private static final byte NEW_SESSION = 2;

    /** 4.57.5. MooseFS 3 accepts newer clients, whereas MooseFS 4 refuses those of MooseFS 3. */
    private static final int CLIENT_VERSION = 4 << 16 | 57 << 8 | 5 * 2;

    private static final int ROOT_INODE = 1;
    private static final int HEADER_BYTES = 8;
    private static final Duration REPLY_TIMEOUT = Duration.ofSeconds(10);

    /** The requests of a connection. */
    private enum Operation {
        /** Gets the attributes of the root directory. */
        READ,
        /** Creates and removes a directory alternately. Each request writes one changelog entry. */
        CHANGE
    }

    private final Selector selector = Selector.open();
    private final List<Connection> connections = new ArrayList<>();

    private ProtocolLoad() throws IOException {}

    /** Opens connections, each with its own session, from the host {@code client1} to the virtual IP. */
    static ProtocolLoad connect(Lab lab, OverheadTrial.Load counts) throws IOException, InterruptedException {
        var master = new InetSocketAddress(Lab.VIRTUAL_IP, lab.spec().ports().clients());
        var load = new ProtocolLoad();
        try {
            return lab.host("client1").namespace().call(() -> load.open(master, counts));
        } catch (IOException failure) {
            load.close();
            throw failure;
        }
    }

    private ProtocolLoad open(InetSocketAddress master, OverheadTrial.Load counts) throws IOException {
        for (int i = 0; i < counts.readers() + counts.writers(); i++) {
            add(master, i < counts.readers() ? Operation.READ : Operation.CHANGE);
        }
        run(Duration.ZERO);
        return this;
    }

    private void add(InetSocketAddress master, Operation operation) throws IOException {
        var connection = new Connection(SocketChannel.open(master), operation);
        connections.add(connection);
        connection
                .channel
                .setOption(StandardSocketOptions.TCP_NODELAY, true)
                .configureBlocking(false)
                .register(selector, SelectionKey.OP_READ, connection);
    }

    /**
     * Sends requests for this time, waits for the outstanding replies, and returns the number of replies.
     *
     * @throws IOException if mfsmaster refuses a request, or does not reply
     */
    long run(Duration duration) throws IOException {
        long endNanos = System.nanoTime() + duration.toNanos();
        for (Connection connection : connections) {
            connection.sendNext();
        }
        long replies = 0;
        for (int outstanding = connections.size(); outstanding > 0; ) {
            selector.select(REPLY_TIMEOUT.toMillis());
            long overdueNanos = System.nanoTime() - endNanos;
            if (overdueNanos > REPLY_TIMEOUT.toNanos()) {
                throw new SocketTimeoutException("mfsmaster has not replied to " + outstanding + " requests");
            }
            for (SelectionKey key : selector.selectedKeys()) {
                var connection = (Connection) key.attachment();
                if (connection.receiveReply()) {
                    replies++;
                    if (overdueNanos < 0) {
                        connection.sendNext();
                    } else {
                        outstanding--;
                    }
                }
            }
            selector.selectedKeys().clear();
        }
        return replies;
    }

    @Override
    public void close() throws IOException {
        selector.close();
        for (Connection connection : connections) {
            connection.channel.close();
        }
    }

    private static final class Connection {
        private final SocketChannel channel;
        private final Operation operation;
        private final ByteBuffer input = ByteBuffer.allocateDirect(4096);
        private final ByteBuffer output = ByteBuffer.allocateDirect(256);

        /** Unique, because an earlier load may have left its directories behind. */
        private final byte[] name = Long.toString(System.nanoTime()).getBytes(StandardCharsets.US_ASCII);

        /** The type of the latest request; -1 before the registration. */
        private int request = -1;

        Connection(SocketChannel channel, Operation operation) {
            this.channel = channel;
            this.operation = operation;
        }

        void sendNext() throws IOException {
            if (request < 0) {
                request = REGISTER;
            } else if (operation == Operation.READ) {
                request = GETATTR;
            } else {
                request = request == MKDIR ? RMDIR : MKDIR;
            }
            output.clear().putInt(request).putInt(0);
            switch (request) {
                case REGISTER -> {
                    output.put(ReservationClient.REGISTER_MAGIC.getBytes(StandardCharsets.US_ASCII));
                    output.put(NEW_SESSION).putInt(CLIENT_VERSION);
                    output.putInt(1).put((byte) 0); // An empty mount point.
                    output.putInt(2).put((byte) '/').put((byte) 0);
                }
                case GETATTR -> putInode();
                case MKDIR -> {
                    putName();
                    output.putShort((short) 0755).putShort((short) 0); // mode, umask
                    putRootUser();
                    output.put((byte) 0); // copysgid
                }
                default -> {
                    putName();
                    putRootUser();
                }
            }
            output.putInt(Integer.BYTES, output.position() - HEADER_BYTES).flip();
            channel.write(output); // The socket's buffer is empty, so it takes the whole request.
        }

        /** Writes {@code msgid:32 inode:32}. */
        private void putInode() {
            output.putInt(1).putInt(ROOT_INODE);
        }

        private void putName() {
            putInode();
            output.put((byte) name.length).put(name);
        }

        /** Writes {@code uid:32 gcnt:32 gid:32}. */
        private void putRootUser() {
            output.putInt(0).putInt(1).putInt(0);
        }

        /** Reads the available bytes, and returns whether they complete the reply. Skips all other packets. */
        boolean receiveReply() throws IOException {
            if (channel.read(input) < 0) {
                throw new EOFException("mfsmaster closed the connection after a request of type " + request);
            }
            boolean replied = false;
            input.flip();
            while (input.remaining() >= HEADER_BYTES
                    && input.remaining() - HEADER_BYTES >= input.getInt(input.position() + Integer.BYTES)) {
                boolean isReply = input.getInt() == request + 1;
                int length = input.getInt();
                input.position(input.position() + length);
                // Only a refusal is as short as msgid:32 status:8.
                if (isReply && length <= Integer.BYTES + 1) {
                    throw new IOException("mfsmaster refused a request of type " + request + " with status "
                            + input.get(input.position() - 1));
                }
                replied |= isReply;
            }
            input.compact();
            return replied;
        }
    }
}
