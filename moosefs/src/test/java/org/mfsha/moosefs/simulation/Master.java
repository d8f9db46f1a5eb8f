package org.mfsha.moosefs.simulation;

import static org.mfsha.moosefs.simulation.Events.SECOND;
import static org.mfsha.moosefs.simulation.Wire.CHUNK_BYTES;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.mfsha.moosefs.simulation.Chunkserver.Copy;
import org.mfsha.moosefs.simulation.Metadata.Entry;
import org.mfsha.moosefs.wire.Packet;
import org.mfsha.moosefs.wire.ReplyRecord.Owners;

/** One mfsmaster, as its clients see it (matoclserv.c and filesystem.c, 3.0.117 and 4.59.2). */
final class Master {
    private static final long CHUNK_WAIT_TIMEOUT = 30 * SECOND;

    private record Request(Connection connection, Packet packet) {}

    /** Compared by identity, because a mount repeats the same request. */
    private static final class Waiter {
        final Request request;
        final long chunkId;

        Waiter(Request request, long chunkId) {
            this.request = request;
            this.chunkId = chunkId;
        }
    }

    final Metadata metadata = new Metadata();
    final List<Entry> changelog = new ArrayList<>();
    final Chunks chunks;

    /** By inode, the end of the offsets that are reserved for appends (appendres.c). */
    final Map<Integer, Long> reservations = new HashMap<>();

    final Set<Connection> clients = new LinkedHashSet<>();
    final long startedAt;

    private final Simulation simulation;
    private final Events events;
    private final List<Waiter> waiters = new ArrayList<>();
    private long storedAt;
    private long heldSince;
    private long heldUntil;
    private boolean alive = true;
    private boolean draining;

    Master(Simulation simulation, List<Entry> replayed) {
        this.simulation = simulation;
        this.events = simulation.events;
        this.chunks = new Chunks(simulation, this);
        this.startedAt = events.now();
        changelog.addAll(replayed);
        replayed.forEach(entry -> entry.change().accept(metadata));
    }

    boolean isAlive() {
        return alive;
    }

    boolean acceptsRequests() {
        return alive && !draining;
    }

    /** Drops the clients' packets from now on, as the firewall does for a switchover. */
    void drain() {
        draining = true;
    }

    /** Closes all connections. Before that, the interposer lets only the replies pass (main_loop.c). */
    void reloadExports() {
        events.trace(0, () -> "the exports change");
        simulation.leader().ifPresent(Leader::beforeReload);
        simulation.mounts.forEach(mount -> mount.mustRegister = true);
        draining = true;
        simulation.during(100 * Events.MILLI, () -> {
            draining = false;
            for (Connection connection : List.copyOf(clients)) {
                disconnect(connection);
                simulation.leader().ifPresent(leader -> leader.closed(connection));
                connection.mount.lostMasterAt = events.now();
                connection.mount.disconnected(connection);
            }
        });
    }

    void stop() {
        alive = false;
    }

    /** mfsmaster reads its connections in any order, and slowly while chunkservers register. */
    long requestDelay() {
        return events.between(0, simulation.settings.loopTime() / (chunks.isRegistering() ? 1 : 10));
    }

    /** Returns how long synchronous replication holds a message to a client that is sent now. */
    long replyDelay() {
        return simulation.settings.synchronous() ? Math.max(0, storedAt - events.now()) : 0;
    }

    /** Makes the standby stall, with strict replication. */
    void holdReplies(long duration) {
        events.trace(0, () -> "replies are held for " + duration / Events.MILLI + " ms");
        heldSince = events.now();
        heldUntil = heldSince + duration;
        storedAt = Math.max(storedAt, heldUntil);
    }

    boolean hasHeldReplies() {
        return heldUntil > 0;
    }

    OptionalLong repliesHeldSince(long minDuration) {
        return events.now() < heldUntil && events.now() - heldSince >= minDuration
                ? OptionalLong.of(heldSince)
                : OptionalLong.empty();
    }

