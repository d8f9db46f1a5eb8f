package org.mfsha.moosefs.simulation;

import static org.mfsha.moosefs.simulation.Events.MILLI;
import static org.mfsha.moosefs.simulation.Events.SECOND;

import java.util.Optional;
import java.util.function.Consumer;

/** A process that uses one file through one mount, until the workload ends or it gets an error. */
final class Application {
    enum Kind {
        /** Appends records. */
        APPENDER,
        /** Overwrites the cells that belong to its mount. */
        WRITER,
        READER,
        /** Writes and truncates a file that others only read. */
        TRUNCATER,
        /** Writes, truncates and reads a file that no other mount uses. */
        OWNER,
        /** Runs mfsmakesnapshot, and reads the snapshot repeatedly. */
        BACKUP,
        /** Runs mfsfilerepair. */
        OPERATOR
    }

    /** The number of cells that are overwritten and read. With short chunks, they span two. */
    static final int CELLS = 8;

    private final Simulation simulation;
    private final Events events;
    private final Kind kind;
    private final OpenFile file;
    private final Mount mount;
    private final long thinkTime;
    private final int flushPercent;

    /** Long waits would otherwise take most of the time of a run. */
    private final boolean slowsDown;

    private Optional<OpenFile> snapshot = Optional.empty();
    private boolean started;
    private boolean finished;

    Application(Simulation simulation, Kind kind, OpenFile file) {
        this.simulation = simulation;
        this.events = simulation.events;
        this.kind = kind;
        this.file = file;
        this.mount = file.mount;
        this.thinkTime = switch (kind) {
            case BACKUP -> 200 * MILLI;
            case OPERATOR -> 2 * SECOND;
            default -> events.oneOf(90 * MILLI, 90 * MILLI, 90 * MILLI, 400 * MILLI, 3 * SECOND);
        };
        this.flushPercent = (int) events.oneOf(0, 0, 0, 30, 100);
        this.slowsDown = flushPercent > 0 || kind == Kind.READER || events.percent(90);
    }

    /** Has no effect after the first call. */
    void start() {
        if (!started) {
            started = true;
            if (kind == Kind.READER && simulation.hasLateMounts) {
                mount.onReconnection.add(this::readUnderLock);
            }
            step();
        }
    }

    boolean isFinished() {
        return finished
                || mount.isDead()
                || file.hasFailed()
                || snapshot.filter(OpenFile::hasFailed).isPresent();
    }

    private void next() {
        long pause = slowsDown && simulation.isCalm() ? 6 * SECOND : thinkTime;
        mount.after(events.between(0, pause), this::step);
    }

    private void step() {
        if (simulation.hasWorkloadEnded()) {
            file.flush(() -> finished = true);
            return;
        }
        switch (kind) {
            case APPENDER -> file.append(this::written);
            case WRITER -> {
                int mounts = simulation.settings.mounts();
                if (events.percent(20)) {
                    read();
                } else {
                    file.write(events.below(CELLS / mounts) * mounts + (int) mount.session - 1);
                    written();
                }
            }
            case READER -> read();
            case TRUNCATER -> truncateOrWrite(50);
            case OWNER -> {
                if (events.percent(70)) {
                    read();
                } else {
                    truncateOrWrite(20);
                }
            }
            case BACKUP -> snapshot.ifPresentOrElse(this::readSnapshot, this::makeSnapshot);
            case OPERATOR -> call(Wire.REPAIR, new Wire().u32(file.inode).root().u8(1), _ -> next());
        }
    }

    private void truncateOrWrite(int truncationPercent) {
        if (events.percent(truncationPercent)) {
            file.truncate(events.below(CELLS), this::next);
        } else {
            file.write(events.below(CELLS));
            written();
        }
    }

    private void written() {
        if (events.percent(flushPercent)) {
            file.flush(this::next);
        } else {
            next();
        }
    }

    private void read() {
        int cell = events.below(CELLS);
        var check = simulation.ledger.startRead(file, cell, false);
        file.read(cell, value -> {
            check.accept(value);
            next();
        });
    }

    private void readUnderLock() {
        int cell = events.below(CELLS);
        var fields = new Wire().u32(file.inode).u32(0).u64(0).u8(Wire.LOCK_SHARED);
        call(Wire.FLOCK, fields, _ -> file.read(cell, simulation.ledger.startRead(file, cell, true)));
    }

    private void makeSnapshot() {
        int copy = simulation.newInode();
        call(Wire.SNAPSHOT, new Wire().u32(file.inode).u32(copy), _ -> {
            snapshot = Optional.of(new OpenFile(simulation, mount, copy));
            next();
        });
    }

    private void readSnapshot(OpenFile copy) {
        int cell = events.below(CELLS);
        copy.dropCaches();
        copy.read(cell, value -> {
            simulation.ledger.snapshotRead(copy.inode, cell, value);
            next();
        });
    }

    private void call(int type, Wire fields, Consumer<Integer> status) {
        mount.call(
                type,
                file.inode,
                fields,
                reply -> reply.map(Wire::status).ifPresentOrElse(status, () -> file.fail("request " + type)));
    }

    @Override
    public String toString() {
        return kind + " of inode " + file.inode + " in " + mount;
    }
}
