package org.mfsha.moosefs.takeover.clients;

import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import org.mfsha.moosefs.files.ChangelogEntry;
import org.mfsha.moosefs.files.ChangelogOperation.OnFiles;
import org.mfsha.moosefs.files.ChangelogOperation.OnOpenFiles;
import org.mfsha.moosefs.files.MetadataException;
import org.mfsha.moosefs.files.ParsedEntry;
import org.mfsha.moosefs.takeover.clients.InheritedState.Creation;
import org.mfsha.moosefs.takeover.tracking.EscapedName;
import org.mfsha.moosefs.takeover.tracking.Tracker;

/**
 * Remembers which session created the most recent files. Not thread-safe.
 *
 * <p>A CREATE request logs {@code CREATE} and, as the very next entry, {@code ACQUIRE} with the session id
 * (matoclserv.c, matoclserv_fuse_create, 3.0.117 and 4.59.2). No other namespace operation names its session.
 */
public final class RecentCreations implements Tracker {
    /**
     * Far exceeds the number of requests that can be unanswered at the same time: each thread of a mount has one
     * request outstanding.
     */
    private static final int CAPACITY = 4_096;

    /** Clients address the directory that they have mounted by this number (MFSCommunication.h, MFS_ROOT_ID). */
    private static final long MOUNT_ROOT = 1;

    private record CreatedFile(long session, long parent, String escapedName, long inode) {}

    private final Deque<CreatedFile> files = new ArrayDeque<>();
    private Optional<ParsedEntry> previousCreate = Optional.empty();

    @Override
    public void accept(ParsedEntry changelogEntry) throws MetadataException {
        Optional<ParsedEntry> create = previousCreate;
        previousCreate =
                changelogEntry.operation().onFiles() == OnFiles.CREATE ? Optional.of(changelogEntry) : Optional.empty();
        if (create.isPresent()
                && changelogEntry.operation().onOpenFiles() == OnOpenFiles.OPEN
                && changelogEntry.number(1) == create.get().numericResult()
                && create.get().arguments().size() > 1) {
            files.addLast(new CreatedFile(
                    changelogEntry.number(0),
                    create.get().number(0),
                    create.get().arguments().get(1),
                    changelogEntry.number(1)));
            if (files.size() > CAPACITY) {
                files.removeFirst();
            }
        }
    }

    @Override
    public void acceptUnknown(ChangelogEntry entry) {
        previousCreate = Optional.empty();
    }

    /** Returns the inode that each recent creation has produced. */
    public Map<Creation, Long> inodes(SessionTracker sessions) {
        Map<Creation, Long> inodes = new HashMap<>();
        for (CreatedFile file : files) {
            String name = new String(EscapedName.unescape(file.escapedName()), StandardCharsets.ISO_8859_1);
            long parent = sessions.isRoot(file.session(), file.parent()) ? MOUNT_ROOT : file.parent();
            inodes.put(new Creation(file.session(), parent, name), file.inode());
        }
        return inodes;
    }
}
