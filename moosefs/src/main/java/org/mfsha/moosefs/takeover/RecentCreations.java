package org.mfsha.moosefs.takeover;

import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import org.mfsha.moosefs.files.ChangelogLine;
import org.mfsha.moosefs.files.LogLine;
import org.mfsha.moosefs.files.MetadataException;
import org.mfsha.moosefs.takeover.InheritedState.Creation;

/**
 * Remembers which session created the most recent files. Not thread-safe.
 *
 * <p>A CREATE request logs {@code CREATE} and, as the very next entry, {@code ACQUIRE} with the session id (matoclserv.c,
 * matoclserv_fuse_create, 3.0.117 and 4.59.2). No other namespace operation names its session.
 */
final class RecentCreations implements Tracker {
    /** Far more than can be unanswered at once: each thread of a mount has one request outstanding. */
    private static final int CAPACITY = 4_096;

    /** Clients address the directory that they have mounted by this number (MFSCommunication.h, MFS_ROOT_ID). */
    private static final long MOUNT_ROOT = 1;

    private record Entry(long session, long parent, String escapedName, long inode) {}

    private final Deque<Entry> entries = new ArrayDeque<>();
    private Optional<ChangelogLine> previousCreate = Optional.empty();

    @Override
    public void accept(ChangelogLine change) throws MetadataException {
        Optional<ChangelogLine> create = previousCreate;
        previousCreate = Optional.of(change).filter(line -> line.operation().equals("CREATE"));
        if (create.isPresent()
                && change.operation().equals("ACQUIRE")
                && change.number(1) == create.get().numericResult()
                && create.get().arguments().size() > 1) {
            entries.addLast(new Entry(
                    change.number(0),
                    create.get().number(0),
                    create.get().arguments().get(1),
                    change.number(1)));
            if (entries.size() > CAPACITY) {
                entries.removeFirst();
            }
        }
    }

    @Override
    public void acceptUnknown(LogLine line) {
        previousCreate = Optional.empty();
    }

    Map<Creation, Long> inodes(SessionTracker sessions) {
        Map<Creation, Long> inodes = new HashMap<>();
        for (Entry entry : entries) {
            String name = new String(EscapedName.bytes(entry.escapedName()), StandardCharsets.ISO_8859_1);
            long parent = sessions.isRoot(entry.session(), entry.parent()) ? MOUNT_ROOT : entry.parent();
            inodes.put(new Creation(entry.session(), parent, name), entry.inode());
        }
        return inodes;
    }
}
