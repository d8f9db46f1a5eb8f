package org.mfsha.agent.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.mfsha.agent.cluster.ProtectionCounter.State;

final class ProtectionCounterTest {
    @Test
    void timeAfterATakeoverIsUnprotectedButNoFallback() {
        var counter = new ProtectionCounter();
        counter.observe(State.UNPROTECTED, 100);
        counter.observe(State.PROTECTED, 103);
        counter.observe(State.UNPROTECTED, 200);
        counter.observe(State.UNPROTECTED, 204);
        counter.observe(State.NOT_APPLICABLE, 205);
        counter.observe(State.NOT_APPLICABLE, 900);

        assertThat(counter.fallbacks()).isOne();
        assertThat(counter.unprotected()).isEqualTo(Duration.ofNanos(8));
    }
}
