package org.mfsha.moosefs.takeover;

import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import org.mfsha.moosefs.files.BaseFile;
import org.mfsha.moosefs.files.ChangelogLine;
import org.mfsha.moosefs.files.ChangelogReader;
import org.mfsha.moosefs.files.LogLine;
import org.mfsha.moosefs.files.MetadataException;
import org.mfsha.moosefs.layout.Fields;
import org.mfsha.moosefs.takeover.FileLocks.Kind;
import org.mfsha.moosefs.takeover.FileLocks.Lock;
import org.mfsha.moosefs.takeover.FileLocks.Owner;

/**
 * Finds the changelog entries that mfsmaster writes but cannot replay, so that they can be {@linkplain LogLine#maskedBytes masked}.
 *
 * <ul>
 *   <li>File locks that conflict with the replayed state; see {@link FileLocks}. {@link #corrections} grants them at a takeover.
 *   <li>The disconnection and deletion of a session that the metadata file lacks: a closed session is not saved, although it is
 *       deleted only up to 120 s later (sessions.c, sessions_store and sessions_check, 3.0.117 to 4.59.2).
 *   <li>Entries that the caller wants skipped.
 * </ul>
 *
 * <p>Once a lock entry or section cannot be parsed, all lock entries pass, and so do those beyond the memory limits of {@link
 * FileLocks}. Not thread-safe, except for {@link #isComplete}.
 */
public final class ReplayFilter {
    /** LTYPE_WRITER in flocklocks.c. */
    private static final int SAVED_EXCLUSIVE_FLOCK = 1;

    /** POSIX_LOCK_WRLCK in MFSCommunication.h. */
    private static final int SAVED_EXCLUSIVE_POSIX_LOCK = 2;

    private final SessionTracker sessions;
    private final Predicate<LogLine> skipped;
    private FileLocks flocks = new FileLocks(Kind.FLOCK);
    private FileLocks posixLocks = new FileLocks(Kind.POSIXLOCK);
    private boolean tracksLocks = true;
    private volatile boolean complete = true;

    private ReplayFilter(SessionTracker sessions, Predicate<LogLine> skipped) {
        this.sessions = sessions;
        this.skipped = skipped;
    }

