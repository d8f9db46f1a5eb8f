package org.mfsha.moosefs.files;

import java.util.Arrays;
import java.util.Optional;
import java.util.StringJoiner;
import java.util.stream.IntStream;

/**
 * Declares the changelog operations that mfsha recognizes, and their effects. These are all that mfsmaster replays
 * (restore.c, restore_line). 4.57.5 and 4.59.2 have the same operations, a superset of those in 3.0.117.
 *
 * <p>An operation that is missing here may have any effect, and the trackers stop relying on whatever it could have
 * changed. Once an operation is declared, the trackers trust the declaration. Read how mfsmaster replays the operation
 * before you state an effect, especially {@code NONE}.
 *
 * <p>The comment of each effect shows the arguments that it requires, and the result after a colon. If no effect fits,
 * add one, and handle it in every switch that the build then reports as incomplete.
 */
public enum ChangelogOperation {
    ACCESS(OnChunks.NONE, OnFiles.NONE, OnSessions.NONE, OnOpenFiles.NONE, OnSizes.NONE),
    ACQUIRE(OnChunks.NONE, OnFiles.NONE, OnSessions.NONE, OnOpenFiles.OPEN, OnSizes.NONE),
    ADDATTR(OnChunks.NONE, OnFiles.NONE, OnSessions.NONE, OnOpenFiles.NONE, OnSizes.NONE),
    AMTIME(OnChunks.NONE, OnFiles.NONE, OnSessions.NONE, OnOpenFiles.NONE, OnSizes.NONE),
    APPEND(OnChunks.SHARE, OnFiles.APPEND, OnSessions.NONE, OnOpenFiles.NONE, OnSizes.NONE),
    AQUIRE(OnChunks.NONE, OnFiles.NONE, OnSessions.NONE, OnOpenFiles.OPEN, OnSizes.NONE),
    ARCHCHG(OnChunks.NONE, OnFiles.NONE, OnSessions.NONE, OnOpenFiles.NONE, OnSizes.SET_ARCHIVE),
    ATTR(OnChunks.NONE, OnFiles.NONE, OnSessions.NONE, OnOpenFiles.NONE, OnSizes.NONE),
    AUTOARCH(OnChunks.NONE, OnFiles.NONE, OnSessions.NONE, OnOpenFiles.NONE, OnSizes.AUTO_ARCHIVE),
    CHUNKADD(OnChunks.ADD, OnFiles.NONE, OnSessions.NONE, OnOpenFiles.NONE, OnSizes.NONE),
    CHUNKDEL(OnChunks.DELETE, OnFiles.NONE, OnSessions.NONE, OnOpenFiles.NONE, OnSizes.NONE),
    CHUNKFLAGSCLR(OnChunks.NONE, OnFiles.NONE, OnSessions.NONE, OnOpenFiles.NONE, OnSizes.NONE),
    CREATE(OnChunks.NONE, OnFiles.CREATE, OnSessions.NONE, OnOpenFiles.NONE, OnSizes.NONE),
    CSADD(OnChunks.NONE, OnFiles.NONE, OnSessions.NONE, OnOpenFiles.NONE, OnSizes.NONE),
    CSDBOP(OnChunks.CHUNKSERVER, OnFiles.NONE, OnSessions.NONE, OnOpenFiles.NONE, OnSizes.NONE),
    CSDEL(OnChunks.NONE, OnFiles.NONE, OnSessions.NONE, OnOpenFiles.NONE, OnSizes.NONE),
    CUSTOMER(OnChunks.NONE, OnFiles.NONE, OnSessions.SKIP_ID, OnOpenFiles.NONE, OnSizes.NONE),
    EMPTYRESERVED(OnChunks.NONE, OnFiles.NONE, OnSessions.NONE, OnOpenFiles.NONE, OnSizes.NONE),
    EMPTYSUSTAINED(OnChunks.NONE, OnFiles.NONE, OnSessions.NONE, OnOpenFiles.NONE, OnSizes.NONE),
    EMPTYTRASH(OnChunks.NONE, OnFiles.NONE, OnSessions.NONE, OnOpenFiles.NONE, OnSizes.NONE),
    FLOCK(OnChunks.NONE, OnFiles.NONE, OnSessions.NONE, OnOpenFiles.FLOCK, OnSizes.NONE),
    FREEINODES(OnChunks.NONE, OnFiles.FREE_INODES, OnSessions.NONE, OnOpenFiles.NONE, OnSizes.NONE),
    IDLE(OnChunks.NONE, OnFiles.NONE, OnSessions.NONE, OnOpenFiles.NONE, OnSizes.NONE),
    INCVERSION(OnChunks.NONE, OnFiles.NONE, OnSessions.NONE, OnOpenFiles.NONE, OnSizes.NONE),
    LENGTH(OnChunks.SET_LENGTH, OnFiles.NONE, OnSessions.NONE, OnOpenFiles.NONE, OnSizes.NONE),
    LINK(OnChunks.NONE, OnFiles.LINK, OnSessions.NONE, OnOpenFiles.NONE, OnSizes.NONE),
    MOVE(OnChunks.NONE, OnFiles.MOVE, OnSessions.NONE, OnOpenFiles.NONE, OnSizes.NONE),
    NEXTCHUNKID(OnChunks.SKIP_IDS, OnFiles.NONE, OnSessions.NONE, OnOpenFiles.NONE, OnSizes.NONE),
    PATADD(OnChunks.NONE, OnFiles.NONE, OnSessions.NONE, OnOpenFiles.NONE, OnSizes.NONE),
    PATDEL(OnChunks.NONE, OnFiles.NONE, OnSessions.NONE, OnOpenFiles.NONE, OnSizes.NONE),
    POSIXLOCK(OnChunks.NONE, OnFiles.NONE, OnSessions.NONE, OnOpenFiles.POSIX_LOCK, OnSizes.NONE),
    PURGE(OnChunks.NONE, OnFiles.PURGE, OnSessions.NONE, OnOpenFiles.NONE, OnSizes.NONE),
    QUOTA(OnChunks.NONE, OnFiles.NONE, OnSessions.NONE, OnOpenFiles.NONE, OnSizes.SET_QUOTA),
    RELEASE(OnChunks.NONE, OnFiles.NONE, OnSessions.NONE, OnOpenFiles.CLOSE, OnSizes.NONE),
    RENUMERATEEDGES(OnChunks.NONE, OnFiles.NONE, OnSessions.NONE, OnOpenFiles.NONE, OnSizes.NONE),
    REPAIR(OnChunks.REPAIR, OnFiles.NONE, OnSessions.NONE, OnOpenFiles.NONE, OnSizes.NONE),
    ROLLBACK(OnChunks.ROLL_BACK, OnFiles.NONE, OnSessions.NONE, OnOpenFiles.NONE, OnSizes.NONE),
    SCDEL(OnChunks.NONE, OnFiles.NONE, OnSessions.NONE, OnOpenFiles.NONE, OnSizes.NONE),
    SCDUP(OnChunks.NONE, OnFiles.NONE, OnSessions.NONE, OnOpenFiles.NONE, OnSizes.COPY_CLASS),
    SCECON(OnChunks.NONE, OnFiles.NONE, OnSessions.NONE, OnOpenFiles.NONE, OnSizes.NONE),
    SCECVERSION(OnChunks.NONE, OnFiles.NONE, OnSessions.NONE, OnOpenFiles.NONE, OnSizes.NONE),
    SCRAIDON(OnChunks.NONE, OnFiles.NONE, OnSessions.NONE, OnOpenFiles.NONE, OnSizes.NONE),
    SCREN(OnChunks.NONE, OnFiles.NONE, OnSessions.NONE, OnOpenFiles.NONE, OnSizes.NONE),
    SCSET(OnChunks.NONE, OnFiles.NONE, OnSessions.NONE, OnOpenFiles.NONE, OnSizes.SET_CLASS),
    SESADD(OnChunks.NONE, OnFiles.NONE, OnSessions.ADD, OnOpenFiles.NONE, OnSizes.NONE),
    SESCHANGED(OnChunks.NONE, OnFiles.NONE, OnSessions.CHANGE, OnOpenFiles.NONE, OnSizes.NONE),
    SESCONNECTED(OnChunks.NONE, OnFiles.NONE, OnSessions.CONNECT, OnOpenFiles.NONE, OnSizes.NONE),
    SESDEL(OnChunks.NONE, OnFiles.NONE, OnSessions.DELETE, OnOpenFiles.CLOSE_ALL, OnSizes.NONE),
    SESDISCONNECTED(OnChunks.NONE, OnFiles.NONE, OnSessions.DISCONNECT, OnOpenFiles.NONE, OnSizes.NONE),
    SESSION(OnChunks.NONE, OnFiles.NONE, OnSessions.SKIP_ID, OnOpenFiles.NONE, OnSizes.NONE),
    SETACL(OnChunks.NONE, OnFiles.NONE, OnSessions.NONE, OnOpenFiles.NONE, OnSizes.NONE),
    SETEATTR(OnChunks.NONE, OnFiles.NONE, OnSessions.NONE, OnOpenFiles.NONE, OnSizes.NONE),
    SETFILECHUNK(OnChunks.DETACH, OnFiles.NONE, OnSessions.NONE, OnOpenFiles.NONE, OnSizes.NONE),
    SETGOAL(OnChunks.NONE, OnFiles.NONE, OnSessions.NONE, OnOpenFiles.NONE, OnSizes.NONE),
    SETMETAID(OnChunks.NONE, OnFiles.NONE, OnSessions.NONE, OnOpenFiles.NONE, OnSizes.NONE),
    SETPATH(OnChunks.NONE, OnFiles.NONE, OnSessions.NONE, OnOpenFiles.NONE, OnSizes.NONE),
    SETSCLASS(OnChunks.NONE, OnFiles.NONE, OnSessions.NONE, OnOpenFiles.NONE, OnSizes.NONE),
    SETTRASHTIME(OnChunks.NONE, OnFiles.NONE, OnSessions.NONE, OnOpenFiles.NONE, OnSizes.NONE),
    SETVERSION(OnChunks.SET_VERSION, OnFiles.NONE, OnSessions.NONE, OnOpenFiles.NONE, OnSizes.NONE),
    SETXATTR(OnChunks.NONE, OnFiles.NONE, OnSessions.NONE, OnOpenFiles.NONE, OnSizes.NONE),
    SNAPSHOT(OnChunks.SHARE, OnFiles.SNAPSHOT, OnSessions.NONE, OnOpenFiles.NONE, OnSizes.NONE),
    SYMLINK(OnChunks.NONE, OnFiles.SYMLINK, OnSessions.NONE, OnOpenFiles.NONE, OnSizes.NONE),
    TRASH_RECOVER(OnChunks.NONE, OnFiles.RESTORE, OnSessions.NONE, OnOpenFiles.NONE, OnSizes.NONE),
    TRASH_REMOVE(OnChunks.NONE, OnFiles.PURGE, OnSessions.NONE, OnOpenFiles.NONE, OnSizes.NONE),
    TRUNC(OnChunks.TRUNCATE, OnFiles.NONE, OnSessions.NONE, OnOpenFiles.NONE, OnSizes.NONE),
    UNDEL(OnChunks.NONE, OnFiles.RESTORE, OnSessions.NONE, OnOpenFiles.NONE, OnSizes.NONE),
    UNLINK(OnChunks.NONE, OnFiles.UNLINK, OnSessions.NONE, OnOpenFiles.NONE, OnSizes.NONE),
    UNLOCK(OnChunks.UNLOCK, OnFiles.NONE, OnSessions.NONE, OnOpenFiles.NONE, OnSizes.NONE),
    WRITE(OnChunks.WRITE, OnFiles.NONE, OnSessions.NONE, OnOpenFiles.NONE, OnSizes.NONE);

