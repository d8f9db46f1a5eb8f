package org.mfsha.moosefs.takeover;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.mfsha.moosefs.files.BaseFile;
import org.mfsha.moosefs.files.ChangelogLine;
import org.mfsha.moosefs.files.LogLine;
import org.mfsha.moosefs.files.MetadataException;
import org.mfsha.moosefs.takeover.InheritedState.OpenWrite;

/**
 * Follows a standby's history and says which lines to append before its gate opens.
 *
 * <p>Sessions: {@code SESDISCONNECTED} gives every session its full SESSION_SUSTAIN_TIME again from
 * now on; otherwise the promoted master deletes those that have not reconnected within ten seconds,
 * because its own start lies long back (sessions.c, sessions_check).
 *
 * <p>Locks: {@code UNLOCK} frees a chunk that was locked for a truncation, or for a write to a file that no session has open.
 * Other write locks stay in force, and the recovery proxy resolves them ({@link InheritedState}). Without the proxy, a write lock is
 * also freed if only one session has the file open and no snapshot shares the chunk: that session may have missed the grant and
 * would wait for itself. Only chunks whose last entry locked them are named, because an unknown chunk would abort the replay.
 *
 * <p>Chunks: {@code CHUNKADD} sets ids aside that a master which is lost with its last changes may
 * have given out, see {@link NextChunkId}. Files: so do {@code CREATE} and {@code UNLINK} with inode
 * numbers, see {@link FreeInodes}.
 *
 * <p>A change or a section that is not understood costs the lines that it makes uncertain and nothing else; each tracker says
 * what that is. {@link #notUnderstood} names them.
 *
 * <p>For one thread, but for {@link #notUnderstood}.
 */
public final class TakeoverLines {
    private final SessionTracker sessions;
    private final ChunkLockTracker locks;
    private final NextChunkId nextChunkId;
    private final FreeInodes freeInodes;
    private final RecentCreations creations = new RecentCreations();
    private final List<Tracker> trackers;
    private final TolerantReader reader = new TolerantReader();
    private long nextVersion;
    private long lastSeconds;

    private TakeoverLines(BaseFile base, long nowSeconds) throws IOException {
        this.sessions = SessionTracker.from(base, reader);
        this.locks = ChunkLockTracker.from(base, nowSeconds, reader);
        this.nextChunkId = NextChunkId.from(base, reader);
        this.freeInodes = FreeInodes.from(base, inode -> locks.sessionsHolding(inode) > 0, reader);
        this.trackers = List.of(sessions, locks, nextChunkId, freeInodes, creations);
        this.nextVersion = base.version();
    }

    /**
     * What to append.
     *
     * @param lines in order, versions without a hole
     * @param inherited the clients' activity; valid as long as no entries other than {@code lines} are accepted
     * @param numbersAreSafe false when the last master may have given out numbers of inodes or chunks that this one will give
     *     out again
     */
    public record Plan(List<LogLine> lines, InheritedState inherited, boolean numbersAreSafe) {
        /** Keeps its own copies of the lists. */
        public Plan {
            lines = List.copyOf(lines);
        }
    }

    /**
     * Starts with a base; reads its sections SESS, OPEN, CHNK, NODE, FREE and PATT.
     *
     * @param nowSeconds seconds since 1970
     */
    public static TakeoverLines from(BaseFile base, long nowSeconds) throws IOException {
        return new TakeoverLines(base, nowSeconds);
    }

    /**
     * Takes the next line of the history, whatever it says.
     *
     * @throws MetadataException when it is not the next one
     */
    public void accept(LogLine line) throws MetadataException {
        if (line.version() != nextVersion) {
            throw new MetadataException("expected change " + nextVersion + " but got change " + line.version());
        }
        nextVersion++;
        lastSeconds = Math.max(lastSeconds, line.seconds().orElse(0));
        if (!isUnderstood(line)) {
            reader.missed(line);
            trackers.forEach(tracker -> tracker.acceptUnknown(line));
        }
    }

    private boolean isUnderstood(LogLine line) {
        try {
            ChangelogLine change = ChangelogLine.parse(line);
            if (!Operations.isKnown(change.operation())) {
                return false;
            }
            for (Tracker tracker : trackers) {
                tracker.accept(change);
            }
            return true;
        } catch (MetadataException _) {
            return false;
        }
    }

