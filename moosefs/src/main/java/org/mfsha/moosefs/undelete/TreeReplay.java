package org.mfsha.moosefs.undelete;

import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import org.mfsha.moosefs.files.ChangelogEntry;
import org.mfsha.moosefs.files.ChangelogOperation;
import org.mfsha.moosefs.files.MetadataException;
import org.mfsha.moosefs.files.ParsedEntry;
import org.mfsha.moosefs.takeover.tracking.EscapedName;
import org.mfsha.moosefs.undelete.PastEntry.Fate;
import org.mfsha.moosefs.undelete.PastTree.Place;
import org.mfsha.moosefs.wire.Acl;
import org.mfsha.moosefs.wire.Inode;

/**
 * Applies the changelog to a {@link PastTree}, from the tree's version to the present (filesystem.c, 3.0.117 and
 * 4.59.2). A removed entry stays in the tree, with the attributes that it had last. Not thread-safe.
 */
final class TreeReplay {
    /** The mode of an inode that {@link Restoration} has created, but not finished. */
    static final int UNFINISHED_MODE = 01000;

    private static final String EXCHANGE = "1"; // MFSCommunication.h, MFS_RENAME_EXCHANGE
    private static final int REMOVE_ATTRIBUTE = 3; // MFS_XATTR_REMOVE

    /** The flags that a new inode inherits: noowner, noattrcache, noentrycache and nodatacache. */
    private static final int INHERITED_FLAGS = 0x0f;

    /** The lowest value of INODE_REUSE_DELAY (filesystem.c, fs_reload). */
    private static final long MIN_REUSE_DELAY_SECONDS = 300;

    private final PastTree tree;
    private final long lastVersion;
    private final boolean includesNewNames;

    /** The inodes that a restoration may have created, with their targets if they are symbolic links. */
    private final Map<Long, String> built = new HashMap<>();

    /** Those of them whose attributes have not been set since, with the places at which they were created. */
    private final Map<Long, Place> unfinished = new HashMap<>();

    /** For the files among these, the inode whose chunks they have received. */
    private final Map<Long, Long> sources = new HashMap<>();

    private long lastSeconds;
    private long freedUntilSeconds;
    private long reusableBySnapshotUntilSeconds;

    /**
     * @param lastVersion the last entry of the removal
     * @param includesNewNames whether names that are created or changed until then become part of the tree
     */
    TreeReplay(PastTree tree, long lastVersion, boolean includesNewNames) {
        this.tree = tree;
        this.lastVersion = lastVersion;
        this.includesNewNames = includesNewNames;
    }

    /** Returns whether an entry that creates an inode stems from {@link Restoration}. */
    static boolean createsUnfinished(ParsedEntry create) throws MetadataException {
        return create.number(3) == UNFINISHED_MODE && create.number(5) == 0;
    }

    /** Returns whether an existing inode stems from an attempt to restore one like a past inode. */
    boolean isBuilt(Inode present, PastInode past) {
        return present.type() == past.type && past.target.equals(built.get(present.number()));
    }

    /**
     * Returns whether that attempt was interrupted before it finished the inode. The place must be the one at which it
     * was created. Otherwise a user could get another's unfinished file, by giving it the name of an own removed one.
     */
    boolean isUnfinished(Inode present, Place place, PastInode past) {
        return isBuilt(present, past)
                && place.equals(unfinished.get(present.number()))
                && sources.getOrDefault(present.number(), past.number) == past.number;
    }

    /**
     * Returns whether an inode may have received the number of a past one, although no entry shows that. The entry of a
     * snapshot does not list its inodes, and the file system has changed since the last entry was read.
     */
    boolean mayBeReused(Inode present, PastInode past) {
        return past.removedSeconds <= reusableBySnapshotUntilSeconds
                || present.ctime() >= Math.max(lastSeconds, past.removedSeconds + MIN_REUSE_DELAY_SECONDS);
    }

