package org.mfsha.moosefs.recovery.commands;

import java.util.Optional;
import java.util.stream.Stream;
import org.mfsha.moosefs.recovery.clients.Phase;
import org.mfsha.moosefs.recovery.clients.Request;
import org.mfsha.moosefs.recovery.locks.LockView;
import org.mfsha.moosefs.recovery.protocol.Messages;
import org.mfsha.moosefs.takeover.clients.InheritedState;
import org.mfsha.moosefs.takeover.commands.ChunkResolution;
import org.mfsha.moosefs.wire.Packet;

/**
 * Handles the requests for chunks whose commands from the previous master may never have reached the chunkservers.
 * {@link UndoneWrites} covers the operations that the takeover has undone, and {@link ChunkRepair} those that it has
 * kept. Not thread-safe.
 */
public final class ChunkCommands {
    /** How long the proxy keeps retrying the requests for a chunk without a valid copy. */
    public static final long REPAIR_TIMEOUT = ChunkRepair.TIMEOUT;

    private final Phase phase;
    private final UndoneWrites undone;
    private final ChunkRepair repair;

    /**
     * Creates the protection.
     *
     * @param chunks what the takeover has done about the unfinished operations
     * @param changelogComplete whether the changelog contains every entry that the previous master acknowledged
     */
    public ChunkCommands(
            InheritedState inherited,
            ChunkResolution chunks,
            boolean changelogComplete,
            LockView locks,
            Phase phase,
            long now) {
        this.phase = phase;
        this.repair = new ChunkRepair(inherited, locks, changelogComplete);
        this.undone = new UndoneWrites(inherited, now);
        chunks.undone().forEach(undone::add);
    }

    /** Handles a client's request. Returns its error if it ends or continues a write to a chunk that was undone. */
    public Optional<Packet> refusal(long session, Packet request) {
        return undone.refusal(session, request);
    }

    /** Records a request that the proxy has accepted. */
    public void requested(Request request) {
        repair.requested(request);
    }

    /** Returns whether a request is the end of a write that must wait for a REPAIR of its file. */
    public boolean delays(Request request) {
        return request.type() == Messages.WRITE_CHUNK_END && repair.delaysEnd(request);
    }

    /** Handles a reply that refuses a chunk without a valid copy. Returns whether it has sent a query about it. */
    public boolean startsQuery(Request request, Packet reply, long now) {
        return !phase.isHandingOver() && repair.starts(request, reply, now);
    }

    /** Returns whether the next reply with the request's id must be passed to {@link #onQueryReply}. */
    public boolean isQuerying(Request request) {
        return repair.isQuerying(request);
    }

    /** Handles the reply to a query. If no further one is in flight afterwards, the caller retries the request. */
    public void onQueryReply(Request request, Packet reply) {
        repair.onReply(request, reply);
    }

    /** Records the last reply to a request that has a {@link Request#slot}. */
    public void answered(Request request, Packet reply) {
        repair.remove(request);
        if (request.grantedChunk(reply) != 0) {
            repair.granted(request.slot().orElseThrow());
        }
    }

    /** Forgets a request. */
    public void remove(Request request) {
        repair.remove(request);
    }

    /** Returns the inodes of the files in which the session may have written to an undone chunk. */
    public Stream<Long> undoneFilesOf(long session) {
        return undone.filesOf(session);
    }

    /** Returns whether a request waits for a valid copy, or a write to an undone chunk has yet to end. */
    public boolean delaysHandover(long now) {
        return !repair.isEmpty() || undone.awaited(now).findAny().isPresent();
    }

    /** Describes the causes of {@link #delaysHandover}. */
    public Stream<String> pendingWork(long now) {
        return Stream.concat(undone.awaited(now), repair.describe());
    }
}
