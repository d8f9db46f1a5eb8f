package org.mfsha.moosefs.recovery;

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
import org.mfsha.moosefs.recovery.Messages.Slot;
import org.mfsha.moosefs.takeover.clients.InheritedState;
import org.mfsha.moosefs.takeover.clients.InheritedState.RecentWrite;
import org.mfsha.moosefs.takeover.clients.RecentChanges;

/** Tests when the list of recent writes counts as incomplete, and which mounts then get a complete invalidation. */
final class MissedInvalidationsTest {
    private static final int CAPACITY = 16_384;

    private static InheritedState withRecentWrites(int count) {
        var recent = LongStream.range(0, count)
                .mapToObj(index -> new RecentWrite(CHUNK + index, FILE + 1, index))
                .toList();
        var openers = new Scenario.Openers(OPEN_IN_BOTH_SESSIONS);
        return new InheritedState(List.of(), recent, Set.of(1L, 2L), openers, Map.of(), RecentChanges.NONE, Map.of());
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
