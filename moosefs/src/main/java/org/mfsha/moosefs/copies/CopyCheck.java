package org.mfsha.moosefs.copies;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import org.mfsha.moosefs.wire.ChunkCopies;
import org.mfsha.moosefs.wire.MooseConstants;

/**
 * Compares a suspect copy with the other copies of its chunk, and repairs it. Thread-safe.
 *
 * <p>A repair must not overwrite a client's write. When a chunkserver has disconnected or registered, mfsmaster
 * increases the version of each of its chunks before the next write (chunks.c, needverincrease; 3.0.117 to 4.59.2). A
 * version that a copy had while its chunkserver was unregistered is therefore <em>final</em>: no later lock permits a
 * write to it. Only final versions are repaired, so a late repair is refused, or writes what is there already.
 *
 * <p>The one writer that holds the lock from before can still be active. A locked chunk is therefore repaired only if
 * its copies have stopped changing, and it stays suspect until it is unlocked.
 */
public final class CopyCheck {
    /** A chain of chunkservers that makes no progress for this time has usually timed out. */
    static final long QUIET_NANOS = MooseConstants.CHUNKSERVER_TIMEOUT.toNanos();

    /** The chunkservers, as the check of one suspect chunkserver sees them. */
    public interface Site {
        /**
         * Returns the copies on a chunkserver; empty if it is not watched, may belong to another mfsmaster, or does not
         * know all its chunks yet. The chunkserver must have been watched after this connection to it was opened.
         */
        Optional<ChunkCopies> open(String server) throws IOException;

        /** Returns whether the suspect chunkserver is certainly not registered with any mfsmaster that serves. */
        boolean isUnregistered();

        /** Returns the nanoseconds on the clock of the {@link SuspectCopies}. */
        long now();
    }

    /** The result for one copy. */
    public enum Outcome {
        /** The copy is right, or it is absent, damaged, outdated or the only one. */
        CLEARED,
        /** The copy had lost writes, and is now right. */
        REPAIRED,
        /** The chunk is being written. The check must be repeated before the chunkserver registers. */
        BUSY,
        /** A chunkserver that may have a better copy is unavailable, or it is too late for a repair. */
        UNVERIFIED,
        /** The copies differ, and all are suspect. A write in progress may be the cause. */
        DISPUTED,
        /** The copies keep differing, and all are suspect. They are left as they are. */
        UNDECIDABLE
    }

    private record Copy(String server, long chunk) {}

    /** A difference between copies, identified by a hash of their checksums. */
    private record Difference(int hash, long since) {}

    private final SuspectCopies suspects;

    @GuardedBy("this")
    private final Map<Copy, Integer> finalVersions = new HashMap<>();

    @GuardedBy("this")
    private final Map<Copy, Difference> differences = new HashMap<>();

    /** The copies that were repaired while a writer held the lock, with their versions. */
    @GuardedBy("this")
    private final Map<Copy, Integer> repairedUnderLock = new HashMap<>();

    public CopyCheck(SuspectCopies suspects) {
        this.suspects = suspects;
    }

    /** Checks one copy. If a chunkserver fails, the copy stays suspect. */
    public Outcome check(String server, long chunk, Site site) throws IOException {
        var copy = new Copy(server, chunk);
        try {
            return suspects.isSuspect(server, chunk) ? examine(copy, site) : Outcome.CLEARED;
        } finally {
            if (!suspects.isSuspect(server, chunk)) {
                forget(copy);
            }
        }
    }

    private Outcome examine(Copy copy, Site site) throws IOException {
        Optional<ChunkCopies> own = site.open(copy.server);
        if (own.isEmpty()) {
            return Outcome.UNVERIFIED;
        }
        OptionalInt found = own.get().version(copy.chunk);
        if (found.isEmpty()) {
            suspects.clear(copy.server, copy.chunk);
            return Outcome.CLEARED;
        }
        int version = found.getAsInt();
        if (site.isUnregistered()) { // After the version was read, because this process can stall at any point.
            setFinal(copy, version);
        }
        boolean isLocked = suspects.isLocked(copy.chunk, site.now()); // Before the checksums, which an unlock outdates.
        Optional<int[]> checksums = own.get().checksums(copy.chunk, version);
        if (checksums.isEmpty()) {
            return Outcome.BUSY;
        }
        Set<String> absent = new HashSet<>();
        List<ChunkCopies> withoutVersion = new ArrayList<>();
        boolean hasOtherCopy = false;
        int differenceHash = 0;
        for (String peer : suspects.peersOf(copy.server, copy.chunk)) {
            Optional<ChunkCopies> other = site.open(peer);
            if (other.isEmpty()) {
                absent.add(peer);
                continue;
            }
            boolean wasSuspect = suspects.isSuspect(peer, copy.chunk); // Another thread may be repairing that copy.
            Optional<int[]> theirs = other.get().checksums(copy.chunk, version);
            if (theirs.isEmpty()) {
                withoutVersion.add(other.get());
                continue;
            }
            var pair = new Pair(copy, version, own.get(), checksums.get(), other.get(), theirs.get());
            if (!wasSuspect && suspects.confirmSource(peer, copy.chunk)) {
                if (!suspects.isSuspect(copy.server, copy.chunk)) {
                    return Outcome.CLEARED; // Another thread has abandoned the chunk, so the peer is no source.
                }
                return pair.isEqual()
                        ? accept(pair, isLocked, site.now(), Outcome.CLEARED)
                        : repair(pair, isLocked, site.now());
            }
            hasOtherCopy = true;
            differenceHash = pair.isEqual() ? differenceHash : (31 * differenceHash + pair.hash()) | 1;
        }
        if (!absent.isEmpty()) {
            if (!suspects.hasLimitedSources(copy.chunk) && !isOutdated(copy.chunk, version, withoutVersion)) {
                suspects.limitSources(copy.chunk, absent);
            }
            return Outcome.UNVERIFIED;
        }
        if (differenceHash != 0) {
            return abandonIfQuiet(copy, differenceHash, site.now());
        }
        if (hasOtherCopy) {
            suspects.clearEqual(copy.server, copy.chunk, site.now());
        } else {
            suspects.clear(copy.server, copy.chunk);
        }
        return Outcome.CLEARED;
    }

