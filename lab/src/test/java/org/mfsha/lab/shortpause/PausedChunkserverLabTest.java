package org.mfsha.lab.shortpause;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.mfsha.lab.fixture.TwoMountsTests;
import org.mfsha.lab.system.Commands;

/** Tests that a host whose network pauses keeps the connections of its chunkserver. */
@Tag("long")
class PausedChunkserverLabTest extends TwoMountsTests {
    /** The kernel ends each pause, so a busy machine cannot prolong it. */
    @Test
    void resetsNothingWhileAHostPausesForASecond() throws Exception {
        cluster.lab().addChunkserver(standby, 1);
        cluster.on(standby, "nft", """
                table ip pause {
                    set protocols { type inet_proto; flags timeout; }
                    chain incoming { type filter hook input priority 0; iif != lo meta l4proto @protocols drop; }
                    chain outgoing { type filter hook output priority 0; oif != lo meta l4proto @protocols drop; }
                }
                """);
        for (int pause = 0; pause < 8; pause++) {
            Commands.Result paused =
                    cluster.on(standby, "nft", "add element ip pause protocols { 6 timeout 1s, 17 timeout 1s }");
            assertThat(paused.exit()).as(paused.output()).isZero();
            // Not a multiple of the heartbeats' interval, so that the pauses start at different offsets from them.
            long end = System.nanoTime() + Duration.ofMillis(2_570).toNanos();
            for (int file = 0; System.nanoTime() - end < 0; file++) {
                Files.writeString(first.resolve("paused" + file % 20), "data");
            }
        }
        cluster.on(standby, "nft", "delete table ip pause");

        assertThat(cluster.log(leader)).doesNotContain("reset a connection with the chunkserver");
    }
}
