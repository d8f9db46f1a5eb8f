package org.mfsha.moosefs.simulation;

import static org.mfsha.moosefs.simulation.Events.MILLI;
import static org.mfsha.moosefs.simulation.Events.SECOND;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.mfsha.moosefs.simulation.Chunkserver.Copy;
import org.mfsha.moosefs.wire.ChunkProgress;

/** What one mfsmaster knows about the copies of its chunks, and its commands to chunkservers (chunks.c). */
final class Chunks {
    /** The unlogged state of a chunk. */
    private static final class State {
        /** The version of each registered copy. */
        final Map<Chunkserver, Integer> copies = new TreeMap<>(Comparator.comparingInt(server -> server.number));

        final Set<Chunkserver> busy = new LinkedHashSet<>();
        boolean needsNewVersion = true;
        boolean interrupted;
        Consumer<Boolean> completion = _ -> {};
    }

    /** Identifies one connection of a chunkserver. */
    private static final class Link {
        int unregistered;
    }

    private final Simulation simulation;
    private final Events events;
    private final Master master;
    private final Metadata metadata;
    private final int goal;
    private final Map<Long, State> states = new TreeMap<>();
    private final Map<Chunkserver, Link> links = new LinkedHashMap<>();
    private final Set<Chunkserver> cutOff = new LinkedHashSet<>();
    private long spaceKnownAt = Long.MAX_VALUE;
    private boolean replicating;

    /** The number of full chunkservers without chunks, which the leader has registered. */
    int placeholders;

    Chunks(Simulation simulation, Master master) {
        this.simulation = simulation;
        this.events = simulation.events;
        this.master = master;
        this.metadata = master.metadata;
        this.goal = simulation.settings.goal();
    }

    private State state(long id) {
        return states.computeIfAbsent(id, _ -> new State());
    }

    void connect(Chunkserver server) {
        var link = new Link();
        if (links.putIfAbsent(server, link) != null) {
            return;
        }
        events.trace(0, () -> server + " connects");
        spaceKnownAt = Math.min(spaceKnownAt, Math.ceilDiv(events.now(), SECOND) * SECOND);
        for (long id : server.copies.keySet()) {
            link.unregistered++;
            events.after(
                    events.between(0, simulation.settings.registrationTime()),
                    () -> send(server, () -> {
                        link.unregistered--;
                        register(server, id);
                    }));
        }
    }

    private void register(Chunkserver server, long id) {
        Copy copy = server.copies.get(id);
        if (copy != null
                && metadata.chunks.containsKey(id)
                && state(id).copies.putIfAbsent(server, copy.version) == null) {
            state(id).needsNewVersion = true;
        }
    }

    /** Runs the action when the chunkserver handles a message, unless the connection has ended by then. */
    private void send(Chunkserver server, Runnable action) {
        Link link = links.get(server);
        server.send(() -> {
            if (isOpen(server, link)) {
                action.run();
            }
        });
    }

    private boolean isOpen(Chunkserver server, @Nullable Link link) {
        return master.isAlive() && !cutOff.contains(server) && link != null && link.equals(links.get(server));
    }

    /** Loses all further commands to the chunkserver, and their results. Mounts and other nodes still reach it. */
    void cutOff(Chunkserver server) {
        events.trace(0, () -> "mfsmaster can no longer reach " + server);
        cutOff.add(server);
    }

    void disconnect(Chunkserver server) {
        if (links.remove(server) != null) {
            events.trace(0, () -> "mfsmaster drops " + server);
            new HashMap<>(states).forEach((id, state) -> {
                state.needsNewVersion |= state.copies.remove(server) != null;
                finish(id, server, false);
            });
        }
    }

    boolean isConnected(Chunkserver server) {
        return links.containsKey(server);
    }

    boolean isRegistering() {
        return links.values().stream().anyMatch(link -> link.unregistered > 0);
    }

    boolean hasSpace() {
        return events.now() >= spaceKnownAt;
    }

    boolean isBusy(long id) {
        return !state(id).busy.isEmpty();
    }

    boolean needsNewVersion(long id) {
        return state(id).needsNewVersion;
    }

    Map<Chunkserver, Integer> copies(long id) {
        return state(id).copies;
    }

    List<Chunkserver> validCopies(long id) {
        int version = metadata.chunk(id).version;
        List<Chunkserver> valid = new ArrayList<>();
        copies(id).forEach((server, found) -> {
            if (found == version) {
                valid.add(server);
            }
        });
        return valid;
    }

    /** Returns where a new chunk is created (chunk_creation_servers). */
    List<Chunkserver> creationServers() {
        return events.shuffled(List.copyOf(links.keySet())).subList(0, Math.min(goal, links.size()));
    }

    /** MATOCS_REGISTER_FIRST, which MooseFS 3 lacks. */
    void registerFirst(long id) {
        if (simulation.settings.major() == 4 && isRegistering()) {
            links.keySet().forEach(server -> send(server, () -> register(server, id)));
        }
    }

    /** Returns why the chunk cannot be changed now, or OK (chunk_prepare_to_modify). */
    int prepareToModify(long id) {
        if (isBusy(id)) {
            return Wire.CHUNKBUSY;
        }
        int valid = validCopies(id).size();
        if (valid < goal && isRegistering()) {
            registerFirst(id);
            return Wire.EAGAIN;
        }
        if (valid == 0) {
            return links.size() == simulation.chunkservers.size() && !isRegistering()
                    ? Wire.CHUNKLOST
                    : Wire.CSNOTPRESENT;
        }
        if (simulation.settings.major() == 4 && valid < Math.min(goal, links.size())) {
            return replicate(id) ? Wire.CHUNKBUSY : Wire.EAGAIN;
        }
        return Wire.OK;
    }

