package org.mfsha.moosefs.recovery.commands;

import static java.util.Objects.requireNonNull;

import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.mfsha.moosefs.recovery.clients.Request;
import org.mfsha.moosefs.recovery.locks.LockView;
import org.mfsha.moosefs.recovery.protocol.Messages;
import org.mfsha.moosefs.recovery.protocol.Messages.Slot;
import org.mfsha.moosefs.takeover.clients.InheritedState;
import org.mfsha.moosefs.wire.MooseConstants;
import org.mfsha.moosefs.wire.Packet;

/**
 * Makes a chunk usable again whose creation or version increase was interrupted by the takeover. Not thread-safe.
 *
 * <p>mfsmaster logs these operations and sends them to the chunkservers. If only one of the two survives the leader,
 * the chunk has no valid copy, and requests fail with CHUNKLOST. Minutes later, mfsmaster corrects a version (chunks.c,
 * chunk_do_jobs), and erases a missing chunk if it lies beyond the end of its file (chunk_fileloop_task, 3.0.117 to
 * 4.59.2).
 *
 * <p>The proxy retries a request for such a chunk until mfsmaster has done so. It shortens the wait with a REPAIR only
 * if that is harmless at any delay. A REPAIR erases every chunk of the file that has no valid copy when mfsmaster
 * executes it (filesystem.c, fs_repair), and any chunk can lose its copies by then. The file must therefore have no
 * confirmed data:
 *
 * <ul>
 *   <li>Each of its chunks was created empty, and no write to it has ended. While a chunkserver is absent, the
 *       requesting session must also be the only one that could have written it.
 *   <li>No write to the file has ended since the takeover, and none ends before the reply ({@link #delaysEnd}).
 * </ul>
 *
 * <p>The write then creates its chunk again. The proxy never repairs a version, because that chunk has data.
 *
 * <p>The queries use the connection and the message id of the refused request.
 */
final class ChunkRepair {
    /** How long the proxy keeps trying to repair chunks: one pass of mfsmaster's chunk loop, and a margin. */
    static final long TIMEOUT = MooseConstants.CHUNK_LOOP_TIME.plusMinutes(1).toNanos();

    /**
     * The status CHUNKLOST, which means that a chunk has no valid copy. mfsmaster returns it only while all
     * chunkservers are registered (chunks.c, csdb_have_all_servers).
     */
    private static final int CHUNK_LOST = 8;

    /** ANTOAN_GET_VERSION. The reply is {@code id:32 major:16 ...}. */
    private static final int GET_VERSION = 10;

    /**
     * The offset in bytes of the list of copies in the reply to a CHECK of a chunk. The reply is
     * {@code id:32 chunk:64 version:32}, followed by {@code ip:32 port:16 state:8} for each copy.
     */
    private static final int COPIES_OFFSET = 16;

    private static final int COPY_BYTES = 7;

    /**
     * The states with which a reply to CHECK marks a copy that has the wrong version: CHECK_WRONGVERSION and
     * CHECK_WV_AND_MFR (MFSCommunication.h).
     */
    private static final Set<Integer> WRONG_VERSION = Set.of(2, 3);

    /**
     * The query that is in flight. The file's count of missing chunks is requested before the individual chunks, so a
     * chunk that is then found missing is included in that count.
     */
    private enum Step {
        NONE,
        MASTER_VERSION,
        FILE,
        CHUNK,
        OTHER_EMPTY_CHUNK,
        REPAIR,
        /**
         * The chunk's lack of a valid copy was not caused by the takeover, or cannot be repaired. The master's next
         * reply to the request is passed to the client.
         */
        RULED_OUT
    }

    /** What the proxy has learned from the master about the chunk and the file of one refused request. */
    private static final class Diagnosis {
        final Deque<Slot> unchecked = new ArrayDeque<>();
        Step step = Step.NONE;
        boolean allChunkservers;

        /**
         * Whether a client has sent a new WRITE_CHUNK for each missing chunk. That shows that it is not in the middle
         * of a write to the chunk.
         */
        boolean allRequested;

        long majorVersion;

        /**
         * The number of the file's chunks without a valid copy that the takeover does not explain. It is negative if a
         * chunk of the file has a valid copy. A REPAIR is sent only if it is 0.
         */
        long unexplained;
    }

    private final InheritedState inherited;
    private final LockView locks;
    private final boolean changelogComplete;
    private final Set<Slot> recentlyWritten;
    private final Map<Slot, Long> emptyChunks = new HashMap<>();
    private final Set<Slot> requestedAgain = new HashSet<>();
    private final Map<Request, Diagnosis> refused = new HashMap<>();

    /** The files that have an empty chunk, and to which no write has ended since the takeover. */
    private final Set<Long> unwrittenFiles = new HashSet<>();

    /** The number of unanswered REPAIR requests, by inode. */
    private final Map<Long, Integer> repairs = new HashMap<>();

