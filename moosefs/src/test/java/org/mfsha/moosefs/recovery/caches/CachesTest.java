package org.mfsha.moosefs.recovery.caches;

import static org.mfsha.moosefs.recovery.ClientPackets.chunkLocationReply;
import static org.mfsha.moosefs.recovery.ClientPackets.invalidation;
import static org.mfsha.moosefs.recovery.ClientPackets.status;
import static org.mfsha.moosefs.recovery.ClientPackets.truncate;
import static org.mfsha.moosefs.recovery.ClientPackets.write;
import static org.mfsha.moosefs.recovery.ClientPackets.writeEnd;
import static org.mfsha.moosefs.recovery.RecoveryFixtures.CHUNK;
import static org.mfsha.moosefs.recovery.RecoveryFixtures.END;
import static org.mfsha.moosefs.recovery.RecoveryFixtures.FILE;
import static org.mfsha.moosefs.recovery.RecoveryFixtures.OPEN_IN_BOTH_SESSIONS;
import static org.mfsha.moosefs.recovery.RecoveryFixtures.WRITE;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.mfsha.moosefs.recovery.Scenario;
import org.mfsha.moosefs.recovery.Scenario.Mount;
import org.mfsha.moosefs.takeover.clients.InheritedState;
import org.mfsha.moosefs.takeover.clients.InheritedState.RecentWrite;
import org.mfsha.moosefs.takeover.clients.UnansweredChanges;

/** Tests which chunks a reconnected mount must invalidate, and that truncations wait for it. */
final class CachesTest {
    @Test
    void invalidatesRecentlyWrittenChunksOfOpenFilesAfterTheRegistrationReply() {
        var recent = List.of(new RecentWrite(CHUNK, FILE, 0), new RecentWrite(71, 6, 0));
        var scenario = new Scenario(
                new InheritedState(
                        List.of(), recent, Set.of(1L), (_, inode) -> inode == FILE, UnansweredChanges.NONE, Map.of()),
                true,
                Duration.ZERO);
        Mount mount = scenario.new Mount(1);

        mount.assertClientReceived(invalidation(FILE, 0));
    }

    @Test
    void invalidatesChunksWrittenWhileSessionWasDisconnected() {
        var scenario = new Scenario(OPEN_IN_BOTH_SESSIONS);
        Mount writer = scenario.reconnect(1);
        writer.assertForwarded(write(1, FILE));
        writer.assertDelivered(chunkLocationReply(WRITE, 1, CHUNK, 2));
        scenario.advance(1_000);
        writer.assertForwarded(writeEnd(1, FILE, CHUNK));
        writer.assertDelivered(status(END, 1, 0));
        Mount late = scenario.new Mount(2);

        late.assertClientReceived(invalidation(FILE, 0));
    }

    @Test
    void delaysTruncationUntilTheOtherOpenersCanReceiveTheNewLength() {
        var scenario = new Scenario(OPEN_IN_BOTH_SESSIONS);
        Mount mount = scenario.reconnect(1);
        mount.assertDelayed(truncate(1, FILE, 0, 0));
        scenario.advance(2_000);

        scenario.reconnect(2);
        scenario.advance(0);

        mount.assertMasterReceived(truncate(1, FILE, 0, 0));
    }
}
