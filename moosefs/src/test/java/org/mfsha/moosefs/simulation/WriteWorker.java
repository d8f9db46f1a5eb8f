package org.mfsha.moosefs.simulation;

import static org.mfsha.moosefs.simulation.Events.MILLI;
import static org.mfsha.moosefs.simulation.Events.SECOND;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import org.mfsha.moosefs.wire.Packet;

/** Writes a mount's buffered data to one chunk, under as many locks as that takes (writedata.c, write_worker). */
final class WriteWorker {
    private static final long IDLE_TIMEOUT = 100 * MILLI;

    private final Simulation simulation;
    private final Events events;
    private final OpenFile file;
    private final Mount mount;
    private final int index;

    /** How long a write waits for a silent chunkserver, sends data, and waits for the last status. */
    private final long activityTimeout;

    private final long lastSendTimeout;
    private final long lastStatusTimeout;
    private final Deque<Ledger.Change> buffered = new ArrayDeque<>();
    private Optional<Write> current = Optional.empty();
    private int failures;
    private long failingSince;
    private int staleConnections;

    WriteWorker(Simulation simulation, OpenFile file, int index) {
        this.simulation = simulation;
        this.events = simulation.events;
        this.file = file;
        this.mount = file.mount;
        this.index = index;
        boolean version3 = simulation.settings.major() == 3;
        this.activityTimeout = (version3 ? 2 : 5) * SECOND;
        this.lastSendTimeout = (version3 ? 25 : 65) * SECOND;
        this.lastStatusTimeout = (version3 ? 30 : 80) * SECOND;
        mount.after(0, this::lock);
    }

    void add(Ledger.Change change) {
        buffered.add(change);
        current.ifPresent(write -> {
            change.lockedAt = write.startedAt;
            write.proceed();
        });
    }

    void flushRequested() {
        current.ifPresent(Write::proceed);
    }

    private void lock() {
        if (file.hasFailed()) {
            return; // An error discards all buffered data of the file (write_job_end).
        }
        var fields = new Wire().u32(file.inode).u32(index).u8(mount.root ? Wire.CANUSERESERVESPACE : 0);
        mount.call(Wire.WRITE_CHUNK, file.inode, fields, reply -> {
            int status = reply.map(Wire::status).orElse(Wire.ENOENT);
            buffered.forEach(change -> change.refused |= status != Wire.OK);
            if (status == Wire.OK) {
                var location = Location.of(reply.orElseThrow(), simulation.chunkservers);
                file.granted(index, location);
                current = Optional.of(new Write(location));
                buffered.forEach(change -> change.lockedAt = events.now());
                current.get().proceed();
            } else if (status == Wire.LOCKED || status == Wire.EAGAIN) {
                long delay = failures <= 2 ? MILLI : failures <= 6 ? 100 * MILLI : 500 * MILLI;
                failures += failures <= 6 ? 1 : 0;
                mount.sleep(delay, this::lock);
            } else if (reply.isEmpty() || status == Wire.EIO) {
                file.fail("a write");
            } else {
                retry(true);
            }
        });
    }

    private void retry(boolean evident) {
        failingSince = failures == 0 ? events.now() : failingSince;
        if (++failures >= Mount.MAX_RETRIES) {
            file.fail("a write");
        } else {
            events.trace(file.inode, () -> mount + " sleeps for " + Mount.backoff(failures) / MILLI + " ms");
            buffered.forEach(change -> simulation.ledger.sleeps(change, failures, failingSince, evident));
            mount.sleep(Mount.backoff(failures), this::lock);
        }
    }

    /** The work under one lock. */
    private final class Write {
        private final Location location;
        private final long startedAt = events.now();
        private final List<Ledger.Change> stored = new ArrayList<>();
        private final int cellsPerChunk = simulation.settings.cellsPerChunk();
        private final long cellBytes = simulation.settings.cellBytes();
        private int firstSent = Integer.MAX_VALUE;
        private int lastSent = -1;
        private int sent;
        private boolean awaitsStatus;
        private boolean stalled;
        private boolean connected = true;
        private boolean ended;

        Write(Location location) {
            this.location = location;
        }

