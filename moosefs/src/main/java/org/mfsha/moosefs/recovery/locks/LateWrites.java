package org.mfsha.moosefs.recovery.locks;

import org.mfsha.moosefs.recovery.clients.Request;
import org.mfsha.moosefs.recovery.protocol.Messages;
import org.mfsha.moosefs.wire.Packet;

/**
 * Gets a new lock for a late mount's write, whose lock the recovery has released. The master does not check who owns a
 * lock, so the end or the continuation of that write would release or use the lock of another mount.
 *
 * <p>The end of a write takes three steps, all with the message id of the request: a query for the file's chunk, a
 * request for its lock, and the end itself. The type of each reply shows the next step, so there is no state.
 */
final class LateWrites {
    private LateWrites() {}

    /** Returns the message that replaces the request. */
    static Packet firstMessage(Request request) {
        return request.continuesWrite()
                ? Messages.withoutContinuation(request.packet())
                : Messages.chunkQuery(request.id(), Messages.endedSlot(request.packet()));
    }

    /** Returns whether the reply answers one of the first two steps. */
    static boolean isStep(Request end, Packet reply) {
        return end.type() == Messages.WRITE_CHUNK_END
                && (reply.type() == Messages.CHECK + 1 || reply.type() == Messages.WRITE_CHUNK + 1);
    }

    static ChunkLocks.LateEnd onStep(Request end, Packet reply) {
        return reply.type() == Messages.CHECK + 1 ? onChunk(end, reply) : onLock(end, reply);
    }

    /**
     * Requests the lock, unless the file has lost the written chunk. The master would then create an empty one, and
     * {@code fsync} would confirm data that is gone. A duplicate of the written chunk has a higher id. CHECK fails for
     * a file outside the mounted directory.
     */
    private static ChunkLocks.LateEnd onChunk(Request end, Packet reply) {
        long written = Messages.endedChunk(end.packet());
        if (Messages.queriedChunk(reply).orElse(written) < written) {
            return ChunkLocks.LateEnd.FAILED;
        }
        end.send(Messages.lockFor(end.packet()));
        return ChunkLocks.LateEnd.CONTINUED;
    }

    private static ChunkLocks.LateEnd onLock(Request end, Packet reply) {
        long granted = Messages.grantedChunk(reply);
        if (granted == 0) {
            return Messages.isRetriedByClient(reply) ? ChunkLocks.LateEnd.REFUSED : ChunkLocks.LateEnd.FAILED;
        }
        end.send(Messages.withEndedChunk(end.packet(), granted));
        return ChunkLocks.LateEnd.CONTINUED;
    }
}