    void log(int inode, String operation, Consumer<Metadata> change) {
        storedAt = Math.max(storedAt, events.now() + events.between(1, simulation.settings.lag()));
        changelog.add(new Entry(simulation.wallSeconds() + "|" + operation, inode, storedAt, change));
        change.accept(metadata);
        simulation.logged(operation);
    }

    void logVersion(long id, int version) {
        log(0, "SETVERSION(" + id + "," + version + ")", state -> state.chunk(id).version = version);
    }

    private void logLength(int inode, long length, boolean truncated) {
        log(
                inode,
                "LENGTH(" + inode + "," + length + "," + (truncated ? 1 : 0) + ")",
                state -> state.setLength(inode, length));
    }

    void connect(Chunkserver server) {
        if (alive) {
            chunks.connect(server);
        }
    }

    void disconnect(Chunkserver server) {
        if (alive) {
            chunks.disconnect(server);
        }
    }

    void disconnect(Connection connection) {
        clients.remove(connection);
        waiters.removeIf(waiter -> waiter.request.connection.equals(connection));
    }

    void receive(Connection connection, Packet packet) {
        if (packet.type() == Wire.REGISTER) {
            clients.add(connection);
            connection.reply(new Wire()
                    .u32(Wire.version(simulation.settings.major()))
                    .u64(1)
                    .u8(Wire.OK)
                    .packet(Wire.REGISTER + 1));
        } else if (clients.contains(connection)) { // A request can be in flight when its connection is closed.
            Optional<SharedNames> shared = Wire.id(packet) > 0 ? simulation.names : Optional.empty();
            shared.ifPresentOrElse(
                    names -> connection.reply(names.execute(this, connection, packet)),
                    () -> execute(new Request(connection, packet)));
        }
    }

    private void execute(Request request) {
        ByteBuffer in = Wire.fields(request.packet);
        switch (request.packet.type()) {
            case Wire.GET_VERSION -> reply(request, new Wire().u32(Wire.version(simulation.settings.major())));
            case Wire.GETATTR -> reply(request, attributes(in.getInt()));
            case Packet.LIST_OPEN_FILES -> {
                var inodes = new Wire();
                request.connection.mount.files.keySet().forEach(inodes::u32);
                reply(request, inodes);
            }
            case Wire.FLOCK -> reply(request, new Wire().u8(Wire.OK)); // All locks are shared.
            case Wire.READ_CHUNK -> read(request, in.getInt(), in.getInt());
            case Wire.WRITE_CHUNK -> write(request, in.getInt(), in.getInt(), in.get());
            case Wire.WRITE_CHUNK_END -> endWrite(request, in);
            case Wire.TRUNCATE -> truncate(request, in.getInt(), in.get(), in.getLong(in.limit() - Long.BYTES));
            case Wire.SNAPSHOT -> snapshot(request, in.getInt(), in.getInt());
            case Wire.CHECK -> check(request, in);
            case Wire.REPAIR -> repair(request, in.getInt(), in.limit() % Integer.BYTES == 1);
            case Wire.LOOKUP ->
                reply(request, metadata.inbox == 0 ? new Wire().u8(Wire.ENOENT) : new Wire().u32(metadata.inbox));
            case Wire.OPEN -> {
                log(0, "ACQUIRE(" + request.connection.mount.session + "," + in.getInt() + ")", _ -> {});
                reply(request, new Wire().u8(Wire.OK));
            }
            case Wire.CREATE -> createInInbox(request);
            case Wire.UNLINK -> removeFromInbox(request);
            default -> throw new IllegalStateException("unknown request " + request.packet.type());
        }
    }

    /** Returns the type "file" and the length. The files of the {@link Inbox} have no content. */
    private Wire attributes(int inode) {
        long length = metadata.files.containsKey(inode) ? metadata.file(inode).length : 0;
        return new Wire().u8(0).u8(1 << 4).zeros(25).u64(length).u8(0);
    }

