package org.mfsha.moosefs.wire;

import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

/**
 * Finds the files on which some sessions hold a {@code flock} or a POSIX lock. It proceeds in short steps, whose number
 * is proportional to that of the sessions and their open files. Not thread-safe.
 *
 * <p>The master could list all locks at once. MooseFS 3 then writes the flocks over the POSIX locks, however
 * (matoclserv.c, matoclserv_list_acquired_locks; 3.0.117). The locks of each open file are therefore requested
 * separately, and that defect hides only a POSIX lock on a file that also has a flock. The replies are those of
 * openfiles.c, of_lsof, and of posixlocks.c and flocklocks.c (3.0.117 and 4.59.2).
 */
public final class LockSearch {
    /** The fields after the session in a lock's record: {@code owner:64 pid:32 start:64 end:64 type:8}. */
    private static final int LOCK_DETAILS_BYTES = 29;

    private final Map<Long, Set<Long>> found = new HashMap<>();
    private final Deque<Long> unlisted;
    private final Deque<PayloadReader> openFiles = new ArrayDeque<>();

    /** These are requested only once, because thousands of sessions can share a lock. */
    private final Set<Long> lockedInodes = new HashSet<>();

    private long examinedFiles;

    /** Creates a search that has sent no request yet. */
    public LockSearch(Collection<Long> sessions) {
        sessions.forEach(session -> found.put(session, new TreeSet<>()));
        this.unlisted = new ArrayDeque<>(sessions);
    }

    /**
     * Sends the next requests, and handles their replies.
     *
     * @throws IOException if a request fails; the search must then not be continued
     */
    public void advance(MasterProbe master) throws IOException {
        if (openFiles.isEmpty()) {
            listOpenFiles(master);
        } else {
            listLocks(master);
        }
    }

    private void listOpenFiles(MasterProbe master) throws IOException {
        List<Long> sessions = new ArrayList<>();
        while (!unlisted.isEmpty() && sessions.size() < MasterProbe.MAX_BATCH) {
            sessions.add(unlisted.remove());
        }
        master.queryEach(Packet.LIST_OPEN_FILES, sessions, (session, reply) -> {
            if (reply.payload().length > 0) {
                openFiles.add(new PayloadReader("open files of session " + session, reply));
            }
        });
    }

    private void listLocks(MasterProbe master) throws IOException {
        Set<Long> inodes = new LinkedHashSet<>();
        for (int count = 0; count < MasterProbe.MAX_BATCH && !openFiles.isEmpty(); count++) {
            inodes.add(openFiles.element().u32());
            examinedFiles++;
            if (openFiles.element().remaining() == 0) {
                openFiles.remove();
            }
        }
        inodes.removeIf(lockedInodes::contains);
        master.queryEach(Packet.LIST_LOCKS, List.copyOf(inodes), this::addLocks);
    }

    private void addLocks(long inode, Packet reply) throws ProtocolException {
        var locks = new PayloadReader("locks of inode " + inode, reply);
        while (locks.remaining() > 0) {
            lockedInodes.add(inode);
            Set<Long> files = found.get(locks.u32());
            if (files != null) {
                files.add(inode);
            }
            locks.skip(LOCK_DETAILS_BYTES);
        }
    }

    /** Returns whether all open files have been examined. */
    public boolean isComplete() {
        return unlisted.isEmpty() && openFiles.isEmpty();
    }

    /** Returns the number of open files that have been examined. A file counts once for each session. */
    public long examinedFiles() {
        return examinedFiles;
    }

    /** Returns the sessions of this search. */
    public Set<Long> sessions() {
        return Set.copyOf(found.keySet());
    }

    /** Drops all other sessions, and what has been found for them. */
    public void retain(Set<Long> sessions) {
        found.keySet().retainAll(sessions);
        unlisted.retainAll(sessions);
    }

    /** Returns the inodes that have been found for a session so far, in ascending order. */
    public List<Long> lockedFiles(long session) {
        return List.copyOf(found.getOrDefault(session, Set.of()));
    }
}
