package org.mfsha.moosefs.simulation;

import static org.mfsha.moosefs.simulation.Events.MILLI;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.LongConsumer;
import java.util.function.Supplier;
import org.mfsha.moosefs.recovery.appends.AppendRisks;
import org.mfsha.moosefs.takeover.commands.ChunkResolution;

/**
 * Records the results of applications, and checks each {@link Invariant} against them. It uses nothing of the policy
 * except its reports. Each exception is plain MooseFS's behaviour, or listed in docs/internals/rare-cases.md.
 */
final class Ledger {
    /** How long a cache invalidation may be under way: it is sent together with the writer's reply. */
    private static final long INVALIDATION_TIME = 60 * MILLI;

    /** How long the proxy may need to ask for the lengths of a late mount's files. */
    private static final long QUERY_TIME = 150 * MILLI;

    private static final Set<Invariant> CONTENT = Set.of(
            Invariant.WRITES_SURVIVE,
            Invariant.NO_STALE_READ,
            Invariant.NO_ERASED_CHUNK,
            Invariant.SNAPSHOTS_DO_NOT_CHANGE);

    /** A write or truncation of one cell. */
    static final class Change {
        final OpenFile file;
        final int cell;

        /** Unique for a write; 0 for a truncation. */
        final long value;

        long confirmedAt = Long.MAX_VALUE;

        /** Since when its mount holds the chunk's lock. */
        long lockedAt = Long.MAX_VALUE;

        long sleptAt;
        long wokeAt;
        boolean sleepsUncounted;

        /** Whether it was asleep at a takeover without a trace, so that its retries look like new writes. */
        boolean missed;

        boolean refused;
        boolean lostLock;
        boolean soleWriter;

        /** Whether another append got its offset while its mount was absent, so that the proxy must fail it. */
        boolean fenced;

        Change(OpenFile file, int cell, long value) {
            this.file = file;
            this.cell = cell;
            this.value = value;
        }

        /** The changelog shows the sleeps of a write that was never refused, and that no other mount interrupted. */
        boolean isVisibleInChangelog() {
            return !refused && soleWriter;
        }

        @Override
        public String toString() {
            return "value " + value + " in cell " + cell + " of inode " + file.inode;
        }
    }

    private record Cell(int inode, int cell) {}

    private final Simulation simulation;
    private final Events events;
    private final Map<Integer, TreeMap<Integer, List<Change>>> changes = new TreeMap<>();
    private final Map<Cell, Long> snapshotReads = new HashMap<>();
    private final Map<Integer, Integer> snapshotSources = new HashMap<>();
    private final Set<Integer> exemptFiles = new HashSet<>();
    private final Set<Integer> splitVersions = new HashSet<>();
    private final Set<Long> duplicates = new HashSet<>();
    private final Set<Integer> appended = new HashSet<>();
    private final Set<Cell> overwritten = new HashSet<>();
    private final Set<Cell> torn = new HashSet<>();
    private final Set<Long> reportedInodes = new HashSet<>();
    private final Set<Long> reportedChunks = new HashSet<>();
    private final Set<Long> reportedSessions = new HashSet<>();
    private final Map<Integer, Long> releasedAt = new HashMap<>();
    private final Map<Integer, Long> releasedSinceTakeoverAt = new HashMap<>();
    private final Map<Integer, Long> truncatedAt = new HashMap<>();
    private final Map<OpenFile, Long> overtakenAt = new HashMap<>();
    private final Map<Mount, Long> leftAt = new HashMap<>();
    private final Set<OpenFile> truncatedAway = new HashSet<>();
    private boolean errorsExpected;
    private long lastValue;

    Ledger(Simulation simulation) {
        this.simulation = simulation;
        this.events = simulation.events;
    }