    /** The effect on chunks, their ids and locks, and the lengths of files (chunks.c, filesystem.c). */
    public enum OnChunks {
        /**
         * The operation has none of the other effects in this enum. It may still change the flags of a chunk, or delete
         * a closed file.
         */
        NONE,
        /** {@code (inode,index,sends a command,...):chunk} locks a chunk, which may be new, for a write. */
        WRITE,
        /** {@code (inode,index):chunk} locks a chunk, which may be new, for a truncation. */
        TRUNCATE,
        /** {@code (chunk)} releases the lock of a chunk. */
        UNLOCK,
        /** {@code (inode,index,previous chunk,chunk)} undoes a failed write or truncation, and releases its lock. */
        ROLL_BACK,
        /** {@code (chunk,version,...)} creates a chunk that belongs to no file. */
        ADD,
        /** {@code (chunk,...)} deletes a chunk. */
        DELETE,
        /** {@code (id)} sets the id of the next new chunk. */
        SKIP_IDS,
        /** May add any chunk to a further file, and remove chunks from that file. */
        SHARE,
        /**
         * {@code (inode,index,chunk)} replaces an unlocked chunk of a file. In practice, the new chunk is always 0,
         * which leaves a hole.
         */
        DETACH,
        /** {@code (inode,length[,sets the time])} sets the length, and removes the chunks beyond it from the file. */
        SET_LENGTH,
        /** {@code (inode,index):version} sets the version of a file's chunk, or removes the chunk for version 0. */
        REPAIR,
        /** {@code (chunk,version)} sets the version of a chunk. */
        SET_VERSION,
        /** {@code (change,address,port,id)} changes the list of chunkservers. */
        CHUNKSERVER
    }

