package org.mfsha.moosefs.simulation;

import static org.mfsha.moosefs.simulation.Events.MILLI;
import static org.mfsha.moosefs.simulation.Events.SECOND;

import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import org.mfsha.moosefs.simulation.Application.Kind;

/**
 * A sequence of faults that random runs rarely produce. The first script has the seeds -100 to -1, the second -200 to
 * -101, and so on. The seed varies the timing. Three mounts have one file open, which is on two chunkservers.
 */
enum Script {
    /** A chunkserver misses a write, and returns while the other one is absent. */
    OUTDATED_COPY {
        @Override
        void start(Simulation simulation, List<OpenFile> files) {
            simulation.ledger.expectErrors();
            files.getFirst().write(0);
            simulation.during(SECOND, () -> simulation.chunkservers.getFirst().fail(20 * SECOND, false));
            simulation.during(13 * SECOND, () -> files.getFirst().write(0));
            simulation.during(15 * SECOND, () -> {
                simulation.chunkservers.getLast().fail(400 * SECOND, false);
                files.getFirst().write(1);
                simulation.events.after(10 * MILLI, simulation::crash);
            });
        }
    },

    /** An append is stalled on a frozen chunkserver at the crash, with asynchronous replication. */
    STALLED_APPEND {
        @Override
        void start(Simulation simulation, List<OpenFile> files) {
            simulation.ledger.expectErrors();
            simulation.add(Kind.APPENDER, files.getFirst(), 0);
            simulation.during(SECOND, () -> simulation.chunkservers.getFirst().fail(50 * SECOND, true));
            simulation.during(2 * SECOND, simulation::crash);
            simulation.add(Kind.APPENDER, files.getLast(), 3 * SECOND);
        }
    },

    /** A late mount writes its buffered append, and a direct mount gets the same offset just then. */
    APPEND_DURING_LATE_WRITE {
        @Override
        void start(Simulation simulation, List<OpenFile> files) {
            files.getFirst().append(() -> {
                files.getFirst().mount.cutOff(40 * SECOND);
                simulation.crash();
                simulation.during(60 * SECOND, () -> {});
                Runnable append = () -> files.getLast().append(() -> {});
                simulation.afterNext(
                        "WRITE", () -> files.getLast().mount.after(simulation.events.oneOf(0, 30 * MILLI), append));
            });
        }
    },

    /** A late mount ends a write to a chunk that only a snapshot has by now, sometimes after a second crash. */
    LATE_END {
        @Override
        void start(Simulation simulation, List<OpenFile> files) {
            files.getFirst().write(0);
            simulation.during(50 * MILLI, () -> {
                files.getFirst().mount.cutOff(122 * SECOND);
                simulation.crash();
            });
            simulation.add(Kind.BACKUP, files.get(1), 90 * SECOND);
            files.get(1).mount.after(100 * SECOND, () -> files.get(1).write(0));
            simulation.add(Kind.READER, files.getLast(), 101 * SECOND);
            simulation.during(120 * SECOND, () -> simulation.master().log(0, "ACCESS(1)", _ -> {}));
            if (simulation.events.percent(50)) {
                simulation.during(121 * SECOND, simulation::crash);
            }
            simulation.during(140 * SECOND, () -> {});
        }
    },

    /** A snapshot is made and read while a write from before the crash continues. */
    SNAPSHOT_DURING_WRITE {
        @Override
        void start(Simulation simulation, List<OpenFile> files) {
            writeAllCells(files.getFirst(), 0);
            for (long time = SECOND / 2; time < 8 * SECOND; time += 50 * MILLI) {
                writeAllCells(files.getFirst(), time);
            }
            simulation.during(SECOND, simulation::crash);
            simulation.add(Kind.BACKUP, files.get(1), 2 * SECOND);
        }
    },

    /** The file is overwritten after the handover, while its reader is absent. */
    LATE_READER {
        @Override
        void start(Simulation simulation, List<OpenFile> files) {
            writeAllCells(files.getFirst(), 0);
            simulation.add(Kind.READER, files.getLast(), SECOND / 2);
            simulation.during(2 * SECOND, () -> crashAndCutOff(simulation, files.getLast().mount));
            writeAllCells(files.getFirst(), 25 * SECOND);
        }
    },

    /** An append after the handover overtakes that of an absent mount. */
    LATE_APPENDER {
        @Override
        void start(Simulation simulation, List<OpenFile> files) {
            files.getFirst().append(() -> crashAndCutOff(simulation, files.getFirst().mount));
            files.getLast().mount.after(25 * SECOND, () -> files.getLast().append(() -> {}));
        }
    },

