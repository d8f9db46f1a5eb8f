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

    final Client client;
    final Packet packet;
    final int id;
    final int type;
    final long arrivedAt;

    /**
     * The chunk on which this request is serialized with others. A WRITE_CHUNK_END has one only if its session did not
     * get the lock through the proxy.
     */
    final Optional<Slot> slot;

    /** For a write or its end: whether it may concern data from before the takeover. */
    final boolean catchingUp;

    final Attempts attempts;

    /** The id with which {@link SnapshotReads} has last sent this read; 0 if it has not. */
    int ownId;

    private boolean inFlight;
    private long forwardedAt;

    Request(Client client, Packet packet, int type, Optional<Slot> slot, boolean catchingUp, long now) {
        this.client = client;
        this.packet = packet;
        this.id = Messages.id(packet);
        this.type = type;
        this.slot = slot;
        this.catchingUp = catchingUp;
        this.arrivedAt = now;
        this.attempts = new Attempts();
    }

    static Request opaque(Client client, Packet packet, long now) {
        return new Request(client, packet, OPAQUE, Optional.empty(), false, now);
    }

    /** Records that the request is on its way to the master. */
    void forwarded(long now) {
        inFlight = true;
        forwardedAt = now;
        client.forwarded(this);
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
