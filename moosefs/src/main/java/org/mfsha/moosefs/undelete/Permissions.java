package org.mfsha.moosefs.undelete;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.function.LongPredicate;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.mfsha.moosefs.wire.Acl;

/**
 * Decides whom an inode admits (filesystem.c, fsnodes_accessmode; posixacl.c, posix_acl_accmode; 4.59.2). An owner has
 * all rights, because an owner can change the mode. Immutable.
 *
 * @param mode as {@code stat} shows it, with an ACL's mask in the bits of the group
 * @param acl the access ACL, or {@link Acl#NONE}
 * @param ownedByAll whether the inode has MooseFS's attribute {@code noowner}
 */
record Permissions(long uid, long gid, int mode, Acl acl, boolean ownedByAll) {
    private static final int SEARCH = 1;
    private static final int WRITE = 2;
    private static final int REMOVE_OTHERS = 8;
    private static final int ALL = 15;
    private static final int STICKY = 01000;

    // For grants(). The bits 4 to 6 are those of further entries with the same ID.
    private static final int IS_NAMED = 0x08;
    private static final int IS_OWNER = 0x80;

    /** Stands for all users and groups that no permission names. */
    private static final long UNNAMED = -1;

    private record User(long uid, long group, long otherGroup) {
        boolean isIn(long gid) {
            return group == gid || otherGroup == gid;
        }
    }

    /** Returns whether this inode gives any user a right that another one does not. */
    boolean admitsMoreThan(Permissions other) {
        return anyUser(List.of(this, other), user -> (rightsOf(user) & ~other.rightsOf(user)) != 0);
    }

    /**
     * Returns whether users whom this directory keeps out might use an inode in another place. That is excluded only
     * if the inode itself, or a single one of its ancestors there, keeps all of them out.
     *
     * @param ancestors the directories that lead to that place
     */
    boolean isBypassedBy(List<Permissions> ancestors, Permissions inode) {
        return anyUser(List.of(this, inode), user -> !canSearch(user) && inode.rightsOf(user) != 0)
                && ancestors.stream()
                        .allMatch(ancestor ->
                                anyUser(List.of(this, ancestor), user -> !canSearch(user) && ancestor.canSearch(user)));
    }

    /**
     * Tests each user but root, as a member of each pair of the named groups. Two groups suffice for a difference
     * between two inodes: one that the first admits, and one that the second keeps out.
     */
    private static boolean anyUser(List<Permissions> involved, Predicate<User> test) {
        long[] uids = distinctIds(involved, each -> grants(each.uid, each.acl.users()), id -> id != 0);
        long[] gids = distinctIds(involved, each -> grants(each.gid, each.acl.groups()), _ -> true);
        for (long uid : uids) {
            for (int first = 0; first < gids.length; first++) {
                for (int second = first; second < gids.length; second++) {
                    if (test.test(new User(uid, gids[first], gids[second]))) {
                        return true;
                    }
                }
            }
        }
        return false;
    }

    /**
     * Returns one of each kind of user or group that the inodes treat alike. Any user can create an ACL with thousands
     * of entries, but there are only about a hundred kinds.
     */
    private static long[] distinctIds(
            List<Permissions> involved, Function<Permissions, Map<Long, Integer>> grantsOf, LongPredicate isTested) {
        List<Map<Long, Integer>> grants = involved.stream().map(grantsOf).toList();
        Map<List<Integer>, Long> byKind = new HashMap<>();
        Stream.concat(Stream.of(UNNAMED), grants.stream().flatMap(each -> each.keySet().stream()))
                .filter(isTested::test)
                .forEach(id -> byKind.putIfAbsent(
                        grants.stream().map(each -> each.getOrDefault(id, 0)).toList(), id));
        return byKind.values().stream().mapToLong(Long::longValue).toArray();
    }

    /** Returns a number for each named user or group, which is equal for two of them only if their grants are. */
    private static Map<Long, Integer> grants(long owner, List<Acl.Named> named) {
        Map<Long, Integer> grants = new HashMap<>();
        named.forEach(entry -> grants.merge(
                entry.id(), IS_NAMED | (entry.permissions() & 7), (first, next) -> first | (next & 7) << 4));
        grants.merge(owner, IS_OWNER, Integer::sum);
        return grants;
    }

    private boolean canSearch(User user) {
        return (rightsOf(user) & SEARCH) != 0;
    }

    private int rightsOf(User user) {
        if (user.uid == uid || ownedByAll) {
            return ALL;
        }
        int bits = bitsOf(user) & 7;
        return (bits & WRITE) != 0 && (mode & STICKY) == 0 ? bits | REMOVE_OTHERS : bits;
    }

    private int bitsOf(User user) {
        int mask = mode >> 3;
        for (Acl.Named named : acl.users()) {
            if (named.id() == user.uid) {
                return named.permissions() & mask;
            }
        }
        boolean isMember = user.isIn(gid);
        int bits = isMember ? acl.group() : 0; // Without an ACL, that has all bits, and the mask is the group's mode.
        for (Acl.Named named : acl.groups()) {
            if (user.isIn(named.id())) {
                isMember = true;
                bits |= named.permissions();
            }
        }
        return isMember ? bits & mask : mode;
    }
}
