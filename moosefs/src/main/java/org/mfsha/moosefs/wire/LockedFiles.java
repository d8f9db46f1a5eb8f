package org.mfsha.moosefs.wire;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * The files on which one session holds a {@code flock} or a POSIX lock. Immutable.
 *
 * <p>The master could list all locks at once. MooseFS 3 then writes the flocks over the POSIX locks, however
 * (matoclserv.c, matoclserv_list_acquired_locks; 3.0.117). The locks of each open file are therefore requested
 * separately, and that defect hides only a POSIX lock on a file that also has a flock.
 *
 * @param inodes in ascending order
 * @param openFiles the number of files that the session has open
 */
public record LockedFiles(List<Long> inodes, int openFiles) {
    /** Only this many open files are examined, because a client can open any number. */
    public static final int MAX_EXAMINED = 2_000;

    /** The fields after the session in a lock's record: {@code owner:64 pid:32 start:64 end:64 type:8}. */
    private static final int LOCK_DETAILS_BYTES = 29;

    /** Sends a request whose payload is one 32-bit number, and returns the reply. */
    interface Query {
        Packet send(int type, long number) throws IOException;
    }

    /** Sorts and copies the list. */
    public LockedFiles {
        inodes = inodes.stream().sorted().toList();
    }

    /** Returns whether the session may hold locks on files that were not examined. */
    public boolean isIncomplete() {
        return openFiles > MAX_EXAMINED;
    }

    /** The replies are those of openfiles.c, of_lsof, and of posixlocks.c and flocklocks.c (3.0.117 and 4.59.2). */
    static LockedFiles request(long session, Query master) throws IOException {
        var open = new PayloadReader("open files of session " + session, master.send(Packet.LIST_OPEN_FILES, session));
        int openFiles = open.remaining() / Integer.BYTES;
        List<Long> locked = new ArrayList<>();
        for (int examined = 0; examined < MAX_EXAMINED && open.remaining() > 0; examined++) {
            long inode = open.u32();
            if (hasLockOf(
                    session, new PayloadReader("locks of inode " + inode, master.send(Packet.LIST_LOCKS, inode)))) {
                locked.add(inode);
            }
        }
        return new LockedFiles(locked, openFiles);
    }

    private static boolean hasLockOf(long session, PayloadReader locks) throws ProtocolException {
        while (locks.remaining() > 0) {
            if (locks.u32() == session) {
                return true;
            }
            locks.skip(LOCK_DETAILS_BYTES);
        }
        return false;
    }
}
