package org.mfsha.moosefs.recovery;

import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.LongPredicate;
import java.util.stream.Stream;
import org.mfsha.moosefs.recovery.Messages.Slot;
import org.mfsha.moosefs.wire.MooseConstants;
import org.mfsha.moosefs.wire.MooseVersion;
import org.mfsha.moosefs.wire.Packet;
import org.mfsha.moosefs.wire.ProtocolException;

/**
 * The protocol state of one proxied connection: its session, its unanswered requests and the progress of its handover.
 *
 * <p>The handover relies on the client's own behaviour: when its connection closes it reconnects and resends every
 * unanswered request (mastercomm.c, fs_sendandreceive). So the proxy stops forwarding, waits for the replies to what it
 * has forwarded, and closes the connection. Each request is then either answered or was never executed.
 */
public final class Client {
    /**
     * Upper bound for the memory of unanswered requests. Each thread of a mount has at most one, of about 100 bytes.
     */
    static final int MAX_REQUEST_BYTES = 2 << 20;

    /** Message ids of the proxy's own requests. Clients count theirs up from 1 (mastercomm.c, fs_get_my_threc). */
    static final int UNLOCK_ID = -1;

    static final int INTERRUPT_ID = -2;

    /** How long new requests are delayed for one handover attempt. */
    static final long DRAIN_TIMEOUT = Duration.ofMillis(250).toNanos();

    static final long DRAIN_INTERVAL = Duration.ofSeconds(2).toNanos();

    /** Monitoring tools do not reconnect. They finish within this time, unless they poll. */
    static final long TOOL_LIFETIME = Duration.ofSeconds(10).toNanos();

    /** A request of an unknown type that is unanswered for this long is assumed to have no reply. */
    private static final long REPLY_TIMEOUT = Duration.ofMinutes(2).toNanos();

    /**
     * After this time, requests that wait in the master for a chunk no longer prevent the handover. A mount with
     * several of them may always have one in flight. If one is granted just then, its chunk stays locked for two
     * minutes.
     */
    private static final long HANDOVER_TIMEOUT = Duration.ofMinutes(10).toNanos();

    /**
     * After this time, the client is handed over even if it has requests in flight, so that no client can prolong the
     * recovery.
     */
    static final long FORCED_HANDOVER = HANDOVER_TIMEOUT + REPLY_TIMEOUT;

    private static final int REQUEST_OVERHEAD_BYTES = 200;
    private static final int MAX_NOTIFICATIONS = 256;
    private static final int REGISTER_CODE_OFFSET = 64;
    private static final int SESSION_FLAGS_OFFSET = 16;
    private static final int NEW_SESSION = 2;
    private static final int RECONNECT = 3;
    private static final int NEW_META_SESSION = 5;
    private static final int CLOSE_SESSION = 6;

    /** Receives the policy's output for one connection. The methods must not block or call back into the policy. */
    public interface Endpoint {
        /** Queues a message for mfsmaster. */
        void toMaster(Packet packet);

        /** Queues a message for the client. */
        void toClient(Packet packet);

        /**
         * Closes the sending side towards the client after everything that is queued, so that the client reconnects.
         */
        void handOver();
    }

    private enum Phase {
        PROXIED,
        DRAINING,
        HANDED_OVER
    }

    final Endpoint endpoint;

    /**
     * Whether the proxy may use this connection to unlock chunks. It becomes false when the master refuses an unlock,
     * which means that the export does not permit writes.
     */
    boolean mayUnlock = true;

    /** Whether this connection continues a session of the previous master. */
    boolean resumed;

    /** Whether the client has changed a file that another session has open. Such clients are handed over last. */
    boolean writesSharedFile;

