package org.mfsha.moosefs.recovery;

import static java.util.Objects.requireNonNull;

import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.mfsha.moosefs.recovery.Messages.Slot;
import org.mfsha.moosefs.takeover.InheritedState;
import org.mfsha.moosefs.wire.Packet;

/**
 * Makes a chunk usable again whose version increase was interrupted by the takeover. Not thread-safe.
 *
 * <p>A truncation, and the first write after a registration, log a new version and send it to the chunkservers. If only
 * one of the two survives the leader, all copies have the wrong version, and requests fail with CHUNKLOST. mfsmaster
 * corrects this only when its chunk loop reaches the chunk, minutes later (chunks.c, chunk_do_jobs, 3.0.117 to 4.59.2).
 *
 * <p>A request for such a chunk is retried until then. If it is safe, the proxy shortens the wait with a REPAIR. That
 * request applies to the whole file and accepts any version, so it is sent only if all chunkservers are connected,
 * this chunk has at least two copies, and every other chunk of the file has two valid copies. It is never sent to
 * MooseFS 3, which would erase a chunk whose copies disappear after the check (chunks.c, chunk_repair).
 *
 * <p>The queries use the connection and the message id of the refused request.
 */
final class VersionRepair {
    /** One pass of the chunk loop with the default CHUNKS_LOOP_MIN_TIME of 300 s, and a margin. */
    static final long TIMEOUT = Duration.ofMinutes(6).toNanos();

    /** mfsmaster returns this status only while all chunkservers are registered (chunks.c, csdb_have_all_servers). */
    private static final int CHUNK_LOST = 8;

    /** ANTOAN_GET_VERSION. The reply is {@code id:32 major:16 ...}. */
    private static final int GET_VERSION = 10;

    /** The reply to a CHECK of a chunk is {@code id:32 chunk:64 version:32}, then {@code ip:32 port:16 state:8}s. */
    private static final int COPIES_OFFSET = 16;

    private static final int COPY_BYTES = 7;

    /** CHECK_WRONGVERSION and CHECK_WV_AND_MFR (MFSCommunication.h). */
    private static final Set<Integer> WRONG_VERSION = Set.of(2, 3);

    /** The query that is in flight. The chunk is checked after its file, so it is the file's one missing chunk. */
    private enum Step {
        NONE,
        MASTER_VERSION,
        FILE,
        CHUNK,
        REPAIR,
        /** The version is not the cause, so the next reply to the request is final. */
        RULED_OUT
    }

    private record State(Step step, boolean safe) {}

    private final Set<Slot> recentlyWritten;
    private final Map<Request, State> refused = new HashMap<>();
    private Optional<Long> firstQueryAt = Optional.empty();

    VersionRepair(InheritedState inherited) {
        recentlyWritten = inherited.recentWrites().stream()
                .map(write -> new Slot(write.inode(), write.index()))
                .collect(Collectors.toSet());
    }

    /** Handles a premature reply, and returns whether the queries have started. They start only after registration. */
    boolean starts(Request request, Packet reply, long now) {
        if (request.slot.filter(recentlyWritten::contains).isEmpty()) {
            return false;
        }
        State state = refused.computeIfAbsent(request, _ -> new State(Step.NONE, false));
        if (!request.finalAttempt || state.step() == Step.RULED_OUT || now - firstQueryAt.orElse(now) >= TIMEOUT) {
            return false;
        }
        firstQueryAt = firstQueryAt.or(() -> Optional.of(now));
        send(request, new State(Step.MASTER_VERSION, Messages.status(reply) == CHUNK_LOST), GET_VERSION);
        return true;
    }

    /** Returns whether the next reply with the request's id must be passed to {@link #onReply}. */
    boolean isQuerying(Request request) {
        State state = refused.get(request);
        return state != null && state.step() != Step.NONE && state.step() != Step.RULED_OUT;
    }

    /** Handles the reply to a query. If no further query is in flight afterwards, the caller retries the request. */
    void onReply(Request request, Packet reply) {
        State state = requireNonNull(refused.put(request, new State(Step.NONE, false)));
        Slot slot = request.slot.orElseThrow();
        int length = reply.payload().length;
        switch (state.step()) {
            case MASTER_VERSION -> {
                boolean version4 = length >= 8 && Messages.u32(reply, 4) >> 16 == 4;
                send(request, new State(Step.FILE, state.safe() && version4), Messages.CHECK, slot.inode());
            }
            case FILE -> {
                // The reply counts the chunks with 0, 1, 2 and more valid copies.
                boolean othersIntact = length >= 48 && Messages.u32(reply, 4) == 1 && Messages.u32(reply, 8) == 0;
                var next = new State(Step.CHUNK, state.safe() && othersIntact);
                send(request, next, Messages.CHECK, slot.inode(), slot.index());
            }
            case CHUNK -> {
                int copies = copiesIfAllHaveWrongVersion(reply);
                if (copies == 0) {
                    refused.put(request, new State(Step.RULED_OUT, false));
                } else if (copies >= 2 && state.safe()) {
                    // As uid and gid 0. If the export denies this, or the chunk is still locked, nothing changes.
                    send(request, new State(Step.REPAIR, true), Messages.REPAIR, slot.inode(), 0, 0);
                }
            }
            case NONE, REPAIR, RULED_OUT -> {}
        }
    }

    private static int copiesIfAllHaveWrongVersion(Packet reply) {
        int copies = Math.max(0, reply.payload().length - COPIES_OFFSET) / COPY_BYTES;
        for (int copy = 1; copy <= copies; copy++) {
            if (!WRONG_VERSION.contains(Messages.u8(reply, COPIES_OFFSET + copy * COPY_BYTES - 1))) {
                return 0;
            }
        }
        return copies;
    }

    private void send(Request request, State state, int type, long... fields) {
        var payload = ByteBuffer.allocate(Integer.BYTES * (1 + fields.length)).putInt(request.id);
        for (long field : fields) {
            payload.putInt((int) field);
        }
        refused.put(request, state);
        request.inFlight = true;
        request.client.endpoint.toMaster(new Packet(type, payload.array()));
    }

    /** Forgets a request that has been answered or abandoned. */
    void remove(Request request) {
        refused.remove(request);
    }

    /** Records that the chunk has a valid copy. Requests that were refused earlier now wait only for its lock. */
    void granted(Slot slot) {
        refused.keySet().removeIf(request -> !request.inFlight && request.slot.equals(Optional.of(slot)));
    }

    /** Returns whether no request depends on this class. After the handover, such a request would fail. */
    boolean isEmpty() {
        return refused.isEmpty();
    }

    Stream<String> describe() {
        return refused.keySet().stream()
                .flatMap(request -> request.slot.stream())
                .distinct()
                .map(slot -> "a valid copy of chunk " + slot.index() + " of inode " + slot.inode());
    }
}
