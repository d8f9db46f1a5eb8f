package org.mfsha.lab;

import java.io.IOException;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Consumer;
import org.mfsha.moosefs.wire.MooseVersion;
import org.mfsha.moosefs.wire.Packet;
import org.mfsha.moosefs.wire.ReservationClient;

/**
 * One emulated mfsmount with a single application thread. Its timeouts, keep-alives and resends are those of
 * mastercomm.c (4.59.2, fs_receive_thread, fs_reconnect, fs_nop_thread and fs_sendandreceive). It transfers no file
 * data. Used only by the thread of {@link EmulatedMounts}.
 */
final class EmulatedMount {
    private static final int REGISTER = 400;
    private static final int TIME_SYNC = 704;
    private static final int WORKING_FLAGS = 711;
    private static final byte NEW_SESSION = 2;
    private static final byte RECONNECT = 3;
    private static final int HEADER_BYTES = 8;
    private static final int MESSAGE_ID = 1;

    private static final int VERSION_WITH_WORKING_FLAGS = 4 << 16 | 40 << 8;
    private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(2);
    private static final Duration REGISTER_TIMEOUT = Duration.ofSeconds(1);
    private static final Duration RECONNECT_SLEEP = Duration.ofSeconds(2);
    private static final Duration SILENCE_TIMEOUT = Duration.ofSeconds(10);
    private static final Duration KEEP_ALIVE_INTERVAL = Duration.ofSeconds(2);
    private static final int MAX_ATTEMPTS = 30;

    private enum State {
        DISCONNECTED,
        CONNECTING,
        REGISTERING,
        CONNECTED
    }

    /** A request of the application. The handler gets the reply after its message ID. */
    private static final class Call {
        final int type;
        final ByteBuffer payload;
        final Consumer<ByteBuffer> onReply;
        int attempts;
        boolean sent;

        Call(int type, ByteBuffer payload, Consumer<ByteBuffer> onReply) {
            this.type = type;
            this.payload = payload;
            this.onReply = onReply;
        }
    }

    private final EmulatedMounts site;
    private final InetAddress address;
    private final int version;
    private final ByteBuffer input = ByteBuffer.allocate(512);
    private Optional<SocketChannel> channel = Optional.empty();
    private Optional<Call> call = Optional.empty();
    private Runnable onMounted = () -> {};
    private State state = State.DISCONNECTED;
    private long stateChanges;
    private boolean isSecondAttempt;
    private boolean needsTimeSync;
    private int session;
    private long readAt;
    private long writtenAt;

    EmulatedMount(EmulatedMounts site, InetAddress address, MooseVersion release) {
        this.version = release.toWire();
        this.site = site;
        this.address = address;
    }

    /**
     * Creates a session.
     *
     * @param phase the time until the first keep-alive check, which follows once a second
     */
    void mount(Duration phase, Runnable mounted) {
        onMounted = mounted;
        connect();
        site.after(phase, this::everySecond);
    }

    /** Returns a buffer for the payload of a request, with the message ID. */
    static ByteBuffer payload() {
        return ByteBuffer.allocate(128).putInt(MESSAGE_ID);
    }

    /** Sends a request until it has a reply. The previous one must have had its reply. */
    void call(int type, ByteBuffer payload, Consumer<ByteBuffer> onReply) {
        call = Optional.of(new Call(type, payload, onReply));
        attempt(call.get());
    }

    private void attempt(Call current) {
        if (state == State.CONNECTING || state == State.REGISTERING) {
            site.after(Duration.ofMillis(10), () -> attempt(current)); // The connecting thread holds fdlock.
        } else if (++current.attempts > MAX_ATTEMPTS) {
            site.failed(address, "a request of type " + current.type + " timed out");
        } else if (state == State.CONNECTED) {
            current.sent = true;
            writtenAt = System.nanoTime();
            send(current.type, current.payload);
        } else {
            retryLater(current);
        }
    }

    private void retryLater(Call current) {
        current.sent = false;
        site.after(Duration.ofMillis(1 + (current.attempts - 1) * 300L), () -> attempt(current));
    }

    private void everySecond() {
        site.after(Duration.ofSeconds(1), this::everySecond);
        long now = System.nanoTime();

        if (state == State.CONNECTED && now - writtenAt > KEEP_ALIVE_INTERVAL.toNanos() + 500_000_000) {
            writtenAt = now; // mfsmount rounds the time down to a second, which adds half a second on average.
            send(Packet.NOP, ByteBuffer.allocate(Integer.BYTES).putInt(0));
        }
        if (state == State.CONNECTED && needsTimeSync) {
            needsTimeSync = false;
            send(TIME_SYNC, ByteBuffer.allocate(Integer.BYTES).putInt(0));
        }
        if (state == State.CONNECTED && version >= VERSION_WITH_WORKING_FLAGS) {
            send(WORKING_FLAGS, ByteBuffer.allocate(1).put((byte) 0));
        }
    }