    private final long openedAt;
    private final Map<Integer, Request> requests = new HashMap<>();
    private final LinkedHashMap<Slot, Packet> notifications = new LinkedHashMap<>();
    private final Set<Request> interrupted = new HashSet<>();
    private Optional<Packet> registration = Optional.empty();
    private boolean registered;
    private boolean awaitsReply;
    private boolean supportedVersion;
    private boolean readOnly;
    private long session;
    private int requestBytes;
    private int interruptsInFlight;
    private Phase phase = Phase.PROXIED;
    private long phaseEndsAt;
    private long drainStartedAt;
    private OptionalLong handoverDueAt = OptionalLong.empty();

    Client(Endpoint endpoint, long now) {
        this.endpoint = endpoint;
        this.openedAt = now;
        this.phaseEndsAt = now;
    }

    /** Returns the approximate memory held for this connection, in bytes. */
    public int retainedBytes() {
        return requestBytes
                + registration.map(request -> request.payload().length).orElse(0)
                + notifications.size() * REQUEST_OVERHEAD_BYTES;
    }

    /** Returns whether the master has accepted a session on this connection. */
    public boolean isRegistered() {
        return registered;
    }

    /**
     * Returns the session of the previous master that this connection continues, or empty for a new session and before
     * registration.
     */
    public OptionalLong resumedSession() {
        return resumed ? OptionalLong.of(session) : OptionalLong.empty();
    }

    /** Returns whether the master has yet to answer a REGISTER request that it has received completely. */
    public boolean isRegistering() {
        return registration
                .filter(request -> request.payload().length > REGISTER_CODE_OFFSET)
                .isPresent();
    }

    /** Each tick calls this for all clients, most of which are idle. */
    boolean hasResentWrite() {
        return resumed && !requests.isEmpty() && requests.values().stream().anyMatch(request -> request.catchingUp);
    }

    long session() {
        return session;
    }

    /** Returns whether the session's export is known to be read-only. */
    boolean isReadOnly() {
        return readOnly;
    }

    boolean isForwarding() {
        return phase == Phase.PROXIED;
    }

    boolean isHandedOver() {
        return phase == Phase.HANDED_OVER;
    }

    /**
     * Returns whether the client supports the messages that the proxy builds: MooseFS 3 from 3.0.113, or 4.22 and
     * later.
     */
    boolean isSupportedVersion() {
        return supportedVersion;
    }

    /** Returns whether the message ends the session. */
    static boolean closesSession(Packet request) {
        return request.type() == Messages.REGISTER
                && request.payload().length > REGISTER_CODE_OFFSET
                && Messages.u8(request, REGISTER_CODE_OFFSET) == CLOSE_SESSION;
    }

    /**
     * Records a message from a connection that has no session yet.
     *
     * @throws ProtocolException if it is a second REGISTER before the reply to the first. Those replies have no id, so
     *     the random bytes that the master sends to any peer could be mistaken for the acceptance of a session. Real
     *     clients never send such a sequence
     */
    void unregisteredRequest(Packet request) throws ProtocolException {
        awaitsReply |= request.type() != Packet.NOP;
        if (request.type() == Messages.REGISTER) {
            if (registration.isPresent()) {
                throw new ProtocolException("a REGISTER request arrived before the reply to the previous one");
            }
            registration = Optional.of(request);
        }
    }

    /**
     * Records a message from the master to a connection that has no session yet (matoclserv.c,
     * matoclserv_fuse_register).
     *
     * @param isReadOnly tests whether a session is read-only. It is needed because the reply to a reconnection does not
     *     contain the session's flags
     * @return whether the message confirms that an existing session has reconnected
     */
    boolean unregisteredReply(Packet reply, LongPredicate isReadOnly) {
        awaitsReply &= reply.type() == Packet.NOP;
        if (reply.type() != Messages.REGISTER + 1 || registration.isEmpty()) {
            return false;
        }
        Packet request = registration.get();
        registration = Optional.empty();
        int length = reply.payload().length;
        int code = request.payload().length >= 73 ? Messages.u8(request, REGISTER_CODE_OFFSET) : 0;
        if (code == RECONNECT && length > 0 && length != 4 && Messages.u8(reply, length - 1) == Messages.OK) {
            session = Messages.u32(request, REGISTER_CODE_OFFSET + 1);
            supportedVersion = isSupported(Messages.u32(request, REGISTER_CODE_OFFSET + 5));
            readOnly = isReadOnly.test(session);
            registered = true;
            return true;
        }
        if ((code == NEW_SESSION || code == NEW_META_SESSION) && length >= 9) {
            session = Messages.u32(reply, 4); // master version:32 session:32 ...
            long version = Messages.u32(request, REGISTER_CODE_OFFSET + 1);
            supportedVersion = isSupported(version);
            readOnly = isReadOnlyReply(reply, MooseVersion.ofWire((int) version));
            registered = true;
        }
        return false;
    }

