package org.mfsha.moosefs.simulation;

import static org.mfsha.moosefs.simulation.Events.SECOND;

import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import org.mfsha.moosefs.wire.Packet;

/**
 * The system calls and caches for one file in one mount (mfs_fuse.c, readdata.c, extrapackets.c). mfsmount serializes
 * these calls, so the application starts one at a time. After an error, it never continues.
 *
 * <p>The mount has three caches of a file: the kernel's pages, its map of chunk locations, and the length. The model
 * is kinder than the real mount in two ways, each of which hides a stale read that plain MooseFS has too. Another
 * mount's truncation also empties the map, and each invalidation is followed by a {@code stat} that notices growth.
 */
final class OpenFile {
    final Mount mount;
    final int inode;

    /** Whether the application calls {@code stat} before it reads. Only then does it notice each missed truncation. */
    boolean callsStat = true;

    private final Simulation simulation;
    private final Events events;
    private final int cellsPerChunk;
    private final long cellBytes;
    private final TreeMap<Integer, Long> pageCache = new TreeMap<>();
    private final TreeMap<Integer, Location> locations = new TreeMap<>();
    private final Map<Integer, WriteWorker> workers = new HashMap<>();
    private Optional<Runnable> flushWaiter = Optional.empty();
    private long invalidations;
    private long length;
    private boolean failed;

    OpenFile(Simulation simulation, Mount mount, int inode) {
        this.simulation = simulation;
        this.events = simulation.events;
        this.mount = mount;
        this.inode = inode;
        this.cellsPerChunk = simulation.settings.cellsPerChunk();
        this.cellBytes = simulation.settings.cellBytes();
    }

    boolean hasFailed() {
        return failed;
    }

    void fail(String operation) {
        failed = true;
        events.trace(inode, () -> mount + " reports an error for " + operation);
        simulation.ledger.failed(this, operation);
    }

    /** Reserves an offset, and returns as soon as the data is buffered (mfs_write). */
    void append(Runnable done) {
        sendTruncation("an append", 1 | 2 | Wire.TRUNCATE_RESERVE, 1, 0, reply -> {
            int cell = (int) (Wire.fields(reply).getLong() / cellBytes);
            buffer(simulation.ledger.append(this, cell));
            done.run();
        });
    }

    void write(int cell) {
        buffer(simulation.ledger.write(this, cell));
    }

    private void buffer(Ledger.Change change) {
        pageCache.remove(change.cell);
        int index = change.cell / cellsPerChunk;
        length = Math.max(length, (change.cell + 1) * cellBytes);
        workers.computeIfAbsent(index, _ -> new WriteWorker(simulation, this, index))
                .add(change);
    }

    /** The master's reply to a write also enters the map (writedata.c, write_worker). */
    void granted(int index, Location location) {
        locations.put(index, location);
        length = Math.max(length, location.fileLength());
    }

    boolean isFlushing() {
        return flushWaiter.isPresent();
    }

    void flush(Runnable done) {
        if (workers.isEmpty()) {
            done.run();
        } else {
            flushWaiter = Optional.of(done);
            workers.values().forEach(WriteWorker::flushRequested);
        }
    }

    void workerFinished(int index) {
        workers.remove(index);
        if (workers.isEmpty() && flushWaiter.isPresent()) {
            Runnable waiter = flushWaiter.get();
            flushWaiter = Optional.empty();
            waiter.run();
        }
    }

    void truncate(int cells, Runnable done) {
        flush(() -> {
            Runnable confirmation = simulation.ledger.truncate(this, cells);
            sendTruncation("a truncation", 1, cells, 0, _ -> {
                dropCaches();
                length = cells * cellBytes;
                confirmation.run();
                done.run();
            });
        });
    }

    /** do_truncate. It also starts again when the mount has given up its wait for a master. */
    private void sendTruncation(String operation, int flags, int cells, int failures, Consumer<Packet> done) {
        mount.call(Wire.TRUNCATE, inode, new Wire().u32(inode).u8(flags).root().u64(cells * cellBytes), reply -> {
            int status = reply.map(Wire::status).orElse(Wire.EIO);
            if (status == Wire.OK) {
                done.accept(reply.orElseThrow());
            } else if (status == Wire.CHUNKLOST || failures + 1 >= Mount.MAX_RETRIES) {
                fail(operation);
            } else if (status == Wire.LOCKED) {
                mount.sleep(10 * Events.MILLI, () -> sendTruncation(operation, flags, cells, failures, done));
            } else {
                mount.sleep(
                        Mount.backoff(failures + 1), () -> sendTruncation(operation, flags, cells, failures + 1, done));
            }
        });
    }

