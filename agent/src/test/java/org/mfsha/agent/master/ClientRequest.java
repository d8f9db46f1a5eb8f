package org.mfsha.agent.master;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;

/** A request of a mount, without its message id. The layouts are those of MFSCommunication.h, 3.0.117 to 4.59.2. */
public record ClientRequest(RequestType type, List<Object> fields) {
    static final int ROOT = 1;

    enum RequestType {
        TRASH_RECOVER(382),
        TRASH_REMOVE(384),
        ACCESS(404),
        LOOKUP(406),
        GETATTR(408),
        SETATTR(410),
        READLINK(412),
        SYMLINK(414),
        MKNOD(416),
        MKDIR(418),
        UNLINK(420),
        RMDIR(422),
        RENAME(424),
        LINK(426),
        READDIR(428),
        OPEN(430),
        READ_CHUNK(432),
        WRITE_CHUNK(434),
        WRITE_CHUNK_END(436),
        APPEND_SLICE(438),
        SETSCLASS(448),
        UNDEL(458),
        PURGE(460),
        TRUNCATE(464),
        SNAPSHOT(468),
        SETEATTR(474),
        GETXATTR(478),
        SETXATTR(480),
        CREATE(482),
        GETFACL(488),
        SETFACL(490),
        SUSTAINED_INODES(700),
        AMTIME_INODES(701),
        TIME_SYNC(704);

        final int code;

        RequestType(int code) {
            this.code = code;
        }

        /** Returns a request with the fields that {@link #encode} accepts. */
        ClientRequest of(Object... fields) {
            return new ClientRequest(this, List.of(fields));
        }

        boolean hasReply() {
            return this != SUSTAINED_INODES && this != AMTIME_INODES;
        }
    }

    /** Encodes numbers with the sizes of their types, a string as a name with its length, and lists of these. */
    public static byte[] encode(Object... fields) {
        int arrayBytes = Arrays.stream(fields)
                .mapToInt(field -> field instanceof byte[] bytes ? bytes.length : 0)
                .sum();
        ByteBuffer out = ByteBuffer.allocate(256 + arrayBytes);
        for (Object field : fields) {
            switch (field) {
                case Byte value -> out.put(value);
                case Short value -> out.putShort(value);
                case Integer value -> out.putInt(value);
                case Long value -> out.putLong(value);
                case byte[] bytes -> out.put(bytes);
                case String name -> out.put((byte) name.length()).put(name.getBytes(StandardCharsets.UTF_8));
                case List<?> list -> out.put(encode(list.toArray()));
                default -> throw new IllegalArgumentException("cannot encode " + field);
            }
        }
        return Arrays.copyOf(out.array(), out.position());
    }

    /** Returns the fields of a short text whose length has 32 bits. */
    static List<Object> text(String text) {
        return List.of((short) 0, (byte) 0, text);
    }

    /** Returns the fields of a user whose only group has the same number. */
    static List<Integer> user(int uid) {
        return List.of(uid, 1, uid);
    }

    static ClientRequest mknod(int directory, String name) {
        return RequestType.MKNOD.of(directory, name, (byte) 1, (short) 0644, (short) 0, user(0), 0);
    }

    static ClientRequest createFile(int directory, String name) {
        return RequestType.CREATE.of(directory, name, (short) 0644, (short) 0, user(0));
    }

    static ClientRequest mkdir(int directory, String name) {
        return RequestType.MKDIR.of(directory, name, (short) 0755, (short) 0, user(0), (byte) 0);
    }

    static ClientRequest symlink(int directory, String name) {
        return RequestType.SYMLINK.of(directory, name, text(name), user(0));
    }

    static ClientRequest truncate(int inode, long length) {
        return RequestType.TRUNCATE.of(inode, (byte) 0, user(0), length);
    }

    static ClientRequest append(int target, int source) {
        return RequestType.APPEND_SLICE.of((byte) 0, target, source, 0, 1, user(0));
    }

    static ClientRequest snapshot(int source, int directory, String name, int mode) {
        return RequestType.SNAPSHOT.of(source, directory, name, user(0), (byte) mode, (short) 0);
    }

    static ClientRequest readdir(int directory, int uid, boolean withAttributes) {
        return RequestType.READDIR.of(directory, user(uid), (byte) (withAttributes ? 1 : 0), -1, 0L);
    }

    static ClientRequest openForReading(int inode, int uid) {
        return RequestType.OPEN.of(inode, user(uid), (byte) 1);
    }

    static ClientRequest write(int inode) {
        return RequestType.WRITE_CHUNK.of(inode, 0, (byte) 1);
    }

    /** Returns the request that ends a write. A length of 0 only unlocks the chunk. */
    static ClientRequest endWrite(int inode, ByteBuffer grant, long length) {
        return RequestType.WRITE_CHUNK_END.of(grant.getLong(13), inode, 0, length, (byte) 1);
    }

    /** Returns the first field of a request that starts with an inode. */
    int inode() {
        return (Integer) fields.getFirst();
    }
}
