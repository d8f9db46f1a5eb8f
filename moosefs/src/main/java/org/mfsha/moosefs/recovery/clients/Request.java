package org.mfsha.moosefs.recovery.clients;

import java.util.Optional;
import org.mfsha.moosefs.recovery.protocol.Messages;
import org.mfsha.moosefs.recovery.protocol.Messages.Slot;
import org.mfsha.moosefs.wire.Packet;

/**
 * A client's request from its arrival until the client has its reply. It is either delayed in the proxy or in flight.
 */
public final class Request {
    /** The {@link #type} of a request that the proxy does not interpret. */
    public static final int OPAQUE = -1;

    private final Client client;
    private final Packet packet;
    private final int id;
    private final int type;
    private final long arrivedAt;
    private final Optional<Slot> slot;
    private final boolean catchingUp;
    private Optional<Packet> heldReply = Optional.empty();
    private int ownId;
    private boolean inFlight;
    private boolean wasDelayed;
    private boolean wasForwarded;
    private boolean isFinal;
    private long forwardedAt;

    /** Creates a request that has just arrived. The accessors describe the arguments. */
    public Request(Client client, Packet packet, int type, Optional<Slot> slot, boolean catchingUp, long now) {
        this.client = client;
        this.packet = packet;
        this.id = Messages.id(packet);
        this.type = type;
        this.slot = slot;
        this.catchingUp = catchingUp;
        this.arrivedAt = now;
    }

    /** Creates a request that the proxy forwards without interpretation. */
    public static Request opaque(Client client, Packet packet, long now) {
        return new Request(client, packet, OPAQUE, Optional.empty(), false, now);
    }

    /** Returns the connection on which the request has arrived. */
    public Client client() {
        return client;
    }

    /** Returns the request as the client has sent it. */
    public Packet packet() {
        return packet;
    }

    /** Returns the client's message id. */
    public int id() {
        return id;
    }

    /** Returns the type of the message, or {@link #OPAQUE}. */
    public int type() {
        return type;
    }

    /** Returns the time of the arrival. */
    public long arrivedAt() {
        return arrivedAt;
    }

    /**
     * Returns the chunk on which this request is serialized with others. A WRITE_CHUNK_END has one only if its session
     * did not get the lock through the proxy.
     */
    public Optional<Slot> slot() {
        return slot;
    }

    /** Returns whether this is a write, or the end of one, that may concern data from before the takeover. */
    public boolean catchingUp() {
        return catchingUp;
    }

    /** Returns the id of the proxy with which this request was last sent; 0 if it was sent with the client's id. */
    public int ownId() {
        return ownId;
    }

    /** Sets {@link #ownId}. */
    public void setOwnId(int ownId) {
        this.ownId = ownId;
    }

    /**
     * Returns whether registration had finished when the request was last forwarded. If so, a retry would get the same
     * reply, so even an error is passed on to the client.
     */
    public boolean isFinal() {
        return isFinal;
    }

    /** Returns the chunk whose lock a reply grants to this request; 0 if it grants none. */
    public long grantedChunk(Packet reply) {
        return type == Messages.WRITE_CHUNK ? Messages.grantedChunk(reply) : 0;
    }

    /** Records that the request waits in the proxy, and returns whether it does so for the first time. */
    public boolean delay() {
        boolean first = !wasDelayed;
        wasDelayed = true;
        return first;
    }

    /**
     * Records that the request is on its way to the master.
     *
     * @param isFinal see {@link #isFinal()}
     */
    public void forwarded(boolean isFinal, long now) {
        this.isFinal = isFinal;
        inFlight = true;
        wasForwarded = true;
        forwardedAt = now;
    }

    /** Returns whether the request has ever been {@link #forwarded}. */
    public boolean wasForwarded() {
        return wasForwarded;
    }

    /**
     * Sends a message with this request's id to the master: either the request itself, or a query that the proxy makes
     * on its behalf.
     */
    public void send(Packet message) {
        inFlight = true;
        client.toMaster(message);
    }

    /** Records that the master has replied to the last message with this id. */
    public void answered() {
        inFlight = false;
    }

    /** Keeps the master's reply, which the client gets when the request need not wait any longer. */
    public void hold(Packet reply) {
        heldReply = Optional.of(reply);
    }

    /** Returns the reply of {@link #hold}. */
    public Optional<Packet> heldReply() {
        return heldReply;
    }

    /** Returns when the request itself was last forwarded. Queries that the proxy makes on its behalf do not count. */
    long forwardedAt() {
        return forwardedAt;
    }

    /** Returns whether a reply from the master is due. Otherwise the request waits in the proxy. */
    public boolean isInFlight() {
        return inFlight;
    }

    /** Returns the id of the session. */
    public long session() {
        return client.session();
    }

    /** Returns whether the request sets the length of a file. */
    public boolean truncates() {
        return type == Messages.TRUNCATE && !Messages.reservesAppend(packet);
    }

    /** Returns whether the request reserves the offset for an append. */
    public boolean reservesAppend() {
        return type == Messages.TRUNCATE && Messages.reservesAppend(packet);
    }

    /** Returns whether reads or writes of the file can wait inside the mount until this request is answered. */
    public boolean concernsData() {
        return type == Messages.READ_CHUNK
                || type == Messages.WRITE_CHUNK
                || type == Messages.WRITE_CHUNK_END
                || type == Messages.TRUNCATE;
    }

    /** Returns whether the request may acquire a file lock. */
    public boolean acquiresLock() {
        return type != OPAQUE && Messages.acquiresLock(packet);
    }

    /** See {@link Messages#continuesWrite}. */
    public boolean continuesWrite() {
        return type != OPAQUE && Messages.continuesWrite(packet);
    }
}
