package org.mfsha.agent.recovery;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import org.mfsha.linux.BootClock;
import org.mfsha.linux.net.LoanChannel;
import org.mfsha.linux.net.LoanEvent;
import org.mfsha.linux.net.Poller;
import org.mfsha.linux.net.StreamSocket;
import org.mfsha.moosefs.recovery.RecoveryPolicy;
import org.mfsha.moosefs.recovery.clients.Client;
import org.mfsha.moosefs.recovery.protocol.ClientSession;
import org.mfsha.moosefs.recovery.protocol.Framer;
import org.mfsha.moosefs.wire.MooseConstants;
import org.mfsha.moosefs.wire.MooseVersion;
import org.mfsha.moosefs.wire.Packet;
import org.mfsha.moosefs.wire.ProtocolException;
import org.mfsha.node.workers.Failures;

/**
 * Relays one lent socket through the {@link RecoveryPolicy}, and gives it back to mfsmaster when the policy has handed
 * it over. Used only by the proxy's thread.
 *
 * <p>One socket is not read while the other socket's send buffer is full, which bounds memory use. If the connection
 * closes, the firewall hides that from the client, as it does without the proxy. An unexpected exception in the
 * work for a connection closes only that connection.
 */
final class ProxyConnection implements Client.Endpoint, Evictions.Holder {
    private static final Logger LOG = System.getLogger(ProxyConnection.class.getName());
    private static final int BACKPRESSURE_BYTES = 16 * 1024;

    /** The estimated heap size of an idle connection. */
    private static final long IDLE_BYTES = 2_048;

    /** Both the client and mfsmaster drop a silent connection after this time. */
    private static final long SILENCE_TIMEOUT = MooseConstants.SILENCE_TIMEOUT.toNanos();

    /** ANTOAN_NOP, with the message ID 0. */
    private static final Packet KEEP_ALIVE = new Packet(Packet.NOP, new byte[Integer.BYTES]);

    private static final long KEEP_ALIVE_INTERVAL = Duration.ofSeconds(1).toNanos();

    /** The client is not read between so many offers. The second normally succeeds, because mfsmaster then pauses. */
    private static final int OFFERS_IN_A_ROW = 4;

    /** The rest of a longer reply to the proxy is dropped. Only a list of over a million open files has this length. */
    private static final int MAX_OWN_REPLY_BYTES = 4 << 20;

    private static final long OFFER_INTERVAL = Duration.ofSeconds(1).toNanos();

    /**
     * What all connections of a proxy share.
     *
     * @param buffer a direct buffer whose content is valid only within one call
     * @param beforeReplies called when bytes from mfsmaster have been read, but not handled; must not use the buffer
     * @param onOutput called when a connection needs a {@link #flush}
     * @param onResumed called when a connection continues a session of the previous master
     * @param onFailure called when a connection has been closed because of an unexpected exception
     */
    record Context(
            RecoveryPolicy policy,
            LoanChannel loans,
            Poller<Runnable> poller,
            Turns turns,
            ByteBuffer buffer,
            Runnable beforeReplies,
            Consumer<ProxyConnection> onOutput,
            Consumer<ProxyConnection> onResumed,
            BiConsumer<ProxyConnection, RuntimeException> onFailure) {}

    private enum Stage {
        /** Neither socket is read until the connection has its first turn. */
        WAITING,
        PROXIED,
        /** Messages pass unchanged, until the socket can be offered. */
        RETURNING,
        /** mfsmaster may own the client's socket by now, so it must be neither read nor shut down. */
        OFFERED,
        CLOSED
    }

    private final Context context;
    private final LoanEvent.Lent loan;
    private final Side client;
    private final Side master;
    private final Runnable admission = this::proxy;
    private final Runnable offeredTurn = this::runOffered;
    private LongConsumer offered = _ -> {};
    private Stage stage = Stage.WAITING;

    /** Present while the stage is PROXIED. */
    private Optional<Client> state = Optional.empty();

    /** The first unexpected exception. The next {@link #flush} closes the connection. */
    private Optional<RuntimeException> failure = Optional.empty();

    /** The beginning of a long reply to one of the policy's own requests, with its header. */
    private Optional<ByteArrayOutputStream> ownReply = Optional.empty();

