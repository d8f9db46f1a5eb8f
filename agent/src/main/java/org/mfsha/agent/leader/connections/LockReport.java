package org.mfsha.agent.leader.connections;

import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.stream.Gatherers;
import org.mfsha.moosefs.wire.LockSearch;
import org.mfsha.moosefs.wire.MasterProbe;
import org.mfsha.moosefs.wire.ProtocolException;
import org.mfsha.moosefs.wire.SessionList.Session;
import org.mfsha.node.status.Eviction;

/** Lists the files that some mounts have locked, for the operator who evicts them. Not thread-safe. */
final class LockReport {
    private static final Logger LOG = System.getLogger(LockReport.class.getName());

    /** The result must fit into one reply between agents, even if JSON needs six bytes for each character. */
    private static final int MAX_CHARACTERS = 1_500_000;

    private final MasterProbe master;
    private final Consumer<String> progress;
    private final Map<Long, String> paths = new HashMap<>();

    /** @param progress receives a message after each step */
    LockReport(MasterProbe master, Consumer<String> progress) {
        this.master = master;
        this.progress = progress;
    }

    /** Returns a description of each session. One that may lack locked files is marked as incomplete. */
    List<Eviction.Mount> of(List<Session> sessions) throws IOException {
        var search = new LockSearch(sessions.stream().map(Session::id).toList());
        boolean isComplete = true;
        try {
            while (!search.isComplete()) {
                search.advance(master);
                progress.accept("searching for locks: examined " + search.examinedFiles() + " open files");
            }
            resolve(sessions.stream()
                    .flatMap(session -> search.lockedFiles(session.id()).stream())
                    .distinct()
                    .toList());
        } catch (ProtocolException e) {
            // A client must not be able to prevent its eviction by opening more files than a reply can list.
            LOG.log(Level.WARNING, "could not list all locks of the mounts to be evicted: {0}", e.getMessage());
            isComplete = false;
        }
        return describe(sessions, search, isComplete);
    }

    private void resolve(List<Long> inodes) throws IOException {
        long characters = 0;
        for (List<Long> batch : inodes.stream()
                .gather(Gatherers.windowFixed(MasterProbe.MAX_BATCH))
                .toList()) {
            List<String> found = characters < MAX_CHARACTERS ? master.paths(batch) : List.of();
            for (int i = 0; i < found.size(); i++) {
                paths.put(batch.get(i), found.get(i));
                characters += found.get(i).length();
            }
            progress.accept("found the names of " + paths.size() + " of " + inodes.size() + " locked files");
        }
    }

    private List<Eviction.Mount> describe(List<Session> sessions, LockSearch search, boolean isComplete) {
        List<Eviction.Mount> mounts = new ArrayList<>();
        long room = MAX_CHARACTERS;
        for (Session session : sessions) {
            List<Long> inodes = search.lockedFiles(session.id());
            List<String> listed = new ArrayList<>();
            for (long inode : inodes) {
                String path = paths.get(inode);
                if (path != null && path.length() < room) {
                    listed.add(path);
                    room -= path.length() + 1;
                }
            }
            boolean listsAll = isComplete && listed.size() == inodes.size();
            mounts.add(
                    new Eviction.Mount(session.id(), session.address(), session.exactMountPoint(), listed, listsAll));
        }
        return mounts;
    }
}
