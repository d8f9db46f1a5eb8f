package org.mfsha.moosefs.wire;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * A POSIX access control list (posixacl.c, 3.0.117 and 4.59.2). Each permission has the bits 4, 2 and 1 for reading,
 * writing and searching, and 0xFFFF if it is not set. Immutable.
 */
public record Acl(int owner, int group, int others, int mask, List<Named> users, List<Named> groups) {
    /** The kind of ACL that decides about access to its inode. */
    public static final int ACCESS = 1;

    /** The kind of ACL that new entries of a directory inherit. */
    public static final int DEFAULT = 2;

    /** The value of a permission that is not set. */
    public static final int UNSET = 0xffff;

    /** Setting this value removes an ACL. */
    public static final Acl NONE = new Acl(UNSET, UNSET, UNSET, UNSET, List.of(), List.of());

    private static final int NAMED_BYTES = 6;

    /** The permissions of one user or group. */
    public record Named(long id, int permissions) {}

    /** Copies the lists. */
    public Acl {
        users = List.copyOf(users);
        groups = List.copyOf(groups);
    }

    /** Creates an ACL from its named entries in MooseFS's binary form, in which the users precede the groups. */
    public static Acl of(int owner, int group, int others, int mask, int users, byte[] named) {
        List<Named> all = new ArrayList<>();
        for (ByteBuffer in = ByteBuffer.wrap(named); in.remaining() >= NAMED_BYTES; ) {
            all.add(new Named(Integer.toUnsignedLong(in.getInt()), Short.toUnsignedInt(in.getShort())));
        }
        int split = Math.min(users, all.size());
        return new Acl(owner, group, others, mask, all.subList(0, split), all.subList(split, all.size()));
    }

    /** Returns whether a mode can express this ACL. mfsmaster stores no such ACL of the kind {@link #ACCESS}. */
    public boolean isMinimal() {
        return mask == UNSET && users.isEmpty() && groups.isEmpty();
    }

    /** Returns the nine permission bits that {@code stat} shows for an inode with this ACL. */
    public int mode() {
        return (owner & 7) << 6 | ((isMinimal() ? group : mask) & 7) << 3 | (others & 7);
    }

    /** Returns the ACL after a {@code chmod} to 0, which admits no user. Another {@code chmod} reverses that. */
    public Acl closed() {
        return isMinimal()
                ? new Acl(0, 0, 0, UNSET, users, groups)
                : new Acl(owner & ~7, group, others & ~7, mask & ~7, users, groups);
    }
}