    /**
     * Returns whether the reply to a new session marks it as read-only. The reply is {@code version:32 session:32
     * metadata id:64 flags:8}. A client that announces a version before 3.0.11 gets another format, and is treated as
     * read-only.
     */
    private static boolean isReadOnlyReply(Packet reply, MooseVersion client) {
        return client.compareTo(new MooseVersion(3, 0, 11)) < 0
                || (reply.payload().length > SESSION_FLAGS_OFFSET
                        && (Messages.u8(reply, SESSION_FLAGS_OFFSET) & MooseConstants.READ_ONLY_SESSION) != 0);
    }

    private static boolean isSupported(long wireVersion) {
        var version = MooseVersion.ofWire((int) wireVersion);
        return version.compareTo(version.major() == 3 ? new MooseVersion(3, 0, 113) : new MooseVersion(4, 22, 0)) >= 0;
    }

    Optional<Request> request(int id) {
        return Optional.ofNullable(requests.get(id));
    }

    List<Request> requests() {
        return new ArrayList<>(requests.values());
    }

    /** Returns the number of append reservations that wait in the proxy. Each occupies a thread of the mount. */
    long delayedAppends() {
        return requests.values().stream()
                .filter(request -> request.reservesAppend() && !request.isInFlight())
                .count();
    }

    Stream<String> describeInFlight(long now) {
        return requests.values().stream()
                .filter(request -> request.isInFlight())
                .map(request -> "the reply to a request of session " + session + " (type " + request.packet.type()
                        + request.slot.map(slot -> ", inode " + slot.inode()).orElse("") + ", sent "
                        + Duration.ofNanos(now - request.forwardedAt()).toMillis() + " ms ago)");
    }

    void add(Request request) throws ProtocolException {
        requests.put(request.id, request);
        requestBytes += size(request);
        if (requestBytes > MAX_REQUEST_BYTES) {
            throw new ProtocolException(
                    requests.size() + " unanswered requests exceed the limit of " + MAX_REQUEST_BYTES + " bytes");
        }
    }

    void remove(Request request) {
        interrupted.remove(request);
        if (requests.remove(request.id, request)) {
            requestBytes -= size(request);
        }
    }

    private static int size(Request request) {
        return request.packet.payload().length + REQUEST_OVERHEAD_BYTES;
    }

    /** Remembers the chunks that other clients have written most recently. */
    void notification(Packet message) {
        Messages.changedSlot(message).ifPresent(slot -> {
            notifications.putLast(slot, Messages.invalidationOf(message));
            if (notifications.size() > MAX_NOTIFICATIONS) {
                notifications.pollFirstEntry();
            }
        });
    }

    /**
     * Updates the stored notification for a chunk that this client has written. A client is not notified of its own
     * write, which can replace the chunk that the notification names.
     */
    void wrote(Slot slot, long chunkId) {
        notifications.replace(slot, Messages.invalidation(slot, chunkId));
    }

    /**
     * Drops the stored notifications for a file that this client has truncated. A truncation can also replace chunks,
     * but its reply does not name them.
     */
    void truncated(long inode) {
        notifications.keySet().removeIf(slot -> slot.inode() == inode);
    }

