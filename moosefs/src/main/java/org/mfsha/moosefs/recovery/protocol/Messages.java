package org.mfsha.moosefs.recovery.protocol;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.mfsha.moosefs.wire.MooseConstants;
import org.mfsha.moosefs.wire.Packet;

/**
 * Decodes and builds the client protocol messages that the proxy inspects (MFSCommunication.h; matoclserv.c).
 *
 * <p>All numbers are big-endian. The payload of a request and of its reply starts with a message id, which identifies a
 * thread of the client and is reused. A reply's type is the request's type plus one. An error reply is {@code id:32
 * status:8}.
 */
public final class Messages {
    public static final int REGISTER = 400;
    public static final int STATFS = 402;
    public static final int LOOKUP = 406;
    public static final int GETATTR = 408;
    public static final int OPEN = 430;
    public static final int READ_CHUNK = 432;
    public static final int WRITE_CHUNK = 434;
    public static final int WRITE_CHUNK_END = 436;
    public static final int APPEND_SLICE = 438;
    public static final int CHECK = 440;
    public static final int TRASH_LOOKUP = 452; // GETDETACHEDATTR
    public static final int TRUNCATE = 464;
    public static final int REPAIR = 466;
    public static final int SNAPSHOT = 468;
    public static final int CREATE = 482;
    public static final int FLOCK = 492;
    public static final int POSIX_LOCK = 494;
    public static final int CHUNK_HAS_CHANGED = 702;
    public static final int LENGTH_HAS_CHANGED = 703;

    public static final int OK = 0;
    public static final int ENOENT = 3;
    public static final int NOCHUNK = 13;
    public static final int NOSPACE = 21;
    public static final int EIO = 22;

    /** WRITE_CHUNK flag: the sender already holds the chunk's lock, so the master does not test it. */
    public static final int CONTINUE_OPERATION = 2;

    /** WRITE_CHUNK flag: skip the test for available space. mfsmount sets it for root. */
    public static final int USE_RESERVED_SPACE = 4;

    /**
     * An id that no chunk has. mfsmaster counts the ids up from 1, and MooseFS 4 uses the highest byte for the number
     * of an erasure-coded part. mfsmaster ignores a chunkserver's report that it lacks this chunk (chunks.c,
     * chunk_lost; 3.0.117 and 4.59.2).
     */
    public static final long NONEXISTENT_CHUNK = 0x00FF_FFFF_FFFF_FFFEL;

    /** The size of a range has 32 bits, so this must stay below 64. */
    public static final int CHUNKS_PER_RANGE = 32;

    /** CHUNKLOST, NOCHUNKSERVERS, NOSPACE, CSNOTPRESENT and EAGAIN: these depend on which chunks are registered. */
    private static final Set<Integer> PREMATURE_STATUSES = Set.of(8, 12, NOSPACE, 43, 45);

    /**
     * The errors after which mfsmount does not retry a write: EPERM, ENOENT, INDEXTOOBIG, NOCHUNK, IO, EROFS and QUOTA.
     */
    private static final Set<Integer> FATAL_WRITE_STATUSES = Set.of(1, 3, 10, 13, 22, 33, 34);

    /** SUSTAINED_INODES (old and new), AMTIME_INODES, OPDATA and WFLAGS have neither a message id nor a reply. */
    private static final Set<Integer> ONE_WAY = Set.of(499, 700, 701, 710, 711);

    /** 2^32 - 1, which exceeds MAX_INDEX (filesystem.c). */
    private static final int NO_INDEX = -1;

    private static final int TRUNCATE_UPDATE = 2;
    private static final int TRUNCATE_RESERVE = 8;
    private static final int LOOKUP_HAS_CHUNK = 0x100;
    private static final int LOOKUP_KEEPS_PAGES = 0x400;
    private static final int OPEN_KEEPS_PAGES = 1;

    /** {@code id:32 flags:8 attributes}: the reply to OPEN for the clients that the proxy supports. */
    private static final int OPEN_REPLY_BYTES = 5 + 36;

    private static final int TRUNCATED_OFFSET = 32;

