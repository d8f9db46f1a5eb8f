package org.mfsha.moosefs.takeover.clients;

import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.PrimitiveIterator;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.mfsha.moosefs.wire.MooseConstants;

/** The activity of the previous master's clients at the takeover, as far as the changelog shows it. Immutable. */
public final class InheritedState {
    /**
     * The longest time for which a client may write to a chunk after the entry that locked it. One second is added
     * because timestamps have whole seconds.
     */
    public static final long MAX_WRITE_SECONDS = MooseConstants.MAX_WRITE_TIME.toSeconds() + 1;

    /**
     * A mount that has been disconnected for this long no longer has buffered writes. It fails a write when it cannot
     * reach the master in {@code mfsioretries} attempts (mastercomm.c, fs_sendandreceive; writedata.c, 3.0.117 and
     * 4.59.2). The default of 30 attempts takes 131 s, and this time is enough for 370 attempts.
     */
    public static final Duration ABANDONED_AFTER = Duration.ofHours(1);

    /** The number of {@link #recentWrites} beyond which the oldest are dropped. */
    public static final int MAX_RECENT_WRITES = 4_096;

    /**
     * All sessions, with or without open files.
     *
     * @param disconnected those that the previous master is known to have listed as disconnected
     */
    public record Roster(Set<Long> existing, Set<Long> disconnected) {
        /** Copies the sets. */
        public Roster {
            existing = Set.copyOf(existing);
            disconnected = Set.copyOf(disconnected);
        }
    }

    /**
     * A chunk that is still locked for a write in the new master.
     *
     * @param inode the file; 0 if it is not known for certain
     * @param index the chunk's position in the file, counted from 0
     * @param shared whether the chunk may belong to a snapshot as well, or no longer to this file
     * @param empty whether this write created the chunk without data, and no chunkserver has confirmed it
     * @param previousLength the length in bytes to which the preceding write to the chunk extended the file; 0 if it
     *     did not, or is unknown
     * @param writerTimeout from the takeover until the writer has certainly stopped
     * @param lockTimeout from the takeover until the lock expires by itself
     * @param grantedSeconds the timestamp of the entry that locked the chunk
     * @param owners the sessions that had requested the lock when it was granted; empty if they are unknown
     */
    public record OpenWrite(
            long chunkId,
            long inode,
            long index,
            boolean shared,
            boolean empty,
            long previousLength,
            Duration writerTimeout,
            Duration lockTimeout,
            long grantedSeconds,
            Optional<Set<Long>> owners) {
        private boolean mayBeOwnedBy(long session) {
            return owners.isEmpty() || owners.get().contains(session);
        }

        /** Returns whether inode and index are known. */
        public boolean isLocated() {
            return inode != 0;
        }
    }

    /**
     * A chunk that was being written shortly before the takeover, so that other clients' caches of it may be out of
     * date.
     *
     * @param writerHasFileOpen whether no session has closed the file since. The changelog does not name the writer,
     *     but it is then one of the {@link #readersOf} the file
     */
    public record RecentWrite(long chunkId, long inode, long index, boolean writerHasFileOpen) {
        /** Creates a write that any session may have made. */
        public RecentWrite(long chunkId, long inode, long index) {
            this(chunkId, inode, index, false);
        }

        /**
         * Returns the first position that has no chunk after a truncation to {@code length} bytes. Its invalidation
         * also makes the kernel request the file's attributes again (mfs_fuse.c, mfs_inode_clear_cache). Sending the
         * length itself would hide what the mount has written by the time it applies that notification.
         */
        public static RecentWrite ofTruncation(long inode, long length) {
            return new RecentWrite(0, inode, Math.ceilDiv(length, MooseConstants.CHUNK_BYTES));
        }
    }

    /** A file that a session has open. */
    public record OpenFile(long session, long inode) {}

    /** Tests whether a session may have a file open. Its results must not change. */
    public interface OpenFiles {
        /** Returns whether the session may have the inode open. Runs in constant time. */
        boolean isOpen(long session, long inode);

        /** Returns the inodes that the session is known to have open, without a copy. By default, none is known. */
        default PrimitiveIterator.OfLong inodesOf(long session) {
            return LongStream.empty().iterator();
        }

        /** Returns those of the given sessions that may have the inode open. */
        default Stream<Long> openers(long inode, Set<Long> among) {
            return among.stream().filter(session -> isOpen(session, inode));
        }

        /** Returns those of the given inodes that the session may have open. */
        default Stream<Long> filesOf(long session, Set<Long> among) {
            return among.stream().filter(inode -> isOpen(session, inode));
        }
    }

    private final List<OpenWrite> writes;
    private final List<RecentWrite> recentWrites;
    private final Set<Long> sessions;
    private final Set<Long> readers;
    private final Set<Long> readOnlySessions;
    private final long newestSession;
    private final Map<Long, Long> absentAfter;
    private final Roster roster;
    private final OpenFiles openFiles;
    private final Set<OpenFile> presumed;
    private final UnansweredChanges changes;
    private final Map<Long, Duration> sleepingWrites;