    void require(boolean condition, Invariant invariant, int inode, Supplier<String> detail) {
        if (condition || !simulation.checks(invariant)) {
            return;
        }
        if (splitVersions.contains(inode) && simulation.hasChunkserverFailed() && CONTENT.contains(invariant)) {
            exempt(inode, "only an absent chunkserver executed an interrupted version change");
        }
        if (!exemptFiles.contains(inode)) {
            throw new Invariant.Violation(invariant, inode, detail.get());
        }
    }

    /** Stops checking a file, because a documented exception has made its content unpredictable. */
    void exempt(int inode, String reason) {
        if (exemptFiles.add(inode)) {
            events.trace(inode, () -> "inode " + inode + " is exempt: " + reason);
            simulation.count("files exempt: " + reason);
        }
    }

    /** Records a fault with which plain MooseFS also returns errors. */
    void expectErrors() {
        errorsExpected = true;
    }

    void reported(AppendRisks risks) {
        reportedInodes.addAll(risks.inodes());
        reportedSessions.addAll(risks.absentSessions());
        for (Mount mount : leftAt.keySet()) {
            require(
                    !mount.isDead()
                            || mount.registeredAt > Events.SECOND
                            || !risks.absentSessions().contains(mount.session),
                    Invariant.NO_FALSE_WARNING,
                    0,
                    () -> mount + " is reported, although it had left");
        }
    }

    /** Records that a mount loses its connection before the first takeover. */
    void left(Mount mount) {
        leftAt.put(mount, events.now());
    }

    /** Forgets the departures that are too close to the outage. The changelog has whole seconds. */
    void masterStopped(Set<Long> connected, long outageStart) {
        leftAt.values().removeIf(time -> connected.isEmpty() || outageStart - time <= 2 * Events.SECOND);
    }

    /**
     * Records an operation that a takeover could not verify. The report excuses a missing chunk only for a reason.
     *
     * @param anySilent whether a chunkserver did not answer
     * @param canRollBack whether another one did, and the changelog has all acknowledged entries
     */
    void reported(ChunkResolution.Unverified unverified, boolean anySilent, boolean canRollBack) {
        simulation.count("unverified chunk operations");
        events.trace(0, () -> "unverified: " + unverified);
        long chunk = unverified.operation().chunk();
        if (anySilent && !(canRollBack && duplicates.contains(chunk))) {
            reportedChunks.add(chunk);
        }
        expectErrors();
    }

    private List<Change> history(int inode, int cell) {
        return changes.computeIfAbsent(inode, _ -> new TreeMap<>()).computeIfAbsent(cell, _ -> new ArrayList<>());
    }

    private Change add(OpenFile file, int cell, long value) {
        var change = new Change(file, cell, value);
        history(file.inode, cell).add(change);
        return change;
    }

    Change write(OpenFile file, int cell) {
        return add(file, cell, ++lastValue);
    }

    /**
     * Records that a write sleeps after a failure. The proxy cannot count the failures under an earlier master until it
     * has seen one sleep after an evident failure.
     *
     * @param evident whether the master's reply or the end of the write shows the failure. An end does not with MooseFS
     *     3, or after another mount has extended the file
     */
    void sleeps(Change change, int failures, long failingSince, boolean evident) {
        long takeoverAt = simulation.master().startedAt;
        boolean counted = change.sleptAt > takeoverAt
                && simulation.settings.major() == 4
                && (evident || failingSince > takeoverAt);
        change.missed |= change.sleptAt < takeoverAt && takeoverAt < change.wokeAt && !change.isVisibleInChangelog();
        change.sleptAt = events.now();
        change.soleWriter = simulation.mounts.stream()
                        .filter(mount -> mount.hasOpen(change.file.inode))
                        .count()
                == 1;
        change.wokeAt = failures <= 2 ? 0 : events.now() + Mount.backoff(failures) + simulation.settings.oversleep();
        change.sleepsUncounted = failures > 2 && !counted;
    }

    /** An absent mount's write may fail from the moment of a reservation, even before its reply has arrived. */
    void reserved(Mount appender, int inode) {
        simulation.mounts.stream()
                .filter(mount -> !mount.equals(appender) && isAbsent(mount) && mount.hasOpen(inode))
                .forEach(mount -> overtakenAt.putIfAbsent(mount.files.get(inode), events.now()));
    }

