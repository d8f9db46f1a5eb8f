package org.mfsha.moosefs.recovery.appends;

import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.mfsha.moosefs.recovery.clients.Request;
import org.mfsha.moosefs.recovery.protocol.Messages;
import org.mfsha.moosefs.wire.AppendReservations.Reserved;
import org.mfsha.moosefs.wire.Packet;

/**
 * Recognizes the notifications that the agent causes when it restores the append reservations. Not thread-safe.
 *
 * <p>MooseFS 3 announces the end of each reservation as the file's length, on all other connections that have the file
 * open (matoclserv.c, matoclserv_fuse_truncate_common, 3.0.117). The agent has a connection of its own, so even the
 * appending mount gets this notification. If that mount applies it after a further append, its reads stop at the older
 * length (extrapackets.c, ep_thread). No mount needs it, because the previous master has announced that reservation.
 */
final class RestoredReservations {
    private final Map<Long, Long> endByInode = new HashMap<>();

    RestoredReservations(List<Reserved> files) {
        files.forEach(file -> endByInode.put(file.inode(), file.end()));
    }

    /** Records a client's request. A truncation to the end of a reservation causes an equal, real notification. */
    void requested(Request request) {
        if (request.truncates()) {
            endByInode.remove(Messages.inode(request.packet()), Messages.newLength(request.packet()));
        }
    }

    /** Forgets the reservations. Call this when the proxy no longer sees all truncations. */
    void clear() {
        endByInode.clear();
    }

    /** Returns whether a message from the master announces a restored reservation, and must be dropped. */
    boolean isAnnouncedBy(Packet message) {
        // 0:32 inode:32 length:64
        return message.type() == Messages.LENGTH_HAS_CHANGED
                && message.payload().length == 16
                && Long.valueOf(ByteBuffer.wrap(message.payload()).getLong(8))
                        .equals(endByInode.get(Messages.inode(message)));
    }
}
