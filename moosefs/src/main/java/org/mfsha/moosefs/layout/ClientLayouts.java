package org.mfsha.moosefs.layout;

import java.io.IOException;
import java.util.List;

/** The sections of clients. All but SESS are the same in 3.0.117, 4.57.5 and 4.59.2. */
final class ClientLayouts {
    private ClientLayouts() {}

    static List<Layout> all() {
        return List.of(
                // sessions.c, sessions_store: 1.5 in 3.0.117, 1.6 in 4.57.5 and 4.59.2; older ones from sessions_load.
                // A closed session is not saved, but deleted by a line only up to ten seconds later.
                Layout.of("SESS", 0x12, 0x16, ClientLayouts::sessionHead, ClientLayouts::session)
                        .thatMayHaveMore(),
                // openfiles.c, of_store; flocklocks.c, flock_store; posixlocks.c, posix_lock_store
                Layout.of("OPEN", 0x10, 0x10, _ -> Layout.UNTIL_MARK, ClientLayouts::open),
                Layout.of("FLCK", 0x10, 0x10, _ -> Layout.UNTIL_MARK, ClientLayouts::wholeFileLock),
                Layout.of("PLCK", 0x10, 0x10, _ -> Layout.UNTIL_MARK, ClientLayouts::rangeLock));
    }

    private static long sessionHead(Fields in) throws IOException {
        in.number("next session", 4);
        in.remember(in.number("counters a session", 2)); // none since MooseFS 4
        return Layout.UNTIL_MARK;
    }

    private static boolean session(Fields in) throws IOException {
        long id = in.key("session", 4);
        if (in.format() >= 0x13) {
            in.number("checksum of its exports", 8);
        }
        long infoLength = in.number("info's length", 4);
        in.address("peer", false);
        in.number("root inode", 4);
        in.number("flags", 1);
        if (in.format() >= 0x14) {
            in.octal("umask");
        }
        if (in.format() >= 0x16) {
            in.number("groups of storage classes", 2);
        } else {
            in.number("least goal", 1);
            in.number("greatest goal", 1);
        }
        in.number("least trash time", 4);
        in.number("greatest trash time", 4);
        in.number("root's uid", 4);
        in.number("root's gid", 4);
        in.number("everybody's uid", 4);
        in.number("everybody's gid", 4);
        if (in.format() >= 0x15) {
            in.number("disabled operations", 4);
        }
        in.notReproduced("disconnected", 4); // coming back leaves no line in 3.0.117
        in.notReproduced("operations", 8 * in.remembered()); // of this hour and of the last: statistics
        in.text("info", infoLength);
        return id != 0;
    }

    private static boolean open(Fields in) throws IOException {
        long session = in.key("session", 4);
        long inode = in.key("open inode", 4);
        return session != 0 || inode != 0;
    }

    private static boolean wholeFileLock(Fields in) throws IOException {
        long inode = in.key("inode", 4);
        in.key("owner", 8);
        in.key("session", 4);
        in.notReproduced("kind", 1); // A non-blocking conversion is not logged (flocklocks.c, flock_locks_cmd).
        return inode != 0;
    }

    private static boolean rangeLock(Fields in) throws IOException {
        long inode = in.key("inode", 4);
        in.key("owner", 8);
        in.key("session", 4);
        in.number("pid", 4);
        in.number("start", 8);
        in.number("end", 8);
        in.number("kind", 1);
        return inode != 0;
    }
}
