package org.mfsha.agent.monitoring.http;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.mfsha.agent.monitoring.http.StatusHistory.DataPoint;

final class StatusHistoryTest {
    private final StatusHistory statusHistory = new StatusHistory();

    private static Snapshot at(long millis) {
        return Snapshots.ofWitness(millis, Optional.empty());
    }

    @Test
    void dataPointContainsLeaseAndStandbyLag() {
        statusHistory.add(at(1));

        assertThat(statusHistory.after(0)).containsExactly(new DataPoint(1, Optional.of(430L), Map.of("m2", 3L)));
    }

    @Test
    void retainsOnlyLastTenMinutes() {
        for (int second = 1; second <= StatusHistory.CAPACITY + 5; second++) {
            statusHistory.add(at(second));
        }
        List<DataPoint> kept = statusHistory.after(0);

        assertThat(kept).hasSize(300);
        assertThat(kept.getFirst().atMillis()).isEqualTo(6);
    }

    @Test
    void returnsAllDataPointsAfterClockIsSetBack() {
        statusHistory.add(at(1_000));
        statusHistory.add(at(500));

        assertThat(statusHistory.after(1_000)).hasSize(2);
        assertThat(statusHistory.after(500)).extracting(DataPoint::atMillis).containsExactly(1_000L);
    }
}