    private Optional<Long> firstQueryAt = Optional.empty();

    ChunkRepair(InheritedState inherited, LockView locks, boolean changelogComplete) {
        this.inherited = inherited;
        this.locks = locks;
        this.changelogComplete = changelogComplete;
        recentlyWritten = inherited.recentWrites().stream()
                .map(write -> new Slot(write.inode(), write.index()))
                .collect(Collectors.toSet());
        inherited.writes().stream()
                .filter(InheritedState.OpenWrite::empty)
                .forEach(write -> emptyChunks.put(new Slot(write.inode(), write.index()), write.chunkId()));
        emptyChunks.keySet().forEach(slot -> unwrittenFiles.add(slot.inode()));
    }

    /** Records the arrival of a request. One that continues or ends a write shows that its chunk was created. */
    void requested(Request request) {
        if (request.type() == Messages.WRITE_CHUNK_END) {
            emptyChunks.values().remove(Messages.endedChunk(request.packet()));
            unwrittenFiles.remove(Messages.inode(request.packet()));
        } else if (request.continuesWrite()) {
            emptyChunks.remove(request.slot().orElseThrow());
        } else if (request.type() == Messages.WRITE_CHUNK) {
            request.slot().filter(emptyChunks::containsKey).ifPresent(requestedAgain::add);
        }
    }

    /**
     * Handles a reply that refuses a request because its chunk has no valid copy. If the chunk was written shortly
     * before the takeover, and registration has finished, starts to query the master about the chunk. Returns whether
     * it has sent the first query.
     */
    boolean starts(Request request, Packet reply, long now) {
        if (request.slot().filter(recentlyWritten::contains).isEmpty()) {
            return false;
        }
        Diagnosis diagnosis = refused.computeIfAbsent(request, _ -> new Diagnosis());
        if (!request.isFinal() || diagnosis.step == Step.RULED_OUT || now - firstQueryAt.orElse(now) >= TIMEOUT) {
            return false;
        }
        firstQueryAt = firstQueryAt.or(() -> Optional.of(now));
        diagnosis.allChunkservers = Messages.status(reply) == CHUNK_LOST;
        send(request, Step.MASTER_VERSION, query(request, GET_VERSION));
        return true;
    }

    /**
     * Returns whether a query about the request's chunk is in flight. If so, the next reply with the request's id must
     * be passed to {@link #onReply}.
     */
    boolean isQuerying(Request request) {
        Diagnosis diagnosis = refused.get(request);
        return diagnosis != null && diagnosis.step != Step.NONE && diagnosis.step != Step.RULED_OUT;
    }

    /** Returns whether the end of a write must wait for a REPAIR of its file. No further one is sent after that end. */
    boolean delaysEnd(Request end) {
        return repairs.containsKey(Messages.inode(end.packet()));
    }

    private void repairEnded(Request request) {
        repairs.computeIfPresent(Messages.inode(request.packet()), (_, count) -> count > 1 ? count - 1 : null);
    }

    /**
     * Handles the master's reply to a query about the request's chunk, and sends the next query or a REPAIR if one is
     * needed. If no further query is in flight afterwards, the caller retries the request.
     */
    void onReply(Request request, Packet reply) {
        Diagnosis diagnosis = requireNonNull(refused.get(request));
        Step answered = diagnosis.step;
        diagnosis.step = Step.NONE;
        Slot slot = request.slot().orElseThrow();
        int length = reply.payload().length;
        switch (answered) {
            case MASTER_VERSION -> {
                diagnosis.majorVersion = length >= 8 ? Messages.u32(reply, 4) >> 16 : 0;
                send(request, Step.FILE, query(request, Messages.CHECK, slot.inode()));
            }
            case FILE -> {
                diagnosis.unexplained = hasOnlyMissingChunks(reply) ? Messages.u32(reply, 4) : -1;
                send(request, Step.CHUNK, Messages.chunkQuery(request.id(), slot));
            }
            case CHUNK -> onChunk(request, diagnosis, reply);
            case OTHER_EMPTY_CHUNK -> {
                Slot other = diagnosis.unchecked.remove();
                if (wasNeverCreated(other, reply)) {
                    diagnosis.unexplained--;
                    diagnosis.allRequested &= requestedAgain.contains(other);
                }
                eraseIfSafe(request, diagnosis);
            }
            case REPAIR -> {
                repairEnded(request);
                // mfsmaster itself never erases an empty chunk within the file, so the request gets its error now.
                if (Messages.status(reply) != Messages.OK && emptyChunks.containsKey(slot)) {
                    diagnosis.step = Step.RULED_OUT;
                }
            }
            case NONE, RULED_OUT -> {}
        }
    }

