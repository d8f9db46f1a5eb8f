package org.mfsha.lab.bench;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import org.junit.jupiter.api.Test;

class PostgresTrialTest {
    @Test
    void parsesTransactionRateFromPgbenchOutput() throws IOException {
        assertThat(PostgresTrial.parseRate(
                        "latency average = 0.4 ms\ntps = 2345.678 (without initial connection time)"))
                .isEqualTo(2346);
        assertThatThrownBy(() -> PostgresTrial.parseRate("connection refused"))
                .hasMessageContaining("connection refused");
    }
}