    /** mfsmaster does not replicate an outdated copy, so such a copy casts no doubt on the others. */
    private static boolean isOutdated(long chunk, int version, List<ChunkCopies> others) throws IOException {
        for (ChunkCopies other : others) {
            if (other.version(chunk).orElse(0) > version) {
                return true;
            }
        }
        return false;
    }

    private Outcome abandonIfQuiet(Copy copy, int differenceHash, long now) {
        if (!isQuiet(copy, differenceHash, now) || suspects.isLocked(copy.chunk, now)) {
            return Outcome.DISPUTED;
        }
        suspects.abandon(copy.chunk);
        return Outcome.UNDECIDABLE;
    }

    private Outcome repair(Pair pair, boolean isLocked, long now) throws IOException {
        if (!isFinal(pair.copy, pair.version)) {
            return isQuiet(pair.copy, pair.hash(), now) ? Outcome.UNVERIFIED : Outcome.BUSY;
        }
        if (isLocked) {
            if (!isQuiet(pair.copy, pair.hash(), now)) {
                return Outcome.BUSY;
            }
            setRepairedUnderLock(pair.copy, pair.version);
        }
        return pair.rewrite() ? accept(pair, isLocked, now, Outcome.REPAIRED) : Outcome.BUSY;
    }

    private Outcome accept(Pair pair, boolean isLocked, long now, Outcome outcome) {
        if (!isLocked || !wasRepairedUnderLock(pair.copy, pair.version)) {
            suspects.clearEqual(pair.copy.server, pair.copy.chunk, now);
        }
        return outcome;
    }

    private synchronized void setFinal(Copy copy, int version) {
        finalVersions.put(copy, version);
    }

    private synchronized boolean isFinal(Copy copy, int version) {
        return finalVersions.getOrDefault(copy, 0) == version;
    }

    private synchronized void setRepairedUnderLock(Copy copy, int version) {
        repairedUnderLock.put(copy, version);
    }

    private synchronized boolean wasRepairedUnderLock(Copy copy, int version) {
        return repairedUnderLock.getOrDefault(copy, 0) == version;
    }

    /** Records a difference, and returns whether it has been the same for {@link #QUIET_NANOS}. */
    private synchronized boolean isQuiet(Copy copy, int hash, long now) {
        Difference first =
                differences.merge(copy, new Difference(hash, now), (old, last) -> old.hash == hash ? old : last);
        return now - first.since >= QUIET_NANOS;
    }

    private synchronized void forget(Copy copy) {
        finalVersions.remove(copy);
        differences.remove(copy);
        repairedUnderLock.remove(copy);
    }

    /** A suspect copy and another one with the same version. */
    @SuppressWarnings("ArrayRecordComponent") // Pairs are never compared.
    private record Pair(Copy copy, int version, ChunkCopies target, int[] actual, ChunkCopies source, int[] wanted) {
        boolean isEqual() {
            return Arrays.equals(actual, wanted);
        }

        int hash() {
            return 31 * Arrays.hashCode(actual) + Arrays.hashCode(wanted);
        }

        /** Copies the blocks that differ, and returns whether the copies are equal afterwards. */
        boolean rewrite() throws IOException {
            for (int block = 0; block < wanted.length; block++) {
                if (actual[block] != wanted[block]) {
                    target.write(copy.chunk, version, block, source.read(copy.chunk, version, block));
                }
            }
            Optional<int[]> result = target.checksums(copy.chunk, version);
            return result.isPresent()
                    && Arrays.equals(
                            result.get(), source.checksums(copy.chunk, version).orElse(null));
        }
    }
}
