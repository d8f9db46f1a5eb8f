package org.mfsha.moosefs.takeover;

import java.io.IOException;
import java.util.HashSet;
import java.util.Set;
import org.mfsha.moosefs.files.BaseFile;

/**
 * Detects that a leader and a replica disagree about a closed session.
 *
 * <p>A save omits a closed session, which is deleted only up to 120 s later, and closing is not logged (sessions.c, sessions_store
 * and sessions_check, 3.0.117 to 4.59.2). If a takeover falls in between, a master that was built from that save lacks the session and
 * its open files, and any other keeps them for SESSION_SUSTAIN_TIME.
 */
public final class ClosedSessions {
    private ClosedSessions() {}

    /**
     * Whether the sections SESS and OPEN of two saves of the same version cannot be compared for that reason.
     *
     * @return false if a section has an unknown layout
     */
    public static boolean preventComparison(BaseFile leader, BaseFile replica) throws IOException {
        Set<Long> onLeader = new HashSet<>();
        Set<Long> onReplica = new HashSet<>();
        Set<Long> withOpenFilesOnReplica = new HashSet<>();
        return collect(leader, "SESS", onLeader)
                && collect(leader, "OPEN", onLeader) // This section includes the closed sessions.
                && collect(replica, "SESS", onReplica)
                && collect(replica, "OPEN", withOpenFilesOnReplica)
                && !(onReplica.containsAll(onLeader) && onLeader.containsAll(withOpenFilesOnReplica));
    }

    private static boolean collect(BaseFile file, String section, Set<Long> sessions) throws IOException {
        return new TolerantReader().read(file, section, record -> sessions.add(record.value("session")));
    }
}