    private long now;
    private long nextOfferAt;
    private long sentToClientAt;
    private long countedBytes;
    private int declinedOffers;
    private int answeredOffers;
    private OptionalLong unreadSince = OptionalLong.empty();

    /** One of the two sockets, with its framing state and output buffer. It is run in its turn. */
    private final class Side implements Runnable {
        final Runnable onReady = () -> context.turns.add(host(), this);
        final StreamSocket socket;
        final Framer framer;
        final Outbox outbox = new Outbox();
        long received;
        long sent;
        boolean reading;
        boolean inputEnded;
        boolean outputEnded;

        Side(StreamSocket socket, Framer framer) {
            this.socket = socket;
            this.framer = framer;
        }

        @Override
        public void run() {
            if (stage != Stage.CLOSED && failure.isEmpty() && reading) {
                read(this);
            }
            context.onOutput.accept(ProxyConnection.this);
        }

        void write(boolean last) throws IOException {
            if (!outputEnded) {
                sent += outbox.flush(socket, context.buffer);
                if (last && outbox.readyBytes() == 0) {
                    socket.shutdownOutput();
                    outputEnded = true;
                }
            }
        }

        void watch(boolean mayRead, boolean mayWrite) throws IOException {
            reading = mayRead && !inputEnded;
            context.poller.watch(
                    socket.descriptor(), onReady, reading, mayWrite && !outputEnded && outbox.readyBytes() > 0);
        }

        boolean hasRoom() {
            return outputEnded || outbox.readyBytes() < BACKPRESSURE_BYTES;
        }

        boolean isIdle() {
            return !inputEnded && framer.isBetweenMessages() && outbox.readyBytes() == 0;
        }
    }

    /** Takes ownership of a loan's sockets. Either {@link #admit} or {@link #handOver} must follow. */
    ProxyConnection(LoanEvent.Lent loan, Context context, long now) {
        this.context = context;
        this.loan = loan;
        this.client = new Side(loan.client(), new Framer(Framer.MAX_REQUEST_BYTES, new Requests()));
        this.master = new Side(loan.master(), new Framer(Integer.MAX_VALUE, new Replies()));
        this.now = now;
        this.nextOfferAt = now;
        this.sentToClientAt = now;
    }

    /** Passes the connection to the policy in the next turn of its host. */
    void admit() {
        context.turns.add(host(), admission);
    }

    private void proxy() {
        now = BootClock.nanos();
        context.onOutput.accept(this);
        var session = new ClientSession(
                loan.session(), loan.registerCode(), MooseVersion.ofWire(loan.clientVersion()), loan.sessionFlags());
        stage = Stage.PROXIED;
        Client opened = context.policy.open(this, session, now);
        state = stage == Stage.PROXIED ? Optional.of(opened) : Optional.empty();
        if (opened.resumedSession().isPresent()) {
            context.onResumed.accept(this);
        }
    }

    private void read(Side side) {
        try {
            int count = side.socket.read(context.buffer.clear());
            if (count < 0) {
                side.inputEnded = true;
                return;
            }
            side.received += count;
            if (side.equals(master) && stage == Stage.PROXIED) {
                context.beforeReplies.run();
            }
            now = BootClock.nanos();
            if (stage == Stage.OFFERED && count > 0) {
                // The offer lacks these bytes. Its answer may be behind loans for which the proxy has no room.
                withdrawOffer(now);
            }
            side.framer.feed(context.buffer.flip());
        } catch (ProtocolException e) {
            evict(Failures.message(e));
        } catch (IOException e) {
            failed(e);
        } catch (RuntimeException e) {
            fail(e);
        }
    }