        void proceed() {
            if (awaitsStatus || ended) {
                return;
            }
            int block = sent;
            if (!buffered.isEmpty() && events.now() - startedAt < lastSendTimeout) {
                Ledger.Change change = buffered.getFirst();
                awaitsStatus = true;
                sent++;
                firstSent = Math.min(firstSent, change.cell % cellsPerChunk);
                lastSent = Math.max(lastSent, change.cell % cellsPerChunk);
                store(change, 0);
            } else if (file.isFlushing() || !buffered.isEmpty()) {
                end(true);
            } else {
                mount.after(IDLE_TIMEOUT, () -> {
                    if (sent == block) {
                        end(true);
                    }
                });
            }
        }

        /** The first chunkserver keeps the connection alive while it waits for the next (mainserv_write_middle). */
        private void store(Ledger.Change change, int position) {
            if (position == location.servers().size()) {
                mount.after(simulation.latency(), () -> stored(change));
                return;
            }
            Chunkserver server = location.servers().get(position);
            Runnable write = () -> {
                if (!ended && (position > 0 || !mount.isDead())) {
                    stalled = false;
                    server.open(location.chunkId(), location.version())
                            .ifPresentOrElse(
                                    copy -> {
                                        copy.cells.put(change.cell % cellsPerChunk, change.value);
                                        store(change, position + 1);
                                    },
                                    () -> rejected(change, position));
                }
            };
            if (position == 0 && sent == 1 && server.failedAt >= 0 && !server.isSilent() && staleConnections-- > 0) {
                // The cached connections to a chunkserver that has returned are closed (conncache.c).
                mount.after(simulation.latency(), () -> end(false));
                return;
            }
            server.send(write, () -> {
                if (position > 0) {
                    simulation.ledger.copiesDiffer(change);
                }
                stall(server, position);
            });
        }

        /** The chunk is gone, or its version has changed since the previous chunkserver stored the data. */
        private void rejected(Ledger.Change change, int position) {
            if (position > 0) {
                simulation.ledger.copiesDiffer(change);
            }
            mount.after(simulation.latency(), () -> end(false));
        }

        /** A new connection to a lost host times out sooner than an established or cached one. */
        private void stall(Chunkserver server, int position) {
            staleConnections = events.below(4);
            stalled = true;
            boolean connecting = server.hasLostHost() && sent == 1 && events.percent(70);
            long timeout = connecting
                    ? events.between(500 * MILLI, 2 * SECOND)
                    : position == 0 ? activityTimeout : startedAt + lastStatusTimeout - events.now();
            // A rebooted host answers the next keepalive message with a reset.
            long reset = server.hasLostHost() ? server.returnsAt - events.now() + SECOND : Long.MAX_VALUE;
            mount.after(Math.min(timeout, reset), () -> {
                if (stalled) {
                    connected = !connecting || position > 0;
                    end(false);
                }
            });
        }

        private void stored(Ledger.Change change) {
            if (!ended) {
                events.trace(file.inode, () -> mount + " has stored " + change);
                stored.add(buffered.removeFirst());
                awaitsStatus = false;
                proceed();
            }
        }

        private void end(boolean succeeded) {
            if (ended) {
                return;
            }
            ended = true;
            current = Optional.empty();
            buffered.forEach(simulation.ledger::deferred);
            long length = location.fileLength();
            for (Ledger.Change change : stored) {
                length = Math.max(length, (change.cell + 1) * cellBytes);
            }
            var fields = new Wire()
                    .u64(location.chunkId())
                    .u32(file.inode)
                    .u32(index)
                    .u64(connected ? length : 0)
                    .u8(0);
            if (simulation.settings.major() == 4) {
                fields.u32(connected ? firstSent * cellBytes : 0)
                        .u32(connected ? (lastSent - firstSent + 1) * cellBytes : 0);
            }
            boolean evident = !connected || ((long) index * cellsPerChunk + lastSent + 1) * cellBytes > length;
            mount.call(Wire.WRITE_CHUNK_END, file.inode, fields, reply -> ended(reply, succeeded, evident));
        }

        private void ended(Optional<Packet> reply, boolean succeeded, boolean evident) {
            // A write that has reached no chunkserver ignores the reply.
            if (connected
                    && reply.filter(found -> Wire.status(found) == Wire.OK).isEmpty()) {
                simulation.ledger.endFailed(file, index, location.chunkId(), startedAt);
                file.fail("the end of a write");
                return;
            }
            stored.forEach(change -> simulation.ledger.confirm(change));
            if (!succeeded) {
                retry(evident);
            } else if (buffered.isEmpty()) {
                file.workerFinished(index);
            } else {
                failures = 0;
                lock();
            }
        }
    }
}
