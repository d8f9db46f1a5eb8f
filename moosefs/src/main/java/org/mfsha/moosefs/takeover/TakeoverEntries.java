package org.mfsha.moosefs.takeover;

import static org.mfsha.moosefs.files.ChangelogOperation.ACQUIRE;
import static org.mfsha.moosefs.files.ChangelogOperation.SESDISCONNECTED;
import static org.mfsha.moosefs.files.ChangelogOperation.UNLOCK;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.mfsha.moosefs.files.ChangelogEntry;
import org.mfsha.moosefs.files.MetadataException;
import org.mfsha.moosefs.files.MetadataFile;
import org.mfsha.moosefs.files.ParsedEntry;
import org.mfsha.moosefs.takeover.clients.ChangeHistory;
import org.mfsha.moosefs.takeover.clients.InheritedState;
import org.mfsha.moosefs.takeover.clients.InheritedState.OpenFile;
import org.mfsha.moosefs.takeover.clients.InheritedState.OpenWrite;
import org.mfsha.moosefs.takeover.clients.MountTracker;
import org.mfsha.moosefs.takeover.clients.OpenInodes;
import org.mfsha.moosefs.takeover.clients.PresumedOpens;
import org.mfsha.moosefs.takeover.clients.PreviousMounts;
import org.mfsha.moosefs.takeover.clients.ReplyRecords;
import org.mfsha.moosefs.takeover.clients.SessionTracker;
import org.mfsha.moosefs.takeover.clients.UnansweredChanges;
import org.mfsha.moosefs.takeover.commands.ChunkLock;
import org.mfsha.moosefs.takeover.commands.ChunkLockTracker;
import org.mfsha.moosefs.takeover.commands.ChunkOperation;
import org.mfsha.moosefs.takeover.commands.ChunkOperationCheck;
import org.mfsha.moosefs.takeover.commands.ChunkOperationTracker;
import org.mfsha.moosefs.takeover.commands.ChunkResolution;
import org.mfsha.moosefs.takeover.commands.ChunkVersions;
import org.mfsha.moosefs.takeover.commands.ChunkserverTracker;
import org.mfsha.moosefs.takeover.ids.ChunkIdTracker;
import org.mfsha.moosefs.takeover.ids.FreeInodeTracker;
import org.mfsha.moosefs.takeover.ids.LostTail;
import org.mfsha.moosefs.takeover.replay.RealSizeTracker;
import org.mfsha.moosefs.takeover.replay.ReplayFilter;
import org.mfsha.moosefs.takeover.tracking.TolerantReader;
import org.mfsha.moosefs.takeover.tracking.Tracker;
import org.mfsha.moosefs.wire.ReplyRecord;

/**
 * Computes the takeover entries, which a standby appends to its changelog before its gate opens. To do so it processes
 * every entry of the standby's changelog.
 *
 * <p>Sessions: {@code SESDISCONNECTED} starts the SESSION_SUSTAIN_TIME for every session that may be connected. Without
 * it, the promoted master would delete the sessions that have not reconnected within ten seconds, because its process
 * started long ago (sessions.c, sessions_check). The time of a session that is already disconnected keeps running, so
 * that a takeover does not renew the locks of a dead client.
 *
 * <p>Locks: {@code UNLOCK} releases a chunk that was locked for a truncation, or for a write to a file that no session
 * has open. Other write locks stay in force, and the recovery proxy resolves them ({@link InheritedState}). Only
 * chunks whose last entry locked them are unlocked, because an unknown chunk would abort the replay.
 *
 * <p>Chunks: {@code ROLLBACK} and {@code SETVERSION} undo the operations that the previous master logged, but whose
 * commands reached no chunkserver ({@link ChunkOperationCheck}).
 *
 * <p>Open files: {@code ACQUIRE} opens the files that readers may have opened in lost entries ({@link PresumedOpens}).
 *
 * <p>Ids: the entries reserve the chunk ids ({@link ChunkIdTracker}), inode numbers ({@link FreeInodeTracker}) and
 * session ids ({@link MountTracker}) that the previous master may have assigned in lost entries.
 *
 * <p>An unrecognized entry or section suppresses only the takeover entries that it makes unsafe; each {@link Tracker}
 * documents which ones. {@link #unrecognized} lists the unrecognized input.
 *
 * <p>Not thread-safe, except where noted.
 */