    /** Applies the next entry. */
    void apply(ChangelogEntry entry) throws IOException {
        lastSeconds = entry.seconds().orElse(lastSeconds);
        if (entry.operation().isEmpty()) {
            return;
        }
        switch (entry.operation().get()) {
            case CREATE, SYMLINK -> create(ParsedEntry.parse(entry));
            case LINK -> link(ParsedEntry.parse(entry));
            case UNLINK -> unlink(ParsedEntry.parse(entry));
            case MOVE -> move(ParsedEntry.parse(entry));
            case ATTR, SETACL, SETXATTR, LENGTH, AMTIME -> change(ParsedEntry.parse(entry));
            case APPEND -> {
                ParsedEntry parsed = ParsedEntry.parse(entry);
                if (unfinished.containsKey(parsed.number(0))) {
                    sources.put(parsed.number(0), parsed.number(1));
                }
            }
            case FREEINODES -> {
                ParsedEntry parsed = ParsedEntry.parse(entry);
                long delay = parsed.arguments().isEmpty() ? 0 : parsed.number(0);
                freedUntilSeconds = Math.max(freedUntilSeconds, parsed.timestampSeconds() - delay);
            }
            case SNAPSHOT -> reusableBySnapshotUntilSeconds = freedUntilSeconds;
            default -> {}
        }
    }

    private static Place place(ParsedEntry entry, int index) throws MetadataException {
        return new Place(
                entry.number(index), EscapedName.exact(entry.arguments().get(index + 1)));
    }

    /** Returns the directory of a place, if new names there become part of the tree. */
    private Optional<PastInode> growing(ParsedEntry entry, Place place) {
        return includesNewNames && entry.version() <= lastVersion
                ? tree.directoryInside(place.directory())
                : Optional.empty();
    }

    private void create(ParsedEntry entry) throws IOException {
        long number = entry.numericResult();
        tree.reuse(number);
        built.remove(number);
        sources.remove(number);
        Place place = place(entry, 0);
        boolean isSymlink = entry.operation() == ChangelogOperation.SYMLINK;
        String target = isSymlink ? EscapedName.exact(entry.arguments().get(2)) : "";
        if (isSymlink ? entry.number(3) == 0 : createsUnfinished(entry)) { // A link has no mode that could mark it.
            tree.reserve(256L + target.length() + place.name().length());
            built.put(number, target);
            unfinished.put(number, place);
        }
        Optional<PastInode> directory = growing(entry, place);
        if (directory.isPresent()) {
            PastInode inode = tree.add(directory.get(), place.name(), number).inode;
            inode.type = isSymlink ? Inode.Type.SYMLINK : Inode.Type.of(entry.number(2));
            inode.target = target;
            inode.uid = entry.number(isSymlink ? 3 : 5);
            inode.gid = entry.number(isSymlink ? 4 : 6);
            inode.lengthOrDevice = isSymlink || inode.type == Inode.Type.FILE ? 0 : entry.number(7);
            inode.atime = entry.timestampSeconds();
            inode.mtime = entry.timestampSeconds();
            inode.mode = isSymlink ? 0777 : (int) entry.number(3);
            inherit(inode, directory.get(), isSymlink ? 0 : (int) entry.number(4));
        }
    }

    /** Follows fsnodes_create_node and posix_acl_copydefaults. */
    private static void inherit(PastInode inode, PastInode directory, int umask) {
        Acl inherited = directory.defaultAcl;
        inode.mode &= inherited.equals(Acl.NONE) ? ~umask : 07000 | inherited.mode();
        inode.acl = inherited.isMinimal() ? Acl.NONE : inherited;
        inode.defaultAcl = inode.isDirectory() ? inherited : Acl.NONE;
        inode.storageClass = directory.storageClass;
        inode.trashHours = directory.trashHours;
        inode.flags = directory.flags & INHERITED_FLAGS;
    }

    private void link(ParsedEntry entry) throws IOException {
        Place place = place(entry, 1);
        Optional<PastInode> directory = growing(entry, place);
        if (directory.isPresent()) {
            var _ = tree.add(directory.get(), place.name(), entry.number(0));
        }
    }

    private void unlink(ParsedEntry entry) throws IOException {
        Place place = place(entry, 0);
        Optional<PastEntry> removed = tree.take(place);
        Optional<PastInode> directory = growing(entry, place);
        if (removed.isEmpty() && directory.isPresent()) { // It has come from elsewhere, so its type is unknown.
            var _ = tree.add(directory.get(), place.name(), entry.numericResult());
            removed = tree.take(place);
        }
        if (removed.isPresent() && entry.version() <= lastVersion) {
            remove(removed.get(), entry);
        }
    }

    private static void remove(PastEntry removed, ParsedEntry entry) {
        removed.fate = Fate.REMOVED;
        removed.inode.names--;
        removed.inode.removedSeconds = entry.timestampSeconds();
        guardAncestors(removed);
    }