    /** Returns whether an unlock queues the chunk for repair instead of waking its waiters (chunk_unlock). */
    boolean isQueuedForRepair(long id) {
        return isRegistering()
                ? simulation.settings.major() == 4 || validCopies(id).size() < goal
                : validCopies(id).size() < Math.min(goal, links.size());
    }

    /**
     * Sends a command that gives the chunk its logged version.
     *
     * @param command changes a chunkserver's disk, and returns whether it succeeded
     * @param completion receives whether a valid copy remains (chunk_operation_status)
     */
    void command(long id, List<Chunkserver> servers, Predicate<Chunkserver> command, Consumer<Boolean> completion) {
        State state = state(id);
        state.completion = completion;
        state.interrupted = false;
        for (Chunkserver server : servers) {
            state.busy.add(server);
            state.copies.put(server, metadata.chunk(id).version);
            send(server, () -> {
                boolean succeeded = command.test(server);
                Link link = links.get(server);
                events.after(events.between(0, 3 * MILLI), () -> {
                    if (isOpen(server, link)) {
                        finish(id, server, succeeded);
                    }
                });
            });
        }
    }

    static boolean setVersion(Chunkserver server, long id, int version) {
        return server.open(id, version - 1).map(copy -> copy.version = version).isPresent();
    }

    private void finish(long id, Chunkserver server, boolean succeeded) {
        State state = state(id);
        if (!state.busy.remove(server)) {
            return;
        }
        if (!succeeded) {
            state.copies.computeIfPresent(server, (_, _) -> 0);
            state.interrupted = true;
        }
        List<Chunkserver> valid = validCopies(id);
        if (isBusy(id)) {
            return;
        }
        if (state.interrupted && !valid.isEmpty()) { // chunk_emergency_increase_version
            int version = metadata.chunk(id).version + 1;
            master.logVersion(id, version);
            command(id, valid, target -> setVersion(target, id, version), state.completion);
        } else {
            state.needsNewVersion = false;
            state.completion.accept(!valid.isEmpty());
            master.wakeWaiters(id);
        }
    }

    /** Starts to replace a missing or outdated copy, if that is possible. */
    boolean replicate(long id) {
        List<Chunkserver> valid = validCopies(id);
        if (!replicating || valid.isEmpty() || valid.size() >= goal || master.isLocked(id) || isBusy(id)) {
            return false;
        }
        List<Chunkserver> targets = links.keySet().stream()
                .filter(server -> !valid.contains(server) && links.get(server).unregistered == 0)
                .limit(1)
                .toList();
        int version = metadata.chunk(id).version;
        Chunkserver source = valid.getFirst();
        if (targets.isEmpty() || source.isSilent()) {
            return false;
        }
        command(
                id,
                targets,
                target -> source.open(id, version)
                        .map(copy -> new Copy(version, copy.cells))
                        .map(copy -> {
                            target.copies.put(id, copy);
                            return true;
                        })
                        .orElse(false),
                _ -> state(id).needsNewVersion = true);
        return true;
    }

    /** Ends REPLICATIONS_DELAY_INIT, and starts the loops that repair chunks. */
    void allowReplication() {
        replicating = true;
        repeat(
                0,
                2 * SECOND,
                () -> metadata.chunks.forEach((id, chunk) -> {
                    if (chunk.files > 0) {
                        boolean _ = replicate(id);
                    }
                }));
        repeat(events.between(30 * SECOND, 300 * SECOND), 300 * SECOND, this::loopOverChunks);
    }

    private void repeat(long delay, long interval, Runnable job) {
        events.after(delay, () -> {
            if (master.isAlive()) {
                job.run();
                repeat(interval, interval, job);
            }
        });
    }

    /**
     * Accepts a version that is off by one if enough copies are there (chunk_do_jobs). MooseFS 4 lowers the goal to the
     * number of connected chunkservers, including full ones.
     */
    private void loopOverChunks() {
        int enough = simulation.settings.major() == 4 ? Math.min(goal, links.size() + placeholders) : goal;
        metadata.chunks.forEach((id, chunk) -> {
            int best = bestVersion(id);
            if (validCopies(id).isEmpty()
                    && !isRegistering()
                    && copies(id).size() >= enough
                    && best > 0
                    && Math.abs(best - chunk.version) == 1
                    && !master.isLocked(id)) {
                if (best < chunk.version) {
                    simulation.ledger.versionLowered(metadata, id, copies(id).size());
                }
                master.logVersion(id, best);
                state(id).needsNewVersion = true;
            }
        });
    }

    /** Returns 0 if there is no readable copy. */
    int bestVersion(long id) {
        return copies(id).values().stream().mapToInt(version -> version).max().orElse(0);
    }

    /** Returns the counters of the chunk matrix. */
    ChunkProgress progress() {
        long expected = 0;
        long registered = 0;
        long missing = 0;
        int fewest = Integer.MAX_VALUE;
        for (var chunk : metadata.chunks.entrySet()) {
            if (chunk.getValue().files > 0) {
                expected += goal;
                int valid = validCopies(chunk.getKey()).size();
                registered += Math.min(goal, valid);
                missing += valid == 0 ? 1 : 0;
                fewest = valid > 0 && valid < goal ? Math.min(fewest, valid) : fewest;
            }
        }
        return new ChunkProgress(
                registered,
                expected,
                0,
                missing,
                isRegistering(),
                false,
                missing > 0 ? goal : 0,
                expected > 0 ? goal : 0,
                fewest,
                0,
                0);
    }
}