    /**
     * Copies the collections.
     *
     * @param writes oldest first
     * @param recentWrites oldest first, including the unfinished ones
     * @param sessions the sessions that may have files open
     */
    public InheritedState(
            List<OpenWrite> writes,
            List<RecentWrite> recentWrites,
            Set<Long> sessions,
            OpenFiles openFiles,
            UnansweredChanges changes,
            Map<Long, Duration> sleepingWrites) {
        this.sleepingWrites = Map.copyOf(sleepingWrites);
        this.changes = changes;
        this.writes = List.copyOf(writes);
        this.sessions = Set.copyOf(sessions);
        this.readers = this.sessions;
        this.readOnlySessions = Set.of();
        this.newestSession = Long.MAX_VALUE;
        this.absentAfter = Map.of();
        this.recentWrites = List.copyOf(recentWrites);
        this.openFiles = openFiles;
        this.presumed = Set.of();
        this.roster = new Roster(sessions, Set.of());
    }

    private InheritedState(
            InheritedState state,
            Set<Long> readOnly,
            long newestSession,
            Map<Long, Long> absentAfter,
            Set<OpenFile> presumed,
            Roster roster) {
        this.roster = roster;
        this.presumed = presumed;
        this.sleepingWrites = state.sleepingWrites;
        this.changes = state.changes;
        this.writes = state.writes;
        this.sessions = state.readers.stream()
                .filter(session -> !readOnly.contains(session))
                .collect(Collectors.toUnmodifiableSet());
        this.readers = state.readers;
        this.readOnlySessions = Set.copyOf(readOnly);
        this.newestSession = newestSession;
        this.absentAfter = Map.copyOf(absentAfter);
        this.recentWrites = state.recentWrites;
        this.openFiles = state.openFiles;
    }

    /**
     * Returns a copy with more facts about the sessions.
     *
     * @param readOnly the read-only sessions, which cannot own a chunk lock or have buffered data
     * @param newestSession the highest id of all existing sessions; {@link Long#MAX_VALUE} if it is unknown
     * @param absentAfter for each disconnected session, the timestamp after which it has caused no entry
     */
    public InheritedState withSessionDetails(Set<Long> readOnly, long newestSession, Map<Long, Long> absentAfter) {
        return new InheritedState(this, readOnly, newestSession, absentAfter, presumed, roster);
    }

    /** Returns a copy in which these open files count only as cached, and not as written; see {@link PresumedOpens}. */
    public InheritedState withPresumed(Set<OpenFile> files) {
        return new InheritedState(this, readOnlySessions, newestSession, absentAfter, new HashSet<>(files), roster);
    }

    /** Returns a copy that also knows the sessions without open files, and those that were abandoned. */
    public InheritedState withRoster(Roster all) {
        return new InheritedState(this, readOnlySessions, newestSession, absentAfter, presumed, all);
    }

    /** Returns the sessions that existed at the takeover. */
    public Roster roster() {
        return roster;
    }

    /** Returns the inodes that the session is known to have open. Needs constant memory, and does not list them yet. */
    public PrimitiveIterator.OfLong openFilesOf(long session) {
        return openFiles.inodesOf(session);
    }

    /** Returns whether a session is known to have been created after the takeover. Ids ascend (sessions.c). */
    public boolean isNewSession(long session) {
        return session > newestSession;
    }

    /** Returns the sessions whose export is known to be read-only, with or without open files. */
    public Set<Long> readOnlySessions() {
        return readOnlySessions;
    }

    /** Returns all sessions that may have files open. Unlike {@link #sessions}, this includes the read-only ones. */
    public Set<Long> readers() {
        return readers;
    }

    /** Returns the sessions that may have cached this file. They include the read-only ones. */
    public Stream<Long> readersOf(long inode) {
        return openFiles.openers(inode, readers);
    }

    /** Returns those of the given files that the session may have cached. */
    public Stream<Long> cachedBy(long session, Set<Long> inodes) {
        return readers.contains(session) ? openFiles.filesOf(session, inodes) : Stream.empty();
    }

    /** Returns, by inode, for how long after the takeover a client may sleep before it retries a failed append. */
    public Map<Long, Duration> sleepingWrites() {
        return sleepingWrites;
    }

    /** Returns the previous master's last changes, whose requests a client may resend. */
    public UnansweredChanges changes() {
        return changes;
    }

    /** Returns the unfinished writes, oldest first. */
    public List<OpenWrite> writes() {
        return writes;
    }

    /** Returns the writable sessions that may have files open, except those disconnected for an hour. */
    public Set<Long> sessions() {
        return sessions;
    }

    /**
     * Returns the writable sessions that may have this file open. A mount reports a file as open for some minutes
     * after closing it.
     */
    public Stream<Long> openers(long inode) {
        return openFiles.openers(inode, sessions).filter(session -> !presumed.contains(new OpenFile(session, inode)));
    }

    /** Returns whether the session is one of the file's {@link #openers}. */
    public boolean isOpen(long session, long inode) {
        return sessions.contains(session)
                && openFiles.isOpen(session, inode)
                && !presumed.contains(new OpenFile(session, inode));
    }

    /** Returns the sessions that may hold the lock of this write. */
    public Stream<Long> possibleOwners(OpenWrite write) {
        if (!write.isLocated()) {
            return sessions.stream();
        }
        return openers(write.inode())
                .filter(session -> write.mayBeOwnedBy(session))
                .filter(session -> write.grantedSeconds() <= absentAfter.getOrDefault(session, Long.MAX_VALUE));
    }

    /** Returns the chunks that were written in the last few seconds or are still being written, oldest first. */
    public List<RecentWrite> recentWrites() {
        return recentWrites;
    }
}
