package org.mfsha.moosefs.recovery.appends;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.mfsha.moosefs.recovery.Scenario;
import org.mfsha.moosefs.recovery.clients.Phase;
import org.mfsha.moosefs.recovery.clients.Sessions;
import org.mfsha.moosefs.recovery.locks.ChunkLocks;
import org.mfsha.moosefs.recovery.protocol.Messages.Slot;
import org.mfsha.moosefs.takeover.clients.InheritedState;

/** Tests the limits of the tables for appends. */
final class AppendMemoryTest {
    @Test
    void tracksALimitedNumberOfBufferedWritesAndReportsTheOthersAsAtRisk() {
        var writes = new BufferedWrites(Scenario.inherited(Map.of()), 0);
        IntStream.range(0, 100_000).forEach(index -> writes.requested(1, new Slot(1, index), true, 0));

        writes.requested(2, new Slot(2, 0), true, 0);

        assertThat(writes.describe().count()).isEqualTo(16_384 + 1);
        assertThat(writes.hasTimedOut(1)).isTrue();
        assertThat(writes.hasTimedOut(2)).isFalse();

        LongStream.range(3, 100_000).forEach(session -> writes.requested(session, new Slot(session, 0), true, 0));

        assertThat(writes.describe().count()).isEqualTo(65_536);
        assertThat(writes.hasTimedOut(99_999)).isTrue();
    }

    @Test
    void limitsTheOvertakenFilesOfAbsentMounts() {
        InheritedState inherited = Scenario.inherited(Map.of());
        var sessions = new Sessions(Duration.ZERO, 0);
        var locks = new ChunkLocks(inherited, true, sessions, new Phase(0), 0);
        var overtaken = new OvertakenWrites(inherited, sessions, locks, 0);

        LongStream.range(0, 70_000).forEach(inode -> overtaken.overtake(1, inode));

        assertThat(overtaken.filesOf(1)).hasSize(65_536);
    }
}