    private void onChunk(Request request, Diagnosis diagnosis, Packet reply) {
        Slot slot = request.slot().orElseThrow();
        diagnosis.unexplained--;
        if (wasNeverCreated(slot, reply)) {
            diagnosis.allRequested = requestedAgain.contains(slot);
            diagnosis.unchecked.clear();
            emptyChunks.keySet().stream()
                    .filter(other -> other.inode() == slot.inode() && !other.equals(slot))
                    .forEach(diagnosis.unchecked::add);
            eraseIfSafe(request, diagnosis);
        } else if (!hasOnlyWrongVersions(reply)) {
            diagnosis.step = Step.RULED_OUT;
        }
    }

    /** The reply to the CHECK of a file counts its chunks with 0 to 10 valid copies, and then its holes. */
    private static boolean hasOnlyMissingChunks(Packet reply) {
        return reply.payload().length >= 48
                && IntStream.rangeClosed(1, 10).allMatch(copies -> Messages.u32(reply, 4 + 4 * copies) == 0);
    }

    private boolean wasNeverCreated(Slot slot, Packet reply) {
        return reply.payload().length == COPIES_OFFSET
                && Long.valueOf(ByteBuffer.wrap(reply.payload()).getLong(4)).equals(emptyChunks.get(slot));
    }

    private void eraseIfSafe(Request request, Diagnosis diagnosis) {
        long inode = request.slot().orElseThrow().inode();
        Slot next = diagnosis.unchecked.peek();
        if (next != null) {
            send(request, Step.OTHER_EMPTY_CHUNK, Messages.chunkQuery(request.id(), next));
            return;
        }
        boolean unwritten = diagnosis.allChunkservers
                || (changelogComplete
                        && diagnosis.allRequested
                        && !locks.mayHaveOwner(inode)
                        && inherited.openers(inode).limit(2).toList().equals(List.of(request.session())));
        boolean hasNoData = unwritten && diagnosis.unexplained == 0 && unwrittenFiles.contains(inode);
        // The master would refuse the REPAIR of a read-only session, which must not be able to delay a write.
        if (hasNoData && !request.client().isReadOnly() && Set.of(3L, 4L).contains(diagnosis.majorVersion)) {
            repair(request, diagnosis.majorVersion == 4); // MooseFS 3 has no flags, and always erases.
        }
    }

    /**
     * Sends a REPAIR for the request's file to the master, as uid and gid 0. If the export denies this, or the chunk is
     * still locked, nothing changes.
     */
    private void repair(Request request, boolean withEraseFlag) {
        long inode = request.slot().orElseThrow().inode();
        Packet repair = query(request, Messages.REPAIR, inode, 0, 0);
        if (withEraseFlag) { // id:32 inode:32 uid:32 groups:32 gid:32 flags:8 (matoclserv.c, 4.59.2)
            byte[] fields = query(request, Messages.REPAIR, inode, 0, 1, 0).payload();
            var payload = ByteBuffer.allocate(fields.length + 1).put(fields).put((byte) 1);
            repair = new Packet(Messages.REPAIR, payload.array());
        }
        repairs.merge(inode, 1, Integer::sum);
        send(request, Step.REPAIR, repair);
    }

    private static boolean hasOnlyWrongVersions(Packet reply) {
        int copies = Math.max(0, reply.payload().length - COPIES_OFFSET) / COPY_BYTES;
        return copies > 0
                && IntStream.rangeClosed(1, copies)
                        .map(copy -> Messages.u8(reply, COPIES_OFFSET + copy * COPY_BYTES - 1))
                        .allMatch(WRONG_VERSION::contains);
    }

    private static Packet query(Request request, int type, long... fields) {
        var payload = ByteBuffer.allocate(Integer.BYTES * (1 + fields.length)).putInt(request.id());
        for (long field : fields) {
            payload.putInt((int) field);
        }
        return new Packet(type, payload.array());
    }

    private void send(Request request, Step step, Packet query) {
        requireNonNull(refused.get(request)).step = step;
        request.send(query);
    }

    /** Forgets a request that has been answered or abandoned. */
    void remove(Request request) {
        Diagnosis diagnosis = refused.remove(request);
        if (diagnosis != null && diagnosis.step == Step.REPAIR) {
            repairEnded(request);
        }
    }

    /** Records that the chunk has a valid copy. Requests that were refused earlier now wait only for its lock. */
    void granted(Slot slot) {
        emptyChunks.remove(slot);
        refused.keySet()
                .removeIf(request -> !request.isInFlight() && request.slot().equals(Optional.of(slot)));
    }

    /**
     * Returns whether no refused request is waiting for a valid copy of its chunk. A request that is still waiting
     * would fail after the handover.
     */
    boolean isEmpty() {
        return refused.isEmpty();
    }

    Stream<String> describe() {
        return refused.keySet().stream()
                .flatMap(request -> request.slot().stream())
                .distinct()
                .map(slot -> "a valid copy of chunk " + slot.index() + " of inode " + slot.inode());
    }
}
