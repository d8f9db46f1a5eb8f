package org.mfsha.moosefs.recovery.deletions;

import static org.assertj.core.api.Assertions.assertThat;
import static org.mfsha.moosefs.wire.ChunkserverProbe.Presence.ABSENT;
import static org.mfsha.moosefs.wire.ChunkserverProbe.Presence.PRESENT;
import static org.mfsha.moosefs.wire.ChunkserverProbe.Presence.UNKNOWN;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.mfsha.moosefs.wire.ChunkserverList;
import org.mfsha.moosefs.wire.ChunkserverList.Chunkserver;
import org.mfsha.moosefs.wire.ChunkserverList.Disks;
import org.mfsha.moosefs.wire.ChunkserverProbe.Presence;
import org.mfsha.moosefs.wire.MooseVersion;

class DeletionCheckTest {
    private static final long CHUNK = 7;
    private static final List<Deletion> ON_FIRST = List.of(new Deletion(0x0a00_0001_8000L, CHUNK));
    private static final Chunkserver FIRST = server(1, 9422, true);
    private static final Chunkserver SECOND = server(2, 9422, true);
    private static final long MINUTE = Duration.ofMinutes(1).toNanos();

    private final DeletionCheck check = new DeletionCheck(Duration.ZERO, 0);
    private long now;

    private static Chunkserver server(int host, int port, boolean connected) {
        return new Chunkserver("10.0.0." + host, port, new MooseVersion(4, 59, 2), connected, false, Disks.REGULAR);
    }

    private void registered(Chunkserver... servers) {
        check.registrationFinished(now);
        check.observe(new ChunkserverList(List.of(servers)), Set.of("10.0.0.1", "10.0.0.2"), now);
    }

    private void reply(Presence... replies) {
        for (Presence presence : replies) {
            assertThat(check.verified(ON_FIRST, now)).isEmpty();
            assertThat(check.due(ON_FIRST, now)).isEqualTo(Map.of(FIRST, Set.of(CHUNK)));
            check.replied(FIRST, CHUNK, presence, now);
            assertThat(check.due(ON_FIRST, now + DeletionCheck.INTERVAL - 1)).isEmpty();
            now += DeletionCheck.INTERVAL;
        }
    }

    @Test
    void deletionThatWasStillQueuedOrRunningIsVerifiedOnlyAfterRepeatedReplies() {
        registered(FIRST, SECOND);
        reply(PRESENT, UNKNOWN, UNKNOWN, UNKNOWN, UNKNOWN, ABSENT, ABSENT, ABSENT, ABSENT);

        assertThat(check.verified(ON_FIRST, now)).isEqualTo(ON_FIRST);
        assertThat(check.due(ON_FIRST, now)).isEmpty();
    }

    @Test
    void commandThatNeverArrivedIsVerifiedByListThatFollowsTheRegistration() {
        check.observe(new ChunkserverList(List.of(FIRST)), Set.of("10.0.0.1"), now);
        reply(PRESENT, PRESENT, PRESENT, PRESENT);
        check.registrationFinished(now);
        check.observe(new ChunkserverList(List.of(FIRST)), Set.of("10.0.0.1"), now - 1);
        assertThat(check.verified(ON_FIRST, now)).isEmpty();

        registered(FIRST);
        assertThat(check.verified(ON_FIRST, now)).isEqualTo(ON_FIRST);
    }

    @Test
    void asksEveryChunkserverThatMayHaveConnectedFromTheAddress() {
        Chunkserver sameHost = server(1, 9522, true);
        Chunkserver otherListenAddress = server(9, 9422, true);
        registered(FIRST, sameHost, SECOND, otherListenAddress);
        assertThat(check.due(ON_FIRST, now)).containsOnlyKeys(FIRST, sameHost, otherListenAddress);

        registered(SECOND, otherListenAddress);
        assertThat(check.due(ON_FIRST, now)).containsOnlyKeys(SECOND, otherListenAddress);
    }

    @Test
    void absentHostIsAwaitedOnlyUntilSourceWithOtherAddressHasRegistered() {
        var list = new ChunkserverList(List.of(server(9, 9422, true), server(8, 9422, false)));
        check.registrationFinished(now);
        check.observe(list, List.of("10.0.0.9"), now);
        assertThat(check.due(ON_FIRST, now)).hasSize(1);
        for (int i = 0; i < DeletionCheck.EQUAL_REPLIES; i++) {
            check.replied(list.servers().getFirst(), CHUNK, ABSENT, now);
        }
        assertThat(check.verified(ON_FIRST, now)).isEmpty();
        check.observe(list, List.of("10.0.0.9", "10.0.0.1"), now);
        assertThat(check.verified(ON_FIRST, now)).isEmpty();
        registered(server(9, 9422, true), server(9, 9522, false), SECOND);
        for (int i = 0; i < DeletionCheck.EQUAL_REPLIES; i++) {
            check.replied(SECOND, CHUNK, ABSENT, now);
        }
        assertThat(check.verified(ON_FIRST, now)).isEmpty();

        check.observe(list, List.of("10.0.0.1"), now);
        assertThat(check.verified(ON_FIRST, now)).isEqualTo(ON_FIRST);
    }

    @Test
    void deletionLongAfterTheTakeoverHasItsOwnRepliesAndTimeouts() {
        registered(FIRST, SECOND);
        reply(PRESENT, PRESENT, PRESENT, PRESENT);
        now += 1_000 * MINUTE;
        long connection = Deletion.connectionOf(new byte[] {10, 0, 0, 1}, 0x8001);
        assertThat(connection).isEqualTo(0x0a00_0001_8001L);
        List<Deletion> later = List.of(new Deletion(connection, CHUNK));

        registered(server(1, 9422, false), SECOND);
        assertThat(check.verified(later, now)).isEmpty();
        registered(FIRST, SECOND);
        assertThat(check.due(later, now)).containsOnlyKeys(FIRST);
        assertThat(check.overdueChunkservers(later, now)).isEmpty();
    }

    @Test
    void absentChunkserverDelaysChunkJobsForLimitedTimeAndIsAskedWhenItReturns() {
        registered(server(1, 9422, false), SECOND);
        assertThat(check.due(ON_FIRST, now)).isEmpty();
        assertThat(check.blocker(true, ON_FIRST, MINUTE - 1)).isPresent();
        assertThat(check.blocker(true, ON_FIRST, MINUTE)).isEmpty();
        assertThat(check.overdueChunkservers(ON_FIRST, MINUTE)).isEmpty();
        assertThat(check.verified(ON_FIRST, DeletionCheck.ABSENCE_TIMEOUT)).isEqualTo(ON_FIRST);

        now = 2 * MINUTE;
        registered(FIRST, SECOND);
        reply(ABSENT);
    }

    @Test
    void connectedChunkserverThatDoesNotReplyIsReportedAndNeverForgotten() {
        registered(FIRST, SECOND);
        assertThat(check.due(ON_FIRST, now)).containsOnlyKeys(FIRST);

        assertThat(check.overdueChunkservers(ON_FIRST, MINUTE - 1)).isEmpty();
        assertThat(check.overdueChunkservers(ON_FIRST, MINUTE)).containsExactly("10.0.0.1:9422");
        assertThat(check.verified(ON_FIRST, 1_000 * MINUTE)).isEmpty();
    }

    @Test
    void withoutDeletionsChunkJobsWaitOnlyForTheOtherNodes() {
        assertThat(check.blocker(false, List.of(), now)).isPresent();
        assertThat(check.blocker(true, List.of(), now)).isEmpty();
    }
}