    /** The effect on directory entries and inode numbers (filesystem.c). */
    public enum OnFiles {
        /**
         * Changes no directory entry, neither allocates nor frees an inode number, and has the same result if a client
         * resends its request. It may delete an inode that has no name, whose number stays allocated.
         */
        NONE,
        /** {@code (directory,name,...):inode} creates an object without chunks. The next entry may open it. */
        CREATE,
        /** {@code (directory,name,...):inode} creates a symbolic link. */
        SYMLINK,
        /** {@code (inode,directory,name)} adds a name. */
        LINK,
        /** {@code (directory,name)} removes a name. */
        UNLINK,
        /** {@code (directory,name,new directory,new name[,mode])} renames an object, or exchanges two. */
        MOVE,
        /** {@code (source,directory,name,mode,...):checksum,counts} copies a tree, or removes one for source 0. */
        SNAPSHOT,
        /** {@code (target,source,...)} extends a file each time that it is executed. */
        APPEND,
        /** {@code (inode,...)} links a file from the trash, and may create unlisted directories for its path. */
        RESTORE,
        /** {@code (inode)} removes a file from the trash. Its number stays allocated. */
        PURGE,
        /** {@code (delay):freed count,kept count,checksum} frees the numbers of deleted inodes. */
        FREE_INODES
    }

