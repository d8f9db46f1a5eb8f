package org.mfsha.moosefs.recovery.commands;

import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.mfsha.moosefs.recovery.clients.SessionSet;
import org.mfsha.moosefs.recovery.protocol.Messages;
import org.mfsha.moosefs.recovery.protocol.Messages.Slot;
import org.mfsha.moosefs.takeover.clients.InheritedState;
import org.mfsha.moosefs.takeover.commands.ChunkOperation;
import org.mfsha.moosefs.takeover.commands.ChunkResolution.Undone;
import org.mfsha.moosefs.wire.Packet;

/**
 * Fails a write to a chunk that the takeover has undone. Not thread-safe.
 *
 * <p>Such a write exists only if a chunkserver had created the chunk, but did not answer the takeover's query about it.
 * mfsmaster would accept its end without checking that the file has the chunk (filesystem.c, fs_writeend), and
 * {@code fsync} would confirm data that is gone.
 */
final class UndoneWrites {
    private static final long MAX_WRITE_NANOS =
            Duration.ofSeconds(InheritedState.MAX_WRITE_SECONDS).toNanos();

    private record Write(Undone undone, Set<Long> possibleWriters) {}

    private final Map<Long, Write> byChunk = new HashMap<>();
    private final Map<Slot, Write> bySlot = new HashMap<>();
    private final InheritedState inherited;
    private final long startedAt;

    UndoneWrites(InheritedState inherited, long now) {
        this.inherited = inherited;
        this.startedAt = now;
    }

    void add(Undone undone) {
        ChunkOperation operation = undone.operation();
        var write = new Write(
                undone, new HashSet<>(inherited.openers(operation.inode()).toList()));
        byChunk.put(operation.chunk(), write);
        bySlot.put(new Slot(operation.inode(), operation.index()), write);
    }

    /**
     * Records a request. Returns an error reply for the client if the request ends or continues a write to a chunk that
     * was undone, and empty otherwise.
     */
    Optional<Packet> refusal(long session, Packet request) {
        if (byChunk.isEmpty() || !Messages.isWellFormed(request)) {
            return Optional.empty();
        }
        if (request.type() == Messages.WRITE_CHUNK_END) {
            Write write = byChunk.get(Messages.endedChunk(request));
            if (write == null) {
                return Optional.empty();
            }
            if (write.possibleWriters.contains(session)) {
                write.possibleWriters.clear();
            }
            return Optional.of(error(request));
        }
        // A mount sends no other request for a chunk while it writes to it (chunkrwlock.c).
        Optional<Write> write = Messages.slot(request).map(bySlot::get);
        if (write.isPresent() && write.get().possibleWriters.contains(session)) {
            if (Messages.continuesWrite(request) && write.get().undone.mayExist()) {
                return Optional.of(error(request));
            }
            write.get().possibleWriters.remove(session);
        }
        return Optional.empty();
    }

    /** Returns the inodes of the files in which the session may have written to an undone chunk. */
    Stream<Long> filesOf(long session) {
        return byChunk.values().stream()
                .filter(write -> write.undone.mayExist() && write.possibleWriters.contains(session))
                .map(write -> write.undone.operation().inode());
    }

    private static Packet error(Packet request) {
        return Messages.error(request.type(), Messages.id(request), Messages.EIO);
    }

    /**
     * Returns a description of each write to a undone chunk whose end the proxy must still wait for. It names the
     * chunk and the sessions that may be writing to it.
     */
    Stream<String> awaited(long now) {
        if (now - startedAt >= MAX_WRITE_NANOS) {
            return Stream.empty();
        }
        return byChunk.values().stream()
                .filter(write -> write.undone.mayExist() && !write.possibleWriters.isEmpty())
                .map(write -> SessionSet.describe(write.possibleWriters) + " to end its write to "
                        + write.undone.operation().describe() + ", which was undone");
    }
}