    /** Two appends with the same offset overwrite each other, in either order. */
    Change append(OpenFile file, int cell) {
        simulation.count("appends");
        appended.add(file.inode);
        for (Change earlier : history(file.inode, cell)) {
            Optional<String> excuse = excuseForOverwriting(earlier);
            require(
                    excuse.isPresent(),
                    Invariant.APPENDS_SURVIVE,
                    file.inode,
                    () -> file.mount + " overwrites " + earlier + ", which " + earlier.file.mount + " appended");
            earlier.fenced |= isAbsent(earlier.file.mount) && !earlier.sleepsUncounted && !earlier.missed;
            if (!earlier.fenced) {
                overwritten.add(new Cell(file.inode, cell));
            }
            excuse.ifPresent(reason -> simulation.count("appends overwritten: " + reason));
        }
        return add(file, cell, ++lastValue);
    }

    private boolean isAbsent(Mount mount) {
        return mount.wasCutOff() && (mount.registeredAt < simulation.master().startedAt || isRecoveringLate(mount));
    }

    private boolean isRecoveringLate(Mount mount) {
        return simulation
                .leader()
                .filter(leader -> leader.isRecoveringLate(mount))
                .isPresent();
    }

    /** The next leader does not know of a first append after the last report of the absent mounts. */
    private void endFences(OpenFile file) {
        changes.getOrDefault(file.inode, new TreeMap<>()).values().stream()
                .flatMap(List::stream)
                .filter(change -> change.fenced && change.file.equals(file) && !file.hasFailed())
                .forEach(change -> {
                    change.fenced = false;
                    overwritten.add(new Cell(file.inode, change.cell));
                });
    }

    /** Checks a mount 5 s after a takeover that was quick, and the only fault except for another mount's absence. */
    void checkResponsive(Mount mount, Master master, long takeoverAt) {
        boolean undisturbed = master.acceptsRequests()
                && master.startedAt - takeoverAt < 2 * Events.SECOND
                && !master.hasHeldReplies()
                && !mount.wasCutOff()
                && !mount.isDead()
                && !simulation.hasChunkserverFailed()
                && !master.chunks.isRegistering()
                && simulation.settings.reconnectionDelay() == Events.SECOND
                && simulation.settings.registrationTime() < Events.SECOND;
        require(
                !undisturbed || !mount.isBlocked(),
                Invariant.MOUNTS_STAY_RESPONSIVE,
                0,
                () -> "all threads of " + mount + " wait: "
                        + simulation.leader().map(Leader::waitingFor));
    }

    boolean isAppended(int inode) {
        return appended.contains(inode);
    }

    private Optional<String> excuseForOverwriting(Change append) {
        if (append.confirmedAt != Long.MAX_VALUE) {
            return Optional.empty();
        }
        Mount victim = append.file.mount;
        int inode = append.file.inode;
        if (victim.isDead() || append.file.hasFailed()) {
            return Optional.of("its mount died or got an error");
        }
        if (append.fenced
                || (isAbsent(victim)
                        && simulation
                                .leader()
                                .filter(leader -> leader.hasStoppedAwaiting(victim))
                                .isPresent())) {
            return Optional.of("its mount must get an error");
        }
        if (isAbsent(victim)
                && simulation
                        .leader()
                        .filter(leader -> leader.hasDeparted(victim))
                        .isPresent()) {
            return Optional.of("its mount had left before the takeover");
        }
        simulation.leader().ifPresent(leader -> reported(leader.risks()));
        // A report does not excuse giving up on a write that is stalled on an absent chunkserver.
        boolean mayTimeOut =
                victim.wasCutOff() || (!simulation.settings.synchronous() && !simulation.hasChunkserverFailed());
        if (mayTimeOut && (reportedInodes.contains((long) inode) || reportedSessions.contains(victim.session))) {
            return Optional.of("reported");
        }
        long takeoverAt = simulation.master().startedAt;
        if (append.sleptAt < takeoverAt
                ? takeoverAt < append.wokeAt && !append.isVisibleInChangelog()
                : append.sleepsUncounted || append.missed) {
            return Optional.of("its write had failed repeatedly");
        }
        return hasLostLock(append)
                ? Optional.of("its stalled write lost its lock before the last takeover")
                : Optional.empty();
    }

