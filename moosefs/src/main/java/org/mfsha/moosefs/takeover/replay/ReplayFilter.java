package org.mfsha.moosefs.takeover.replay;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import org.mfsha.moosefs.files.ChangelogEntry;
import org.mfsha.moosefs.files.ChangelogOperation;
import org.mfsha.moosefs.files.ChangelogOperation.OnChunks;
import org.mfsha.moosefs.files.ChangelogOperation.OnOpenFiles;
import org.mfsha.moosefs.files.ChangelogOperation.OnSessions;
import org.mfsha.moosefs.files.ChangelogReader;
import org.mfsha.moosefs.files.DurableFile;
import org.mfsha.moosefs.files.MetadataException;
import org.mfsha.moosefs.files.MetadataFile;
import org.mfsha.moosefs.files.ParsedEntry;
import org.mfsha.moosefs.layout.Fields;
import org.mfsha.moosefs.takeover.clients.OpenInodes;
import org.mfsha.moosefs.takeover.clients.SessionTracker;
import org.mfsha.moosefs.takeover.ids.ChunkIdTracker;
import org.mfsha.moosefs.takeover.replay.FileLocks.Kind;
import org.mfsha.moosefs.takeover.replay.FileLocks.Lock;
import org.mfsha.moosefs.takeover.replay.FileLocks.Owner;
import org.mfsha.moosefs.takeover.tracking.TolerantReader;

/**
 * Finds the changelog entries that mfsmaster writes but cannot replay, so that they can be
 * {@linkplain ChangelogEntry#maskedBytes masked}:
 *
 * <ul>
 *   <li>File locks that conflict with the replayed state; see {@link FileLocks}. {@link #corrections} grants them at a
 *       takeover.
 *   <li>POSIX locks whose range is empty or reversed, which corrupt mfsmaster's list of ranges (posixlocks.c).
 *   <li>The entries with which the interposer has the conversion of a flock logged
 *       ({@code native/interposer/conversions.c}). {@link #corrections} applies it at a takeover.
 *   <li>The opening of a file that the session has open, and the closing of one that it has not. A client causes them
 *       by listing an inode twice (openfiles.c, of_sync).
 *   <li>The changes of a session that the checkpoint lacks: a closed session is not saved, although it can be resumed
 *       for up to 120 s (sessions.c, sessions_store and sessions_check, 3.0.117 to 4.59.2).
 *   <li>An extended attribute without a name, which MooseFS 3 accepts from a client (filesystem.c, fs_mr_setxattr).
 *   <li>The end of a write to a chunk that only a lost master knew; see {@link ChunkIdTracker}.
 *   <li>Entries that the caller has selected to be skipped.
 * </ul>
 *
 * <p>After a lock entry or section could not be parsed, all lock entries pass unmasked, as do those beyond the memory
 * limits of {@link FileLocks}. Not thread-safe, except for {@link #isComplete}.
 */
public final class ReplayFilter {
    /** The limit for both kinds of locks together, including those of files with masked entries. */
    public static final int MAX_LOCKS = 60_000;

    /** LTYPE_WRITER in flocklocks.c. */
    private static final int SAVED_EXCLUSIVE_FLOCK = 1;

    /** POSIX_LOCK_WRLCK in MFSCommunication.h. */
    private static final int SAVED_EXCLUSIVE_POSIX_LOCK = 2;

    private final SessionTracker sessions;
    private final OpenInodes openFiles;
    private final Predicate<ChangelogEntry> skipped;
    private FileLocks flocks = new FileLocks(Kind.FLOCK);
    private FileLocks posixLocks = new FileLocks(Kind.POSIXLOCK);
    private SkippedChunks chunks = new SkippedChunks();
    private boolean tracksLocks = true;
    private boolean tracksOpenFiles = true;
    private boolean maskedInvalidLock;
    private volatile boolean complete = true;

    private ReplayFilter(SessionTracker sessions, OpenInodes openFiles, Predicate<ChangelogEntry> skipped) {
        this.sessions = sessions;
        this.openFiles = openFiles;
        this.skipped = skipped;
    }

