package org.mfsha.moosefs.recovery.caches;

import static org.assertj.core.api.Assertions.assertThat;
import static org.mfsha.moosefs.recovery.RecoveryFixtures.CHUNK;
import static org.mfsha.moosefs.recovery.RecoveryFixtures.FILE;
import static org.mfsha.moosefs.recovery.RecoveryFixtures.OPEN_IN_BOTH_SESSIONS;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.mfsha.moosefs.recovery.Scenario;
import org.mfsha.moosefs.recovery.protocol.Messages;
import org.mfsha.moosefs.recovery.protocol.Messages.Slot;
import org.mfsha.moosefs.takeover.clients.InheritedState;
import org.mfsha.moosefs.takeover.clients.InheritedState.RecentWrite;
import org.mfsha.moosefs.takeover.clients.UnansweredChanges;

/** Tests when the list of recent writes counts as incomplete, and which mounts then get a complete invalidation. */
final class MissedInvalidationsTest {
    private static final int CAPACITY = 16_384;

    private static InheritedState withRecentWrites(int count) {
        var recent = LongStream.range(0, count)
                .mapToObj(index -> new RecentWrite(CHUNK + index, FILE + 1, index))
                .toList();
        var openers = new Scenario.Openers(OPEN_IN_BOTH_SESSIONS);
        return new InheritedState(List.of(), recent, Set.of(1L, 2L), openers, UnansweredChanges.NONE, Map.of());
    }

    private static MissedInvalidations afterWriteTo(boolean writerHasFileOpen, Set<Long> openers) {
        return new MissedInvalidations(new InheritedState(
                List.of(),
                List.of(new RecentWrite(CHUNK, FILE, 0, writerHasFileOpen)),
                Set.of(1L, 2L),
                new Scenario.Openers(Map.of((long) FILE, openers)),
                UnansweredChanges.NONE,
                Map.of()));
    }

    @Test
    void leavesOutAFileOnlyIfNoOtherSessionCanHaveWrittenIt() {
        assertThat(afterWriteTo(true, Set.of(1L)).of(1)).isEmpty();
        assertThat(afterWriteTo(false, Set.of(1L)).of(1)).containsExactly(new Slot(FILE, 0));
        assertThat(afterWriteTo(true, Set.of(1L, 2L)).of(1)).containsExactly(new Slot(FILE, 0));
    }

    @Test
    void includesAFileThatAnotherSessionHasOpenedAndWrittenSinceTheTakeover() {
        MissedInvalidations invalidations = afterWriteTo(true, Set.of(1L));
        invalidations.written(1, new Slot(FILE, 0), CHUNK);
        assertThat(invalidations.of(1)).isEmpty();

        invalidations.written(2, new Slot(FILE, 1), CHUNK + 1);

        assertThat(invalidations.of(1)).contains(new Slot(FILE, 1));
    }

    @Test
    void isIncompleteOnlyWhenAWriteHasBeenDropped() {
        var invalidations = new MissedInvalidations(withRecentWrites(0));
        LongStream.range(0, CAPACITY).forEach(index -> invalidations.written(1, new Slot(FILE, index), CHUNK));
        invalidations.written(1, new Slot(FILE, 0), CHUNK); // It is in the list already.
        invalidations.written(1, new Slot(FILE + 1, 0), CHUNK); // No other session has it open.
        assertThat(invalidations.mayBeIncomplete()).isFalse();

        invalidations.written(1, new Slot(FILE, CAPACITY), CHUNK);

        assertThat(invalidations.mayBeIncomplete()).isTrue();
        assertThat(invalidations.of(2)).hasSize(CAPACITY);
    }

    @Test
    void invalidatesAllFilesOnlyOfASlowMountIfTheInheritedListIsFull() {
        var scenario = new Scenario(withRecentWrites(InheritedState.MAX_RECENT_WRITES), true, Duration.ZERO);
        scenario.reconnect(1);
        scenario.advance(20_000);

        scenario.new Mount(2).assertMasterReceived(Messages.attributesQuery(-2, FILE));
    }

    @Test
    void reliesOnAnInheritedListThatIsNotFull() {
        var scenario = new Scenario(withRecentWrites(InheritedState.MAX_RECENT_WRITES - 1), true, Duration.ZERO);
        scenario.advance(20_000);

        scenario.new Mount(2).assertMasterReceived();
    }
}
