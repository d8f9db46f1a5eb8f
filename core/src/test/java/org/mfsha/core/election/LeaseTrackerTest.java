package org.mfsha.core.election;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.mfsha.core.NodeId;

final class LeaseTrackerTest {
    private static final NodeId A = new NodeId("a");
    private static final NodeId B = new NodeId("b");
    private static final NodeId C = new NodeId("c");

    private final LeaseTracker twoRounds = LeaseTracker.EMPTY.sent(1, 1_000).sent(2, 2_000);

    @Test
    void hasNoLeaseWithoutQuorum() {
        assertThat(twoRounds.granted(A, 1).until(2, 500)).isEmpty();
    }

    @Test
    void leaseStartsAtOldestRequestOfMostRecentQuorum() {
        assertThat(twoRounds.granted(A, 2).granted(B, 1).until(2, 500)).contains(1_500L);
        assertThat(twoRounds.granted(A, 2).granted(B, 1).granted(C, 2).until(2, 500))
                .contains(2_500L);
    }

    @Test
    void lateGrantForOlderRoundDoesNotShortenLease() {
        assertThat(twoRounds.granted(A, 2).granted(B, 2).granted(B, 1).until(2, 500))
                .contains(2_500L);
    }

    @Test
    void countsRepeatedGrantsOfOneVoterOnce() {
        LeaseTracker duplicated = twoRounds.granted(A, 1).granted(A, 1).granted(A, 2);
        assertThat(duplicated.voters()).isEqualTo(1);
        assertThat(duplicated.until(2, 500)).isEmpty();
    }

    @Test
    void ignoresGrantForRoundThatWasNeverSent() {
        assertThat(twoRounds.granted(A, 7).voters()).isZero();
    }

    @Test
    void ignoresGrantForVeryOldRound() {
        assertThat(twoRounds.sent(100, 9_000).granted(A, 1).voters()).isZero();
    }
}