    /**
     * Writes the queued output, passes the end of a stream on, offers the socket back if that is due, and updates the
     * events to wait for.
     *
     * @param hasLease whether the client may get replies. The proxy makes some itself, which the interposer cannot hold
     */
    void flush(boolean hasLease, long time) {
        if (failure.isPresent()) {
            close();
            context.onFailure.accept(this, failure.get());
            failure = Optional.empty();
        }
        if (stage == Stage.OFFERED && master.inputEnded) {
            close(); // mfsmaster has taken the socket, or has closed the connection.
        }
        if (stage == Stage.CLOSED || stage == Stage.WAITING) {
            return;
        }
        try {
            master.write(client.inputEnded);
            writeToClient(hasLease, time);
            if (client.outputEnded) {
                close();
                return;
            }
            boolean mayOffer =
                    stage == Stage.RETURNING && time - nextOfferAt >= 0 && client.isIdle() && master.isIdle();
            if (mayOffer && context.loans.offer(loan, master.sent, master.received)) {
                stage = Stage.OFFERED;
            }
            client.watch(stage != Stage.OFFERED && !isDraining(time) && master.hasRoom(), hasLease);
            master.watch(client.hasRoom(), true);
        } catch (IOException e) {
            failed(e);
        } catch (RuntimeException e) {
            fail(e);
        }
    }

    /**
     * Returns whether new requests must wait, so that the replies run out. A busy connection might otherwise never be
     * idle. Requests pass in every second interval, because mfsmaster needs the client's keep-alives.
     */
    private boolean isDraining(long time) {
        long overdue = time - nextOfferAt;
        return stage == Stage.RETURNING
                && overdue >= 0
                && overdue / OFFER_INTERVAL % 2 == 0
                && client.framer.isBetweenMessages()
                && !(client.isIdle() && master.isIdle()); // Then the offer waits only for room in the channel.
    }

    private void writeToClient(boolean hasLease, long time) throws IOException {
        int unread = client.outbox.readyBytes();
        if (hasLease) {
            client.write(master.inputEnded);
        }
        boolean stuck = hasLease && unread > 0 && client.outbox.readyBytes() == unread;
        unreadSince = stuck ? OptionalLong.of(unreadSince.orElse(time)) : OptionalLong.empty();
    }

    /** Handles the answer that bytes were still in transit, or that mfsmaster has no free descriptor. */
    void declined(long time) {
        if (++answeredOffers > declinedOffers && stage == Stage.OFFERED) {
            withdrawOffer(time);
        }
    }

    private void withdrawOffer(long time) {
        stage = Stage.RETURNING;
        nextOfferAt = ++declinedOffers % OFFERS_IN_A_ROW == 0 ? time + OFFER_INTERVAL : time;
        context.onOutput.accept(this);
    }

    /** Applies the timeouts, and repeats what has had to wait for the lease or for room in the channel. */
    void tick(long time) {
        if (unreadSince.isPresent() && time - unreadSince.getAsLong() >= SILENCE_TIMEOUT) {
            // The replies behind the unread ones are not read either, and other clients may be waiting for them.
            evict("it does not read its replies");
        } else if (stage == Stage.RETURNING || master.inputEnded || client.outbox.readyBytes() > 0) {
            context.onOutput.accept(this);
        }
    }

    /** Returns whether the socket is about to go back. */
    boolean isReturning() {
        return stage == Stage.RETURNING || stage == Stage.OFFERED;
    }

    long loanId() {
        return loan.id();
    }

    @Override
    public InetAddress host() {
        return loan.address();
    }

    @Override
    public long session() {
        return loan.session();
    }

    boolean isClosed() {
        return stage == Stage.CLOSED;
    }

    /** Returns by how much {@link #retainedBytes} has grown since the last call. A closed connection holds nothing. */
    long takeGrowth() {
        long before = countedBytes;
        countedBytes = isClosed() ? 0 : retainedBytes();
        return countedBytes - before;
    }

    @Override
    public long retainedBytes() {
        return IDLE_BYTES
                + state.map(context.policy::retainedBytes).orElse(0)
                + client.outbox.retainedBytes()
                + client.framer.bufferedBytes()
                + 2L * ownReply.map(ByteArrayOutputStream::size).orElse(0)
                + master.outbox.retainedBytes()
                + master.framer.bufferedBytes();
    }

    /** Closes a connection that breaks the protocol or exceeds a limit. */
    void evict(String reason) {
        LOG.log(Level.WARNING, "recovery proxy: closing the connection of {0}: {1}", this, reason);
        close();
    }