    /**
     * What of the base and the changes is not understood, each kind once, e.g. {@code section SESS 1.7}; empty when this is a
     * MooseFS that is known. Safe from any thread.
     */
    public List<String> notUnderstood() {
        return reader.notUnderstood();
    }

    /** The version that the next accepted line must have. */
    public long nextVersion() {
        return nextVersion;
    }

    /**
     * The lines to append now. They are not dated before the last entry, except for {@code UNLOCK}, whose time mfsmaster
     * compares with this host's clock.
     *
     * @param version of the first line to append; must be {@link #nextVersion}
     * @param nowSeconds seconds since 1970
     * @param endMayBeMissing whether the last master may have made changes that this history lacks
     * @param proxied whether the recovery proxy will handle the clients' requests
     */
    public Plan at(long version, long nowSeconds, boolean endMayBeMissing, boolean proxied) {
        if (version != nextVersion) {
            throw new IllegalArgumentException(
                    "asked for lines at " + version + " but followed the history up to " + nextVersion);
        }
        long seconds = Math.max(nowSeconds, lastSeconds);
        List<String> entries = new ArrayList<>();
        sessions.existing().forEach(id -> entries.add(seconds + "|SESDISCONNECTED(" + id + ")"));
        locks.unlockedAfter(nowSeconds).forEach(chunkId -> entries.add(nowSeconds + "|UNLOCK(" + chunkId + ")"));
        List<OpenWrite> writes = new ArrayList<>();
        for (ChunkLock lock : locks.locksAt(seconds)) {
            boolean unlock = switch (lock.cause()) {
                case TRUNCATE -> true;
                case WRITE -> locks.knowsAllOpenFiles() && locks.sessionsHolding(lock.inode()) <= (proxied ? 0 : 1);
                case SHARED_WRITE, UNKNOWN -> false;
            };
            if (unlock) {
                entries.add(nowSeconds + "|UNLOCK(" + lock.chunkId() + ")");
            } else {
                writes.add(openWrite(lock, seconds));
            }
        }
        List<String> inodes = endMayBeMissing ? freeInodes.setAside(seconds) : List.of();
        if (endMayBeMissing) {
            entries.addAll(nextChunkId.setAside(seconds));
            entries.addAll(inodes);
        }
        List<LogLine> lines = new ArrayList<>(entries.size());
        for (String entry : entries) {
            lines.add(new LogLine(version + lines.size(), entry));
        }
        boolean safe = !endMayBeMissing || (nextChunkId.isKnown() && !inodes.isEmpty());
        return new Plan(lines, inherited(writes), safe);
    }

    private OpenWrite openWrite(ChunkLock lock, long nowSeconds) {
        // The age is measured on the previous master's clock, which may differ from this host's.
        long ageSeconds = Math.max(0, lastSeconds - (lock.lockedToSeconds() - ChunkLockTracker.LOCK_SECONDS));
        return new OpenWrite(
                lock.chunkId(),
                lock.cause() == ChunkLock.Cause.UNKNOWN ? 0 : lock.inode(),
                lock.index(),
                lock.cause() != ChunkLock.Cause.WRITE,
                Duration.ofSeconds(Math.max(0, InheritedState.MAX_WRITE_SECONDS - ageSeconds)),
                Duration.ofSeconds(Math.min(ChunkLockTracker.LOCK_SECONDS, lock.lockedToSeconds() - nowSeconds)));
    }

    private InheritedState inherited(List<OpenWrite> writes) {
        OpenInodes open = locks.openInodes();
        List<InheritedState.RecentWrite> recent = locks.recentWrites(lastSeconds);
        if (locks.knowsAllOpenFiles()) {
            return new InheritedState(writes, recent, open.sessions(), open::isOpen, creations.inodes(sessions));
        }
        Set<Long> all = Stream.concat(sessions.existing().stream(), open.sessions().stream())
                .collect(Collectors.toUnmodifiableSet());
        return new InheritedState(writes, recent, all, (_, _) -> true, creations.inodes(sessions));
    }
}