    /**
     * Creates a filter from a checkpoint. Reads the sections SESS, OPEN, FLCK and PLCK.
     *
     * @param checkpoint a file that has passed {@link CheckpointRepair}
     * @param skipped selects further entries to mask
     */
    public static ReplayFilter from(MetadataFile checkpoint, Predicate<ChangelogEntry> skipped) throws IOException {
        return from(checkpoint, OpenInodes.from(checkpoint, new TolerantReader()), skipped);
    }

    /**
     * Creates a filter from a checkpoint whose open files have already been read.
     *
     * @param openFiles the open files of the checkpoint, which the filter updates from now on
     */
    public static ReplayFilter from(MetadataFile checkpoint, OpenInodes openFiles, Predicate<ChangelogEntry> skipped)
            throws IOException {
        var reader = new TolerantReader();
        var filter = new ReplayFilter(SessionTracker.from(checkpoint, reader), openFiles, skipped);
        if (!reader.read(checkpoint, "FLCK", filter::loadFlock)
                || !reader.read(checkpoint, "PLCK", filter::loadPosixLock)) {
            filter.stopTrackingLocks();
        }
        return filter;
    }

    private void loadFlock(Fields record) {
        boolean exclusive = record.value("kind") == SAVED_EXCLUSIVE_FLOCK;
        load(flocks, record, new Lock(owner(record), exclusive, 0, FileLocks.END_OF_FILE, 0));
    }

    private void loadPosixLock(Fields record) {
        boolean exclusive = record.value("kind") == SAVED_EXCLUSIVE_POSIX_LOCK;
        load(
                posixLocks,
                record,
                new Lock(owner(record), exclusive, record.value("start"), record.value("end"), record.value("pid")));
    }

    private static Owner owner(Fields record) {
        return new Owner(record.value("session"), record.value("owner"));
    }

    private void load(FileLocks table, Fields record, Lock lock) {
        if (tracksLocks) {
            table.load(record.value("inode"), lock);
            limitMemory();
        }
    }

    /**
     * Processes the next changelog entry and returns whether mfsmaster should replay it. If not, the caller must mask
     * it.
     */
    public boolean accept(ChangelogEntry line) {
        if (skipped.test(line)) {
            return false;
        }
        if (line.operation().isEmpty()) {
            sessions.acceptUnknown(line);
            return true;
        }
        ChangelogOperation operation = line.operation().get();
        try {
            return accept(operation.onSessions(), line)
                    && accept(operation.onOpenFiles(), line)
                    && accept(operation.onChunks(), line)
                    && (operation != ChangelogOperation.SETXATTR
                            || ParsedEntry.parse(line).arguments().indexOf("") != 1);
        } catch (MetadataException | NumberFormatException _) {
            // A later MooseFS may use another format, which mfsmaster itself understands.
            sessions.acceptUnknown(line);
            tracksOpenFiles = false;
            stopTrackingLocks();
            return true;
        }
    }

    private boolean accept(OnSessions effect, ChangelogEntry line) throws MetadataException {
        switch (effect) {
            case ADD -> sessions.accept(ParsedEntry.parse(line));
            case CHANGE, CONNECT, DISCONNECT, DELETE -> {
                ParsedEntry entry = ParsedEntry.parse(line);
                // The deletion of an unknown session is not masked if the session has open files, which would then stay
                // open forever. If mfsmaster rejects the entry, the replica is rebuilt instead.
                boolean closesFiles = effect == OnSessions.DELETE && openFiles.hasFiles(entry.number(0));
                if (sessions.isAbsent(entry.number(0)) && !closesFiles) {
                    return false;
                }
                sessions.accept(entry);
            }
            case NONE, SKIP_ID -> {}
        }
        return true;
    }

