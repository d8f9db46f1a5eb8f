package org.mfsha.moosefs.undelete;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.mfsha.moosefs.wire.Acl;
import org.mfsha.moosefs.wire.Inode;
import org.mfsha.moosefs.wire.Quota;

/** An inode of a {@link PastTree}, with its attributes at the time of its removal. Times are seconds since 1970. */
final class PastInode {
    /** The flag {@code noowner} (MFSCommunication.h, EATTR_NOOWNER). */
    static final int OWNED_BY_ALL = 0x01;

    final long number;
    Inode.Type type = Inode.Type.UNKNOWN;
    /** As {@code stat} shows it. It replaces the permissions of the owner, the mask and the others in {@link #acl}. */
    int mode;

    long uid;
    long gid;
    long atime;
    long mtime;
    /** The size of a file in bytes, or the number of a device. */
    long lengthOrDevice;

    String target = "";
    int storageClass;
    int trashHours;
    /** MooseFS's extra attributes. */
    int flags;

    int windowsAttributes;
    Acl acl = Acl.NONE;
    Acl defaultAcl = Acl.NONE;

    @Nullable
    Quota quota;

    /** The latest name; the only one of a directory. */
    @Nullable
    PastEntry entry;

    /** The number of its names in the tree that have not been removed. */
    int names;

    long removedSeconds;
    /** Whether the changelog shows that another inode has received its number. */
    boolean reused;

    // Most inodes need none of these, so they are allocated on demand.
    private List<PastEntry> children = List.of();
    private Map<String, byte[]> extendedAttributes = Map.of();
    private Set<Permissions> guards = Set.of();

    PastInode(long number) {
        this.number = number;
    }

    boolean isDirectory() {
        return type == Inode.Type.DIRECTORY;
    }

    Permissions permissions() {
        return new Permissions(uid, gid, mode, acl, (flags & OWNED_BY_ALL) != 0);
    }

    /** Returns the entries, oldest first. Several can have the same name. */
    List<PastEntry> children() {
        return children;
    }

    void addChild(PastEntry child) {
        if (children.isEmpty()) {
            children = new ArrayList<>();
        }
        children.add(child);
    }

    Map<String, byte[]> extendedAttributes() {
        return extendedAttributes;
    }

    Map<String, byte[]> editExtendedAttributes() {
        if (extendedAttributes.isEmpty()) {
            extendedAttributes = new HashMap<>();
        }
        return extendedAttributes;
    }

    /** Returns the permissions that this directory had while entries below it were removed; empty if none was. */
    Set<Permissions> guards() {
        return guards;
    }

    void recordGuard() {
        if (guards.isEmpty()) {
            guards = HashSet.newHashSet(1);
        }
        guards.add(permissions());
    }
}