    /** {@code id:32 inode:32 attributes}: precedes the flags in a lookup reply to clients from 3.0.93 on. */
    private static final int LOOKUP_FLAGS_OFFSET = 8 + 36;

    /** {@code protocol:8 chunk:64 version:32}: follows the flags, before the chunkservers. */
    private static final int LOOKUP_CHUNK_BYTES = 13;

    /** The offset of the length in the reply to GETATTR, which is {@code id:32 attributes}. */
    private static final int ATTRIBUTES_LENGTH_OFFSET = 4 + 27;

    /** The protocol of a reply in which each chunkserver is {@code address:32 port:16 version:32 labels:32}. */
    private static final int LOCATIONS_WITH_LABELS = 2;

    private static final int LOCATION_BYTES = 14;
    private static final int LOOPBACK_ADDRESS = 0x7F00_0001;

    private static final int FLOCK_COMMAND_OFFSET = 20;
    private static final int POSIX_COMMAND_OFFSET = 24;

    private Messages() {}

    /**
     * A position in a file: the chunk with this index, counted from 0. Comparable, so that a hash table stays fast if a
     * client chooses positions that collide.
     */
    public record Slot(long inode, long index) implements Comparable<Slot> {
        @Override
        public int compareTo(Slot other) {
            return inode != other.inode ? Long.compare(inode, other.inode) : Long.compare(index, other.index);
        }
    }

    /**
     * Returns whether this is one of the modifying requests that the proxy interprets. mfsmaster refuses them on a
     * read-only export.
     */
    public static boolean needsWriteAccess(int type) {
        return switch (type) {
            case WRITE_CHUNK, WRITE_CHUNK_END, APPEND_SLICE, TRUNCATE, REPAIR, SNAPSHOT -> true;
            default -> false;
        };
    }

    /**
     * Returns whether a message from a registered client is a request that gets a reply. Unknown types are assumed to
     * get one.
     */
    public static boolean expectsReply(int type, int id) {
        return id != 0 && type != Packet.NOP && type != REGISTER && !ONE_WAY.contains(type);
    }

    /** Returns the message id, or 0, which no request uses, if the payload is too short. */
    public static int id(Packet packet) {
        return packet.payload().length < 4 ? 0 : buffer(packet).getInt(0);
    }

    /** Returns the status of a reply, which is {@link #OK} for any reply that carries a result. */
    public static int status(Packet reply) {
        return reply.payload().length == 5 ? u8(reply, 4) : OK;
    }

    /** Returns the inode of a well-formed request for a chunk or a lock, a TRUNCATE, an OPEN or an invalidation. */
    public static long inode(Packet request) {
        return u32(request, request.type() == WRITE_CHUNK_END ? 12 : 4);
    }

    /** Returns whether a SNAPSHOT has the source 0, so that it can only remove one (filesystem.c, fs_univ_snapshot). */
    public static boolean removesSnapshot(Packet request) {
        return request.payload().length >= 8 && u32(request, 4) == 0;
    }

    /** Returns whether the request has one of the lengths for which the accessors of this class are defined. */
    public static boolean isWellFormed(Packet request) {
        int length = request.payload().length;
        return switch (request.type()) {
            case READ_CHUNK, WRITE_CHUNK -> length == 13; // id:32 inode:32 index:32 flags:8
            case TRUNCATE -> length >= 25; // id:32 inode:32 flags:8 credentials length:64
            case WRITE_CHUNK_END -> length >= 24; // id:32 chunk:64 inode:32 ...
            case OPEN -> length >= 8; // id:32 inode:32 ...
            case FLOCK -> length == 21;
            case POSIX_LOCK -> length == 42;
            default -> true;
        };
    }

    /** Returns the chunk whose lock the master checks for this request, if any (filesystem.c, fs_try_setlength). */
    public static Optional<Slot> slot(Packet request) {
        if (request.type() == READ_CHUNK || request.type() == WRITE_CHUNK) {
            return Optional.of(new Slot(inode(request), u32(request, 8)));
        }
        if (request.type() != TRUNCATE || (u8(request, 8) & (TRUNCATE_UPDATE | TRUNCATE_RESERVE)) != 0) {
            return Optional.empty();
        }
        long length = newLength(request);
        return length % MooseConstants.CHUNK_BYTES == 0
                ? Optional.empty()
                : Optional.of(new Slot(inode(request), Long.divideUnsigned(length, MooseConstants.CHUNK_BYTES)));
    }