    private void watchSilence() {
        long lastReadAt = readAt;
        enter(State.CONNECTED, SILENCE_TIMEOUT.minusNanos(System.nanoTime() - readAt), () -> {
            if (readAt == lastReadAt) {
                disconnect();
            } else {
                watchSilence();
            }
        });
    }

    private void connect() {
        enter(State.CONNECTING, CONNECT_TIMEOUT, this::disconnect);
        input.clear();
        SocketChannel opened = site.open(address, this);
        channel = Optional.of(opened);
        try {
            if (opened.connect(site.master()) || opened.finishConnect()) {
                register();
            }
        } catch (IOException _) {
            disconnect(); // Refused or unreachable.
        }
    }

    /** Changes the state, and runs the action if it lasts for the given time. */
    private void enter(State next, Duration timeout, Runnable action) {
        state = next;
        long change = ++stateChanges;
        site.after(timeout, () -> {
            if (stateChanges == change) {
                action.run();
            }
        });
    }

    private void register() {
        enter(State.REGISTERING, REGISTER_TIMEOUT, this::disconnect);
        site.awaitInput(channel.orElseThrow());
        site.established();
        ByteBuffer request =
                ByteBuffer.allocate(128).put(ReservationClient.REGISTER_MAGIC.getBytes(StandardCharsets.US_ASCII));
        if (session == 0) {
            request.put(NEW_SESSION).putInt(version);
            request.putInt(1).put((byte) 0); // An empty mount point.
            request.putInt(2).put((byte) '/').put((byte) 0);
        } else {
            request.put(RECONNECT).putInt(session).putInt(version);
        }
        send(REGISTER, request);
    }

    /** Closes the connection. A mount makes two attempts to reconnect at once, and two more after each sleep. */
    private void disconnect() {
        site.close(channel.orElseThrow());
        call.filter(current -> current.sent).ifPresent(this::retryLater);
        boolean sleeps = state != State.CONNECTED && isSecondAttempt;
        isSecondAttempt = state != State.CONNECTED && !isSecondAttempt;
        if (state == State.CONNECTED) {
            site.disconnected();
        }
        enter(State.DISCONNECTED, sleeps ? RECONNECT_SLEEP : Duration.ZERO, this::connect);
    }

    private void send(int type, ByteBuffer payload) {
        int length = payload.position();
        ByteBuffer message =
                ByteBuffer.allocate(HEADER_BYTES + length).putInt(type).putInt(length);
        try {
            // The connection times out long before these few bytes can fill the socket's buffer.
            channel.orElseThrow().write(message.put(payload.slice(0, length)).flip());
        } catch (IOException _) {
            disconnect(); // The connection has been reset.
        }
    }

    /** Handles the readiness of the socket. */
    void ready() {
        try {
            if (state == State.CONNECTING) {
                if (channel.orElseThrow().finishConnect()) {
                    register();
                }
            } else if (channel.orElseThrow().read(input) < 0) {
                disconnect();
            } else {
                readAt = System.nanoTime();
                receive();
            }
        } catch (IOException _) {
            disconnect(); // The connection has been refused or reset.
        }
    }

    private void receive() {
        input.flip();
        while (state != State.DISCONNECTED
                && input.remaining() >= HEADER_BYTES
                && input.remaining() - HEADER_BYTES >= input.getInt(input.position() + Integer.BYTES)) {
            int type = input.getInt();
            byte[] payload = new byte[input.getInt()];
            input.get(payload);
            if (state == State.REGISTERING) {
                onRegistration(type, ByteBuffer.wrap(payload));
            } else if (call.isPresent() && type == call.get().type + 1) {
                onReply(call.get(), ByteBuffer.wrap(payload).position(Integer.BYTES));
            }
        }
        input.compact();
    }

    private void onRegistration(int type, ByteBuffer reply) {
        boolean isNew = session == 0;
        if (type != REGISTER + 1) {
            disconnect();
        } else if (isNew ? reply.limit() == 1 : reply.get(reply.limit() - 1) != 0) {
            site.failed(
                    address, "mfsmaster refused session " + session + " with status " + reply.get(reply.limit() - 1));
            disconnect();
        } else {
            watchSilence();
            writtenAt = readAt;
            needsTimeSync = true;
            site.connected(this);
            if (isNew) {
                session = reply.getInt(Integer.BYTES); // It follows the master's version.
                onMounted.run();
            }
        }
    }

    private void onReply(Call answered, ByteBuffer reply) {
        call = Optional.empty();
        if (reply.remaining() == 1 && reply.get(reply.position()) != 0) {
            site.failed(address, "a request of type " + answered.type + " failed with status " + reply.get());
        } else {
            answered.onReply.accept(reply);
        }
    }
}
