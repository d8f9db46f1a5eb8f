package org.mfsha.moosefs.simulation;

import static org.mfsha.moosefs.simulation.Events.MILLI;
import static org.mfsha.moosefs.simulation.Events.SECOND;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/** A chunkserver (hddspacemgr.c, masterconn.c). A chunk consists of cells, each of which holds one number. */
final class Chunkserver {
    static final class Copy {
        final TreeMap<Integer, Long> cells = new TreeMap<>();
        int version;

        Copy(int version, Map<Integer, Long> cells) {
            this.version = version;
            this.cells.putAll(cells);
        }
    }

    final int number;
    final Map<Long, Copy> copies = new TreeMap<>();

    /** When this chunkserver last failed; its first start does not count. */
    long failedAt = -1;

    long returnsAt;

    private final Simulation simulation;
    private final Events events;
    private final List<Runnable> backlog = new ArrayList<>();
    private boolean silent;
    private boolean frozen;

    Chunkserver(Simulation simulation, int number) {
        this.simulation = simulation;
        this.events = simulation.events;
        this.number = number;
    }

    boolean isSilent() {
        return silent;
    }

    boolean hasLostHost() {
        return silent && !frozen;
    }

    /** Returns the copy if it has this version. Version 0 matches any (hdd_open). */
    Optional<Copy> open(long chunkId, int version) {
        return Optional.ofNullable(copies.get(chunkId)).filter(copy -> version == 0 || copy.version == version);
    }

    /** Handles a message after its transmission. */
    void send(Runnable handler) {
        send(handler, () -> {});
    }

    /** @param ifSilent runs if the message is not handled on its arrival */
    void send(Runnable handler, Runnable ifSilent) {
        events.after(simulation.latency(), () -> {
            if (silent) {
                backlog.add(handler);
                ifSilent.run();
            } else {
                handler.run();
            }
        });
    }

    /** @param frozen whether the process continues afterwards; otherwise its host reboots, and messages are lost */
    void fail(long duration, boolean frozen) {
        if (silent) {
            return;
        }
        events.trace(0, () -> this + (frozen ? " freezes" : " loses its host") + " for " + duration / MILLI + " ms");
        silent = true;
        this.frozen = frozen;
        failedAt = events.now();
        returnsAt = failedAt + duration;
        Master master = simulation.master();
        // MASTER_TIMEOUT, or a reset from the rebooted host.
        if (!frozen || duration > 10 * SECOND) {
            events.after(Math.min(duration, 10 * SECOND), () -> master.disconnect(this));
        }
        simulation.during(duration, () -> {
            events.trace(0, () -> this + " is back");
            silent = false;
            if (frozen) {
                List.copyOf(backlog).forEach(Runnable::run);
            }
            backlog.clear();
            reconnect();
        });
    }

    /** Connects within MASTER_RECONNECTION_DELAY, if there is a master that it is not connected to. */
    void reconnect() {
        Master master = simulation.master();
        events.after(events.between(MILLI, simulation.settings.reconnectionDelay()), () -> {
            if (!silent) {
                master.connect(this);
            }
        });
    }

    String address() {
        return "10.0.0." + number;
    }

    @Override
    public String toString() {
        return "cs" + number;
    }
}