    /**
     * Returns whether the proxy itself has interrupted this waiting file lock request for the handover, and clears that
     * mark.
     */
    boolean takeInterruption(Request lock) {
        return interrupted.remove(lock);
    }

    void interruptAnswered() {
        interruptsInFlight--;
    }

    /**
     * Takes the next step of the handover, if one is due.
     *
     * @return whether the connection has just been handed over
     */
    boolean advanceHandover(long now) {
        if (phase == Phase.HANDED_OVER) {
            return false;
        }
        if (!registered) {
            return now - openedAt >= (awaitsReply ? REPLY_TIMEOUT : TOOL_LIFETIME) && handOver();
        }
        handoverDueAt = OptionalLong.of(handoverDueAt.orElse(now));
        // A read-only client is handed over sooner, because executing one of its requests twice does no harm.
        if (now - handoverDueAt.getAsLong() >= (readOnly ? TOOL_LIFETIME : FORCED_HANDOVER)) {
            return handOver();
        }
        if (phase == Phase.PROXIED) {
            if (writesSharedFile && now - handoverDueAt.getAsLong() < RequestScheduler.RECONNECT_WINDOW) {
                return false; // The proxy can delay this client's writes only until its own handover.
            }
            if (now - phaseEndsAt < 0 && isLastDrainStillBlocked()) {
                return false;
            }
            phase = Phase.DRAINING;
            drainStartedAt = now;
            phaseEndsAt = now + DRAIN_TIMEOUT;
        }
        boolean overdue = now - handoverDueAt.orElseThrow() >= HANDOVER_TIMEOUT;
        List<Request> inFlight = requests.values().stream()
                .filter(request ->
                        request.isInFlight() && (isKnown(request) || now - request.forwardedAt() < REPLY_TIMEOUT))
                .filter(request ->
                        !(overdue && request.slot.isPresent() && now - request.forwardedAt() >= DRAIN_INTERVAL))
                .toList();
        if (inFlight.isEmpty() && interruptsInFlight <= 0) {
            return handOver();
        }
        if (now - phaseEndsAt >= 0) {
            // A forwarded request may be waiting for one of those that are delayed now.
            phase = Phase.PROXIED;
            phaseEndsAt = now + DRAIN_INTERVAL;
        } else if (inFlight.stream().allMatch(Request::isBlockingLock)) {
            inFlight.forEach(this::interrupt);
        }
        return false;
    }

    /**
     * A request that waits in the master for a chunk lock is refused after 30 s (matoclserv.c, CHUNK_WAIT_TIMEOUT), and
     * the client repeats it immediately. The next attempt must start with that reply, or it would find the repeated
     * request in flight.
     */
    private boolean isLastDrainStillBlocked() {
        return requests.values().stream()
                .anyMatch(request -> request.isInFlight() && request.forwardedAt() - drainStartedAt <= 0);
    }

    private static boolean isKnown(Request request) {
        return request.slot.isPresent() || request.isBlockingLock();
    }

    /** MooseFS 3 keeps a waiting lock request after a disconnection, and would answer both it and the resent one. */
    private void interrupt(Request lock) {
        if (interrupted.add(lock)) {
            interruptsInFlight++;
            endpoint.toMaster(Messages.interruptOf(lock.packet, INTERRUPT_ID));
        }
    }

    /**
     * Completes the handover. The master sends cache invalidations only to connected clients, so the recently written
     * chunks are invalidated in advance. This covers a write that ends while the client reconnects: the client must
     * query the master before it reads these chunks again.
     */
    private boolean handOver() {
        notifications.values().forEach(endpoint::toClient);
        notifications.clear();
        phase = Phase.HANDED_OVER;
        endpoint.handOver();
        return true;
    }

    /** Returns a packet that holds only the type and id of a message that is too long to buffer. */
    static Packet headOf(int type, int id) {
        return new Packet(type, ByteBuffer.allocate(4).putInt(id).array());
    }
}
