package org.mfsha.moosefs.recovery.resends;

import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import org.mfsha.moosefs.recovery.protocol.Messages;
import org.mfsha.moosefs.takeover.clients.Effect;
import org.mfsha.moosefs.takeover.clients.Effect.Append;
import org.mfsha.moosefs.takeover.clients.Effect.Exchange;
import org.mfsha.moosefs.takeover.clients.Effect.Name;
import org.mfsha.moosefs.wire.Packet;

/**
 * Decodes the names in requests, in the form in which the changelog has them (MFSCommunication.h, 3.0.117 to 4.59.2).
 * A request that is too short counts as having no names, because the master rejects it.
 *
 * @param roots the inode of the directory that each session has mounted
 */
record NameRequests(Map<Long, Long> roots) {
    private static final int TRASH_RECOVER = 382;
    private static final int TRASH_REMOVE = 384;
    private static final int SYMLINK = 414;
    private static final int MKNOD = 416;
    private static final int MKDIR = 418;
    private static final int UNLINK = 420;
    private static final int RMDIR = 422;
    private static final int RENAME = 424;
    private static final int LINK = 426;
    private static final int READDIR = 428;
    private static final int UNDEL = 458;
    private static final int PURGE = 460;

    private static final int RENAME_EXCHANGE = 1;
    private static final int SNAPSHOT_CAN_OVERWRITE = 1;
    private static final long MOUNT_ROOT = 1;

    /** Returns whether a request is {@code mfsmakesnapshot -o}. A snapshot ends with {@code mode:8 umask:16}. */
    static boolean overwrites(Packet request) {
        return request.type() == Messages.SNAPSHOT
                && (Messages.u8(request, request.payload().length - 3) & SNAPSHOT_CAN_OVERWRITE) != 0;
    }

    /** Returns the effect that a request has if it succeeds. */
    Effect effect(Packet request, long session) {
        ByteBuffer in = ByteBuffer.wrap(request.payload());
        try {
            in.getInt();
            return switch (request.type()) {
                case UNLINK, RMDIR -> Effect.removing(name(in, session));
                case Messages.CREATE, MKNOD, MKDIR, SYMLINK -> Effect.creating(name(in, session));
                // mfsrmsnapshot has no source.
                case LINK, Messages.SNAPSHOT ->
                    in.getInt() == 0 ? Effect.removing(name(in, session)) : Effect.creating(name(in, session));
                case RENAME -> rename(in, session);
                case UNDEL, PURGE, TRASH_RECOVER, TRASH_REMOVE -> Effect.removing(Name.inTrash(u32(in)));
                case Messages.APPEND_SLICE -> {
                    if (in.capacity() % 2 == 1) {
                        in.get(); // Only the form with a slice has flags.
                    }
                    yield Effect.of(new Append(u32(in), u32(in)));
                }
                default -> Effect.NONE;
            };
        } catch (BufferUnderflowException _) {
            return Effect.NONE;
        }
    }

    /** Returns the name that a request looks up, in a directory or in the trash. */
    Optional<Name> lookedUp(Packet request, long session) {
        ByteBuffer in = ByteBuffer.wrap(request.payload());
        try {
            in.getInt();
            return switch (request.type()) {
                case Messages.LOOKUP -> Optional.of(name(in, session));
                case Messages.TRASH_LOOKUP -> Optional.of(Name.inTrash(u32(in)));
                default -> Optional.empty();
            };
        } catch (BufferUnderflowException _) {
            return Optional.empty();
        }
    }

    /** Returns the directory that a request lists. */
    OptionalLong listed(Packet request, long session) {
        return request.type() == READDIR && request.payload().length >= 8
                ? OptionalLong.of(directory(Messages.u32(request, 4), session))
                : OptionalLong.empty();
    }

    private Effect rename(ByteBuffer in, long session) {
        Name source = name(in, session);
        Name target = name(in, session);
        // The credentials are 32-bit numbers. Only MooseFS 4 appends the mode.
        return in.remaining() % 4 == 1 && in.get(in.limit() - 1) == RENAME_EXCHANGE
                ? Effect.of(new Exchange(source, target))
                : Effect.renaming(source, target);
    }

    private Name name(ByteBuffer in, long session) {
        long directory = directory(u32(in), session);
        byte[] name = new byte[Byte.toUnsignedInt(in.get())];
        in.get(name);
        return new Name(directory, new String(name, StandardCharsets.ISO_8859_1));
    }

    private long directory(long inode, long session) {
        return inode == MOUNT_ROOT ? roots.getOrDefault(session, MOUNT_ROOT) : inode;
    }

    private static long u32(ByteBuffer in) {
        return Integer.toUnsignedLong(in.getInt());
    }
}
