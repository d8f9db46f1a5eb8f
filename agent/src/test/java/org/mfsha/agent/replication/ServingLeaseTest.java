package org.mfsha.agent.replication;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

final class ServingLeaseTest {
    private static final long NOW = 1_000_000;
    private static final long IN_AN_HOUR = NOW + 3_600_000_000_000L;

    private final ServingLease servingLease = new ServingLease();

    @Test
    void extendNeverShortensLeaseButShortenDoes() {
        servingLease.start(7, NOW + 500);
        servingLease.extend(NOW + 600);
        servingLease.extend(NOW + 400);
        assertThat(servingLease.untilNanos(7)).isEqualTo(NOW + 600);

        servingLease.shorten(NOW + 300);
        assertThat(servingLease.untilNanos(7)).isEqualTo(NOW + 300);
    }

    @Test
    void newLeadershipDoesNotInheritLeaseExtendedByPause() {
        servingLease.start(7, NOW + 500);
        servingLease.extend(IN_AN_HOUR);
        servingLease.clear();
        servingLease.extend(IN_AN_HOUR);

        servingLease.start(9, NOW + 700);

        assertThat(servingLease.untilNanos(9)).isEqualTo(NOW + 700);
    }

    @Test
    void leaseOfLaterEpochDoesNotCoverEarlierEpoch() {
        servingLease.start(7, NOW + 500);
        assertThat(servingLease.covers(7)).isTrue();
        servingLease.clear();
        assertThat(servingLease.covers(7)).isFalse();

        servingLease.start(9, IN_AN_HOUR);

        assertThat(servingLease.covers(7)).isFalse();
        assertThat(servingLease.untilNanos(7)).isLessThan(NOW);
    }
}