    /** Returns the cell's value, or 0 for a hole and beyond the end. */
    void read(int cell, LongConsumer result) {
        flush(() -> {
            Long cached = pageCache.get(cell);
            if (cached != null) {
                result.accept(cached);
            } else {
                fetch(cell, 0, result);
            }
        });
    }

    private void fetch(int cell, int failures, LongConsumer result) {
        int index = cell / cellsPerChunk;
        long generation = invalidations;
        LongConsumer caching = value -> {
            if (value != 0 && generation == invalidations) {
                pageCache.put(cell, value);
            }
            result.accept(value);
        };
        LongConsumer retry = delay -> {
            locations.remove(index);
            if (failures + 1 >= Mount.MAX_RETRIES) {
                fail("a read");
            } else {
                mount.sleep(delay, () -> fetch(cell, failures + 1, result));
            }
        };
        Location known = locations.get(index);
        if (known != null) {
            readAt(known, cell, caching, retry, failures);
            return;
        }
        mount.call(Wire.READ_CHUNK, inode, new Wire().u32(inode).u32(index).u8(0), reply -> {
            if (reply.isEmpty() || Wire.status(reply.get()) == Wire.ENOENT) {
                fail("a read");
            } else if (Wire.status(reply.get()) != Wire.OK) {
                retry.accept(Mount.backoff(failures + 1));
            } else {
                var location = Location.of(reply.get(), simulation.chunkservers);
                locations.put(index, location);
                length = location.fileLength();
                readAt(location, cell, caching, retry, failures);
            }
        });
    }

    /** read_worker. The map keeps a hole like any other location. */
    private void readAt(Location location, int cell, LongConsumer result, LongConsumer retry, int failures) {
        if (location.chunkId() == 0 || cell * cellBytes >= length) {
            result.accept(0);
        } else if (location.servers().isEmpty()) {
            retry.accept(location.listsUnreachable() ? Mount.backoff(failures + 1) : 10 * SECOND);
        } else {
            readFrom(location, cell, result, () -> retry.accept(Mount.backoff(failures + 1)));
        }
    }

    private void readFrom(Location location, int cell, LongConsumer result, Runnable failure) {
        Chunkserver server =
                location.servers().get(events.below(location.servers().size()));
        var opened = server.open(location.chunkId(), location.version());
        Optional<Long> value = server.isSilent()
                ? Optional.empty()
                : opened.map(copy -> copy.cells.getOrDefault(cell % cellsPerChunk, 0L));
        mount.after(
                server.isSilent() ? 5 * SECOND : simulation.latency(),
                () -> value.ifPresentOrElse(result::accept, failure));
    }

    /** ep_thread. Without a range, a notification covers the whole chunk. */
    void notified(int type, ByteBuffer in) {
        invalidations++;
        if (type == Wire.FLENG_HAS_CHANGED) {
            length = in.getLong();
            dropFrom(length);
            return;
        }
        int index = in.getInt();
        long chunkId = in.getLong();
        int version = in.getInt();
        long notifiedLength = in.getLong();
        boolean truncated = in.get() != 0;
        long start = index * Wire.CHUNK_BYTES + (in.hasRemaining() ? in.getInt() : 0);
        long size = in.hasRemaining() ? Integer.toUnsignedLong(in.getInt()) : Wire.CHUNK_BYTES;
        events.trace(inode, () -> mount + " invalidates " + size / cellBytes + " cells from " + start / cellBytes);
        locations.computeIfPresent(index, (_, old) -> old.withChunk(chunkId, version));
        long mastersLength = simulation.master().metadata.file(inode).length;
        length = truncated ? notifiedLength : Math.max(length, mastersLength);
        if (version == 0 && callsStat) {
            // The kernel asks for the attributes again, and drops the pages beyond the length.
            pageCache.tailMap((int) (mastersLength / cellBytes)).clear();
        }
        if (truncated) {
            dropFrom(start);
        } else {
            pageCache
                    .subMap((int) (start / cellBytes), (int) ((start + size) / cellBytes))
                    .clear();
        }
    }

    private void dropFrom(long offset) {
        pageCache.tailMap((int) (offset / cellBytes)).clear();
        locations.tailMap((int) (offset / Wire.CHUNK_BYTES)).clear();
    }

    void forgetLocations() {
        locations.clear();
    }

    void dropCaches() {
        invalidations++;
        pageCache.clear();
        locations.clear();
    }
}
