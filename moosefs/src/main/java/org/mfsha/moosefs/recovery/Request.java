package org.mfsha.moosefs.recovery;

import java.util.Optional;
import org.mfsha.moosefs.recovery.Messages.Slot;
import org.mfsha.moosefs.wire.Packet;

/**
 * A client's request from its arrival until the client has its reply. It is either delayed in the proxy or in flight.
 */
final class Request {
    /** The {@link #type} of a request that the proxy does not interpret. */
    static final int OPAQUE = -1;

    private final Client client;
    private final Packet packet;
    private final int id;
    private final int type;
    private final long arrivedAt;
    private final Optional<Slot> slot;
    private final boolean catchingUp;
    private int ownId;
    private boolean inFlight;
    private boolean wasDelayed;
    private boolean wasForwarded;
    private boolean isFinal;
    private long forwardedAt;

    Request(Client client, Packet packet, int type, Optional<Slot> slot, boolean catchingUp, long now) {
        this.client = client;
        this.packet = packet;
        this.id = Messages.id(packet);
        this.type = type;
        this.slot = slot;
        this.catchingUp = catchingUp;
        this.arrivedAt = now;
    }

    static Request opaque(Client client, Packet packet, long now) {
        return new Request(client, packet, OPAQUE, Optional.empty(), false, now);
    }

    /** Returns the connection on which the request has arrived. */
    Client client() {
        return client;
    }

    /** Returns the request as the client has sent it. */
    Packet packet() {
        return packet;
    }

    /** Returns the client's message id. */
    int id() {
        return id;
    }

    /** Returns the type of the message, or {@link #OPAQUE}. */
    int type() {
        return type;
    }

    /** Returns the time of the arrival. */
    long arrivedAt() {
        return arrivedAt;
    }

    /**
     * Returns the chunk on which this request is serialized with others. A WRITE_CHUNK_END has one only if its session
     * did not get the lock through the proxy.
     */
    Optional<Slot> slot() {
        return slot;
    }

    /** Returns whether this is a write, or the end of one, that may concern data from before the takeover. */
    boolean catchingUp() {
        return catchingUp;
    }

    /** Returns the id of the proxy with which this request was last sent; 0 if it was sent with the client's id. */
    int ownId() {
        return ownId;
    }

    /** Sets {@link #ownId}. */
    void setOwnId(int ownId) {
        this.ownId = ownId;
    }

    /**
     * Returns whether registration had finished when the request was last forwarded. If so, a retry would get the same
     * reply, so even an error is passed on to the client.
     */
    boolean isFinal() {
        return isFinal;
    }

    /** Returns the chunk whose lock a reply grants to this request; 0 if it grants none. */
    long grantedChunk(Packet reply) {
        return type == Messages.WRITE_CHUNK ? Messages.grantedChunk(reply) : 0;
    }

    /** Records that the request waits in the proxy, and returns whether it does so for the first time. */
    boolean delay() {
        boolean first = !wasDelayed;
        wasDelayed = true;
        return first;
    }

    /**
     * Records that the request is on its way to the master.
     *
     * @param isFinal see {@link #isFinal()}
     */
    void forwarded(boolean isFinal, long now) {
        this.isFinal = isFinal;
        inFlight = true;
        wasForwarded = true;
        forwardedAt = now;
    }

    /** Returns whether the request has ever been {@link #forwarded}. */
    boolean wasForwarded() {
        return wasForwarded;
    }

    /**
     * Sends a message with this request's id to the master: either the request itself, or a query that the proxy makes
     * on its behalf.
     */
    void send(Packet message) {
        inFlight = true;
        client.toMaster(message);
    }

    void answered() {
        inFlight = false;
    }

    /** Returns when the request itself was last forwarded. Queries that the proxy makes on its behalf do not count. */
    long forwardedAt() {
        return forwardedAt;
    }

    boolean isInFlight() {
        return inFlight;
    }

    long session() {
        return client.session();
    }

    boolean truncates() {
        return type == Messages.TRUNCATE && !Messages.reservesAppend(packet);
    }

    boolean reservesAppend() {
        return type == Messages.TRUNCATE && Messages.reservesAppend(packet);
    }

    boolean acquiresLock() {
        return type != OPAQUE && Messages.acquiresLock(packet);
    }

    boolean continuesWrite() {
        return type != OPAQUE && Messages.continuesWrite(packet);
    }
}
