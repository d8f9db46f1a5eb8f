package org.mfsha.moosefs.wire;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import org.junit.jupiter.api.Test;

final class DownloadLimitTest {
    private static final long SECOND = 1_000_000_000L;

    @Test
    void delaysEachBlockByDurationOfEarlierOnesAndEarnsNoCreditWhileIdle() {
        DownloadLimit limit = DownloadLimit.none();
        long now = System.nanoTime() + 60 * SECOND;

        assertThat(limit.reserve(500, 1_000, now)).isZero();
        assertThat(limit.reserve(500, 1_000, now)).isEqualTo(SECOND / 2);
        assertThat(limit.reserve(500, 1_000, now + SECOND / 4)).isEqualTo(3 * SECOND / 4);
    }

    @Test
    void shortensBlocksOnlyWithLimit() throws IOException {
        assertThat(DownloadLimit.none().acquire(1_000_000)).isEqualTo(1_000_000);
        assertThat(new DownloadLimit(() -> 100_000).acquire(1_000_000)).isEqualTo(50_000);
    }
}