    /** Returns whether a TRUNCATE request reserves the offset for an O_APPEND write (mfs_fuse.c, mfs_write). */
    public static boolean reservesAppend(Packet truncate) {
        return (u8(truncate, 8) & TRUNCATE_RESERVE) != 0;
    }

    /** Returns the length in a well-formed TRUNCATE, in bytes. */
    public static long newLength(Packet truncate) {
        return buffer(truncate).getLong(truncate.payload().length - 8);
    }

    /**
     * Returns whether the sender already holds the chunk's lock and is requesting its locations again (writedata.c,
     * continueop).
     */
    public static boolean continuesWrite(Packet request) {
        return request.type() == WRITE_CHUNK && (u8(request, 12) & CONTINUE_OPERATION) != 0;
    }

    /** Returns a WRITE_CHUNK with these additional flags. */
    public static Packet withWriteFlags(Packet write, int flags) {
        byte[] payload = write.payload().clone();
        payload[12] |= (byte) flags;
        return new Packet(write.type(), payload);
    }

    /** Returns a WRITE_CHUNK that needs a new lock. */
    public static Packet withoutContinuation(Packet write) {
        byte[] payload = write.payload().clone();
        payload[12] &= (byte) ~CONTINUE_OPERATION;
        return new Packet(write.type(), payload);
    }

    /** Builds the WRITE_CHUNK that locks the position of a WRITE_CHUNK_END, with the same message id. */
    public static Packet lockFor(Packet end) {
        var payload = ByteBuffer.allocate(13).putInt(id(end)).put(end.payload(), 12, 8);
        return new Packet(WRITE_CHUNK, payload.put((byte) USE_RESERVED_SPACE).array());
    }

    /** Returns a WRITE_CHUNK_END for another chunk id. */
    public static Packet withEndedChunk(Packet end, long chunkId) {
        return new Packet(
                end.type(),
                ByteBuffer.wrap(end.payload().clone()).putLong(4, chunkId).array());
    }

    /** Returns the chunk id in a WRITE_CHUNK_END request. */
    public static long endedChunk(Packet end) {
        return buffer(end).getLong(4);
    }

    /**
     * Returns the inode and chunk index in a WRITE_CHUNK_END. Clients before 3.0.74 send no index. The chunk id with
     * the sign bit set then takes its place, so that a negative index means exactly that the request has none.
     */
    public static Slot endedSlot(Packet end) {
        return new Slot(inode(end), end.payload().length >= 29 ? u32(end, 16) : endedChunk(end) | Long.MIN_VALUE);
    }

    /** What a WRITE_CHUNK_END shows about the client's buffered data at the end of the file. */
    public enum WriteResult {
        /** The write has stored the file's last byte. */
        APPENDED,
        /** The client still has data beyond the file's length, and will retry the write. */
        FAILED,
        UNKNOWN
    }

    /**
     * Returns the result of a write from its WRITE_CHUNK_END, which is {@code id:32 chunk:64 inode:32 index:32
     * length:64 flags:8 [offset:32 size:32]}. The length covers the data that was stored, and is 0 if no chunkserver
     * was reached. The offset and size cover the data that was sent; MooseFS 3 omits them (writedata.c, write_worker).
     */
    public static WriteResult writeResult(Packet end) {
        if (end.payload().length < 37) {
            return end.payload().length >= 29 && endedLength(end) == 0 ? WriteResult.FAILED : WriteResult.UNKNOWN;
        }
        long sentUpTo = u32(end, 16) * MooseConstants.CHUNK_BYTES + u32(end, 29) + u32(end, 33);
        if (u32(end, 33) == 0 || sentUpTo > endedLength(end)) {
            return WriteResult.FAILED;
        }
        return sentUpTo == endedLength(end) ? WriteResult.APPENDED : WriteResult.UNKNOWN;
    }

    /** Returns the file's length in a WRITE_CHUNK_END that has an index. */
    public static long endedLength(Packet end) {
        return buffer(end).getLong(20);
    }

