package org.mfsha.agent.serving.proxy;

import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.StandardSocketOptions;
import java.nio.ByteBuffer;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.SocketChannel;
import java.time.Duration;
import java.util.OptionalLong;
import java.util.function.Consumer;
import org.mfsha.linux.BootClock;
import org.mfsha.moosefs.recovery.Client;
import org.mfsha.moosefs.recovery.Framer;
import org.mfsha.moosefs.recovery.RecoveryPolicy;
import org.mfsha.moosefs.wire.Packet;
import org.mfsha.moosefs.wire.ProtocolException;

/**
 * Relays one client connection and its upstream connection to mfsmaster through the {@link RecoveryPolicy}. Used only
 * by the proxy's thread.
 *
 * <p>One socket is not read while the other socket's send buffer is full, which bounds memory use. The client sees the
 * connection close only when it should reconnect. If mfsmaster closes the connection, the firewall hides that from the
 * client, as it does without the proxy.
 */
final class ProxyConnection implements Client.Endpoint {
    private static final Logger LOG = System.getLogger(ProxyConnection.class.getName());
    private static final int BACKPRESSURE_BYTES = 16 * 1024;

    /** The estimated heap size of an idle connection. */
    private static final long IDLE_BYTES = 2_048;

    /** Allows for one retransmitted SYN, in case mfsmaster's listen backlog was full. */
    static final long CONNECT_TIMEOUT = Duration.ofSeconds(2).toNanos();

    /**
     * A healthy mfsmaster is assumed to have accepted a connection after this time, even if the client has sent no
     * request that it would reply to.
     */
    private static final long ACCEPT_DELAY = Duration.ofMillis(50).toNanos();

    /** A mount waits this long for the reply to its registration (mastercomm.c, fs_reconnect; 4.59.2). */
    private static final long REGISTER_TIMEOUT = Duration.ofSeconds(1).toNanos();

    /** How long a half-closed connection is kept. Both the client and mfsmaster drop an idle connection after 10 s. */
    private static final long CLOSE_TIMEOUT = Duration.ofSeconds(10).toNanos();

    /** ANTOAN_NOP, with the message ID 0. */
    private static final Packet KEEP_ALIVE = new Packet(Packet.NOP, new byte[Integer.BYTES]);

    private static final long KEEP_ALIVE_INTERVAL = Duration.ofSeconds(1).toNanos();

    private final ProxySockets sockets;
    private final RecoveryPolicy policy;
    private final Consumer<ProxyConnection> onOutput;
    private final Client state;
    private final Side client;
    private final Side master;
    private final InetSocketAddress peer;
    private final long openedAt;
    private long now;
    private long deadline;
    private long sentToClientAt;
    private long countedBytes;
    private boolean masterResponded;
    private boolean handedOver;
    private boolean closed;
    private OptionalLong unreadSince = OptionalLong.empty();
    private OptionalLong failedAt = OptionalLong.empty();

    /** One of the two sockets of a proxied connection, with its framing state and output buffer. */
    private final class Side {
        final SocketChannel channel;
        final SelectionKey key;
        final Framer framer;
        final Outbox outbox = new Outbox();
        boolean inputEnded;
        boolean outputEnded;

        Side(SocketChannel channel, Selector selector, Framer framer) throws IOException {
            this.channel = channel;
            this.framer = framer;
            this.key = channel.register(selector, 0, ProxyConnection.this);
        }

        void read(ByteBuffer buffer) throws IOException {
            if (channel.read(buffer.clear()) < 0) {
                inputEnded = true;
                deadline = now + CLOSE_TIMEOUT;
            } else {
                framer.feed(buffer.flip());
            }
        }

        void write(boolean last) throws IOException {
            if (!outputEnded) {
                outbox.flush(channel);
                if (last && outbox.readyBytes() == 0) {
                    channel.shutdownOutput();
                    outputEnded = true;
                }
            }
        }

        void select(Side other) {
            boolean read = !inputEnded && (other.outputEnded || other.outbox.readyBytes() < BACKPRESSURE_BYTES);
            boolean write = !outputEnded && outbox.readyBytes() > 0;
            key.interestOps((read ? SelectionKey.OP_READ : 0) | (write ? SelectionKey.OP_WRITE : 0));
        }
    }