    private boolean accept(OnOpenFiles effect, ChangelogEntry line) throws MetadataException {
        switch (effect) {
            case FLOCK, POSIX_LOCK -> {
                return !tracksLocks || acceptLock(ParsedEntry.parse(line));
            }
            case OPEN -> {
                ParsedEntry acquire = ParsedEntry.parse(line);
                if (tracksOpenFiles && openFiles.isOpen(acquire.number(0), acquire.number(1))) {
                    return false;
                }
                openFiles.open(acquire.number(0), acquire.number(1));
            }
            case CLOSE -> {
                ParsedEntry release = ParsedEntry.parse(line);
                if (tracksOpenFiles
                        && openFiles.isComplete()
                        && !openFiles.isOpen(release.number(0), release.number(1))) {
                    return false;
                }
                openFiles.close(release.number(0), release.number(1));
                flocks.release(release.number(0), release.number(1));
                posixLocks.release(release.number(0), release.number(1));
            }
            case CLOSE_ALL -> closeAll(ParsedEntry.parse(line).number(0));
            case NONE -> {}
        }
        return true;
    }

    /**
     * Like mfsmaster, visits only the session's open files (openfiles.c, of_session_removed). An eviction can remove
     * thousands of sessions at once, and a search of all locks for each would stall the standby.
     */
    private void closeAll(long session) {
        if (tracksOpenFiles && openFiles.isComplete()) {
            openFiles.inodesOf(session).forEachRemaining((long inode) -> {
                flocks.release(session, inode);
                posixLocks.release(session, inode);
            });
        } else {
            flocks.release(session);
            posixLocks.release(session);
        }
        openFiles.removeSession(session);
    }

    private boolean accept(OnChunks effect, ChangelogEntry line) throws MetadataException {
        switch (effect) {
            case ADD -> chunks.onAdded(line.version(), ParsedEntry.parse(line).number(0));
            case SKIP_IDS ->
                chunks.onSkipped(line.version(), ParsedEntry.parse(line).number(0));
            case UNLOCK -> {
                return chunks.isEmpty()
                        || !chunks.isAbsent(ParsedEntry.parse(line).number(0));
            }
            case NONE,
                    WRITE,
                    TRUNCATE,
                    ROLL_BACK,
                    DELETE,
                    SHARE,
                    DETACH,
                    SET_LENGTH,
                    REPAIR,
                    SET_VERSION,
                    CHUNKSERVER -> {}
        }
        return true;
    }

    /**
     * Processes {@code FLOCK(inode,session,owner,command)}, or {@code POSIXLOCK}, which has start, end and pid in
     * addition.
     */
    private boolean acceptLock(ParsedEntry entry) throws MetadataException {
        boolean posix = entry.operation().onOpenFiles() == OnOpenFiles.POSIX_LOCK;
        List<String> arguments = entry.arguments();
        if (arguments.size() != (posix ? 7 : 4) || !List.of("R", "W", "U").contains(arguments.get(3))) {
            throw new MetadataException("changelog entry " + entry.version() + " has an unknown format");
        }
        var lock = new Lock(
                new Owner(entry.number(1), Long.parseUnsignedLong(arguments.get(2))),
                arguments.get(3).equals("W"),
                posix ? Long.parseUnsignedLong(arguments.get(4)) : 0,
                posix ? Long.parseUnsignedLong(arguments.get(5)) : FileLocks.END_OF_FILE,
                posix ? entry.number(6) : 0);
        boolean unlock = arguments.get(3).equals("U");
        if (lock.start() == FileLocks.END_OF_FILE && lock.end() == FileLocks.END_OF_FILE) {
            if (!unlock) {
                flocks.convert(entry.number(0), new Lock(lock.owner(), lock.exclusive(), 0, FileLocks.END_OF_FILE, 0));
                limitMemory();
            }
            return false;
        }
        if (Long.compareUnsigned(lock.start(), lock.end()) >= 0) {
            maskedInvalidLock = true;
            return false;
        }
        FileLocks table = posix ? posixLocks : flocks;
        boolean replays = (unlock && FileLocks.isCorrection(arguments.get(2)))
                ? table.unlockForCorrection(entry.number(0), lock)
                : table.change(entry.number(0), lock, unlock);
        limitMemory();
        return replays;
    }

    private void limitMemory() {
        if (flocks.hasOverflowed() || posixLocks.hasOverflowed()) {
            complete = false;
        }
        // Files with masked entries are exempt from the tables' own limits.
        if (flocks.size() + posixLocks.size() > MAX_LOCKS) {
            stopTrackingLocks();
        }
    }

    private void stopTrackingLocks() {
        tracksLocks = false;
        complete = false;
        flocks = new FileLocks(Kind.FLOCK);
        posixLocks = new FileLocks(Kind.POSIXLOCK);
    }