    /**
     * Returns whether the sender of a WRITE_CHUNK_END may retry its write even if the reply is an error. A client does
     * so if it has reached no chunkserver, which it shows by sending the length 0 (writedata.c, write_worker).
     */
    public static boolean mayIgnoreReply(Packet end) {
        return end.payload().length < 29 || endedLength(end) == 0;
    }

    /**
     * Builds a WRITE_CHUNK_END that only unlocks the chunk. With length 0 and no index, it modifies no file and
     * triggers no notification. Its inode is 0. The master would otherwise take the session for the file's last writer,
     * and let it keep its cached pages at the next open (datacachemgr.c, dcm_modify; 3.0.117 and 4.59.2).
     */
    public static Packet unlock(int id, long chunkId) {
        return new Packet(
                WRITE_CHUNK_END,
                ByteBuffer.allocate(25).putInt(id).putLong(chunkId).array());
    }

    /**
     * Replaces the chunk index in a WRITE_CHUNK_END by one that no file can have. The master only copies the index into
     * its notifications, so the other mounts change no position of their chunk maps. Removing the index would make the
     * master announce the file's length instead, which hides a mount's newer data if that mount applies it late
     * (matoclserv.c, matoclserv_fuse_write_chunk_end; 3.0.117 and 4.59.2).
     */
    public static Packet withoutNotification(Packet end) {
        if (end.payload().length < 29) {
            return end;
        }
        return new Packet(
                WRITE_CHUNK_END,
                ByteBuffer.wrap(end.payload().clone()).putInt(16, NO_INDEX).array());
    }

    /** Returns whether mfsmount retries a write request after this reply (writedata.c, write_worker). */
    public static boolean isRetriedByClient(Packet reply) {
        return status(reply) != OK && !FATAL_WRITE_STATUSES.contains(status(reply));
    }

    /** Returns whether the reply is EPERM, IO or EROFS, with which the master refuses a session that may not write. */
    public static boolean isWriteForbidden(Packet reply) {
        return status(reply) == 1 || status(reply) == EIO || status(reply) == 33;
    }

    /**
     * Returns the chunk id in a reply {@code id:32 protocol:8 length:64 chunk:64 version:32 chunkservers}, or 0 for
     * other replies.
     */
    public static long grantedChunk(Packet reply) {
        return reply.payload().length < 25 ? 0 : buffer(reply).getLong(13);
    }

    /** Returns whether the reply to READ_CHUNK, WRITE_CHUNK or TRUNCATE may change when more chunks are registered. */
    public static boolean isPremature(Packet reply) {
        boolean noCopies = reply.type() == READ_CHUNK + 1 && reply.payload().length == 25 && grantedChunk(reply) != 0;
        return noCopies || PREMATURE_STATUSES.contains(status(reply));
    }

    /**
     * Removes the location of the first chunk from a lookup reply if it lists no chunkserver. mfsmount would cache it
     * and sleep for ten seconds at the first read (fdcache.c; readdata.c). Without it the mount sends READ_CHUNK, which
     * can be retried. A hole is removed too, for the reason that {@link #withLocationOfHole} gives.
     */
    public static Packet withoutUnregisteredChunk(Packet reply) {
        int flagsEnd = reply.payload().length - LOOKUP_CHUNK_BYTES;
        // Clients before 3.0.93 get attributes that are one byte shorter.
        if (flagsEnd != LOOKUP_FLAGS_OFFSET + 2 && flagsEnd != LOOKUP_FLAGS_OFFSET + 1) {
            return reply;
        }
        short flags = buffer(reply).getShort(flagsEnd - 2);
        if ((flags & LOOKUP_HAS_CHUNK) == 0) {
            return reply;
        }
        var shortened = ByteBuffer.wrap(Arrays.copyOf(reply.payload(), flagsEnd));
        return new Packet(
                reply.type(),
                shortened
                        .putShort(flagsEnd - 2, (short) (flags & ~LOOKUP_HAS_CHUNK))
                        .array());
    }

