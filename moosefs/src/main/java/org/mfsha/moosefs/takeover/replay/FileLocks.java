package org.mfsha.moosefs.takeover.replay;

import static java.util.Objects.requireNonNull;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.mfsha.moosefs.files.ChangelogOperation;

/**
 * Tracks the file locks of one kind in a replaying mfsmaster, and those that the leader has granted where the two
 * differ.
 *
 * <p>The leader changes some locks without a changelog entry, so a later grant can conflict with the replayed state.
 * Such a grant proves what the leader did: it converted an exclusive flock to a shared one (flocklocks.c,
 * FLOCK_TRY_SHARED), or dropped the POSIX locks of a file whose RELEASE or SESDEL entry is still to come (posixlocks.c,
 * posix_lock_file_closed). The rules for a replay are those of flock_mr_change and posix_lock_mr_change, 3.0.117 to
 * 4.59.2. The interposer also has each conversion of a flock logged; see {@link #convert}. Not thread-safe.
 */
final class FileLocks {
    /** The end of a lock on a whole file. Offsets are unsigned. */
    static final long END_OF_FILE = -1;

    enum Kind {
        FLOCK,
        POSIXLOCK
    }

    /**
     * The owner of a file lock. It is comparable so that a hash table stays fast even if a client chooses ids that
     * collide.
     */
    record Owner(long session, long id) implements Comparable<Owner> {
        @Override
        public int compareTo(Owner other) {
            return session != other.session ? Long.compare(session, other.session) : Long.compare(id, other.id);
        }
    }

    /** A lock on the bytes from {@code start} up to, but not including, {@code end}. */
    record Lock(Owner owner, boolean exclusive, long start, long end, long pid) {
        private boolean overlaps(Lock other) {
            return Long.compareUnsigned(end, other.start) > 0 && Long.compareUnsigned(start, other.end) < 0;
        }

        private boolean conflictsWith(Lock other) {
            return !owner.equals(other.owner) && (exclusive || other.exclusive) && overlaps(other);
        }

        private Lock within(long from, long to) {
            return new Lock(owner, exclusive, from, to, pid);
        }
    }

    /** About 10 MiB. Any user can take locks, and must not be able to exhaust the agent's heap. */
    static final int MAX_LOCKS = 50_000;

    /** For POSIX locks, of which each change takes time in proportion to the locks of its file. */
    static final int MAX_LOCKS_PER_FILE = 1_000;

    /** More flocks than this on one file are kept in a sorted set, which shrinks again, unlike a hash set. */
    private static final int FEW_FLOCKS = 16;

    private static final Comparator<Lock> BY_OWNER = Comparator.comparing(Lock::owner);

    /** Orders the locks of a file. No two of them are equal in this order, because an owner's ranges do not overlap. */
    private static final Comparator<Lock> BY_OWNER_AND_START = BY_OWNER.thenComparingLong(Lock::start);

    private final Kind kind;
    private final Map<Long, Collection<Lock>> replayed = new HashMap<>();

    /** The leader's locks, only of the inodes for which they differ from {@link #replayed}. */
    private final Map<Long, Collection<Lock>> granted = new HashMap<>();

    /** Files that had too many locks. Their entries pass unchecked, as all do once {@link #overflowed}. */
    private final Set<Long> untracked = new HashSet<>();

    /** The inodes in {@link #granted} for which the type of the leader's flock is known from {@link #convert}. */
    private final Set<Long> converted = new HashSet<>();

    private boolean overflowed;
    private int size;

    FileLocks(Kind kind) {
        this.kind = kind;
    }

    /** Adds a lock from a metadata file. */
    void load(long inode, Lock lock) {
        if (isTracked(inode)) {
            replayed.computeIfAbsent(inode, _ -> new ArrayList<>(1)).add(lock);
            size++;
            cleanUp(inode);
        }
    }

    /**
     * Returns whether the file's locks are tracked. A file with a masked entry must be tracked until it has been
     * corrected.
     */
    private boolean isTracked(long inode) {
        return granted.containsKey(inode) || (!overflowed && !untracked.contains(inode));
    }