    /**
     * Returns the entries that grant or convert the locks that are still held but whose entries were masked. The caller
     * appends them before mfsmaster starts serving, and passes them to {@link #accept} like any others.
     *
     * @param version the version of the first entry
     * @param seconds the timestamp of the entries, in seconds since 1970
     */
    public List<ChangelogEntry> corrections(long version, long seconds) {
        List<ChangelogEntry> entries = new ArrayList<>();
        for (FileLocks table : List.of(flocks, posixLocks)) {
            table.corrections()
                    .forEach(operation ->
                            entries.add(new ChangelogEntry(version + entries.size(), seconds + "|" + operation)));
        }
        return entries;
    }

    /**
     * Returns false once locks in general are no longer tracked, in which case a lock entry can abort mfsmaster's
     * replay.
     */
    public boolean isComplete() {
        return complete;
    }

    /**
     * Stops masking entries based on the tracked locks, open files, sessions and chunks. Call this if the filter has
     * seen entries that mfsmaster will never replay, so that its state is no longer that of mfsmaster.
     */
    public void invalidate() {
        tracksOpenFiles = false;
        stopTrackingLocks();
        sessions.invalidate();
        chunks = new SkippedChunks();
    }

    /**
     * Returns the entry that state trackers should process in place of a masked one. This is a no-op, except for
     * SESDEL, which also closes the open files of an absent session.
     */
    public static ChangelogEntry effectOfMasked(ChangelogEntry line) {
        boolean closesFiles = line.operation()
                .filter(operation -> operation.onOpenFiles() == OnOpenFiles.CLOSE_ALL)
                .isPresent();
        return closesFiles ? line : line.asNoOp();
    }

    /** Returns whether the replaying mfsmaster may lack a lock that the leader has granted. */
    public boolean lacksLocks() {
        return maskedInvalidLock || !corrections(1, 0).isEmpty();
    }

    /** Receives each entry as mfsmaster will replay it. */
    public interface Observer {
        /** Receives the entry itself, or its {@link #effectOfMasked}. */
        void replayed(ChangelogEntry line) throws MetadataException;
    }

    /**
     * Passes a changelog file through this filter, and replaces the file atomically if an entry must be masked or
     * rewritten. No process may have it open.
     *
     * @param changelog starts at the version of the metadata file; need not exist
     */
    public void applyTo(Path changelog, Observer observer) throws IOException {
        if (Files.notExists(changelog)) {
            return;
        }
        try (ChangelogReader reader = ChangelogReader.open(changelog)) {
            for (var line = reader.next(); line.isPresent(); line = reader.next()) {
                boolean replays = acceptAndNotify(line.get(), observer);
                if (!replays || line.get().needsRewriteForReplay()) {
                    rewrite(changelog, line.get().version(), replays, observer);
                    return;
                }
            }
        }
    }

    private boolean acceptAndNotify(ChangelogEntry line, Observer observer) throws MetadataException {
        boolean replays = accept(line);
        observer.replayed(replays ? line : effectOfMasked(line));
        return replays;
    }

    /**
     * Rewrites a changelog so that the entries that mfsmaster would reject are masked. The filter has already processed
     * the entries up to version {@code lastAccepted}, and those before that version need no masking.
     */
    private void rewrite(Path changelog, long lastAccepted, boolean lastReplays, Observer observer) throws IOException {
        Path temporary = changelog.resolveSibling("masking.tmp"); // No reader can mistake this name for a changelog.
        Files.deleteIfExists(temporary);
        try (ChangelogReader reader = ChangelogReader.open(changelog)) {
            DurableFile.create(temporary, DurableFile.DEFAULT_MODE, out -> {
                for (var line = reader.next(); line.isPresent(); line = reader.next()) {
                    ChangelogEntry entry = line.get();
                    boolean replays = entry.version() > lastAccepted
                            ? acceptAndNotify(entry, observer)
                            : entry.version() < lastAccepted || lastReplays;
                    out.write(replays ? entry.replayBytes() : entry.maskedBytes());
                }
            });
        }
        DurableFile.move(temporary, changelog);
    }
}
