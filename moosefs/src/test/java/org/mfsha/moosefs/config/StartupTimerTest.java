package org.mfsha.moosefs.config;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class StartupTimerTest {
    @ParameterizedTest
    @CsvSource({
        "3600, 3600",
        "1d12h, 129600",
        "1W 2d, 777600",
        "1.5h, 5400",
        "1h30m10s, 5410",
        "10, 300",
        "0x100000, 1048576", // Only MooseFS 3 reads this.
        "3600 # one hour, 86400", // MooseFS 4 uses its default for this and the following values.
        "1.5h10s, 86400",
        "1h60m, 86400",
        "30m1h, 86400",
        "1h30, 86400",
        "'', 86400"
    })
    void inodeReuseIsDelayedAtLeastAsLongAsByAnyMfsmaster(String value, long seconds) {
        assertThat(StartupTimer.INODE_REUSE.duration(MasterConfigFile.parse("INODE_REUSE_DELAY = " + value)))
                .hasSeconds(seconds);
    }

    @ParameterizedTest
    @CsvSource({"30 # a month, 30", "010, 8", "365, 365", "366, 7", "0, 7"})
    void chunkserverRemovalIsDelayedByTheDaysThatMfsmasterReads(String value, long days) {
        var file = MasterConfigFile.parse("CS_DAYS_TO_REMOVE_UNUSED = " + value);

        assertThat(StartupTimer.CHUNKSERVER_REMOVAL.duration(file)).hasDays(days);
    }
}