    private void createInInbox(Request request) {
        if (metadata.inbox != 0) {
            refuse(request, 0, Wire.EEXIST);
            return;
        }
        int inode = simulation.newInode();
        log(0, "CREATE(1," + Inbox.NAME + ",1,420,0,0,0,0):" + inode, state -> state.inbox = inode);
        logWithPrevious("ACQUIRE(" + request.connection.mount.session + "," + inode + ")");
        reply(request, new Wire().u8(Wire.OK));
    }

    /** The entries of one request leave the host in one packet. */
    private void logWithPrevious(String operation) {
        changelog.add(new Entry(simulation.wallSeconds() + "|" + operation, 0, storedAt, _ -> {}));
    }

    private void removeFromInbox(Request request) {
        if (metadata.inbox == 0) {
            refuse(request, 0, Wire.ENOENT);
            return;
        }
        log(0, "UNLINK(1," + Inbox.NAME + "):" + metadata.inbox, state -> state.inbox = 0);
        reply(request, new Wire().u8(Wire.OK));
    }

    private void reply(Request request, Wire fields) {
        request.connection.reply(fields.packet(request.packet.type() + 1, Wire.id(request.packet)));
    }

    private void trace(Request request, int inode, Supplier<String> event) {
        events.trace(
                inode,
                () -> "mfsmaster, for " + (Wire.id(request.packet) == -1 ? "the proxy" : request.connection.mount)
                        + ": " + event.get());
    }

    private void refuse(Request request, long chunkId, int status) {
        if (status != Wire.LOCKED && status != Wire.CHUNKBUSY) {
            reply(request, new Wire().u8(status));
            return;
        }
        var waiter = new Waiter(request, chunkId);
        waiters.add(waiter);
        events.after(CHUNK_WAIT_TIMEOUT, () -> {
            if (waiters.remove(waiter)) {
                reply(request, new Wire().u8(status));
            }
        });
    }

    boolean isLocked(long id) {
        return metadata.chunk(id).lockedUntil >= events.now();
    }

    /** matoclserv_chunk_unlocked. */
    void wakeWaiters(long id) {
        for (Waiter waiter : List.copyOf(waiters)) {
            if (waiter.chunkId == id && !isLocked(id) && !chunks.isBusy(id) && waiters.remove(waiter)) {
                execute(waiter.request);
            }
        }
    }

    private void unlock(long id) {
        log(0, "UNLOCK(" + id + ")", state -> state.chunk(id).lockedUntil = -1);
    }

    private void afterUnlock(long id) {
        if (chunks.isQueuedForRepair(id)) {
            boolean _ = chunks.replicate(id);
        } else {
            wakeWaiters(id);
        }
    }

    private Wire location(int inode, long id) {
        Wire out = new Wire().u8(2).u64(metadata.file(inode).length).u64(id);
        if (id == 0) {
            return out.u32(0);
        }
        out.u32(metadata.chunk(id).version);
        events.shuffled(chunks.validCopies(id))
                .forEach(server -> out.u32(server.number).zeros(10));
        return out;
    }

    private void read(Request request, int inode, int index) {
        if (!metadata.files.containsKey(inode)) {
            refuse(request, 0, Wire.ENOENT);
            return;
        }
        long id = metadata.chunkAt(inode, index);
        if (id != 0 && (isLocked(id) || chunks.isBusy(id))) {
            refuse(request, id, isLocked(id) ? Wire.LOCKED : Wire.CHUNKBUSY);
            return;
        }
        if (id != 0 && chunks.validCopies(id).isEmpty()) {
            chunks.registerFirst(id);
        }
        reply(request, location(inode, id));
    }