    /**
     * Clears the flag with which the reply to LOOKUP or OPEN lets the kernel keep a file's pages when it is opened
     * (mfs_fuse.c, mfs_open; 3.0.117 and 4.59.2). Returns any other reply unchanged.
     */
    public static Packet withoutKeptPages(Packet reply) {
        if (reply.type() != LOOKUP + 1 && reply.type() != OPEN + 1) {
            return reply;
        }
        byte[] payload = reply.payload().clone();
        if (reply.type() == LOOKUP + 1 && payload.length >= LOOKUP_FLAGS_OFFSET + 2) {
            payload[LOOKUP_FLAGS_OFFSET] &= (byte) ~(LOOKUP_KEEPS_PAGES >> Byte.SIZE);
        } else if (reply.type() == OPEN + 1 && payload.length == OPEN_REPLY_BYTES) {
            payload[4] &= (byte) ~OPEN_KEEPS_PAGES;
        }
        return new Packet(reply.type(), payload);
    }

    /** Returns whether the master announces with this message that another mount has changed a file. */
    public static boolean isNotification(Packet message) {
        return (message.type() == CHUNK_HAS_CHANGED && message.payload().length > TRUNCATED_OFFSET)
                || (message.type() == LENGTH_HAS_CHANGED && message.payload().length >= 8);
    }

    /** Returns the position in a {@linkplain #isNotification notification}; empty if it announces a length. */
    public static Optional<Slot> changedSlot(Packet notification) {
        return notification.type() == CHUNK_HAS_CHANGED && u8(notification, TRUNCATED_OFFSET) == 0
                ? Optional.of(new Slot(inode(notification), u32(notification, 8)))
                : Optional.empty();
    }

    /** Builds the reply that refuses a request with this status. */
    public static Packet error(int requestType, int id, int status) {
        return new Packet(
                requestType + 1,
                ByteBuffer.allocate(5).putInt(id).put((byte) status).array());
    }

    /**
     * Returns whether a request may acquire a file lock. FLOCK has the commands 1 to 4 for that. POSIX_LOCK has
     * 1 and 2, unless the type that follows is 0, which unlocks.
     */
    public static boolean acquiresLock(Packet request) {
        return switch (request.type()) {
            case FLOCK -> Set.of(1, 2, 3, 4).contains(u8(request, FLOCK_COMMAND_OFFSET));
            case POSIX_LOCK ->
                Set.of(1, 2).contains(u8(request, POSIX_COMMAND_OFFSET)) && u8(request, POSIX_COMMAND_OFFSET + 1) != 0;
            default -> false;
        };
    }

    /** Builds a GETATTR {@code id:32 inode:32 opened:8 uid:32 gid:32} for an open file. It needs no permission. */
    public static Packet attributesQuery(int id, long inode) {
        return new Packet(
                GETATTR,
                ByteBuffer.allocate(17)
                        .putInt(id)
                        .putInt((int) inode)
                        .put((byte) 1)
                        .array());
    }

    /** Returns whether this is one of the usual requests for a file, which only a running mount sends. */
    public static boolean namesFile(int type) {
        return switch (type) {
            case LOOKUP, GETATTR, OPEN, READ_CHUNK, FLOCK, POSIX_LOCK -> true;
            default -> needsWriteAccess(type);
        };
    }

    /** Builds a query for the inodes that a session has open (matoclserv.c, matoclserv_list_open_files). */
    public static Packet openFilesQuery(int id, long session) {
        return new Packet(
                Packet.LIST_OPEN_FILES,
                ByteBuffer.allocate(8).putInt(id).putInt((int) session).array());
    }

    /** Returns the inodes in the reply to {@link #openFilesQuery}, without a copy. */
    public static LongStream openFiles(Packet reply) {
        return IntStream.range(1, reply.payload().length / 4).mapToLong(index -> u32(reply, 4 * index));
    }

    /** Returns the length in the reply to {@link #attributesQuery}; empty for an error, or if it is no regular file. */
    public static OptionalLong fileLength(Packet reply) {
        // The attributes start with flags:8 type:4. The types are FILE, TRASH and SUSTAINED.
        return reply.payload().length >= ATTRIBUTES_LENGTH_OFFSET + Long.BYTES
                        && Set.of(1, 8, 9).contains(u8(reply, 5) >> 4)
                ? OptionalLong.of(buffer(reply).getLong(ATTRIBUTES_LENGTH_OFFSET))
                : OptionalLong.empty();
    }