public final class TakeoverEntries implements AutoCloseable {
    /** A plan that reserves identifiers has more entries than this, and reserves the inode numbers within these. */
    public static final int INODE_RESERVATION_ENTRIES = 1_000;

    /**
     * The maximum number of client addresses that {@link #clientOf} lists. The text is sent in a heartbeat, which has
     * only 225 bytes for the addresses, the rejected entry and the remedy.
     */
    private static final int MAX_NAMED_CLIENTS = 3;

    private final SessionTracker sessions;
    private final ChunkLockTracker locks;
    private final ChunkIdTracker nextChunkId;
    private final ChunkOperationTracker operations;
    private final ChunkserverTracker chunkservers;
    private final MountTracker mounts;
    private final FreeInodeTracker freeInodes;
    private final RealSizeTracker realSizes;
    private final ChangeHistory changes = new ChangeHistory();
    private final PresumedOpens presumedOpens = new PresumedOpens();

    /** An array, because iterating over a list took a tenth of the time for each entry. */
    private final Tracker[] trackers;

    private final TolerantReader reader = new TolerantReader();
    private long nextVersion;
    private long lastSeconds;
    private ChunkResolution resolution = ChunkResolution.NONE;
    private Map<Long, ReplyRecord> replyRecords = Map.of();

    private TakeoverEntries(MetadataFile checkpoint, long nowSeconds, ChunkVersions versions) throws IOException {
        this.sessions = SessionTracker.from(checkpoint, reader);
        this.nextChunkId = ChunkIdTracker.from(checkpoint, reader);
        // This tracker must see each entry before nextChunkId does, to recognize a chunk id as new.
        this.operations = new ChunkOperationTracker(nextChunkId::isUnassigned, versions);
        this.locks = ChunkLockTracker.from(checkpoint, nowSeconds, reader, operations);
        this.chunkservers = ChunkserverTracker.from(checkpoint, reader);
        this.mounts = MountTracker.from(checkpoint, reader);
        this.freeInodes = FreeInodeTracker.from(checkpoint, locks.openInodes()::forEach, reader);
        this.realSizes = RealSizeTracker.from(checkpoint, reader);
        this.trackers = new Tracker[] {
            sessions,
            locks,
            operations,
            nextChunkId,
            chunkservers,
            mounts,
            freeInodes,
            realSizes,
            changes,
            presumedOpens
        };
        this.nextVersion = checkpoint.version();
    }

    /**
     * The takeover entries and the client state that the new master inherits.
     *
     * @param entries the entries to append, with consecutive versions
     * @param inherited the clients' activity; valid as long as no entries other than those of this plan are accepted
     * @param idsAreSafe false if the new master may reuse inode numbers or chunk ids that the previous master
     *     assigned
     * @param mounts the clients' hosts and disconnections
     */
    public record Plan(
            List<ChangelogEntry> entries, InheritedState inherited, boolean idsAreSafe, PreviousMounts mounts) {
        /** Copies the list. */
        public Plan {
            entries = List.copyOf(entries);
        }
    }

    /**
     * Creates an instance from a checkpoint. Reads the sections SESS, OPEN, CHNK, CSDB, NODE, FREE, SCLA and QUOT.
     *
     * @param nowSeconds the current time in seconds since 1970
     */
    public static TakeoverEntries from(MetadataFile checkpoint, long nowSeconds) throws IOException {
        var versions = new ChunkVersions();
        try {
            return new TakeoverEntries(checkpoint, nowSeconds, versions);
        } catch (IOException | RuntimeException e) {
            versions.close();
            throw e;
        }
    }

    /**
     * Creates the {@link ReplayFilter} for the same changelog. Call this before the first entry is accepted. The filter
     * shares the table of open files with this object, because the heap has no room for a second one. Both apply each
     * entry to the table, which has the same result as applying it once.
     */
    public ReplayFilter newFilter(MetadataFile checkpoint, Predicate<ChangelogEntry> skipped) throws IOException {
        return ReplayFilter.from(checkpoint, locks.openInodes(), skipped);
    }

