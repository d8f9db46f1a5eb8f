package org.mfsha.moosefs.takeover;

import java.util.Set;

/**
 * Lists the changelog operations that mfsha recognizes, which are all those that mfsmaster replays (restore.c,
 * restore_line). 4.57.5 and 4.59.2 have the same operations, a superset of those in 3.0.117. A listed operation that a
 * {@link Tracker} does not handle has no effect on that tracker's state.
 */
final class ChangelogOperations {
    private static final Set<String> SINCE_MOOSEFS_3 = Set.of(
            "ACCESS",
            "ACQUIRE",
            "AMTIME",
            "APPEND",
            "AQUIRE",
            "ARCHCHG",
            "ATTR",
            "CHUNKADD",
            "CHUNKDEL",
            "CREATE",
            "CSADD",
            "CSDBOP",
            "CSDEL",
            "CUSTOMER",
            "EMPTYRESERVED",
            "EMPTYSUSTAINED",
            "EMPTYTRASH",
            "FLOCK",
            "FREEINODES",
            "IDLE",
            "INCVERSION",
            "LENGTH",
            "LINK",
            "MOVE",
            "NEXTCHUNKID",
            "POSIXLOCK",
            "PURGE",
            "QUOTA",
            "RELEASE",
            "RENUMERATEEDGES",
            "REPAIR",
            "ROLLBACK",
            "SCDEL",
            "SCDUP",
            "SCREN",
            "SCSET",
            "SESADD",
            "SESCHANGED",
            "SESDEL",
            "SESDISCONNECTED",
            "SESSION",
            "SETACL",
            "SETEATTR",
            "SETFILECHUNK",
            "SETGOAL",
            "SETMETAID",
            "SETPATH",
            "SETSCLASS",
            "SETTRASHTIME",
            "SETVERSION",
            "SETXATTR",
            "SNAPSHOT",
            "SYMLINK",
            "TRUNC",
            "UNDEL",
            "UNLINK",
            "UNLOCK",
            "WRITE");

    private static final Set<String> SINCE_MOOSEFS_4 = Set.of(
            "ADDATTR",
            "AUTOARCH",
            "CHUNKFLAGSCLR",
            "PATADD",
            "PATDEL",
            "SCECON",
            "SCECVERSION",
            "SCRAIDON",
            "SESCONNECTED",
            "TRASH_RECOVER",
            "TRASH_REMOVE");

    private ChangelogOperations() {}

    static boolean isKnown(String operation) {
        return SINCE_MOOSEFS_3.contains(operation) || SINCE_MOOSEFS_4.contains(operation);
    }
}