    /** fs_writechunk and chunk_univ_multi_modify. */
    private void write(Request request, int inode, int index, int flags) {
        long old = metadata.chunkAt(inode, index);
        int status;
        if (!chunks.hasSpace() && (flags & Wire.CANUSERESERVESPACE) == 0) {
            status = Wire.NOSPACE;
        } else if (old == 0) {
            status = chunks.creationServers().isEmpty() ? Wire.EAGAIN : Wire.OK;
        } else {
            status = isLocked(old) && (flags & Wire.CONTINUEOP) == 0 ? Wire.LOCKED : chunks.prepareToModify(old);
        }
        if (status != Wire.OK) {
            refuse(request, old, status);
            return;
        }
        if ((flags & Wire.CONTINUEOP) != 0) {
            simulation.ledger.lockReleased(inode);
        }
        boolean inPlace = old != 0 && metadata.chunk(old).files == 1;
        boolean needsCommand = !inPlace || chunks.needsNewVersion(old);
        String entry = "WRITE(" + inode + "," + index + "," + (needsCommand ? 1 : 0) + ",0)";
        modify(request, entry, inode, index, needsCommand, simulation.settings.cellsPerChunk(), id -> {
            trace(
                    request,
                    inode,
                    () -> "locks chunk %d v%d at index %d on %s"
                            .formatted(id, metadata.chunk(id).version, index, chunks.validCopies(id)));
            reply(request, location(inode, id));
            notifyChange(request, inode, index, id, metadata.file(inode).length, false, 0, 0);
        });
    }

    /**
     * Locks a file's chunk. Creates it, duplicates it if it is shared, or else gives it a new version.
     *
     * @param keptCells the number of cells that remain
     * @param done receives the chunk's id when the chunkservers have finished
     */
    private void modify(
            Request request,
            String entry,
            int inode,
            int index,
            boolean needsCommand,
            int keptCells,
            Consumer<Long> done) {
        long old = metadata.chunkAt(inode, index);
        boolean inPlace = old != 0 && metadata.chunk(old).files == 1;
        List<Chunkserver> servers = old == 0 ? chunks.creationServers() : chunks.validCopies(old);
        int oldVersion = old == 0 ? 0 : metadata.chunk(old).version;
        long id = inPlace ? old : metadata.nextChunkId;
        int version = inPlace ? oldVersion + (needsCommand ? 1 : 0) : 1;
        long owner = request.connection.mount.session;
        long lockedUntil = events.now() + Metadata.LOCK_TIMEOUT;
        log(inode, entry + ":" + id, state -> {
            state.place(inode, index, id);
            state.file(inode).length = Math.max(state.file(inode).length, index * CHUNK_BYTES);
            state.chunk(id).version = version;
            state.chunk(id).lockedUntil = lockedUntil;
            state.chunk(id).owner = owner;
            state.chunk(id).ownerInode = inode;
        });
        if (request.packet.type() == Wire.WRITE_CHUNK) {
            recordOwners(owner, old);
        }
        if (old == 0) {
            simulation.ledger.chunkCreated(inode, servers.size());
        } else if (!inPlace) {
            simulation.ledger.chunkDuplicated(id);
        }
        if (!needsCommand) {
            done.accept(id);
            return;
        }
        Predicate<Chunkserver> command = server -> {
            var source = old == 0 ? Optional.of(new Copy(0, Map.of())) : server.open(old, oldVersion);
            source.ifPresent(copy -> server.copies.put(id, new Copy(version, copy.cells.headMap(keptCells))));
            return source.isPresent();
        };
        chunks.command(id, servers, command, succeeded -> {
            if (succeeded && clients.contains(request.connection)) {
                done.accept(id);
                return;
            }
            log(inode, "ROLLBACK(" + inode + "," + index + "," + old + "," + id + ")", state -> {
                state.place(inode, index, old);
                state.chunk(id).lockedUntil = -1;
            });
            refuse(request, id, Wire.NOTDONE);
        });
    }

