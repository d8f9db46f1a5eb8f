package org.mfsha.moosefs.takeover.clients;

import java.nio.ByteBuffer;
import org.mfsha.moosefs.wire.Packet;

/**
 * A logged change whose sender is known from a reply record, and may still wait for the reply. Immutable.
 *
 * @param reply the reply that the previous master gave
 * @param repetition what an equal request of the same thread means
 */
public record RecordedChange(long session, Effect effect, Packet reply, Repetition repetition) {
    /** @throws IllegalArgumentException if the reply has no message id */
    public RecordedChange {
        if (reply.payload().length < Integer.BYTES) {
            throw new IllegalArgumentException("a recorded reply to session " + session + " has no message id");
        }
    }

    /** The meaning of a request that equals the recorded one. */
    public enum Repetition {
        /** It is the resent request, because the mount's kernel would have refused a new one after its lookup. */
        RESENT,
        /** It may be a new request. Executing the resent one again would do silent damage. */
        AMBIGUOUS,
        /** It may be a new removal, because the name has been created again. The name has then been removed again. */
        AMBIGUOUS_BUT_ABSENT
    }

    /** Returns the message id, which names a thread of the mount. */
    public int thread() {
        return ByteBuffer.wrap(reply.payload()).getInt();
    }
}