    private boolean hasLostLock(Change change) {
        return change.lostLock || change.lockedAt < releasedAt.getOrDefault(change.file.inode, Long.MIN_VALUE);
    }

    /** Records that a write has ended without storing the change. */
    void deferred(Change change) {
        change.lostLock = hasLostLock(change);
        change.lockedAt = Long.MAX_VALUE;
    }

    /** Returns the action that confirms the truncation. */
    Runnable truncate(OpenFile file, int cells) {
        List<Change> removed = new ArrayList<>();
        for (int cell = cells; cell < Application.CELLS; cell++) {
            removed.add(add(file, cell, 0));
        }
        return () -> removed.forEach(change -> change.confirmedAt = events.now());
    }

    /** Records that the proxy has unlocked a chunk of the file, or given its lock to another writer. */
    void lockReleased(int inode) {
        releasedSinceTakeoverAt.put(inode, events.now());
    }

    void truncationExecuted(int inode) {
        simulation.count("truncations");
        truncatedAt.put(inode, events.now());
    }

    /** Records that fsync would now return. */
    void confirm(Change change) {
        require(
                !change.fenced,
                Invariant.APPENDS_SURVIVE,
                change.file.inode,
                () -> change.file.mount + " gets no error for " + change + ", whose offset another append has");
        change.confirmedAt = events.now();
        int inode = change.file.inode;
        Metadata metadata = simulation.master().metadata;
        long id = metadata.chunkAt(inode, change.cell / simulation.settings.cellsPerChunk());
        if (id != 0) {
            copies(id, metadata.chunk(id).version)
                    .forEach(cells -> verifyCell(inode, change.cell, cells, Invariant.WRITES_SURVIVE));
        }
    }

    /**
     * Finds the commands that the crash has interrupted. A chunkserver that alone has executed a lost one can return
     * with the version that the next master assigns to the other copies.
     */
    void masterStarted(Metadata metadata) {
        releasedAt.putAll(releasedSinceTakeoverAt);
        overtakenAt.forEach((file, time) -> {
            if (time >= simulation.fetchedAt) {
                endFences(file);
            }
        });
        metadata.files.forEach((inode, file) -> file.chunks.values().forEach(id -> {
            int version = metadata.chunk(id).version;
            if (!copies(id, version).isEmpty() && !copies(id, version + 1).isEmpty()) {
                splitVersions.add(inode);
            }
            int source = snapshotSources.getOrDefault(inode, inode);
            if (copies(id, 0).isEmpty() && reportedChunks.contains(id)) {
                if (duplicates.contains(id)) {
                    exempt(source, "a lost duplication could not be verified");
                }
            } else {
                require(
                        !copies(id, 0).isEmpty(),
                        Invariant.CHUNKS_EXIST,
                        source,
                        () -> "chunk " + id + " of inode " + inode + " is on no chunkserver");
                require(
                        simulation.hasChunkserverFailed()
                                || simulation.hasLostEntries()
                                || reportedChunks.contains(id)
                                || !copies(id, version).isEmpty(),
                        Invariant.VERSIONS_EXIST,
                        source,
                        () -> "no chunkserver has version " + version + " of chunk " + id + " of inode " + inode);
            }
        }));
    }