    /**
     * Returns the address of the client that has caused a recent entry. Most entries do not name their session, and
     * the result then lists the clients that can write.
     */
    public String clientOf(ChangelogEntry line) {
        OptionalLong session = sessionOf(line);
        Map<Long, String> hosts = mounts.hosts();
        if (session.isPresent()) {
            return hosts.getOrDefault(session.getAsLong(), "session " + session.getAsLong());
        }
        hosts.keySet().removeAll(sessions.readOnly());
        List<String> writers = hosts.values().stream().distinct().sorted().toList();
        int named = Math.min(writers.size(), MAX_NAMED_CLIENTS);
        return writers.isEmpty()
                ? "unknown"
                : String.join(" or ", writers.subList(0, named)) + (named < writers.size() ? " or another" : "");
    }

    private static OptionalLong sessionOf(ChangelogEntry line) {
        try {
            ParsedEntry entry = ParsedEntry.parse(line);
            return switch (entry.operation().onOpenFiles()) {
                case OPEN, CLOSE, CLOSE_ALL -> OptionalLong.of(entry.number(0));
                case FLOCK, POSIX_LOCK -> OptionalLong.of(entry.number(1));
                case NONE -> OptionalLong.empty();
            };
        } catch (MetadataException _) {
            return OptionalLong.empty(); // An entry of a later MooseFS.
        }
    }

    /**
     * Processes the next changelog entry. Unrecognized and malformed entries are accepted too.
     *
     * @throws MetadataException if the entry does not have the next version
     */
    public void accept(ChangelogEntry entry) throws MetadataException {
        if (entry.version() != nextVersion) {
            throw new MetadataException(
                    "expected changelog entry " + nextVersion + " but got entry " + entry.version());
        }
        nextVersion++;
        resolution = ChunkResolution.NONE;
        lastSeconds = Math.max(lastSeconds, entry.seconds().orElse(0));
        if (entry.operation().isEmpty() || !applyToTrackers(entry)) {
            reader.recordUnrecognized(entry);
            Stream.of(trackers).forEach(tracker -> tracker.acceptUnknown(entry));
        }
    }

    private boolean applyToTrackers(ChangelogEntry entry) {
        try {
            ParsedEntry parsed = ParsedEntry.parse(entry);
            for (Tracker tracker : trackers) {
                tracker.accept(parsed);
            }
            return true;
        } catch (MetadataException _) {
            return false;
        }
    }

    /**
     * Returns the unrecognized sections and operations without duplicates, such as {@code section SESS 1.7}. The list
     * is empty for a supported MooseFS version. Thread-safe.
     */
    public List<String> unrecognized() {
        return reader.unrecognized();
    }

    /** Returns the kinds of objects that are too numerous to track, such as {@code open files}. Thread-safe. */
    public List<String> exceededLimits() {
        List<String> exceeded = new ArrayList<>();
        if (locks.hasTooManyOpenFiles()) {
            exceeded.add("open files");
        }
        if (sessions.hasOverflowed()) {
            exceeded.add("sessions");
        }
        if (locks.hasTooManyLocks()) {
            exceeded.add("locked chunks");
        }
        return exceeded;
    }

    /** Returns whether inode numbers can be reserved only from a checkpoint of the current version. */
    public boolean needsCheckpoint() {
        return freeInodes.needsCheckpoint();
    }

    /**
     * Returns the version of a checkpoint from which the standby must be reloaded to correct its real sizes; empty if
     * they are correct. See {@link RealSizeTracker}.
     */
    public OptionalLong checkpointForRealSizes() {
        return realSizes.requiredCheckpoint();
    }

    /** Returns whether {@link #onConnectedSessions} is needed, which is the case with MooseFS 3. Thread-safe. */
    public boolean needsConnectedSessions() {
        return !sessions.logsReconnections();
    }

    /**
     * Records the serving master's list of connected sessions. The list is used for two minutes.
     *
     * @param seconds the time of the request, in seconds since 1970
     */
    public void onConnectedSessions(Set<Long> connected, long seconds) {
        sessions.listed(connected, seconds);
    }

    /** Returns the address and mount point of each client session, as lines for the operator. */
    public List<String> mounts() {
        return mounts.mounts();
    }

    /** Releases the memory outside the heap. Later plans reserve no inode numbers. */
    @Override
    public void close() {
        freeInodes.close();
        operations.close();
    }

