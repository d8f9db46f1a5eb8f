package org.mfsha.moosefs.wire;

/**
 * The attributes of an inode, as mfsmaster reports them to root (filesystem.c, fsnodes_fill_attr; 3.0.117 and 4.59.2).
 *
 * @param mode the twelve bits that {@code chmod} sets
 * @param mtime in seconds since 1970
 * @param ctime the time of the last change of the inode, in seconds since 1970
 * @param links the number of names; 0 for a file that is in the trash, or that is deleted but still open
 * @param length the size in bytes; meaningful only for a regular file
 * @param extended whether the inode has an ACL or an extended attribute
 */
public record Inode(
        long number,
        Type type,
        int mode,
        long uid,
        long gid,
        long mtime,
        long ctime,
        long links,
        long length,
        boolean extended) {
    /** The number of the root directory. */
    public static final long ROOT = 1;

    /** The type of an inode. */
    public enum Type {
        FILE(1),
        DIRECTORY(2),
        SYMLINK(3),
        FIFO(4),
        BLOCK_DEVICE(5),
        CHARACTER_DEVICE(6),
        SOCKET(7),
        UNKNOWN(0);

        private static final Type[] ALL = values();
        private final int code;

        Type(int code) {
            this.code = code;
        }

        /** Returns the type with a code of MFSCommunication.h, such as TYPE_FILE. */
        public static Type of(long code) {
            for (Type type : ALL) {
                if (type.code == code) {
                    return type;
                }
            }
            return UNKNOWN;
        }

        int code() {
            return code;
        }
    }
}