    private static void guardAncestors(PastEntry entry) {
        for (PastEntry each = entry; each != null; each = each.directory.entry) {
            each.directory.recordGuard();
        }
    }

    private void move(ParsedEntry entry) throws IOException {
        if (entry.version() > lastVersion) {
            return;
        }
        Place from = place(entry, 0);
        Place to = place(entry, 2);
        Optional<PastEntry> source = tree.take(from);
        Optional<PastEntry> replaced = tree.take(to);
        if (replaced.isPresent()) {
            if (entry.arguments().size() > 4 && entry.arguments().get(4).equals(EXCHANGE)) {
                relocate(replaced.get(), from, entry);
            } else if (includesNewNames) {
                replaced.get().fate = Fate.SUPERSEDED;
                replaced.get().inode.names--;
            } else {
                remove(replaced.get(), entry);
            }
        }
        if (source.isPresent()) {
            relocate(source.get(), to, entry);
        }
    }

    private void relocate(PastEntry moved, Place to, ParsedEntry entry) throws UndeleteException {
        Optional<PastInode> directory = growing(entry, to);
        if (directory.isEmpty() || isWithin(directory.get(), moved.inode)) {
            moved.fate = Fate.MOVED;
            tree.follow(moved, to);
            return;
        }
        moved.fate = Fate.SUPERSEDED;
        moved.inode.names--;
        PastEntry renamed = tree.add(directory.get(), to.name(), moved.inode.number);
        if (renamed.isMissed()) {
            guardAncestors(renamed);
        }
    }

    /** A directory that has left the tree keeps its old place in it, so a later move could otherwise form a cycle. */
    private static boolean isWithin(PastInode directory, PastInode ancestor) {
        for (PastEntry each = directory.entry; each != null; each = each.directory.entry) {
            if (each.inode.number == ancestor.number) {
                return true;
            }
        }
        return false;
    }

    private void change(ParsedEntry entry) throws IOException {
        if (entry.operation() == ChangelogOperation.ATTR) {
            unfinished.remove(entry.number(0));
            sources.remove(entry.number(0));
        }
        PastInode inode = tree.inode(entry.number(0));
        if (inode == null || entry.version() > lastVersion || (inode.names == 0 && inode.entry != null)) {
            return;
        }
        switch (entry.operation()) {
            case ATTR -> {
                int aclMode = entry.arguments().size() > 7 ? (int) entry.number(7) : 0;
                int mode = (int) entry.number(1);
                inode.mode = aclMode == 0 ? mode : (mode & 07000) | (aclMode & 0777);
                inode.uid = entry.number(2);
                inode.gid = entry.number(3);
                inode.atime = entry.number(4);
                inode.mtime = entry.number(5);
                inode.windowsAttributes = (int) entry.number(6);
            }
            case SETACL -> setAcl(inode, entry);
            case SETXATTR -> {
                String name = EscapedName.exact(entry.arguments().get(1));
                if (entry.number(3) == REMOVE_ATTRIBUTE) {
                    inode.editExtendedAttributes().remove(name);
                } else {
                    byte[] value = EscapedName.unescape(entry.arguments().get(2));
                    if (inode.editExtendedAttributes().put(name, value) == null) {
                        tree.reserve(256L + value.length);
                    }
                }
            }
            case LENGTH -> {
                inode.lengthOrDevice = entry.number(1);
                inode.mtime = entry.number(2) == 0 ? inode.mtime : entry.timestampSeconds();
            }
            default -> { // AMTIME
                inode.atime = entry.number(1);
                inode.mtime = entry.number(2);
            }
        }
    }

    /** Applies {@code (inode,mode,changed,kind,owner,group,others,mask,users,groups,entries)}. */
    private static void setAcl(PastInode inode, ParsedEntry entry) throws MetadataException {
        Acl acl = Acl.of(
                (int) entry.number(4),
                (int) entry.number(5),
                (int) entry.number(6),
                (int) entry.number(7),
                (int) entry.number(8),
                EscapedName.unescape(entry.arguments().get(10)));
        int mode = (int) entry.number(1);
        if (entry.number(3) == Acl.DEFAULT) {
            inode.defaultAcl = acl;
        } else {
            inode.acl = acl.isMinimal() ? Acl.NONE : acl;
            inode.mode = acl.isMinimal() ? mode : (mode & 07000) | acl.mode();
        }
    }
}