    /**
     * Starts with the state of a metadata file; reads its sections SESS, FLCK and PLCK.
     *
     * @param skipped selects further entries to mask
     */
    public static ReplayFilter from(BaseFile base, Predicate<LogLine> skipped) throws IOException {
        var reader = new TolerantReader();
        var filter = new ReplayFilter(SessionTracker.from(base, reader), skipped);
        if (!reader.read(base, "FLCK", filter::loadFlock) || !reader.read(base, "PLCK", filter::loadPosixLock)) {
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

    /** Takes the next entry of the changelog, and returns whether mfsmaster is to replay it. If not, the caller must mask it. */
    public boolean accept(LogLine line) {
        if (skipped.test(line)) {
            return false;
        }
        String operation = line.operation().orElse("");
        try {
            switch (operation) {
                case "FLOCK", "POSIXLOCK" -> {
                    return !tracksLocks || acceptLock(ChangelogLine.parse(line));
                }
                case "RELEASE" -> {
                    ChangelogLine release = ChangelogLine.parse(line);
                    flocks.release(release.number(0), release.number(1));
                    posixLocks.release(release.number(0), release.number(1));
                }
                case "SESDEL", "SESDISCONNECTED" -> {
                    return acceptEndOfSession(ChangelogLine.parse(line));
                }
                case "SESADD", "SESCHANGED", "SESCONNECTED" -> sessions.accept(ChangelogLine.parse(line));
                default -> sessions.acceptUnknown(line);
            }
        } catch (MetadataException | NumberFormatException _) {
            // A later MooseFS may use another format, which mfsmaster itself understands.
            sessions.acceptUnknown(line);
            stopTrackingLocks();
        }
        return true;
    }

    private boolean acceptEndOfSession(ChangelogLine entry) throws MetadataException {
        long session = entry.number(0);
        if (sessions.isAbsent(session)) {
            return false;
        }
        sessions.accept(entry);
        if (entry.operation().equals("SESDEL")) {
            flocks.release(session);
            posixLocks.release(session);
        }
        return true;
    }

    /** {@code FLOCK(inode,session,owner,command)}, or {@code POSIXLOCK} with start, end and pid in addition. */
    private boolean acceptLock(ChangelogLine entry) throws MetadataException {
        boolean posix = entry.operation().equals("POSIXLOCK");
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
        boolean replays = (posix ? posixLocks : flocks)
                .change(entry.number(0), lock, arguments.get(3).equals("U"));
        limitMemory();
        return replays;
    }

    private void limitMemory() {
        if (flocks.hasOverflowed() || posixLocks.hasOverflowed()) {
            complete = false;
        }
        // Files with masked entries are exempt from the tables' own limits.
        if (Math.max(flocks.size(), posixLocks.size()) > 2 * FileLocks.MAX_LOCKS) {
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
     * The entries that grant the locks whose own entries were masked, and that are still held. The caller appends them before
     * mfsmaster serves, and passes them to {@link #accept} like any others.
     *
     * @param version of the first entry
     * @param seconds their timestamp, in seconds since 1970
     */
    public List<LogLine> corrections(long version, long seconds) {
        List<LogLine> lines = new ArrayList<>();
        for (FileLocks table : List.of(flocks, posixLocks)) {
            table.corrections()
                    .forEach(operation -> lines.add(new LogLine(version + lines.size(), seconds + "|" + operation)));
        }
        return lines;
    }

    /** False once locks in general are no longer tracked, so that a lock entry can stop mfsmaster. */
    public boolean isComplete() {
        return complete;
    }

    /** Stops masking locks and sessions, because this filter has seen entries that mfsmaster will never get. */
    public void invalidate() {
        stopTrackingLocks();
        sessions.forget();
    }

    /** What a masked entry amounts to for those who follow the state. The end of an absent session also ends its open files. */
    public static LogLine effectOfMasked(LogLine line) {
        return line.operation().equals(Optional.of("SESDEL")) ? line : line.asNoOp();
    }

    /** Whether the replaying mfsmaster lacks a lock that the leader has granted. */
    public boolean lacksLocks() {
        return !corrections(1, 0).isEmpty();
    }

    /** Receives each entry as mfsmaster will replay it. */
    public interface Observer {
        /** Receives the entry itself, or its {@link #effectOfMasked}. */
        void replayed(LogLine line) throws MetadataException;
    }

    /**
     * Passes a changelog file through this filter, and replaces the file atomically if an entry must be masked or rewritten. No process may have
     * it open.
     *
     * @param changelog starts at the version of the metadata file; need not exist
     */
    public void applyTo(Path changelog, Observer observer) throws IOException {
        if (Files.notExists(changelog)) {
            return;
        }
        var masked = new BitSet(); // By line number.
        boolean rewrite = false;
        try (ChangelogReader reader = ChangelogReader.open(changelog)) {
            int number = 0;
            for (var line = reader.next(); line.isPresent(); line = reader.next()) {
                boolean replays = accept(line.get());
                observer.replayed(replays ? line.get() : effectOfMasked(line.get()));
                masked.set(number++, !replays);
                rewrite |= !replays || line.get().needsRewriteForReplay();
            }
        }
        if (rewrite) {
            mask(changelog, masked);
        }
    }

    private static void mask(Path changelog, BitSet masked) throws IOException {
        Path temporary = changelog.resolveSibling("masking.tmp");
        try (ChangelogReader reader = ChangelogReader.open(changelog);
                FileChannel file =
                        FileChannel.open(temporary, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE);
                OutputStream out = new BufferedOutputStream(Channels.newOutputStream(file))) {
            int number = 0;
            for (var line = reader.next(); line.isPresent(); line = reader.next()) {
                out.write(
                        masked.get(number++)
                                ? line.get().maskedBytes()
                                : line.get().replayBytes());
            }
            out.flush();
            file.force(true);
        }
        Files.move(temporary, changelog, StandardCopyOption.ATOMIC_MOVE);
        try (FileChannel directory = FileChannel.open(changelog.toAbsolutePath().getParent())) {
            directory.force(true);
        }
    }
}