    /** Applies a changelog entry, and returns whether mfsmaster can replay it. If not, the caller must mask it. */
    boolean change(long inode, Lock lock, boolean unlock) {
        if (!isTracked(inode)) {
            return true;
        }
        Collection<Lock> present = replayed.getOrDefault(inode, List.of());
        if (kind == Kind.FLOCK
                && present.size() > FEW_FLOCKS
                && !granted.containsKey(inode)
                && changeSharedFlock(inode, lock, unlock)) {
            cleanUp(inode);
            return true;
        }
        boolean replays = replays(present, lock, unlock);
        if (!replays || granted.containsKey(inode)) {
            Collection<Lock> leaderLocks = granted.getOrDefault(inode, present);
            put(granted, inode, applied(unlock ? leaderLocks : withoutConflicts(leaderLocks, lock), lock, unlock));
        }
        if (replays) {
            put(replayed, inode, applied(present, lock, unlock));
        }
        cleanUp(inode);
        return replays;
    }

    /**
     * Gives the leader's flock of an owner the type of the argument. Like a non-blocking request, this has no effect
     * unless that owner is the only holder.
     */
    void convert(long inode, Lock lock) {
        Collection<Lock> leaderLocks = granted.getOrDefault(inode, replayed.getOrDefault(inode, List.of()));
        if (leaderLocks.size() == 1 && owners(leaderLocks).contains(lock.owner)) {
            put(granted, inode, List.of(lock));
        }
        // A conversion to a shared lock is logged after the grants to the readers that have waited for it.
        if (granted.containsKey(inode)) {
            converted.add(inode);
            cleanUp(inode);
        }
    }

    /**
     * Applies an unlock from {@link #corrections}, and returns whether mfsmaster can replay it. The owner still holds
     * its locks, so they are granted again even if the changelog ends here.
     */
    boolean unlockForCorrection(long inode, Lock lock) {
        if (!isTracked(inode)) {
            return true;
        }
        Collection<Lock> present = replayed.getOrDefault(inode, List.of());
        boolean replays = replays(present, lock, true);
        if (replays) {
            put(granted, inode, List.copyOf(granted.getOrDefault(inode, present)));
            put(replayed, inode, applied(present, lock, true));
            cleanUp(inode);
        }
        return replays;
    }

    /**
     * Applies an entry in logarithmic time to a file with several flocks, which are all shared. Returns false if it
     * does not replay.
     */
    private boolean changeSharedFlock(long inode, Lock lock, boolean unlock) {
        Collection<Lock> holders =
                replayed.compute(inode, (_, locks) -> locks instanceof TreeSet ? locks : sorted(locks));
        var shared = new Lock(lock.owner, false, 0, END_OF_FILE, 0);
        int before = holders.size();
        boolean replays = unlock ? holders.remove(shared) : !lock.exclusive && holders.add(shared);
        size += holders.size() - before;
        return replays;
    }

    private static Collection<Lock> sorted(Collection<Lock> flocks) {
        var sorted = new TreeSet<>(BY_OWNER);
        sorted.addAll(flocks);
        return sorted;
    }

    private boolean replays(Collection<Lock> present, Lock lock, boolean unlock) {
        if (kind == Kind.POSIXLOCK) {
            return unlock ? !present.isEmpty() : present.stream().noneMatch(lock::conflictsWith);
        }
        boolean held = present.stream().anyMatch(other -> other.owner.equals(lock.owner));
        return unlock ? held : !held && present.stream().noneMatch(lock::conflictsWith);
    }

    private List<Lock> withoutConflicts(Collection<Lock> locks, Lock grant) {
        List<Lock> result = new ArrayList<>();
        for (Lock lock : locks) {
            if (!lock.conflictsWith(grant)) {
                result.add(lock);
            } else if (kind == Kind.FLOCK && !grant.exclusive) {
                result.add(new Lock(lock.owner, false, lock.start, lock.end, lock.pid));
            }
        }
        return result;
    }

    private static List<Lock> applied(Collection<Lock> locks, Lock change, boolean unlock) {
        List<Lock> result = new ArrayList<>(locks.size() + 1);
        for (Lock lock : locks) {
            if (!lock.owner.equals(change.owner) || !lock.overlaps(change)) {
                result.add(lock);
                continue;
            }
            if (Long.compareUnsigned(lock.start, change.start) < 0) {
                result.add(lock.within(lock.start, change.start));
            }
            if (Long.compareUnsigned(lock.end, change.end) > 0) {
                result.add(lock.within(change.end, lock.end));
            }
        }
        if (!unlock) {
            addMerged(result, change);
        }
        return result;
    }

    /** Like mfsmaster, joins adjacent ranges of one owner and type (posixlocks.c, posix_lock_apply_range). */
    private static void addMerged(List<Lock> locks, Lock added) {
        Lock merged = added;
        for (var others = locks.iterator(); others.hasNext(); ) {
            Lock other = others.next();
            if (other.owner.equals(added.owner)
                    && other.exclusive == added.exclusive
                    && (other.end == added.start || other.start == added.end)) {
                merged = other.end == added.start
                        ? merged.within(other.start, merged.end)
                        : merged.within(merged.start, other.end);
                others.remove();
            }
        }
        locks.add(merged);
    }

