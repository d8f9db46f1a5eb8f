package org.mfsha.lab.bench;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.mfsha.lab.Layout;
import org.mfsha.lab.RequiresLab;
import org.mfsha.lab.bench.Trial.Tool;
import org.mfsha.lab.control.JsonFields;
import org.mfsha.lab.fixture.Cluster;
import org.mfsha.lab.load.TimedCalls;

/**
 * Runs trials of the benchmark's waits in one cluster, without recording them. The properties {@code mfsha.tool},
 * {@code mfsha.layout}, {@code mfsha.files} and {@code mfsha.faults} select others, to try a change quickly.
 */
@RequiresLab
@Tag("long")
@Timeout(value = 15, unit = TimeUnit.MINUTES)
class WaitSeriesLabTest {
    /** Well below MASTER_HANG_MILLIS, before which no tool replaces a master. */
    private static final long MIN_HANG_MILLIS = 2_000;

    @Test
    void timesEveryKindOfCallInConsecutiveFaults() throws Exception {
        var site = new WaitSeries.Site(
                Tool.valueOf(System.getProperty("mfsha.tool", "MFSHA")),
                Layout.valueOf(System.getProperty("mfsha.layout", "DEDICATED")),
                Long.getLong("mfsha.files", 0));
        Path logs = Path.of(System.getProperty("mfsha.root", "")).resolve("build/waits");
        List<String> labels =
                Stream.of(TimedCalls.Kind.values()).map(TimedCalls.Kind::label).toList();
        try (var series = new WaitSeries(site, Cluster::spec, logs)) {
            for (String fault :
                    System.getProperty("mfsha.faults", "LEADER_LOSS,HANG").split(",", -1)) {
                int index = List.of(WaitTrial.Fault.values()).indexOf(WaitTrial.Fault.valueOf(fault));
                Result result = series.run(index + 1);

                System.out.println(result);
                assertThat(result.counts()).as(result.note()).isTrue();
                JsonFields slowest = JsonFields.of(result.values()).object("slowest_ms");
                assertThat(labels).allMatch(slowest.map()::containsKey);
                if (fault.equals("HANG")) { // No cache may hide the master from any kind of call.
                    assertThat(labels).allMatch(label -> slowest.number(label) > MIN_HANG_MILLIS);
                }
            }
        }
    }
}
