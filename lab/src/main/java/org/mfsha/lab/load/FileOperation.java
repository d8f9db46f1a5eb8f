package org.mfsha.lab.load;

import java.util.Optional;

/**
 * Describes a file system operation that a load performs.
 *
 * @param path the affected path, relative to the mount point
 * @param target the new path, only for a rename
 * @param content the content of the file after the operation, if known
 */
public record FileOperation(Kind kind, String path, Optional<String> target, Optional<FileContent> content) {
    /** Kinds of operations. */
    public enum Kind {
        CREATE,
        MKDIR,
        RENAME,
        UNLINK,
        RMDIR,
        /** Opens a file, writes to it, calls fsync and closes it. */
        WRITE,
        /** Writes at the end of an open file and calls fsync. */
        APPEND,
        READ,
        /** Like {@link #WRITE}, for a part of a file whose content the ledger does not track. */
        OVERWRITE,
        TRUNCATE,
        /** Creates the path as a snapshot. */
        SNAPSHOT,
        SET_CLASS,
        /** Restores a file from the trash. */
        UNDELETE,
        /** Removes a file from the trash. */
        PURGE,
        /** Tries to acquire a lock. A denied request also counts as success. */
        LOCK,
        UNLOCK
    }

    /** Returns an operation on a single path. */
    public static FileOperation on(Kind kind, String path) {
        return new FileOperation(kind, path, Optional.empty(), Optional.empty());
    }

    /** Returns a rename operation. */
    public static FileOperation rename(String path, String target) {
        return new FileOperation(Kind.RENAME, path, Optional.of(target), Optional.empty());
    }

    /** Returns a write, append or read operation after which the file has the given content. */
    public static FileOperation content(Kind kind, String path, FileContent content) {
        return new FileOperation(kind, path, Optional.empty(), Optional.of(content));
    }

    @Override
    public String toString() {
        return kind + " " + path + target.map(name -> " -> " + name).orElse("");
    }
}
