package org.mfsha.moosefs.layout;

import java.io.IOException;
import java.util.List;

/**
 * Defines the layouts of the sections for client state: sessions, open files and file locks. All except SESS are the
 * same in 3.0.117, 4.57.5 and 4.59.2.
 */
final class ClientLayouts {
    private ClientLayouts() {}

    static List<Layout> all() {
        return List.of(
                // sessions.c, sessions_store: 1.5 in 3.0.117, 1.6 in 4.57.5 and 4.59.2; older layouts from
                // sessions_load. A closed session is not saved, but the changelog entry that deletes it follows up to
                // ten seconds later.
                Layout.of("SESS", 0x12, 0x16, ClientLayouts::sessionHeader, ClientLayouts::session)
                        .allowingExtraRecords(),
                // openfiles.c, of_store; flocklocks.c, flock_store; posixlocks.c, posix_lock_store
                Layout.of("OPEN", 0x10, 0x10, _ -> Layout.UNTIL_END_MARKER, ClientLayouts::openFile),
                Layout.of("FLCK", 0x10, 0x10, _ -> Layout.UNTIL_END_MARKER, ClientLayouts::wholeFileLock),
                Layout.of("PLCK", 0x10, 0x10, _ -> Layout.UNTIL_END_MARKER, ClientLayouts::rangeLock));
    }

    private static long sessionHeader(Fields in) throws IOException {
        in.number("next session", 4);
        in.setHeaderValue(in.number("counters per session", 2)); // 0 since MooseFS 4
        return Layout.UNTIL_END_MARKER;
    }

    private static boolean session(Fields in) throws IOException {
        long id = in.key("session", 4);
        if (in.format() >= 0x13) {
            in.number("exports checksum", 8);
        }
        long infoLength = in.number("info length", 4);
        in.address("peer", false);
        in.number("root inode", 4);
        in.number("flags", 1);
        if (in.format() >= 0x14) {
            in.octal("umask");
        }
        if (in.format() >= 0x16) {
            in.number("storage class groups", 2);
        } else {
            in.number("minimum goal", 1);
            in.number("maximum goal", 1);
        }
        in.number("minimum trash time", 4);
        in.number("maximum trash time", 4);
        in.number("maproot uid", 4);
        in.number("maproot gid", 4);
        in.number("mapall uid", 4);
        in.number("mapall gid", 4);
        if (in.format() >= 0x15) {
            in.number("disabled operations", 4);
        }
        in.notReproduced("disconnected", 4); // 3.0.117 does not log a reconnection.
        in.notReproduced("operations", 8 * in.headerValue()); // statistics for the current and the previous hour
        in.text("info", infoLength);
        return id != 0;
    }

    private static boolean openFile(Fields in) throws IOException {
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
        in.key("inode", 4); // Not tested for the end of the section, because a client can lock inode 0.
        in.key("owner", 8);
        long session = in.key("session", 4);
        // mfsmaster keeps the pid of the owner's first lock. A standby has another one if that lock was invalid and its
        // entry was masked.
        in.notReproduced("pid", 4);
        in.number("start", 8);
        in.number("end", 8);
        in.number("kind", 1);
        return session != 0;
    }
}