    /** Returns the version that the next accepted entry must have. */
    public long nextVersion() {
        return nextVersion;
    }

    /**
     * Starts the check of the chunk operations that are unfinished at the end of the changelog. It is valid until the
     * next entry is accepted.
     *
     * @param lost the entries of the previous master that this changelog lacks
     * @param lostHost the dotted IPv4 addresses of the previous leader if its host may be down, otherwise empty
     */
    public ChunkOperationCheck checkChunkOperations(LostTail lost, Set<String> lostHost) {
        List<ChunkOperation> unfinished = operations.operations();
        Set<Long> open = unfinished.stream()
                .map(ChunkOperation::inode)
                .filter(inode -> locks.hasAllOpenFiles() && locks.openInodes().sessionsHolding(inode, 1) > 0)
                .collect(Collectors.toSet());
        boolean canFailWrites = !lost.mayHaveReachedClients();
        return new ChunkOperationCheck(
                unfinished,
                chunkservers.endpoints(),
                lostHost,
                new ChunkOperationCheck.LogEnd(
                        nextVersion, lastSeconds, operations.lastGapVersion(), canFailWrites, open::contains));
    }

    /** Includes the result of {@link #checkChunkOperations} in each {@link #plan}, until the next entry is accepted. */
    public void resolved(ChunkResolution result) {
        resolution = result;
    }

    /** Includes these reply records, by version, in each {@link #plan} whose changelog has all acknowledged entries. */
    public void useReplyRecords(Map<Long, ReplyRecord> records) {
        replyRecords = records;
    }

    /** Takes the owners of chunk locks from these records, for the entries so far and for later ones. */
    public void useOwnerRecords(ReplyRecords records) {
        locks.useOwnerRecords(records);
    }

    /**
     * Returns the entries to append for a takeover at the given time. Most of them get a timestamp that is not earlier
     * than that of the last entry. The entries about chunks get this host's current time instead, because mfsmaster
     * compares their timestamps with this host's clock.
     *
     * @param version the version of the first entry to append; must equal {@link #nextVersion}
     * @param nowSeconds the current time in seconds since 1970
     * @param lost the entries of the previous master that this changelog lacks
     */
    public Plan plan(long version, long nowSeconds, LostTail lost) {
        if (version != nextVersion) {
            throw new IllegalArgumentException("takeover entries were requested at version " + version
                    + ", but the next changelog version is " + nextVersion);
        }
        long seconds = Math.max(nowSeconds, lastSeconds);
        List<String> texts = new ArrayList<>();
        sessions.existing().stream()
                .filter(id -> sessions.disconnectedSince(id, lastSeconds).isEmpty())
                .forEach(id -> texts.add(seconds + "|" + SESDISCONNECTED.format(id)));
        locks.unlockedAfter(nowSeconds).forEach(chunkId -> texts.add(nowSeconds + "|" + UNLOCK.format(chunkId)));
        resolution.entries().forEach(entry -> texts.add(nowSeconds + "|" + entry));
        Set<Long> undone = undoneChunks();
        List<OpenWrite> writes = new ArrayList<>();
        for (ChunkLock lock : locks.locksAt(seconds)) {
            if (undone.contains(lock.chunkId())) {
                continue;
            }
            boolean unlock = switch (lock.cause()) {
                case TRUNCATE -> true;
                case WRITE -> locks.hasAllOpenFiles() && locks.openInodes().sessionsHolding(lock.inode(), 1) == 0;
                case SHARED_WRITE, UNKNOWN -> false;
            };
            if (unlock) {
                texts.add(nowSeconds + "|" + UNLOCK.format(lock.chunkId()));
            } else {
                writes.add(openWrite(lock, seconds, lost));
            }
        }
        if (lost.mayExist()) {
            texts.addAll(nextChunkId.reservationEntries(seconds));
            texts.addAll(0, freeInodes.reservationEntries(seconds, lost));
        }
        if (lost.mayHaveReachedClients()) {
            texts.addAll(mounts.reservationEntries(seconds));
        }
        // A lost entry may have undone a recorded change, and its mount may have seen that.
        Map<Long, ReplyRecord> records = lost.mayHaveReachedClients() ? Map.of() : replyRecords;
        UnansweredChanges unanswered =
                lost.mayHaveReachedClients() ? ChangeHistory.none(sessions) : changes.unanswered(sessions, records);
        Set<Long> unmounted = sessions.unmounted(replyRecords);
        Set<OpenFile> presumed = lost.mayExist() ? presumedOpens(records, unmounted) : Set.of();
        presumed.forEach(file -> texts.add(seconds + "|" + ACQUIRE.format(file.session(), file.inode())));
        List<ChangelogEntry> entries = new ArrayList<>(texts.size());
        for (String text : texts) {
            entries.add(new ChangelogEntry(version + entries.size(), text));
        }
        boolean safe = !lost.mayExist()
                || (nextChunkId.isKnown() && (!lost.mayHaveReachedClients() || freeInodes.covers(lost)));
        var previous = new PreviousMounts(
                mounts.hosts(), mounts.movable(), sessions.disconnectedFor(lastSeconds, seconds), unmounted);
        return new Plan(entries, inherited(writes, unanswered, seconds).withPresumed(presumed), safe, previous);
    }

