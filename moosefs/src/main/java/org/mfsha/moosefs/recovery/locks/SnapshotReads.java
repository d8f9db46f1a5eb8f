package org.mfsha.moosefs.recovery.locks;

import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import org.mfsha.moosefs.recovery.clients.Client;
import org.mfsha.moosefs.recovery.clients.Phase;
import org.mfsha.moosefs.recovery.clients.Request;
import org.mfsha.moosefs.recovery.protocol.Messages;
import org.mfsha.moosefs.wire.Packet;

/**
 * Repeats reads that may be waiting in the master for a chunk which is locked through another file. The proxy cannot
 * delay them itself, because it does not know which files share a chunk. MooseFS 4 does not wake a waiting request if
 * the unlocked chunk has unregistered copies, and refuses it only after 30 s (chunks.c, chunk_unlock).
 *
 * <p>Each repetition gets a reply, possibly after the client has used the message id again. These reads are therefore
 * sent with ids of the proxy's own, and only the first reply counts. Not thread-safe.
 */
final class SnapshotReads {
    static final long REPEAT_INTERVAL = Duration.ofMillis(500).toNanos();

    /** Clients count their ids up from 1, and the proxy's other requests use small negative ones. */
    private static final int FIRST_ID = Integer.MIN_VALUE;

    private static final int ID_COUNT = 1 << 30;

    private record Read(Request request, long repeatAt) {}

    private final Map<Integer, Read> inFlight = new LinkedHashMap<>();
    private final Phase phase;
    private long sent;
    private boolean enabled;

    SnapshotReads(Phase phase) {
        this.phase = phase;
    }

    /** Records that a locked chunk may belong to several files from now on. */
    void enable() {
        enabled = true;
    }

    /**
     * Returns the message to send to the master for a READ_CHUNK request. It is unchanged during the handover, which a
     * read with an id of the proxy would delay.
     */
    Packet forward(Request read, long now) {
        if (!enabled || phase.isHandingOver()) {
            return read.packet();
        }
        int id = FIRST_ID + (int) (sent++ % ID_COUNT);
        inFlight.put(id, new Read(read, now + REPEAT_INTERVAL));
        read.setOwnId(id);
        return withId(read.packet(), id);
    }

    /** Forgets a request whose reply is no longer needed. */
    void remove(Request request) {
        inFlight.remove(request.ownId());
    }

    /** Returns a message from the master with the client's own id; empty if it is a reply that is no longer needed. */
    Optional<Packet> translate(Client client, Packet reply) {
        int id = Messages.id(reply);
        if (reply.type() != Messages.READ_CHUNK + 1 || id >= FIRST_ID + Math.min(sent, ID_COUNT)) {
            return Optional.of(reply);
        }
        return Optional.ofNullable(inFlight.get(id))
                .filter(read -> read.request.client().equals(client) && inFlight.remove(id, read) && isCurrent(read))
                .map(read -> withId(reply, read.request.id()));
    }

    /** Repeats the reads that have been unanswered for {@link #REPEAT_INTERVAL}. */
    void repeat(long now) {
        inFlight.values().removeIf(read -> !isCurrent(read));
        inFlight.replaceAll((id, read) -> {
            if (now - read.repeatAt < 0) {
                return read;
            }
            read.request.send(withId(read.request.packet(), id));
            return new Read(read.request, now + REPEAT_INTERVAL);
        });
    }

    private static boolean isCurrent(Read read) {
        return read.request.client().request(read.request.id()).equals(Optional.of(read.request));
    }

    private static Packet withId(Packet message, int id) {
        return new Packet(
                message.type(),
                ByteBuffer.wrap(message.payload().clone()).putInt(id).array());
    }
}