    /**
     * Starts relaying between an accepted client connection and mfsmaster.
     *
     * @param upstream a non-blocking channel that may still be connecting
     * @param onOutput called when there is output for {@link #flush} to write
     */
    ProxyConnection(
            SocketChannel downstream,
            SocketChannel upstream,
            Selector selector,
            ProxySockets sockets,
            RecoveryPolicy policy,
            Consumer<ProxyConnection> onOutput)
            throws IOException {
        this.sockets = sockets;
        this.policy = policy;
        this.onOutput = onOutput;
        this.peer = (InetSocketAddress) downstream.getRemoteAddress();
        this.client = new Side(downstream, selector, new Framer(Framer.MAX_REQUEST_BYTES, new Requests()));
        this.master = new Side(upstream, selector, new Framer(Integer.MAX_VALUE, new Replies()));
        this.now = BootClock.nanos();
        this.openedAt = now;
        this.deadline = now + CONNECT_TIMEOUT;
        this.state = policy.open(this, now);
    }

    /** Handles the readiness of one of this connection's sockets. The caller must {@link #flush} afterwards. */
    void ready(SelectionKey key, ByteBuffer buffer, long time) {
        now = time;
        try {
            if (key.isConnectable()) {
                master.channel.finishConnect();
            } else if (key.isReadable()) {
                (key.equals(client.key) ? client : master).read(buffer);
            }
        } catch (ProtocolException e) {
            LOG.log(Level.WARNING, "recovery proxy: closing the connection from client {0}: {1}", peer, e.getMessage());
            close(true);
        } catch (IOException e) {
            failed(e);
        }
    }

    /**
     * Writes the queued output, propagates end-of-stream in either direction, and updates the selector's interest sets.
     */
    void flush() {
        if (closed) {
            return;
        }
        try {
            if (master.channel.isConnectionPending()) {
                master.key.interestOps(SelectionKey.OP_CONNECT);
                return;
            }
            master.write(client.inputEnded);
            if (handedOver && !client.outputEnded) {
                sockets.makeCloseVisible(client.channel);
            }
            int unread = client.outbox.readyBytes();
            client.write(master.inputEnded || (handedOver && !client.outbox.isStreaming()));
            boolean stuck = unread > 0 && client.outbox.readyBytes() == unread;
            unreadSince = stuck ? OptionalLong.of(unreadSince.orElse(BootClock.nanos())) : OptionalLong.empty();
            if (client.inputEnded && master.inputEnded) {
                policy.close(state, now);
                closed = true;
                release(false);
            } else {
                client.select(master);
                master.select(client);
            }
        } catch (IOException e) {
            failed(e);
        }
    }

    /**
     * Ends the connection after an I/O error, but keeps its sockets for {@link #reset}. If the path to mfsmaster is
     * blocked, a client that reconnected at once would fail, and then sleep for two seconds.
     */
    private void failed(IOException e) {
        LOG.log(Level.DEBUG, () -> "recovery proxy: the connection from client " + peer + " failed: " + e.getMessage());
        closed = true;
        failedAt = OptionalLong.of(BootClock.nanos());
        client.key.cancel();
        master.key.cancel();
        policy.close(state, failedAt.getAsLong());
    }

    /** Returns the time of an I/O error, after which the caller must call {@link #reset}. */
    OptionalLong failedAt() {
        return failedAt;
    }

    /** If mfsmaster has never replied, the next leader does not know this connection and could not reset it. */
    boolean hasMasterResponded() {
        return masterResponded;
    }

    /** Returns whether the upstream connection could not be established in time. */
    boolean hasConnectTimedOut(long time) {
        return master.channel.isConnectionPending() && time - deadline >= 0;
    }

    /** Returns whether the connection has been half-closed or handed over for longer than {@link #CLOSE_TIMEOUT}. */
    boolean hasCloseTimedOut(long time) {
        return (client.inputEnded || master.inputEnded || handedOver) && time - deadline >= 0;
    }

    /**
     * Returns whether the client has accepted no data for {@link #CLOSE_TIMEOUT}. The replies behind that data are not
     * read either, and requests of other clients may be waiting for them.
     */
    boolean hasStoppedReading(long time) {
        return !closed && unreadSince.isPresent() && time - unreadSince.getAsLong() >= CLOSE_TIMEOUT;
    }

