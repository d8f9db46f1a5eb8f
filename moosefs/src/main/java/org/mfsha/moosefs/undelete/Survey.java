package org.mfsha.moosefs.undelete;

import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.mfsha.moosefs.undelete.PastTree.Place;
import org.mfsha.moosefs.wire.Acl;
import org.mfsha.moosefs.wire.Inode;
import org.mfsha.moosefs.wire.InodeReply;
import org.mfsha.moosefs.wire.InodeRequest;
import org.mfsha.moosefs.wire.RootSession;

/** Asks mfsmaster about today's file system, and changes nothing. Not thread-safe. */
final class Survey {
    private static final int MAX_CACHED_DIRECTORIES = 100_000;

    private final RootSession session;
    private final Map<Long, Boolean> inside = new HashMap<>();

    /** A removed entry, and the existing directory in which it would be restored under a name. */
    private record Target(PastEntry entry, Place place) {}

    Survey(RootSession session) {
        this.session = session;
    }

    /** Returns the root, and the inodes of the leading names of a path that exist. Follows no symbolic link. */
    List<Inode> resolve(TreePath path) throws IOException {
        List<Inode> inodes = new ArrayList<>();
        Optional<Inode> next = lookup(Inode.ROOT, ".");
        while (next.isPresent()) {
            inodes.add(next.get());
            next = inodes.size() > path.depth()
                    ? Optional.empty()
                    : lookup(next.get().number(), path.names().get(inodes.size() - 1));
        }
        return inodes;
    }

    private Optional<Inode> lookup(long directory, String name) throws IOException {
        return session.execute(InodeRequest.lookup(directory, name)).entry();
    }

    /** Returns whether a directory exists below another, which must be the same in each call. */
    boolean isBelow(long directory, long top) throws IOException {
        if (inside.size() > MAX_CACHED_DIRECTORIES) {
            inside.clear();
        }
        List<Long> visited = new ArrayList<>();
        long each = directory;
        while (each != top && each != Inode.ROOT && !inside.containsKey(each)) {
            visited.add(each);
            each = lookup(each, "..").map(Inode::number).orElse(Inode.ROOT);
        }
        boolean result = each == top || inside.getOrDefault(each, false);
        visited.forEach(number -> inside.put(number, result));
        return result;
    }

    /** Collects the facts for the restoration of a tree at a destination. */
    Present of(PastTree tree, TreeReplay replay, TreePath destination, boolean inPlace) throws IOException {
        List<Inode> ancestors = new ArrayList<>();
        for (Inode inode : resolve(destination)) {
            int depth = ancestors.size();
            if (depth == destination.depth()
                    || inode.type() != Inode.Type.DIRECTORY
                    || (inPlace
                            && depth > 0
                            && replay.isUnfinished(
                                    inode, placeBelow(ancestors, destination), tree.path.get(depth).directory))) {
                break;
            }
            ancestors.add(inode);
        }
        int depth = ancestors.size() - 1;
        PastEntry top = inPlace ? tree.path.get(depth) : tree.path.getLast();
        Map<Place, Inode> entries = entries(new Target(top, placeBelow(ancestors, destination)));
        List<Inode> guarded = new ArrayList<>(ancestors);
        entries.values().stream()
                .filter(inode -> inode.type() == Inode.Type.DIRECTORY)
                .forEach(guarded::add);
        Map<Long, Inode> pastInodes = pastInodes(top);
        pastInodes.values().stream().filter(inode -> inode.links() > 0).forEach(guarded::add);
        return new Present(
                ancestors,
                entries,
                permissions(guarded),
                pastInodes,
                session.master().major() > 3);
    }

    /** Returns the place of the name in a path that follows its leading directories, which start with the root. */
    private static Place placeBelow(List<Inode> ancestors, TreePath path) {
        return new Place(ancestors.getLast().number(), path.names().get(ancestors.size() - 1));
    }

    private Map<Place, Inode> entries(Target top) throws IOException {
        Map<Place, Inode> entries = new HashMap<>();
        for (List<Target> level = List.of(top); !level.isEmpty(); ) {
            List<Target> next = new ArrayList<>();
            Batches.run(
                    session,
                    level,
                    target -> List.of(InodeRequest.lookup(target.place.directory(), target.place.name())),
                    (target, replies) -> replies.getFirst().entry().ifPresent(found -> {
                        entries.put(target.place, found);
                        for (PastEntry child : target.entry.inode.children()) {
                            if (child.isMissed()) {
                                next.add(new Target(child, new Place(found.number(), child.name)));
                            }
                        }
                    }));
            level = next;
        }
        return entries;
    }

    private Map<Long, Permissions> permissions(List<Inode> inodes) throws IOException {
        Map<Long, Permissions> all = new HashMap<>();
        Batches.run(
                session,
                inodes,
                inode -> List.of(InodeRequest.acl(inode.number()), InodeRequest.flags(inode.number())),
                (inode, replies) -> {
                    Acl acl = replies.getFirst().acl();
                    boolean ownedByAll = (replies.getLast().flags() & PastInode.OWNED_BY_ALL) != 0;
                    all.put(inode.number(), new Permissions(inode.uid(), inode.gid(), inode.mode(), acl, ownedByAll));
                });
        return all;
    }

    private Map<Long, Inode> pastInodes(PastEntry top) throws IOException {
        List<PastEntry> missed = new ArrayList<>(List.of(top));
        for (int i = 0; i < missed.size(); i++) {
            missed.get(i).inode.children().stream().filter(PastEntry::isMissed).forEach(missed::add);
        }
        missed.removeIf(entry -> entry.inode.isDirectory());
        Map<Long, Inode> all = new HashMap<>();
        Batches.run(
                session, missed, entry -> List.of(InodeRequest.attributes(entry.inode.number)), (entry, replies) -> {
                    InodeReply reply = replies.getFirst();
                    reply.attributes(entry.inode.number).ifPresent(inode -> all.put(inode.number(), inode));
                });
        return all;
    }
}
