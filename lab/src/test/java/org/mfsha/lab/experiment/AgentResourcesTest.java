package org.mfsha.lab.experiment;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import java.util.function.LongUnaryOperator;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.mfsha.lab.experiment.AgentResources.Kind;

/** Tests which series of measurements count as a leak. */
final class AgentResourcesTest {
    private static List<AgentResources> threads(LongUnaryOperator amountAtIndex) {
        return LongStream.range(0, 40)
                .mapToObj(index -> new AgentResources(1, Map.of(Kind.THREADS, amountAtIndex.applyAsLong(index))))
                .toList();
    }

    @Test
    void slowLeakIsFoundAlthoughTheRoleChangesTheAmountByMore() {
        assertThat(AgentResources.growth(threads(index -> 30 + index / 5 + (index % 3 == 0 ? 25 : 0))))
                .containsExactly("THREADS has grown from 32 to 36");
    }

    @Test
    void warmUpAndEndingAsTheLeaderAreNoLeak() {
        assertThat(AgentResources.growth(threads(index -> index >= 38 ? 55 : 20 + Math.min(index, 10))))
                .isEmpty();
    }

    @Test
    void liveHeapOmitsFillersAndTheRowsThatAreExpected() {
        assertThat(AgentResources.liveHeapKib("""
                         num     #instances         #bytes  class name (module)
                           1:           100         102400  [B (java.base@25.0.3)
                           2:             9          51200  [Ljdk.internal.vm.FillerElement; (java.base@25.0.3)
                           3:  32  1024  org.mfsha.moosefs.takeover.commands.ChunkLockTracker$WriteEnd
                        Total           141         154624
                        """)).isEqualTo(100 + 1 - 4);
    }

    @Test
    void restartOfTheAgentFailsTheTest() {
        List<AgentResources> series = LongStream.of(1, 1, 2, 2)
                .mapToObj(pid -> new AgentResources(pid, Map.of()))
                .toList();

        assertThat(AgentResources.growth(series)).singleElement().asString().contains("restarted");
    }
}