    /** Returns whether the upstream connection may still be waiting in mfsmaster's listen backlog. */
    boolean isConnecting(long time) {
        return !closed
                && !masterResponded
                && time - openedAt < (state.isRegistering() ? REGISTER_TIMEOUT : ACCEPT_DELAY);
    }

    boolean isProxiedSession() {
        return state.isRegistered() && !handedOver;
    }

    /** Returns whether mfsmaster has authenticated the client. */
    boolean isRegistered() {
        return state.isRegistered();
    }

    OptionalLong resumedSession() {
        return state.resumedSession();
    }

    InetAddress clientAddress() {
        return peer.getAddress();
    }

    boolean isClosed() {
        return closed;
    }

    /** Returns by how much {@link #retainedBytes} has grown since the last call. */
    long takeGrowth() {
        long before = countedBytes;
        countedBytes = retainedBytes();
        return countedBytes - before;
    }

    long retainedBytes() {
        return IDLE_BYTES
                + state.retainedBytes()
                + client.outbox.retainedBytes()
                + client.framer.bufferedBytes()
                + master.outbox.retainedBytes()
                + master.framer.bufferedBytes();
    }

    /**
     * Resets both sockets.
     *
     * @param visibly whether the client should see the reset and reconnect
     */
    void close(boolean visibly) {
        if (closed) {
            return;
        }
        closed = true;
        reset(visibly);
        policy.close(state, BootClock.nanos());
    }

    /** Resets the sockets of a connection that has ended. */
    void reset(boolean visibly) {
        if (visibly) {
            try {
                sockets.makeCloseVisible(client.channel);
            } catch (IOException e) {
                LOG.log(
                        Level.WARNING,
                        "recovery proxy: could not make the connection reset visible to "
                                + "client {0}, which will reconnect only after its timeout: {1}",
                        peer,
                        e.getMessage());
            }
        }
        release(true);
    }

    private void release(boolean reset) {
        for (Side side : new Side[] {master, client}) {
            try (SocketChannel channel = side.channel) {
                if (reset && channel.isOpen()) {
                    channel.setOption(StandardSocketOptions.SO_LINGER, 0);
                }
            } catch (IOException e) {
                LOG.log(
                        Level.DEBUG,
                        () -> "recovery proxy: could not close a socket of client " + peer + ": " + e.getMessage());
            }
        }
    }

    @Override
    public void toMaster(Packet packet) {
        queue(master, packet);
    }

    @Override
    public void toClient(Packet packet) {
        sentToClientAt = now;
        queue(client, packet);
    }

    private void queue(Side side, Packet packet) {
        if (!side.outputEnded) {
            side.outbox.add(packet);
            onOutput.accept(this);
        }
    }

    @Override
    public void handOver() {
        handedOver = true;
        deadline = BootClock.nanos() + CLOSE_TIMEOUT;
        onOutput.accept(this);
    }

    @Override
    public String toString() {
        return peer.toString();
    }

    private final class Requests implements Framer.Sink {
        private boolean forwarding;

        @Override
        public void message(Packet packet) throws ProtocolException {
            policy.onRequest(state, packet, now);
        }

        @Override
        public void streamStarts(int type, int id) throws ProtocolException {
            forwarding = policy.onLongRequest(state, type, id, now);
        }

        @Override
        public void streamBytes(ByteBuffer bytes) {
            if (forwarding) {
                master.outbox.stream(bytes);
            }
        }

        @Override
        public void streamEnds(int id) {
            master.outbox.endStream();
        }
    }

    private final class Replies implements Framer.Sink {
        private boolean forwarding;

        @Override
        public void message(Packet packet) {
            masterResponded = true;
            policy.onReply(state, packet, now);
            // mfsmaster sends no keep-alive while it replies to the proxy's retries. The mount gets none of these
            // replies, and would reconnect after 10 s.
            if (isProxiedSession() && now - sentToClientAt >= KEEP_ALIVE_INTERVAL) {
                toClient(KEEP_ALIVE);
            }
        }

        @Override
        public void streamStarts(int type, int id) {
            masterResponded = true;
            forwarding = !handedOver;
        }

        @Override
        public void streamBytes(ByteBuffer bytes) {
            if (forwarding) {
                client.outbox.stream(bytes);
            }
        }

        @Override
        public void streamEnds(int id) {
            client.outbox.endStream();
            policy.onLongReply(state, id, now);
        }
    }
}
