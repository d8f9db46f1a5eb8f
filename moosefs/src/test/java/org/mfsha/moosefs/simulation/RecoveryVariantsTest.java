package org.mfsha.moosefs.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.OptionalLong;
import java.util.function.LongFunction;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Verifies that the model's invariants alone reject a policy that lacks one of its protections. */
@Tag("long")
final class RecoveryVariantsTest {
    private static final int SEEDS = 50_000;

    /**
     * The first seed has exposed the variant before. A change to the model or the policy makes the search longer; the
     * output then has a new one. A negative seed runs a {@link Script}.
     */
    @ParameterizedTest
    @CsvSource(textBlock = """
            # An append waits at all.
            appends.AppendDelay, isSettled, hasFinalLength, true, APPENDS_SURVIVE, 2
            # An append waits for buffered writes.
            appends.AppendDelay, hasFinalLength, BufferedWrites.affects, false, APPENDS_SURVIVE, 65
            # An append waits for an inherited lock.
            appends.AppendDelay, hasFinalLength, hasLikelyOwner, false, APPENDS_SURVIVE, 1239
            # An append waits for a stalled writer.
            locks.InheritedLocks, hasOwnerTimedOut, mayBeStalled, false, APPENDS_SURVIVE, -196
            # Appends leave threads for other operations.
            appends.AppendDelay, delays, mustOvertake, false, MOUNTS_STAY_RESPONSIVE, 1057
            # A write fails after an append has overtaken it.
            appends.Appends, refusal, refuses, false, APPENDS_SURVIVE, 55
            # A mount that has left is not reported.
            clients.Sessions, hasTimedOut, hasDeparted, false, NO_FALSE_WARNING, 208
            # A resent change gets its recorded reply.
            resends.RecordedReplies, onRequest, isEqual, false, ORIGINAL_RESULT, 35
            # Without that, a resent rmdir removes the next holder's lock.
            resends.RecordedReplies, onRequest, isEqual, false, ONE_LOCK_HOLDER, 3435
            # A record ends when a lookup shows that its change was undone.
            resends.RecordedReplies, discardsReply, isRepeatableIf, false, NO_FALSE_SUCCESS, 1147
            # That lookup waits for the resent request.
            resends.RecordedReplies, delaysLookup, isResending, false, NO_REPEATED_REMOVAL, -972
            # A change that was undone before the takeover does not get its recorded reply.
            takeover.clients.ChangeHistory$Attribution, repetitionOf, wasRemovedLater, false, NO_FALSE_SUCCESS, 1467
            takeover.clients.ChangeHistory$Attribution, repetitionOf, wasCreatedLater, false, NO_FALSE_SUCCESS, 859
            # A write waits for the chunkservers.
            registration.UnregisteredChunks, delays, writable, true, TWO_COPIES, 20
            # REPAIR waits for registration.
            registration.UnregisteredChunks, delays, finished, true, NO_ERASED_CHUNK, 97
            # A shared chunk's lock is not taken over.
            locks.InheritedLocks, admits, canBeFenced, true, WRITES_SURVIVE, 1472
            # A snapshot waits while a lock is taken over.
            locks.ChunkLocks, waitOf, admitsSnapshot, true, WRITES_SURVIVE, -1499
            # A live owner's lock is not released.
            locks.InheritedLocks, mayUnlock, isEmpty, true, SNAPSHOTS_DO_NOT_CHANGE, -499
            # The record of a lock names its owner.
            takeover.clients.InheritedState, possibleOwners, mayBeOwnedBy, false, SNAPSHOTS_DO_NOT_CHANGE, -499
            # A truncation waits for other mounts' caches.
            caches.Caches, delaysTruncation, reachesAllCaches, true, NO_STALE_READ, -798
            # A small site has placeholder chunkservers.
            placeholders.PlaceholderPolicy, decide, mayWithdraw, true, NO_REVERTED_CHUNK, -100
            # The handover waits for absent clients.
            handover.Handover, awaitsMounts, awaitsResends, false, APPENDS_SURVIVE, -898
            # A mount that returns after the handover is kept, until it has resent its requests.
            RecoveryPolicy, needsLoan, contains, false, NO_REPEATED_REMOVAL, -992
            late.LateMounts, hasResentAll, isCatchingUp, false, APPENDS_SURVIVE, -698
            # All its open files are invalidated, also by the next leader.
            caches.Caches, resumed, hasMissedUnknownWrites, false, NO_STALE_READ, -600
            caches.Caches, hasMissedUnknownWrites, wasAbsentBefore, false, NO_STALE_READ, -600
            # A file lock waits until the invalidations have been sent, and applied.
            caches.Caches, delaysLock, acquiresLock, false, NO_STALE_READ, -600
            caches.MountCache, mayHaveOldData, isOverdue, false, NO_STALE_READ, -583
            # A direct append overtakes a late mount before its write, and during it.
            appends.Appends, appended, hasUnknownReservations, false, APPENDS_SURVIVE, -700
            appends.Appends, ended, isOvertakenMeanwhile, false, APPENDS_SURVIVE, -300
            # The late end of a write gets a new lock.
            RecoveryPolicy, forward, needsNewLock, false, NO_STALE_READ, -379
            # Before the handover of the next leader, it notifies no other mount.
            caches.Caches, adaptRequest, coversAllFiles, false, NO_STALE_READ, -383
            # The next leader gets the overtaken files, and the recorded replies.
            late.LateMounts, overdue, hasGivenUp, true, APPENDS_SURVIVE, -700
            RecoveryPolicy, inherit, isStillAbsent, false, ORIGINAL_RESULT, -984
            # It also fails the write to a chunk that the first takeover has undone.
            commands.UndoneWrites, filesOf, mayExist, false, WRITES_SURVIVE, -1597
            """)
    void rejects(String type, String method, String call, boolean result, Invariant invariant, long firstSeed)
            throws Exception {
        LongFunction<String> variant = new Variant(type, method, call, result).load(invariant);

        OptionalLong seed = LongStream.range(firstSeed, firstSeed + SEEDS)
                .filter(candidate -> !variant.apply(candidate).isEmpty())
                .findFirst();

        assertThat(seed).as("a seed that violates %s", invariant).isPresent();
        assertThat(new Simulate().run(seed.getAsLong(), 1))
                .as("the violation with the protection")
                .isEmpty();
        System.out.println(
                call + " = " + result + ", seed " + seed.getAsLong() + ": " + variant.apply(seed.getAsLong()));
    }
}
