package org.mfsha.moosefs.takeover.clients;

import java.io.IOException;
import java.util.HashSet;
import java.util.Set;
import org.mfsha.moosefs.files.MetadataFile;
import org.mfsha.moosefs.takeover.replay.CheckpointRepair;
import org.mfsha.moosefs.takeover.tracking.TolerantReader;
import org.mfsha.moosefs.wire.MooseConstants;

/**
 * Finds the closed sessions that exist on only one of the leader and a replica.
 *
 * <p>A checkpoint omits a closed session, although the session is deleted only up to 120 s later, and closing is not
 * logged (sessions.c, sessions_store and sessions_check, 3.0.117 to 4.59.2). A master that was built from that
 * checkpoint lacks the session, or has the placeholder that {@link CheckpointRepair} has added for it.
 */
public final class ClosedSessions {
    private static final int MAX_SESSIONS = 4 * SessionTracker.MAX_SESSIONS;

    private ClosedSessions() {}

    /**
     * Returns the sessions that exist in only one of two checkpoints of the same version, and whose records would
     * differ for that reason. The files do not show whether a session was closed, but no other cause of such a
     * difference is known.
     *
     * @return the session ids; empty if a section has an unknown layout
     * @throws IOException also if there are too many sessions to hold in memory
     */
    public static Set<Long> findUnmatched(MetadataFile leader, MetadataFile replica) throws IOException {
        Set<Long> onLeader = new HashSet<>();
        Set<Long> onReplica = new HashSet<>();
        Set<Long> withOpenFilesOnReplica = new HashSet<>();
        boolean readable = collect(leader, "SESS", onLeader)
                && collect(leader, "OPEN", onLeader) // This section includes the closed sessions.
                && collect(replica, "SESS", onReplica)
                && collect(replica, "OPEN", withOpenFilesOnReplica);
        withOpenFilesOnReplica.removeAll(onLeader);
        onLeader.removeAll(onReplica);
        onLeader.addAll(withOpenFilesOnReplica);
        readable = readable && collectPlaceholders(leader, onLeader) && collectPlaceholders(replica, onLeader);
        return readable ? onLeader : Set.of();
    }

    private static boolean collectPlaceholders(MetadataFile file, Set<Long> sessions) throws IOException {
        return new TolerantReader().read(file, "SESS", record -> {
            if (record.value("peer") == 0 && record.value("flags") == MooseConstants.READ_ONLY_SESSION) {
                sessions.add(record.value("session"));
            }
        });
    }

    private static boolean collect(MetadataFile file, String section, Set<Long> sessions) throws IOException {
        return new TolerantReader().read(file, section, record -> {
            if (sessions.add(record.value("session")) && sessions.size() > MAX_SESSIONS) {
                throw new IOException(file.path() + " has more than " + MAX_SESSIONS
                        + " sessions, which is too many to compare: remove the inactive sessions");
            }
        });
    }
}
