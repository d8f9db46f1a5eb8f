package org.mfsha.moosefs.recovery.clients;

import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.LongConsumer;
import java.util.stream.Stream;
import org.mfsha.moosefs.recovery.protocol.ClientSession;
import org.mfsha.moosefs.recovery.protocol.Messages;
import org.mfsha.moosefs.wire.Packet;
import org.mfsha.moosefs.wire.ProtocolException;

/** The protocol state of one lent connection: its session, and the replies that the proxy expects on it. */
public final class Client {
    /**
     * Upper bound for the memory of unanswered requests. It is enough for 9,000 threads of a mount, each of which has
     * at most one request.
     */
    public static final int MAX_REQUEST_BYTES = 6 << 20;

    /**
     * The message id of the proxy's unlocks. All ids of the proxy's own requests are negative. Clients count theirs up
     * from 1 (mastercomm.c, fs_get_my_threc).
     */
    public static final int UNLOCK_ID = -1;

    /** A request with its entries in all tables of the policy. A delayed or repeated read has the most. */
    private static final int REQUEST_OVERHEAD_BYTES = 600;

    private static final int REGISTER_CODE_OFFSET = 64;
    private static final int CLOSE_SESSION = 6;

    /**
     * Receives the policy's output for one connection. The methods must not block, and only {@link #offer} may call
     * back into the policy.
     */
    public interface Endpoint {
        /** Queues a message for mfsmaster. */
        void toMaster(Packet packet);

        /** Queues a message for the client. */
        void toClient(Packet packet);

        /**
         * Signals that the policy has forgotten the connection. The caller passes all further messages on unchanged,
         * behind those that are queued, and gives the socket back to mfsmaster.
         */
        void handOver();

        /**
         * Signals that the policy has failed while it worked for this connection in a tick, or in a call for another
         * connection. The caller must close the connection after that call. By default, the whole call fails.
         */
        default void fail(RuntimeException failure) {
            throw failure;
        }

        /**
         * Offers work that produces output for the client. The caller runs it with the current time, now or in the
         * connection's next turn. It may drop the work, because each tick offers it again. By default, it runs now.
         */
        default void offer(LongConsumer work, long now) {
            work.accept(now);
        }
    }

    private final Endpoint endpoint;
    private final ClientSession session;
    private final boolean readOnly;
    private final Map<Integer, Request> requests = new HashMap<>();
    private final TableSlots slots = new TableSlots();
    private boolean resumed;
    private boolean needsOnlyInvalidations;
    private int requestBytes;
    private long ownRequestsInFlight;

    Client(Endpoint endpoint, ClientSession session, boolean readOnly) {
        this.endpoint = endpoint;
        this.session = session;
        this.readOnly = readOnly;
    }

    /** Returns the approximate memory of the unanswered requests and of their table, in bytes. */
    public int requestBytes() {
        return requestBytes + slots.bytes();
    }

    /** Returns the session of the previous master that this connection continues, or empty for a new session. */
    public OptionalLong resumedSession() {
        return resumed ? OptionalLong.of(session()) : OptionalLong.empty();
    }

    /** Returns the receiver of the policy's output for this connection. */
    public Endpoint endpoint() {
        return endpoint;
    }

    /** Records that this connection continues a session of the previous master. */
    public void resume() {
        resumed = true;
    }

    /** Returns whether this connection continues a session of the previous master. */
    public boolean isResumed() {
        return resumed;
    }

    /** See {@link #needsOnlyInvalidations}. */
    public void limitToInvalidations() {
        needsOnlyInvalidations = true;
    }

    /**
     * Returns whether the master has served this session directly, and still has its chunk locks and reservations. The
     * proxy has not seen them, so it must pass the session's changes on uninterpreted.
     */
    public boolean needsOnlyInvalidations() {
        return needsOnlyInvalidations;
    }

    /** Sends a message to the client. */
    public void toClient(Packet message) {
        endpoint.toClient(message);
    }

    /** Returns whether a write that may have data from before the takeover is unanswered. Fast for an idle client. */
    public boolean hasResentWrite() {
        return resumed && !requests.isEmpty() && requests.values().stream().anyMatch(request -> request.catchingUp());
    }

    /** Returns the id of the session. */
    public long session() {
        return session.id();
    }

    /** Returns whether the session's export is known to be read-only. */
    public boolean isReadOnly() {
        return readOnly;
    }

    /** See {@link ClientSession#isSupported}. */
    public boolean isSupportedVersion() {
        return session.isSupported();
    }

    /** See {@link ClientSession#acceptsRanges}. */
    public boolean acceptsRanges() {
        return session.acceptsRanges();
    }

    /** Returns whether the message ends the session. */
    public static boolean closesSession(Packet request) {
        return request.type() == Messages.REGISTER
                && request.payload().length > REGISTER_CODE_OFFSET
                && Messages.u8(request, REGISTER_CODE_OFFSET) == CLOSE_SESSION;
    }

    /** Sends a request that gets a reply. */
    public void toMaster(Packet request) {
        if (Messages.id(request) < 0) {
            ownRequestsInFlight++;
        }
        endpoint.toMaster(request);
    }

    /** Records a message from the master. */
    public void received(Packet reply) {
        if (Messages.id(reply) < 0 && ownRequestsInFlight > 0) {
            ownRequestsInFlight--;
        }
    }

    /** Returns whether a reply with an id of the proxy is due. It would make the mount close its connection. */
    public boolean awaitsOwnReply() {
        return ownRequestsInFlight > 0;
    }

    /** Returns the unanswered request with this message id. */
    public Optional<Request> request(int id) {
        return Optional.ofNullable(requests.get(id));
    }

    /** Returns a copy of the unanswered requests. */
    public List<Request> requests() {
        return new ArrayList<>(requests.values());
    }

    /** Returns the number of {@link #requests}. */
    public int requestCount() {
        return requests.size();
    }

    /** Runs work for this connection, so that a defect in it affects no other; see {@link Endpoint#fail}. */
    public void isolate(Runnable work) {
        try {
            work.run();
        } catch (RuntimeException e) {
            endpoint.fail(e);
        }
    }

    /** Describes the requests that are waiting for the master. */
    public Stream<String> describeInFlight(long now) {
        return requests.values().stream()
                .filter(request -> request.isInFlight())
                .map(request -> "the reply to a request of session " + session() + " (type "
                        + request.packet().type()
                        + request.slot().map(slot -> ", inode " + slot.inode()).orElse("") + ", sent "
                        + Duration.ofNanos(now - request.forwardedAt()).toMillis() + " ms ago)");
    }

    /** Adds an unanswered request; fails if the connection would exceed {@link #MAX_REQUEST_BYTES}. */
    public void add(Request request) throws ProtocolException {
        if (requestBytes + size(request) > MAX_REQUEST_BYTES) {
            throw new ProtocolException(
                    requests.size() + " unanswered requests exceed the limit of " + MAX_REQUEST_BYTES + " bytes");
        }
        requests.put(request.id(), request);
        requestBytes += size(request);
        slots.holds(requests.size());
    }

    /** Removes a request, unless another one has its id by now. */
    public void remove(Request request) {
        if (requests.remove(request.id(), request)) {
            requestBytes -= size(request);
        }
    }

    private static int size(Request request) {
        return request.packet().payload().length + REQUEST_OVERHEAD_BYTES;
    }

    /** Returns a packet that holds only the type and id of a message that is too long to buffer. */
    public static Packet headOf(int type, int id) {
        return new Packet(type, ByteBuffer.allocate(4).putInt(id).array());
    }
}
