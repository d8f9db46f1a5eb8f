package org.mfsha.moosefs.recovery;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import org.mfsha.moosefs.wire.Packet;

/**
 * Builds packets of the client protocol as specified in MFSCommunication.h of MooseFS 4.59.2, independently of
 * {@code Messages}.
 */
public final class ClientPackets {
    public static final int NEW_SESSION = 2;
    public static final int RECONNECT = 3;

    private ClientPackets() {}

    public static Packet read(int id, int inode) {
        return packet(432, buffer().putInt(id).putInt(inode).putInt(0).put((byte) 0));
    }

    public static Packet write(int id, int inode) {
        return write(id, inode, 0);
    }

    public static Packet write(int id, int inode, int flags) {
        return packet(434, buffer().putInt(id).putInt(inode).putInt(0).put((byte) flags));
    }

    public static Packet writeEnd(int id, int inode, long chunk) {
        return writeEnd(id, inode, chunk, 100, 100);
    }

    /** Returns the end of a write that has sent the given number of bytes, from the start of the file. */
    public static Packet writeEnd(int id, int inode, long chunk, long length, int sent) {
        return packet(
                436,
                buffer().putInt(id)
                        .putLong(chunk)
                        .putInt(inode)
                        .putInt(0)
                        .putLong(length)
                        .put(new byte[5])
                        .putInt(sent));
    }

    public static Packet reserve(int id, int inode) {
        return truncate(id, inode, 1 | 2 | 8, 10);
    }

    public static Packet truncate(int id, int inode, int flags, long length) {
        return packet(
                464,
                credentials(buffer().putInt(id).putInt(inode).put((byte) flags)).putLong(length));
    }

    public static Packet create(int id, String name) {
        return packet(482, credentials(named(id, name).putShort((short) 0644).putShort((short) 022)));
    }

    public static Packet lookup(int id, String name) {
        return packet(406, credentials(named(id, name)));
    }

    /** Builds a request that starts with a directory and a name, such as UNLINK. */
    public static Packet onName(int type, int id, String name) {
        return packet(type, credentials(named(id, name)));
    }

    /** Builds a LINK or SNAPSHOT. */
    public static Packet onSourceAndName(int type, int id, int source, String name) {
        return packet(type, credentials(withName(buffer().putInt(id).putInt(source), name)));
    }

    public static Packet rename(int id, String source, String target, int mode) {
        return packet(424, credentials(withName(named(id, source), target)).put((byte) mode));
    }

    public static Packet appendChunks(int id, int target, int source, boolean withSlice) {
        ByteBuffer payload = buffer().putInt(id).put(new byte[withSlice ? 1 : 0]);
        return packet(438, credentials(payload.putInt(target).putInt(source).put(new byte[withSlice ? 8 : 0])));
    }

    public static Packet flock(int id, int command) {
        return packet(492, buffer().putInt(id).putInt(5).putInt(77).putLong(88).put((byte) command));
    }

    public static Packet posixLock(int id, int command, int type) {
        return packet(
                494,
                buffer().putInt(id)
                        .putInt(5)
                        .putInt(77)
                        .putLong(88)
                        .putInt(99)
                        .put((byte) command)
                        .put((byte) type)
                        .put(new byte[16]));
    }

    /** Builds a request whose content the proxy does not read. */
    public static Packet other(int type, int id) {
        return packet(type, buffer().putInt(id).put(new byte[24]));
    }

    public static Packet status(int requestType, int id, int status) {
        return packet(requestType + 1, buffer().putInt(id).put((byte) status));
    }

    public static Packet chunkLocationReply(int requestType, int id, long chunk, int copies) {
        return packet(
                requestType + 1,
                buffer().putInt(id)
                        .put((byte) 2)
                        .putLong(100)
                        .putLong(chunk)
                        .putInt(1)
                        .put(new byte[14 * copies]));
    }

    public static Packet lookupReply(int id, int inode, int flags) {
        return packet(407, attributes(buffer().putInt(id).putInt(inode)).putShort((short) flags));
    }

    public static Packet lookupReply(int id, int inode, long chunk, int copies) {
        return packet(
                407,
                buffer().put(lookupReply(id, inode, 0x1ff).payload())
                        .put((byte) 2)
                        .putLong(chunk)
                        .putInt(1)
                        .put(new byte[14 * copies]));
    }

    /** Builds the reply to GETATTR for a regular file. */
    public static Packet lengthReply(int id, long length) {
        return packet(
                409,
                buffer().putInt(id)
                        .putShort((short) 0x10)
                        .put(new byte[25])
                        .putLong(length)
                        .put((byte) 0));
    }

    /** Builds the reply to the CHECK of one chunk. */
    public static Packet checkReply(int id, long chunk) {
        return packet(441, buffer().putInt(id).putLong(chunk).putInt(1));
    }

    public static Packet openReply(int id, int flags) {
        return packet(431, attributes(buffer().putInt(id).put((byte) flags)));
    }

    /** Builds the master's notification that a write to this chunk has ended. */
    public static Packet chunkChanged(int inode, int index) {
        return packet(
                702,
                buffer().putInt(0)
                        .putInt(inode)
                        .putInt(index)
                        .putLong(99)
                        .putInt(1)
                        .putLong(100)
                        .put((byte) 0));
    }

    public static Packet lengthChanged(int inode, long length) {
        return packet(703, buffer().putInt(0).putInt(inode).putLong(length));
    }

    /** Builds the proxy's invalidation of one chunk: it has an id that does not exist, no version and no length. */
    public static Packet invalidation(int inode, int index) {
        return packet(702, invalidationOf(inode, index));
    }

    /** Builds the proxy's invalidation of 2 GiB, which starts at this chunk. */
    public static Packet rangeInvalidation(int inode, int index) {
        return packet(702, invalidationOf(inode, index).putInt(0).putInt(1 << 31));
    }

    private static ByteBuffer invalidationOf(int inode, int index) {
        return buffer().putInt(0)
                .putInt(inode)
                .putInt(index)
                .putLong(0x00FF_FFFF_FFFF_FFFEL)
                .put(new byte[13]);
    }

    private static ByteBuffer named(int id, String name) {
        return withName(buffer().putInt(id), name);
    }

    private static ByteBuffer withName(ByteBuffer payload, String name) {
        return payload.putInt(1).put((byte) name.length()).put(name.getBytes(StandardCharsets.US_ASCII));
    }

    private static ByteBuffer credentials(ByteBuffer payload) {
        return payload.putInt(1000).putInt(2).putInt(100).putInt(101);
    }

    private static ByteBuffer attributes(ByteBuffer payload) {
        for (int i = 1; i <= 36; i++) {
            payload.put((byte) i);
        }
        return payload;
    }

    private static ByteBuffer buffer() {
        return ByteBuffer.allocate(256);
    }

    private static Packet packet(int type, ByteBuffer payload) {
        byte[] bytes = new byte[payload.flip().remaining()];
        payload.get(bytes);
        return new Packet(type, bytes);
    }
}
