package org.mfsha.moosefs.recovery;

import java.util.Optional;
import java.util.OptionalLong;
import org.mfsha.moosefs.recovery.Messages.Slot;
import org.mfsha.moosefs.wire.Packet;

/** A client's request from its arrival until the client has its reply. It is either delayed in the proxy or in flight. */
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
    Optional<Slot> slot;

    /** For a write or its end: whether it may concern data from before the takeover. */
    boolean catchingUp;

    boolean inFlight;
    boolean wasDelayed;

    /** Premature replies since a chunkserver last connected. */
    int retries;

    long retryAt;

    /** The time of the first of those replies. */
    long refusedAt;

    /** While registration is paced, the first turn in which a retry can succeed. */
    long retryTurn;

    /** Whether it did not help to register the chunk first, for example because the chunk has lost a copy. */
    boolean awaitsRegistration;

    /** Whether registration had finished when the request was last forwarded. Its reply is then final. */
    boolean finalAttempt;

    /** Whether the master answered NOSPACE, possibly because it had not computed the available space yet. */
    boolean deniedSpace;

    /** Whether the proxy has asked the master to interrupt this lock request. */
    boolean interrupted;

    /** For a CREATE that failed: the inode that the changelog attributes to it, while a lookup verifies that. */
    OptionalLong verifiedInode = OptionalLong.empty();

    Request(Client client, Packet packet, int type, long now) {
        this.client = client;
        this.packet = packet;
        this.id = Messages.id(packet);
        this.type = type;
        this.slot = type == OPAQUE ? Optional.empty() : Messages.slot(packet);
        this.arrivedAt = now;
        this.retryAt = now;
    }

    long session() {
        return client.session();
    }

    boolean truncates() {
        return type == Messages.TRUNCATE && !Messages.reservesAppend(packet);
    }

    boolean changesData() {
        return type == Messages.WRITE_CHUNK || truncates();
    }

    boolean isBlockingLock() {
        return type != OPAQUE && Messages.isBlockingLock(packet);
    }

    /**
     * Returns whether the sender already holds the chunk's lock and is requesting its locations again (writedata.c,
     * continueop).
     */
    boolean continuesWrite() {
        return type == Messages.WRITE_CHUNK && Messages.hasWriteFlag(packet, Messages.CONTINUE_OPERATION);
    }
}