    /** The interposer records the waiting writers with the owner (owners.c). Some of its records are missing. */
    private void recordOwners(long owner, long chunkId) {
        Set<Long> sessions = new HashSet<>(Set.of(owner));
        waiters.stream()
                .filter(waiter -> waiter.chunkId == chunkId && waiter.request.packet.type() == Wire.WRITE_CHUNK)
                .forEach(waiter -> sessions.add(waiter.request.connection.mount.session));
        if (changelog.size() % 5 != 0) {
            changelog.add(changelog.removeLast().withOwners(new Owners(sessions, (int) (events.now() / Events.MILLI))));
        }
    }

    /** fs_writeend, which does not check who holds the lock. */
    private void endWrite(Request request, ByteBuffer in) {
        long id = in.getLong();
        int named = in.getInt();
        int inode = named != 0 ? named : metadata.chunk(id).ownerInode; // The proxy's unlock names no file.
        boolean hasIndex = in.limit() >= 29;
        int index = hasIndex ? in.getInt() : 0;
        long length = in.getLong();
        trace(
                request,
                inode,
                () -> "unlocks chunk %d, with length %d".formatted(id, length / simulation.settings.cellBytes()));
        if (length > metadata.file(inode).length) {
            logLength(inode, length, false);
            reservations.computeIfPresent(inode, (_, end) -> length >= end ? null : end);
        }
        if (!metadata.chunks.containsKey(id)) {
            refuse(request, id, Wire.NOCHUNK);
            return;
        }
        boolean extendedFile = in.limit() >= 37 && index * CHUNK_BYTES + in.getInt(29) + in.getInt(33) == length;
        boolean inherited = metadata.chunk(id).lockedUntil - Metadata.LOCK_TIMEOUT < startedAt;
        boolean lockedByOther = isLocked(id) && metadata.chunk(id).owner != request.connection.mount.session;
        if (Wire.id(request.packet) > 0
                && lockedByOther
                && inherited
                && !(extendedFile && simulation.ledger.isAppended(inode))) {
            simulation.ledger.exempt(inode, "a resent end released the lock of another write");
        }
        unlock(id);
        afterUnlock(id);
        reply(request, new Wire().u8(Wire.OK));
        if (hasIndex) {
            boolean hasRange = in.limit() >= 37;
            notifyChange(
                    request,
                    inode,
                    index,
                    id,
                    length,
                    false,
                    hasRange ? in.getInt(29) : 0,
                    hasRange ? in.getInt(33) : 0);
        } else if (Wire.id(request.packet) < 0) {
            simulation.ledger.lockReleased(inode);
        }
    }

    /** fs_try_setlength and fs_do_setlength. */
    private void truncate(Request request, int inode, int flags, long length) {
        long before = metadata.file(inode).length;
        if ((flags & Wire.TRUNCATE_RESERVE) != 0) {
            long offset = Math.max(before, reservations.getOrDefault(inode, 0L));
            reservations.put(inode, offset + length);
            simulation.ledger.reserved(request.connection.mount, inode);
            simulation.leader().ifPresent(leader -> leader.appended(request.connection.mount.session, inode));
            trace(request, inode, () -> "reserves cell %d".formatted(offset / length));
            reply(request, new Wire().u64(offset).zeros(36));
            return;
        }
        int index = (int) (length / CHUNK_BYTES);
        long old = length == before || length % CHUNK_BYTES == 0 ? 0 : metadata.chunkAt(inode, index);
        Runnable finish = () -> {
            trace(request, inode, () -> "truncates to %d".formatted(length / simulation.settings.cellBytes()));
            logLength(inode, length, true);
            reply(request, new Wire().u64(before).zeros(36));
            simulation.ledger.truncationExecuted(inode);
        };
        if (old == 0) {
            finish.run();
            notifyOthers(request, inode, new Wire().u32(inode).u64(length).packet(Wire.FLENG_HAS_CHANGED, 0));
            return;
        }
        int status = isLocked(old) ? Wire.LOCKED : chunks.prepareToModify(old);
        if (status != Wire.OK) {
            refuse(request, old, status);
            return;
        }
        int keptCells = (int) (length % CHUNK_BYTES / simulation.settings.cellBytes());
        modify(request, "TRUNC(" + inode + "," + index + ")", inode, index, true, keptCells, id -> {
            unlock(id);
            finish.run();
            notifyChange(request, inode, index, id, length, true, length % CHUNK_BYTES, 0);
            afterUnlock(id);
        });
    }