    /** Releases a session's locks on a file that it has closed. */
    void release(long session, long inode) {
        Predicate<Lock> kept = lock -> lock.owner.session != session;
        for (Map<Long, Collection<Lock>> table : List.of(replayed, granted)) {
            Collection<Lock> locks = table.getOrDefault(inode, List.of());
            if (!locks.stream().allMatch(kept)) {
                put(table, inode, locks.stream().filter(kept).toList());
            }
        }
        cleanUp(inode);
    }

    /** Releases all locks of a deleted session. */
    void release(long session) {
        List<Long> inodes = new ArrayList<>(replayed.keySet());
        inodes.addAll(granted.keySet());
        inodes.forEach(inode -> release(session, inode));
    }

    private void put(Map<Long, Collection<Lock>> table, long inode, List<Lock> locks) {
        Collection<Lock> previous = table.put(inode, List.copyOf(locks));
        size += locks.size() - (previous == null ? 0 : previous.size());
    }

    /**
     * Drops the state of a file that is no longer needed, and enforces the memory limits. A flock whose holders are
     * correct is only corrected after a logged conversion. Under a leader without the interposer, its sole holder may
     * have made it exclusive again without an entry, and it is safer to block another reader.
     */
    private void cleanUp(long inode) {
        Collection<Lock> present = replayed.getOrDefault(inode, List.of());
        Collection<Lock> leaderLocks = granted.get(inode);
        if (leaderLocks != null
                && leaderLocks.size() == present.size()
                && ((kind == Kind.FLOCK && !converted.contains(inode))
                        ? owners(leaderLocks).equals(owners(present))
                        : inOrder(leaderLocks).equals(inOrder(present)))) {
            size -= requireNonNull(granted.remove(inode)).size();
            converted.remove(inode);
        }
        if (kind == Kind.POSIXLOCK && present.size() > MAX_LOCKS_PER_FILE && !overflowed) {
            untracked.add(inode);
        }
        if (present.isEmpty() || !isTracked(inode)) {
            replayed.remove(inode);
            size -= present.size();
        }
        if (!overflowed && size + untracked.size() > MAX_LOCKS) {
            overflowed = true;
            untracked.clear();
            replayed.keySet().retainAll(granted.keySet());
            size = Stream.concat(replayed.values().stream(), granted.values().stream())
                    .mapToInt(Collection::size)
                    .sum();
        }
    }

    /** Returns whether the lock limit has been exceeded, so that only files with masked entries are still tracked. */
    boolean hasOverflowed() {
        return overflowed;
    }

    private static List<Lock> inOrder(Collection<Lock> locks) {
        return locks.stream().sorted(BY_OWNER_AND_START).toList();
    }

    private static Set<Owner> owners(Collection<Lock> locks) {
        return locks.stream().map(Lock::owner).collect(Collectors.toSet());
    }

    /** Returns the number of locks in memory. */
    int size() {
        return size;
    }

    /**
     * Returns the changelog operations that make the locks of the replaying mfsmaster match the leader's. The owner in
     * an unlock has a leading zero, which mfsmaster ignores (restore.c, GETU64); see {@link #isCorrection}.
     */
    List<String> corrections() {
        List<String> operations = new ArrayList<>();
        granted.forEach((inode, locks) -> {
            for (Owner owner : owners(replayed.getOrDefault(inode, List.of()))) {
                operations.add(format(inode, new Lock(owner, false, 0, END_OF_FILE, 0), 'U'));
            }
            locks.forEach(lock -> operations.add(format(inode, lock, lock.exclusive ? 'W' : 'R')));
        });
        return operations;
    }

    /** Returns whether the owner in an unlock shows that the entry is one of the {@link #corrections}. */
    static boolean isCorrection(String owner) {
        return owner.length() > 1 && owner.startsWith("0");
    }

    private String format(long inode, Lock lock, char command) {
        String owner = (command == 'U' ? "0" : "") + Long.toUnsignedString(lock.owner.id);
        if (kind == Kind.FLOCK) {
            return ChangelogOperation.FLOCK.format(inode, lock.owner.session, owner, command);
        }
        String start = Long.toUnsignedString(lock.start);
        String end = Long.toUnsignedString(lock.end);
        return ChangelogOperation.POSIXLOCK.format(inode, lock.owner.session, owner, command, start, end, lock.pid);
    }
}
