package org.mfsha.moosefs.recovery.appends;

import static org.mfsha.moosefs.recovery.ClientPackets.chunkLocationReply;
import static org.mfsha.moosefs.recovery.ClientPackets.reserve;
import static org.mfsha.moosefs.recovery.ClientPackets.status;
import static org.mfsha.moosefs.recovery.ClientPackets.write;
import static org.mfsha.moosefs.recovery.ClientPackets.writeEnd;

import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.mfsha.moosefs.recovery.Scenario;
import org.mfsha.moosefs.recovery.Scenario.Mount;
import org.mfsha.moosefs.recovery.protocol.Messages;

/** Tests an append after writes within the file, whose ends do not show whether they have failed. */
final class AppendAfterOverwritesTest {
    private static final int FILE = 5;
    private static final long CHUNK = 7;

    private final Scenario scenario = new Scenario(Map.of((long) FILE, Set.of(1L)));
    private final Mount mount = scenario.reconnect(1);

    private void overwriteAfter(long... pausesMillis) {
        for (long pause : pausesMillis) {
            scenario.advance(pause);
            mount.assertForwarded(write(1, FILE));
            mount.assertDelivered(chunkLocationReply(Messages.WRITE_CHUNK, 1, CHUNK, 2));
            mount.assertForwarded(writeEnd(1, FILE, CHUNK, 1_000, 100));
            mount.assertDelivered(status(Messages.WRITE_CHUNK_END, 1, 0));
        }
    }

    private void assertAppendWaits(long millis) {
        mount.assertDelayed(reserve(2, FILE));
        scenario.advance(millis - 10);
        mount.assertMasterReceived();
        scenario.advance(10);
        mount.assertMasterReceived(reserve(2, FILE));
    }

    @Test
    void waitsBrieflyAfterWritesThatFollowEachOtherTooFastForRetries() {
        overwriteAfter(600, 20, 20, 20, 20, 20);

        assertAppendWaits(520);
    }

    @Test
    void outlastsTheNextSleepAfterWritesWhosePausesGrowLikeThoseOfRetries() {
        overwriteAfter(600, 1, 301, 601, 901);

        assertAppendWaits(1_401);
    }

    /** A mount always sleeps for 0.3 s after the status NOTDONE, and keeps its count of failures. */
    @Test
    void remembersALongPauseAfterAShortOne() {
        overwriteAfter(600, 1, 301, 601, 901, 300);

        assertAppendWaits(1_401);
    }
}