    private void failed(IOException e) {
        LOG.log(Level.DEBUG, () -> "recovery proxy: the connection of " + this + " failed: " + e.getMessage());
        close();
    }

    private void close() {
        state.ifPresent(proxied -> context.policy.close(proxied, BootClock.nanos()));
        closeSockets();
        context.onOutput.accept(this);
    }

    @Override
    public void offer(LongConsumer work, long time) {
        offered = work;
        context.turns.add(host(), offeredTurn);
    }

    private void runOffered() {
        if (stage == Stage.PROXIED && failure.isEmpty() && client.hasRoom()) {
            now = BootClock.nanos();
            try {
                offered.accept(now);
            } catch (RuntimeException e) {
                fail(e);
            }
            context.onOutput.accept(this); // The work changes the connection's memory even if it sends nothing.
        }
    }

    @Override
    public void fail(RuntimeException e) {
        failure = failure.or(() -> Optional.of(e));
        context.onOutput.accept(this);
    }

    /** Closes both descriptors without informing the policy. */
    void closeSockets() {
        if (stage == Stage.CLOSED) {
            return;
        }
        stage = Stage.CLOSED;
        state = Optional.empty();
        context.turns.remove(host(), admission);
        context.turns.remove(host(), offeredTurn);
        for (Side side : List.of(master, client)) {
            context.turns.remove(host(), side);
            try (side.socket) {
                side.watch(false, false);
            } catch (IOException e) {
                LOG.log(Level.WARNING, "recovery proxy: could not close a socket of {0}: {1}", this, e.getMessage());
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
            context.onOutput.accept(this);
        }
    }

    @Override
    public void handOver() {
        stage = Stage.RETURNING;
        state = Optional.empty();
        offered = _ -> {}; // It refers to the policy's state, which no longer counts as memory of this connection.
        nextOfferAt = BootClock.nanos();
        context.onOutput.accept(this);
    }

    @Override
    public String toString() {
        return "session " + loan.session() + " from " + loan.address().getHostAddress();
    }

    private final class Requests implements Framer.Sink {
        @Override
        public void message(Packet packet) throws ProtocolException {
            if (state.isPresent()) {
                context.policy.onRequest(state.get(), packet, now);
            } else {
                toMaster(packet);
            }
        }

        @Override
        public void streamStarts(int type, int id) throws ProtocolException {
            if (state.isPresent()) {
                context.policy.onLongRequest(state.get(), type, id, now);
            }
        }

        @Override
        public void streamBytes(ByteBuffer bytes) {
            master.outbox.stream(bytes);
        }

        @Override
        public void streamEnds(int id) {
            master.outbox.endStream();
        }
    }

    private final class Replies implements Framer.Sink {
        @Override
        public void message(Packet packet) {
            state.ifPresentOrElse(proxied -> context.policy.onReply(proxied, packet, now), () -> toClient(packet));
            // mfsmaster sends no keep-alive while it replies to the proxy's retries. The mount gets none of these
            // replies, and would reconnect after 10 s.
            if (now - sentToClientAt >= KEEP_ALIVE_INTERVAL) {
                toClient(KEEP_ALIVE);
            }
        }

        @Override
        public void streamStarts(int type, int id) {
            ownReply = id < 0 && state.isPresent() ? Optional.of(new ByteArrayOutputStream()) : Optional.empty();
        }

        @Override
        public void streamBytes(ByteBuffer bytes) {
            if (ownReply.isEmpty()) {
                client.outbox.stream(bytes);
            } else if (ownReply.get().size() < MAX_OWN_REPLY_BYTES) {
                byte[] piece = new byte[bytes.remaining()];
                bytes.get(piece);
                ownReply.get().writeBytes(piece);
            }
        }

        @Override
        public void streamEnds(int id) {
            if (ownReply.isPresent()) {
                byte[] bytes = ownReply.get().toByteArray();
                ownReply = Optional.empty();
                int type = ByteBuffer.wrap(bytes).getInt();
                message(new Packet(type, Arrays.copyOfRange(bytes, 2 * Integer.BYTES, bytes.length)));
            } else {
                client.outbox.endStream();
                state.ifPresent(proxied -> context.policy.onLongReply(proxied, id, now));
            }
        }
    }
}
