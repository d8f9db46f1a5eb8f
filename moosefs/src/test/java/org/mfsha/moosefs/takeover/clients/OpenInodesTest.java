package org.mfsha.moosefs.takeover.clients;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.HashSet;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.function.LongPredicate;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class OpenInodesTest {
    private record Pair(long session, long inode) {}

    @ParameterizedTest
    @ValueSource(ints = {20, 200}) // The larger number uses an index.
    void matchesReferenceSetAfterRandomOperations(int sessions) {
        var random = new Random(4);
        var inodes = new OpenInodes();
        Set<Pair> pairs = new HashSet<>();
        long firstSession = 1;
        for (int i = 0; i < 200_000; i++) {
            var pair = new Pair(firstSession + random.nextInt(sessions), 1 + random.nextInt(2_000));
            if (random.nextInt(10_000) == 0) {
                long removedSession = firstSession++;
                inodes.sessionsHolding(1, 1); // The index that this builds must not outlive later changes.
                inodes.removeSession(removedSession);
                pairs.removeIf(held -> held.session() == removedSession);
            } else if (random.nextInt(100) < 60) {
                inodes.open(pair.session(), pair.inode());
                pairs.add(pair);
            } else {
                inodes.close(pair.session(), pair.inode());
                pairs.remove(pair);
            }
        }
        Map<Long, Long> holders = pairs.stream().collect(Collectors.groupingBy(Pair::inode, Collectors.counting()));
        for (long inode = 1; inode <= 2_000; inode++) {
            assertThat(inodes.sessionsHolding(inode, Integer.MAX_VALUE))
                    .isEqualTo(holders.getOrDefault(inode, 0L).intValue());
        }
    }

    @Test
    void closedFilesAndRemovedSessionsDoNotCountTowardsLimit() {
        var inodes = new OpenInodes();
        for (int inode = 1; inode <= 10_000; inode++) {
            inodes.open(1, inode);
            inodes.open(2, inode);
        }
        inodes.removeSession(1);
        for (int inode = 1; inode <= 10_000; inode++) {
            inodes.close(2, inode);
        }

        assertThat(inodes.sizeBytes()).isBetween(1L, 2_000L);
    }

    /** Numbers that collide end up in adjacent slots, and each insertion then has to pass all of them. */
    @Test
    void numbersThatCollideUnderAHashWithoutASeedAreSpreadAmongTheOthers() {
        LongPredicate collides = inode -> (inode * 0x9E37_79B9_7F4A_7C15L) >>> 56 == 0; // Fibonacci hashing
        var inodes = new OpenInodes();
        LongStream.iterate(1, inode -> inode + 1).filter(collides).limit(2_000).forEach(inode -> inodes.open(1, inode));
        LongStream.rangeClosed(1, 2_000).forEach(inode -> inodes.open(1, inode));

        var slots = new StringBuilder();
        inodes.forEach(inode -> slots.append(collides.test(inode) ? 'x' : '-'));

        assertThat(slots).doesNotContain("x".repeat(50));
    }
}