    /** The effect on client sessions and their ids (sessions.c). */
    public enum OnSessions {
        NONE,
        /** {@code (exports checksum,root,...,address,mount point):session} creates a connected session. */
        ADD,
        /** {@code (session,exports checksum,root,...,address,mount point)} updates a connected session. */
        CHANGE,
        /** {@code (session)} marks a session as connected. */
        CONNECT,
        /** {@code (session)} marks a session as disconnected. */
        DISCONNECT,
        /** {@code (session)} deletes a session. */
        DELETE,
        /** {@code ():session} uses up an id without creating a session. */
        SKIP_ID
    }

    /** The effect on the open files of sessions, and on their file locks (openfiles.c, flocklocks.c, posixlocks.c). */
    public enum OnOpenFiles {
        NONE,
        /** {@code (session,inode)} records that the session has the file open. */
        OPEN,
        /** {@code (session,inode)} closes the file for the session, and releases the session's locks on it. */
        CLOSE,
        /** {@code (session)} closes all files of the session. */
        CLOSE_ALL,
        /** {@code (inode,session,owner,command)} acquires or releases a flock on a whole file. */
        FLOCK,
        /**
         * {@code (inode,session,owner,command,start,end,pid)} acquires or releases a POSIX lock on a range of a file.
         */
        POSIX_LOCK
    }