    private void notifyChange(
            Request cause, int inode, int index, long id, long length, boolean truncated, long offset, long size) {
        Wire out = new Wire()
                .u32(inode)
                .u32(index)
                .u64(id)
                .u32(metadata.chunk(id).version)
                .u64(length);
        out.u8(truncated ? 1 : 0);
        if (simulation.settings.major() == 4) {
            out.u32(offset).u32(size);
        }
        notifyOthers(cause, inode, out.packet(Wire.CHUNK_HAS_CHANGED, 0));
    }

    private void notifyOthers(Request cause, int inode, Packet notification) {
        for (Connection client : clients) {
            if (!client.equals(cause.connection) && client.mount.hasOpen(inode)) {
                client.reply(notification);
            }
        }
    }

    private void snapshot(Request request, int source, int copy) {
        if (metadata.files.containsKey(copy)) {
            refuse(request, 0, Wire.EEXIST);
            return;
        }
        trace(request, source, () -> "makes snapshot %d".formatted(copy));
        simulation.ledger.snapshotMade(copy, source);
        log(
                source,
                "SNAPSHOT(" + source + ",1,s" + copy + ",0,0,0,0,0):0,0,0,0,1",
                state -> state.snapshot(source, copy));
        reply(request, new Wire().u8(Wire.OK));
    }

    /** matoclserv_fuse_check: counts a file's chunks by their valid copies, or lists the copies of one chunk. */
    private void check(Request request, ByteBuffer in) {
        int inode = in.getInt();
        var out = new Wire();
        if (!metadata.files.containsKey(inode)) {
            out.u8(Wire.NOCHUNK);
        } else if (in.hasRemaining()) {
            long id = metadata.chunkAt(inode, in.getInt());
            int version = id == 0 ? 0 : metadata.chunk(id).version;
            out.u64(id).u32(version);
            chunks.copies(id)
                    .forEach((server, found) ->
                            out.u32(server.number).zeros(2).u8(found == version ? 0 : found == 0 ? 4 : 2));
        } else {
            int[] counts = new int[12];
            metadata.file(inode)
                    .chunks
                    .values()
                    .forEach(id -> counts[chunks.validCopies(id).size()]++);
            Arrays.stream(counts).forEach(out::u32);
        }
        reply(request, out);
    }

    /** fs_repair: gives each chunk without a valid copy the best version that is registered, or erases it. */
    private void repair(Request request, int inode, boolean hasEraseFlag) {
        new TreeMap<>(metadata.file(inode).chunks).forEach((index, id) -> {
            int version = chunks.bestVersion(id);
            boolean erases = hasEraseFlag || simulation.settings.major() == 3;
            if (!isLocked(id) && chunks.validCopies(id).isEmpty() && (version > 0 || erases)) {
                trace(request, inode, () -> "repairs chunk %d to version %d".formatted(id, version));
                simulation.ledger.repairing(inode, index, id, version, request.connection.mount.isRepairing(inode));
                log(inode, "REPAIR(" + inode + "," + index + "):" + version, state -> {
                    if (version == 0) {
                        state.place(inode, index, 0);
                    } else {
                        state.chunk(id).version = version;
                    }
                });
            }
        });
        reply(request, new Wire().zeros(12));
    }
}