    /** The file is shortened and extended again while its reader sleeps between two attempts to reconnect. */
    TRUNCATIONS {
        @Override
        void start(Simulation simulation, List<OpenFile> files) {
            OpenFile file = files.getFirst();
            writeAllCells(file, 0);
            simulation.add(Kind.READER, files.getLast(), SECOND / 2);
            simulation.during(19 * SECOND, () -> simulation.master().log(0, "ACCESS(1)", _ -> {}));
            simulation.during(20 * SECOND, () -> {
                files.getLast().mount.cutOff(SECOND);
                simulation.crash();
                file.truncate(1, () -> file.truncate(Application.CELLS, () -> {}));
            });
        }
    },

    /** A mount with a buffered append returns within its time to reconnect, while another one appends. */
    SLOW_APPENDER {
        @Override
        void start(Simulation simulation, List<OpenFile> files) {
            files.getFirst().append(() -> {
                files.getFirst().mount.cutOff(8 * SECOND);
                simulation.crash();
                simulation.add(Kind.APPENDER, files.getLast(), 7 * SECOND);
            });
        }
    },

    /** A late mount resends the removal of a name that the others have created again. */
    LATE_REMOVAL {
        @Override
        void start(Simulation simulation, List<OpenFile> files) {
            simulation.names = Optional.of(new SharedNames(simulation));
            simulation.afterNext("UNLINK(7,S", () -> crashAndCutOff(simulation, files.get(1).mount));
        }
    },

    /** The file is shortened after the handover, while a reader that never calls {@code stat} is absent. */
    LATE_TRUNCATION {
        @Override
        void start(Simulation simulation, List<OpenFile> files) {
            files.getLast().callsStat = false;
            writeAllCells(files.getFirst(), 0);
            simulation.add(Kind.READER, files.getLast(), SECOND / 2);
            simulation.during(2 * SECOND, () -> crashAndCutOff(simulation, files.getLast().mount));
            files.getFirst().mount.after(25 * SECOND, () -> files.getFirst().truncate(1, () -> {}));
        }
    },

    /** A mount uses a file alone, and applies the proxy's invalidations up to 30 s late. */
    SLOW_INVALIDATIONS {
        @Override
        void start(Simulation simulation, List<OpenFile> files) {
            Mount mount = files.getFirst().mount;
            simulation.add(Kind.OWNER, files.getFirst(), 0);
            mount.onReconnection.add(() -> mount.stallNotifications(simulation.events.between(0, 30 * SECOND)));
            simulation.during(
                    3 * SECOND,
                    simulation.events.percent(50) ? simulation::crash : () -> crashAndCutOff(simulation, mount));
        }
    },

    /** The same with MooseFS 3, whose invalidations have no range. */
    SLOW_INVALIDATIONS_OF_VERSION_3 {
        @Override
        void start(Simulation simulation, List<OpenFile> files) {
            SLOW_INVALIDATIONS.start(simulation, files);
        }
    },

    /** A removal that has no reply record is resent after another mount has created the name again. */
    RESENT_REMOVAL {
        @Override
        void start(Simulation simulation, List<OpenFile> files) {
            Mount consumer = files.getLast().mount;
            simulation.inbox = Optional.of(new Inbox(simulation, files.getFirst().mount, consumer));
            simulation.afterNext("UNLINK", () -> {
                consumer.cutOff(3 * SECOND);
                simulation.crash();
            });
        }
    },

    /** A snapshot overtakes the write that takes over the lock of a writer which a frozen chunkserver has stalled. */
    SNAPSHOT_BEFORE_FENCING {
        @Override
        void start(Simulation simulation, List<OpenFile> files) {
            simulation.ledger.expectErrors();
            writeAllCells(files.getFirst(), 0);
            OpenFile owner = files.getFirst();
            simulation.during(20 * SECOND, () -> {
                for (long time = 0; time < 5 * SECOND / 2; time += 50 * MILLI) {
                    owner.mount.after(time, () -> owner.write(0));
                }
                simulation.during(100 * MILLI, simulation::crash);
                simulation.during(
                        12 * SECOND / 5,
                        () -> simulation.chunkservers.getFirst().fail(SECOND, true));
                files.get(1).mount.after(5 * SECOND / 2, () -> files.get(1).write(1));
                simulation.addRacingBackup(files.getLast(), 10 * SECOND);
            });
        }
    },