    /**
     * Returns none unless all open files are known, because opening one twice would abort the replay.
     *
     * @param unmounted the sessions that get no files. The previous leader's checkpoint can lack such a session, and
     *     the {@link ReplayFilter} can mask its removal only if it has no open files.
     */
    private Set<OpenFile> presumedOpens(Map<Long, ReplyRecord> records, Set<Long> unmounted) {
        Set<OpenFile> files = presumedOpens.files(records);
        files.removeIf(file -> !locks.hasAllOpenFiles()
                || sessions.isAbsent(file.session())
                || unmounted.contains(file.session())
                || !freeInodes.mayExist(file.inode())
                || locks.openInodes().isOpen(file.session(), file.inode()));
        return files;
    }

    private Set<Long> undoneChunks() {
        return resolution.undone().stream()
                .map(undone -> undone.operation().chunk())
                .collect(Collectors.toSet());
    }

    private OpenWrite openWrite(ChunkLock lock, long nowSeconds, LostTail lost) {
        long grantedSeconds = lock.lockedUntilSeconds() - ChunkLockTracker.LOCK_SECONDS;
        // The age is measured on the previous master's clock, which may differ from this host's.
        long ageSeconds = Math.max(0, lastSeconds - grantedSeconds);
        return new OpenWrite(
                lock.chunkId(),
                lock.cause() == ChunkLock.Cause.UNKNOWN ? 0 : lock.inode(),
                lock.index(),
                lock.cause() != ChunkLock.Cause.WRITE,
                resolution.emptyChunks().contains(lock.chunkId()),
                locks.previousLength(lock),
                Duration.ofSeconds(Math.max(0, InheritedState.MAX_WRITE_SECONDS - ageSeconds)),
                Duration.ofSeconds(Math.min(ChunkLockTracker.LOCK_SECONDS, lock.lockedUntilSeconds() - nowSeconds)),
                grantedSeconds,
                // A lost entry may have given the lock to another session.
                lost.mayHaveReachedClients() ? Optional.empty() : locks.ownersOf(lock));
    }

    private InheritedState inherited(List<OpenWrite> writes, UnansweredChanges unanswered, long nowSeconds) {
        OpenInodes open = locks.openInodes();
        List<InheritedState.RecentWrite> recent = new ArrayList<>(locks.recentWrites(lastSeconds));
        Set<Long> undone = undoneChunks();
        recent.removeIf(write -> undone.contains(write.chunkId()));
        boolean exact = locks.hasAllOpenFiles();
        Set<Long> awaited = Stream.concat(open.sessions().stream(), exact ? Stream.of() : sessions.existing().stream())
                .filter(id ->
                        nowSeconds - sessions.disconnectedSince(id, lastSeconds).orElse(nowSeconds)
                                < InheritedState.ABANDONED_AFTER.toSeconds())
                .collect(Collectors.toUnmodifiableSet());
        return new InheritedState(
                        writes,
                        recent,
                        awaited,
                        exact ? open : open.withUnknownFiles(),
                        unanswered,
                        locks.sleepingWrites(lastSeconds))
                .withSessionDetails(sessions.readOnly(), sessions.newest(), sessions.absentAfter())
                .withRoster(sessions.roster(lastSeconds));
    }
}