    /** The effect on the real sizes of files, and on the quotas that limit them (storageclass.c, filesystem.c). */
    public enum OnSizes {
        /** Changes no storage class that is in use and no quota. Its replay yields the same real sizes. */
        NONE,
        /** {@code (name,is new,...):class} creates or changes a storage class. */
        SET_CLASS,
        /** {@code (...):source class,new class} creates a storage class as a copy of another one. */
        COPY_CLASS,
        /** {@code (inode,exceeded,flags,...)} sets or removes the quota of a directory. */
        SET_QUOTA,
        /** {@code (inode,user,command)} moves files into or out of the archive. */
        SET_ARCHIVE,
        /** {@code (inode,...):archived chunks,...} moves a file into the archive after its delay. */
        AUTO_ARCHIVE
    }

    private static final int BUCKETS = 256;

    /**
     * The operations, by the hash of their names. Unlike a map, this table can be searched for a part of a line without
     * creating a string.
     */
    private static final ChangelogOperation[][] BY_NAME = IntStream.range(0, BUCKETS)
            .mapToObj(bucket -> Arrays.stream(values())
                    .filter(known -> bucket(known.name(), 0, known.name().length()) == bucket)
                    .toArray(ChangelogOperation[]::new))
            .toArray(ChangelogOperation[][]::new);

    private final OnChunks onChunks;
    private final OnFiles onFiles;
    private final OnSessions onSessions;
    private final OnOpenFiles onOpenFiles;
    private final OnSizes onSizes;
    private final Optional<ChangelogOperation> found = Optional.of(this);

    ChangelogOperation(
            OnChunks onChunks, OnFiles onFiles, OnSessions onSessions, OnOpenFiles onOpenFiles, OnSizes onSizes) {
        this.onChunks = onChunks;
        this.onFiles = onFiles;
        this.onSessions = onSessions;
        this.onOpenFiles = onOpenFiles;
        this.onSizes = onSizes;
    }

    /**
     * Returns the operation whose name is the part of the text from {@code start} to before {@code end}, or empty if
     * there is none. That part must not be empty. Allocates nothing.
     */
    static Optional<ChangelogOperation> named(String text, int start, int end) {
        for (ChangelogOperation known : BY_NAME[bucket(text, start, end)]) {
            if (known.name().length() == end - start && text.startsWith(known.name(), start)) {
                return known.found;
            }
        }
        return Optional.empty();
    }

    private static int bucket(String text, int start, int end) {
        return ((text.charAt(start) * 31 + text.charAt(end - 1)) * 31 + end - start) % BUCKETS;
    }

    /** Returns {@code NAME(ARGUMENT,...)}, for an entry that mfsha writes. Does not escape the arguments. */
    public String format(Object... arguments) {
        var list = new StringJoiner(",", name() + "(", ")");
        for (Object argument : arguments) {
            list.add(argument.toString());
        }
        return list.toString();
    }

    /**
     * Returns whether the operation may remove a chunk from the last file that has it (filesystem.c, the callers of
     * chunk_delete_file). A write does not, because it replaces a chunk only if another file has it too.
     */
    public boolean mayReleaseChunks() {
        return switch (this) {
            case UNLINK, MOVE, PURGE, TRASH_REMOVE, EMPTYTRASH, EMPTYSUSTAINED, EMPTYRESERVED -> true;
            default ->
                switch (onChunks) {
                    case SHARE, DETACH, SET_LENGTH, REPAIR, ROLL_BACK -> true;
                    case NONE, WRITE, TRUNCATE, UNLOCK, ADD, DELETE, SKIP_IDS, SET_VERSION, CHUNKSERVER -> false;
                };
        };
    }

    public OnChunks onChunks() {
        return onChunks;
    }

    public OnFiles onFiles() {
        return onFiles;
    }

    public OnSessions onSessions() {
        return onSessions;
    }

    public OnOpenFiles onOpenFiles() {
        return onOpenFiles;
    }

    public OnSizes onSizes() {
        return onSizes;
    }
}
