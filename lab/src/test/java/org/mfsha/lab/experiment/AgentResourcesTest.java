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
    void historyMayGrowOnlyUpToItsLimit() {
        assertThat(AgentResources.growth(historyGrowingBy(5))).isEmpty();
        assertThat(AgentResources.growth(historyGrowingBy(500)))
                .containsExactly("HISTORY_ROWS has grown from 1000 to 3000");
    }

    private static List<AgentResources> historyGrowingBy(long step) {
        return LongStream.range(0, 8)
                .map(index -> AgentResources.historyRows(
                        "1: %d 64 org.mfsha.node.status.TakeoverRecord".formatted(step * index)))
                .mapToObj(rows -> new AgentResources(1, Map.of(Kind.HISTORY_ROWS, rows)))
                .toList();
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
    void nativeMemoryOmitsTheHeapTheCompiledCodeAndUnchangedPagesOfFiles() {
        String smaps = """
                ee000000-ef1ab000 rw-p 00000000 00:00 0
                Anonymous:         17000 kB
                100000000-100001000 rw-p 00000000 00:00 0
                Size:                  4 kB
                Anonymous:             4 kB
                7e0000000000-7e0003000000 rw-p 00001000 fe:00 81    /usr/lib/mfsha/mfsha.aot
                Rss:               43844 kB
                Anonymous:            20 kB
                7f0000000000-7f0001000000 rwxp 00000000 00:00 0
                Anonymous:         10000 kB
                ffffffffff600000-ffffffffff601000 --xp 00000000 00:00 0    [vsyscall]
                Anonymous:             1 kB
                """;
        String heap = """
                DefNew   total 3072K, used 1048K [0x00000000ee000000, 0x00000000ee400000, 0x00000000ee400000)
                Tenured  total 13996K, used 12981K [0x00000000ee400000, 0x00000000ef1ab000, 0x0000000100000000)
                """;

        assertThat(AgentResources.nativeKib(smaps, heap)).isEqualTo(4 + 20 + 1);
    }

    @Test
    void restartOfTheAgentFailsTheTest() {
        List<AgentResources> series = LongStream.of(1, 1, 2, 2)
                .mapToObj(pid -> new AgentResources(pid, Map.of()))
                .toList();

        assertThat(AgentResources.growth(series)).singleElement().asString().contains("restarted");
    }
}
