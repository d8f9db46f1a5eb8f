package org.mfsha.lab.replay;

import static org.mfsha.linux.NativeFunction.INT;
import static org.mfsha.linux.NativeFunction.LONG;
import static org.mfsha.linux.NativeFunction.POINTER;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.file.Path;
import org.mfsha.linux.NativeFunction;

/** Wraps system calls that Java does not offer. The constants are those of Linux on amd64 and arm64. Thread-safe. */
final class Posix {
    static final int O_RDWR = 2;
    static final int O_CREAT = 0100;
    static final int O_EXCL = 0200;
    static final int O_TRUNC = 01000;
    static final int O_APPEND = 02000;
    static final int O_NONBLOCK = 04000;
    static final int LOCK_SH = 1;
    static final int LOCK_EX = 2;
    static final int LOCK_NB = 4;
    static final int LOCK_UN = 8;

    private static final int O_CLOEXEC = 02000000;

    /** Locks of an open file description, so that one process can be many owners. FUSE sends them as POSIX locks. */
    private static final int F_OFD_SETLK = 37;

    private static final int F_OFD_SETLKW = 38;
    private static final int MAX_XATTR_BYTES = 65_536;

    private static final NativeFunction OPEN = NativeFunction.bind("open", INT, POINTER, INT, INT);
    private static final NativeFunction CLOSE = NativeFunction.bind("close", INT, INT);
    private static final NativeFunction PWRITE = NativeFunction.bind("pwrite", LONG, INT, POINTER, LONG, LONG);
    private static final NativeFunction FSYNC = NativeFunction.bind("fsync", INT, INT);
    private static final NativeFunction FTRUNCATE = NativeFunction.bind("ftruncate", INT, INT, LONG);
    private static final NativeFunction TRUNCATE = NativeFunction.bind("truncate", INT, POINTER, LONG);
    private static final NativeFunction FLOCK = NativeFunction.bind("flock", INT, INT, INT);
    private static final NativeFunction FCNTL = NativeFunction.bind("fcntl", INT, INT, INT, POINTER);
    private static final NativeFunction MKNOD = NativeFunction.bind("mknod", INT, POINTER, INT, LONG);
    private static final NativeFunction CHMOD = NativeFunction.bind("chmod", INT, POINTER, INT);
    private static final NativeFunction LCHOWN = NativeFunction.bind("lchown", INT, POINTER, INT, INT);
    private static final NativeFunction SETXATTR =
            NativeFunction.bind("lsetxattr", INT, POINTER, POINTER, POINTER, LONG, INT);
    private static final NativeFunction GETXATTR =
            NativeFunction.bind("lgetxattr", LONG, POINTER, POINTER, POINTER, LONG);
    private static final NativeFunction REMOVEXATTR = NativeFunction.bind("lremovexattr", INT, POINTER, POINTER);
    private static final NativeFunction SETFSUID = NativeFunction.bind("setfsuid", INT, INT);
    private static final NativeFunction SETFSGID = NativeFunction.bind("setfsgid", INT, INT);

    private Posix() {}

    /** Makes the calling platform thread access files as this user, and as the group of the same number. */
    static void actAs(int user) {
        SETFSGID.callUnchecked(user);
        SETFSUID.callUnchecked(user);
    }

    static int open(Path path, int flags, int mode) throws IOException {
        return (int) OPEN.call(text(path), flags | O_CLOEXEC, mode);
    }

    static void close(int descriptor) throws IOException {
        CLOSE.call(descriptor);
    }

    static void write(int descriptor, int bytes, long offset) throws IOException {
        PWRITE.call(descriptor, Arena.ofAuto().allocate(bytes), (long) bytes, offset);
    }

    static void fsync(int descriptor) throws IOException {
        FSYNC.call(descriptor);
    }

    static void truncate(int descriptor, long length) throws IOException {
        FTRUNCATE.call(descriptor, length);
    }

    static void truncate(Path path, long length) throws IOException {
        TRUNCATE.call(text(path), length);
    }

    static void flock(int descriptor, int operation) throws IOException {
        FLOCK.call(descriptor, operation);
    }

    /**
     * Sets or releases a byte-range lock.
     *
     * @param type 0 for shared, 1 for exclusive, 2 to unlock
     * @param length 0 for the rest of the file
     */
    static void lockRange(int descriptor, int type, long start, long length, boolean wait) throws IOException {
        MemorySegment lock = Arena.ofAuto().allocate(32, Long.BYTES); // struct flock
        lock.set(ValueLayout.JAVA_SHORT, 0, (short) type);
        lock.set(ValueLayout.JAVA_LONG, 8, start);
        lock.set(ValueLayout.JAVA_LONG, 16, length);
        FCNTL.call(descriptor, wait ? F_OFD_SETLKW : F_OFD_SETLK, lock);
    }

    static void mknod(Path path, int mode, long device) throws IOException {
        MKNOD.call(text(path), mode, device);
    }

    static void chmod(Path path, int mode) throws IOException {
        CHMOD.call(text(path), mode);
    }

    static void chown(Path path, int user, int group) throws IOException {
        LCHOWN.call(text(path), user, group);
    }

    static void setXattr(Path path, String name, byte[] value, int flags) throws IOException {
        MemorySegment bytes = Arena.ofAuto().allocateFrom(ValueLayout.JAVA_BYTE, value);
        SETXATTR.call(text(path), text(name), bytes, (long) value.length, flags);
    }

    static byte[] getXattr(Path path, String name) throws IOException {
        try (Arena arena = Arena.ofConfined()) {
            MemorySegment value = arena.allocate(MAX_XATTR_BYTES);
            long length = GETXATTR.call(text(path), text(name), value, value.byteSize());
            return value.asSlice(0, length).toArray(ValueLayout.JAVA_BYTE);
        }
    }

    static void removeXattr(Path path, String name) throws IOException {
        REMOVEXATTR.call(text(path), text(name));
    }

    private static MemorySegment text(Object value) {
        return Arena.ofAuto().allocateFrom(value.toString());
    }
}