    /** Records that mfsmaster itself has undone a logged version change, which an absent chunkserver may have. */
    void versionLowered(Metadata metadata, long chunkId, int outdatedCopies) {
        if (!copies(chunkId, metadata.chunk(chunkId).version).isEmpty()) {
            metadata.files.forEach((inode, file) -> {
                if (file.chunks.containsValue(chunkId)) {
                    require(
                            outdatedCopies >= simulation.settings.goal(),
                            Invariant.NO_REVERTED_CHUNK,
                            inode,
                            () -> "mfsmaster has accepted an outdated copy of chunk " + chunkId);
                    splitVersions.add(inode);
                }
            });
        }
    }

    /** Empties the caches of a mount that has missed a truncation, and returns before the handover. */
    void reconnected(Mount mount, Connection connection) {
        long lateness = events.now() - connection.master.startedAt;
        for (OpenFile file : mount.files.values()) {
            long truncation = truncatedAt.getOrDefault(file.inode, Long.MIN_VALUE);
            if (!isRecoveringLate(mount)
                    && truncation > mount.lostMasterAt - INVALIDATION_TIME
                    && (truncation < connection.master.startedAt || lateness >= 2_400 * MILLI)) {
                file.dropCaches();
            }
        }
    }

    /**
     * Returns the check for the value that a read returns. A mount without a master reads its caches unchecked. So does
     * one that has just reconnected, unless it has taken a file lock.
     */
    LongConsumer startRead(OpenFile file, int cell, boolean locked) {
        long confirmedBy = events.now() - INVALIDATION_TIME - (simulation.hasLateMounts ? Mount.INVALIDATION_LAG : 0);
        long refreshedAt = file.mount.registeredAt + (file.mount.wasCutOff() ? QUERY_TIME : 0);
        // This model holds replies behind the proxy, where a grant catches up with the invalidations.
        boolean waited = locked && !simulation.master().hasHeldReplies();
        boolean informed = file.mount.isConnected() && (waited || refreshedAt < confirmedBy);
        return value -> {
            simulation.count(locked ? "reads under a lock" : "reads");
            require(
                    !informed || isCurrent(history(file.inode, cell), value, confirmedBy),
                    Invariant.NO_STALE_READ,
                    file.inode,
                    () -> file.mount + " reads " + value + " from cell " + cell + " of inode " + file.inode);
        };
    }

    /** Returns whether the value is that of the last change that was confirmed by the given time, or of a later one. */
    private static boolean isCurrent(List<Change> history, long value, long confirmedBy) {
        for (Change change : history.reversed()) {
            if (change.value == value) {
                return true;
            }
            if (change.confirmedAt <= confirmedBy) {
                return false;
            }
        }
        return value == 0;
    }

    void snapshotMade(int copy, int source) {
        simulation.count("snapshots");
        snapshotSources.put(copy, source);
    }

    /** A write that stops within its chain leaves copies with the same version and different data. */
    void copiesDiffer(Change change) {
        torn.add(new Cell(change.file.inode, change.cell));
    }

    void snapshotRead(int inode, int cell, long value) {
        int source = snapshotSources.getOrDefault(inode, inode);
        long first = snapshotReads.computeIfAbsent(new Cell(inode, cell), _ -> value);
        require(
                first == value || torn.contains(new Cell(source, cell)),
                Invariant.SNAPSHOTS_DO_NOT_CHANGE,
                source,
                () -> "cell " + cell + " of snapshot " + inode + " has changed from " + first + " to " + value);
    }

    void chunkDuplicated(long newId) {
        duplicates.add(newId);
    }

    void chunkCreated(int inode, int copies) {
        long running = simulation.chunkservers.stream()
                .filter(server -> server.failedAt < 0)
                .count();
        // One that was counted may have failed since, while another has yet to reconnect.
        long failedSinceTakeover = simulation.chunkservers.stream()
                .filter(server -> server.failedAt > simulation.master().startedAt)
                .count();
        require(
                copies >= Math.min(running, simulation.settings.goal() - failedSinceTakeover),
                Invariant.TWO_COPIES,
                inode,
                () -> "a chunk of inode " + inode + " is created with " + copies + " copy");
    }