    /** Builds a CHECK of one chunk. Unlike READ_CHUNK, it does not wait for the chunk's lock. */
    public static Packet chunkQuery(int id, Slot slot) {
        return new Packet(
                CHECK,
                ByteBuffer.allocate(12)
                        .putInt(id)
                        .putInt((int) slot.inode())
                        .putInt((int) slot.index())
                        .array());
    }

    /** Returns the chunk id in the reply to {@link #chunkQuery}; 0 for a hole, and empty for an error. */
    public static OptionalLong queriedChunk(Packet reply) {
        if (reply.payload().length >= 16) {
            return OptionalLong.of(buffer(reply).getLong(4));
        }
        return status(reply) == NOCHUNK ? OptionalLong.of(0) : OptionalLong.empty();
    }

    /**
     * Builds a notification that drops a mount's cached data of one chunk. It is harmless at any delay.
     *
     * <p>The mount also copies the notification's chunk id into its map of chunk locations, if the map has that
     * position (extrapackets.c, ep_thread; 3.0.117 and 4.59.2). By then, a write may have replaced the chunk or filled
     * the hole, so any real id, and 0, could make it read wrong data. With {@link #NONEXISTENT_CHUNK}, the chunkserver
     * refuses the next read, and the mount asks the master again at once (readdata.c, read_worker).
     *
     * <p>The flag for a truncation is never set, because the mount would adopt the notification's length.
     */
    public static Packet invalidation(Slot slot) {
        return new Packet(CHUNK_HAS_CHANGED, invalidationOf(slot, 33).array());
    }

    /**
     * Like {@link #invalidation}, for {@link #CHUNKS_PER_RANGE} chunks. Only the first position gets the chunk id. A
     * mount before 4.40.0 closes its connection if it receives this form.
     */
    public static Packet rangeInvalidation(Slot first) {
        int size = (int) (CHUNKS_PER_RANGE * MooseConstants.CHUNK_BYTES);
        return new Packet(
                CHUNK_HAS_CHANGED, invalidationOf(first, 41).putInt(37, size).array());
    }

    /** The payload is {@code 0:32 inode:32 index:32 chunk:64 version:32 length:64 truncated:8 [offset:32 size:32]}. */
    private static ByteBuffer invalidationOf(Slot slot, int bytes) {
        return ByteBuffer.allocate(bytes)
                .putInt(0)
                .putInt((int) slot.inode())
                .putInt((int) slot.index())
                .putLong(NONEXISTENT_CHUNK);
    }

    /**
     * Adds the chunkserver 127.0.0.1:0 to a READ_CHUNK reply for a hole, and returns any other reply unchanged.
     *
     * <p>The mount ignores the chunkservers of a hole, but keeps them in its map. If an {@link #invalidation} then puts
     * a chunk id there, and the map has no chunkserver, the next read sleeps for 10 s. No program can listen on port 0,
     * so with this entry the read fails to connect, and asks the master after 1 ms (readdata.c, read_worker; 3.0.117
     * and 4.59.2).
     */
    public static Packet withLocationOfHole(Packet reply) {
        if (reply.type() != READ_CHUNK + 1
                || reply.payload().length != 25
                || u8(reply, 4) != LOCATIONS_WITH_LABELS
                || grantedChunk(reply) != 0) {
            return reply;
        }
        var extended = ByteBuffer.allocate(25 + LOCATION_BYTES).put(reply.payload());
        return new Packet(reply.type(), extended.putInt(LOOPBACK_ADDRESS).array());
    }

    /** Returns the unsigned byte at an offset of the payload. */
    public static int u8(Packet packet, int offset) {
        return Byte.toUnsignedInt(packet.payload()[offset]);
    }

    /** Returns the unsigned 32-bit number at an offset of the payload. */
    public static long u32(Packet packet, int offset) {
        return Integer.toUnsignedLong(buffer(packet).getInt(offset));
    }

    private static ByteBuffer buffer(Packet packet) {
        return ByteBuffer.wrap(packet.payload());
    }
}
