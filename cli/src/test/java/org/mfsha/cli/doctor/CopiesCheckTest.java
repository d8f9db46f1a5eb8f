package org.mfsha.cli.doctor;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.mfsha.moosefs.wire.ChunkProgress;
import org.mfsha.node.status.Problem;

final class CopiesCheckTest {
    private static ChunkProgress chunks(long single, long endangered, boolean registering) {
        return new ChunkProgress(0, 0, endangered, 0, registering, false, 0, 2, 1, 5_000, single);
    }

    @Test
    void reportsBothCausesBeforeTheAdoption() {
        assertThat(CopiesCheck.of(chunks(1_200, 1, false), true).findings())
                .map(Problem::summary)
                .containsExactly("1,200 chunks have a goal of one copy", "1 chunk has one copy, but a higher goal");
    }

    @Test
    void leavesChunksBelowTheirGoalToTheLeader() {
        assertThat(CopiesCheck.of(chunks(3, 5, false), false)).isEqualTo(new CopiesCheck(3, 0));
    }

    @Test
    void ignoresCopiesThatAreStillBeingRegistered() {
        assertThat(CopiesCheck.of(chunks(0, 5, true), true).findings()).isEmpty();
    }
}