    /**
     * Checks a repair before it takes effect.
     *
     * @param version the version that becomes valid; 0 if the chunk is erased
     * @param byOperator an operator who repairs a file accepts the loss of what a failed chunkserver holds
     */
    void repairing(int inode, int index, long chunkId, int version, boolean byOperator) {
        simulation.count("chunks repaired or erased");
        if (byOperator && simulation.hasChunkserverFailed()) {
            exempt(inode, "repaired by an operator after a chunkserver failed");
        }
        List<Map<Integer, Long>> contents = version == 0 ? List.of(Map.of()) : copies(chunkId, version);
        contents.forEach(cells -> verify(inode, index, cells, Invariant.NO_ERASED_CHUNK));
    }

    private List<Map<Integer, Long>> copies(long chunkId, int version) {
        return simulation.chunkservers.stream()
                .flatMap(server -> server.open(chunkId, version).stream())
                .<Map<Integer, Long>>map(copy -> copy.cells)
                .toList();
    }

    private void verify(int inode, int index, Map<Integer, Long> cells, Invariant invariant) {
        int size = simulation.settings.cellsPerChunk();
        changes.getOrDefault(inode, new TreeMap<>())
                .subMap(index * size, (index + 1) * size)
                .keySet()
                .forEach(cell -> verifyCell(inode, cell, cells, invariant));
    }

    private void verifyCell(int inode, int cell, Map<Integer, Long> cells, Invariant invariant) {
        long value = cells.getOrDefault(cell % simulation.settings.cellsPerChunk(), 0L);
        List<Change> history = history(inode, cell);
        require(
                isCurrent(history, value, events.now()) || overwritten.contains(new Cell(inode, cell)),
                invariant,
                inode,
                () -> "a copy holds " + value + " instead of " + history.getLast());
    }

    /** Permits the error of a late mount's write whose chunk a truncation has removed from the file. */
    void endFailed(OpenFile file, int index, long chunkId, long lockedAt) {
        if (file.mount.wasCutOff()
                && truncatedAt.getOrDefault(file.inode, Long.MIN_VALUE) > lockedAt
                && simulation.master().metadata.chunkAt(file.inode, index) != chunkId) {
            truncatedAway.add(file);
        }
    }

    void failed(OpenFile file, String operation) {
        simulation.count("errors");
        require(
                errorsExpected || overtakenAt.containsKey(file) || truncatedAway.contains(file),
                Invariant.NO_ERROR,
                snapshotSources.getOrDefault(file.inode, file.inode),
                () -> file.mount + " reports an error for " + operation + " of inode " + file.inode);
    }

    /** Checks the chunkservers' disks against everything that was confirmed. */
    void verifyDisks(Metadata metadata) {
        int size = simulation.settings.cellsPerChunk();
        changes.forEach((inode, cells) -> {
            long length = metadata.file(inode).length / simulation.settings.cellBytes();
            for (int index = 0; index * size <= cells.lastKey(); index++) {
                long id = metadata.chunkAt(inode, index);
                int visible = (int) Math.max(0, length - (long) index * size);
                for (Map<Integer, Long> copy : id == 0 ? List.of(Map.<Integer, Long>of()) : bestCopies(id, metadata)) {
                    verify(inode, index, new TreeMap<>(copy).headMap(visible), Invariant.WRITES_SURVIVE);
                }
            }
        });
    }

    /** Without a valid copy, mfsmaster's chunk loop or an operator will accept the highest version. */
    private List<Map<Integer, Long>> bestCopies(long id, Metadata metadata) {
        List<Map<Integer, Long>> valid = copies(id, metadata.chunk(id).version);
        int best = simulation.chunkservers.stream()
                .flatMap(server -> server.open(id, 0).stream())
                .mapToInt(copy -> copy.version)
                .max()
                .orElse(0);
        return !valid.isEmpty() ? valid : best == 0 ? List.of(Map.of()) : copies(id, best);
    }
}