    /** A takeover undoes the duplication of a chunk whose only copy is silent, and its writer returns late. */
    LATE_WRITER_OF_UNDONE_CHUNK {
        @Override
        void start(Simulation simulation, List<OpenFile> files) {
            simulation.ledger.expectErrors();
            writeAllCells(files.getFirst(), 0);
            simulation.add(Kind.BACKUP, files.getLast(), SECOND);
            simulation.during(20 * SECOND, () -> files.getFirst().write(0));
            simulation.during(20 * SECOND + 50 * MILLI, () -> {
                simulation.chunkservers.stream()
                        .filter(server -> !server.copies.isEmpty())
                        .forEach(server -> server.fail(5 * SECOND, true));
                crashAndCutOff(simulation, files.getFirst().mount);
            });
        }
    },

    /** Fast overwrites are followed by an append that keeps failing. Its mount appends again after the crash. */
    FAILING_APPEND {
        @Override
        void start(Simulation simulation, List<OpenFile> files) {
            simulation.ledger.expectErrors();
            OpenFile journal = simulation.openNewFile(files.getFirst().mount);
            for (long time = 0; time < SECOND; time += 50 * MILLI) {
                journal.mount.after(time, () -> {
                    journal.write(0);
                    journal.flush(() -> {});
                });
            }
            simulation.during(SECOND, () -> {
                simulation.chunkservers.forEach(server -> server.fail(15 * SECOND, false));
                journal.append(() -> {});
            });
            Runnable crash = () -> {
                simulation.crash();
                journal.append(() -> {});
            };
            simulation.during(
                    SECOND + simulation.events.between(0, 8 * SECOND),
                    () -> simulation.afterNext("UNLOCK", () -> simulation.during(10 * MILLI, crash)));
        }
    },

    /** New exports disconnect all mounts, during or after a recovery. The writer returns before the others. */
    CHANGED_EXPORTS {
        @Override
        void start(Simulation simulation, List<OpenFile> files) {
            Events events = simulation.events;
            writeAllCells(files.getFirst(), 0);
            simulation.during(SECOND, simulation::crash);
            long reloadAt = events.oneOf(2 * SECOND + events.between(0, 3 * SECOND), 30 * SECOND);
            simulation.add(Kind.READER, files.getLast(), SECOND / 2);
            simulation.add(Kind.WRITER, files.getFirst(), reloadAt - SECOND);
            simulation.add(Kind.WRITER, files.get(1), reloadAt - SECOND);
            simulation.during(reloadAt, () -> {
                files.get(1).mount.cutOff(events.between(0, 2 * SECOND));
                files.getLast().mount.cutOff(events.between(SECOND, 6 * SECOND));
                simulation.master().reloadExports();
            });
        }
    };

    static final int SEEDS = 100;

    static Optional<Script> of(long seed) {
        return seed < 0 ? Optional.of(values()[(int) ((-seed - 1) / SEEDS)]) : Optional.empty();
    }

    /** Returns the lowest of this script's {@link #SEEDS}. */
    long firstSeed() {
        return -(List.of(values()).indexOf(this) + 1L) * SEEDS;
    }

    Settings settings() {
        // Their truncations must remove whole chunks.
        boolean shortChunks =
                this == LATE_TRUNCATION || this == SLOW_INVALIDATIONS || this == SLOW_INVALIDATIONS_OF_VERSION_3;
        int major = this == SLOW_INVALIDATIONS_OF_VERSION_3 ? 3 : 4;
        int cells = shortChunks ? 2 : 1_024;
        int goal = this == LATE_WRITER_OF_UNDONE_CHUNK ? 1 : 2;
        return new Settings(
                major, this != STALLED_APPEND, 3, 2, goal, cells, 0, 0, MILLI, MILLI, MILLI, MILLI, SECOND, SECOND);
    }

    /** @param files the file in each mount */
    abstract void start(Simulation simulation, List<OpenFile> files);

    private static void writeAllCells(OpenFile file, long delay) {
        file.mount.after(delay, () -> IntStream.range(0, Application.CELLS).forEach(file::write));
    }

    /** The mount returns after a minute. In half of the runs, that is during the recovery from a second crash. */
    private static void crashAndCutOff(Simulation simulation, Mount mount) {
        mount.cutOff(60 * SECOND);
        simulation.crash();
        simulation.during(58 * SECOND, () -> simulation.master().log(0, "ACCESS(1)", _ -> {}));
        if (simulation.events.percent(50)) {
            simulation.during(59 * SECOND, simulation::crash);
        }
        simulation.during(75 * SECOND, () -> {});
    }
}
